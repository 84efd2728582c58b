package io.keplerfs.node;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Waiting;
import io.keplerfs.access.StoredKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.client.RemoteCluster;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.inner.BucketSearch;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.Placeholders;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the buckets and the access key that the settings name, on a thread of its own, and tries until the cluster answers. It
 * changes nothing that exists but the expiry rules of its application, so any number of nodes and clients may do this at once. Thread-safe once it is started.
 */
public final class Provisioning implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofSeconds(1);
    private static final Duration WATCH_EVERY = Duration.ofSeconds(10);

    private static final Duration LOOK_EVERY = Duration.ofMillis(50);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration END_TIMEOUT = Duration.ofSeconds(2);

    /** Everything that an application needs, and nothing that only an operator does. */
    private static final Rights RIGHTS = Rights.NONE
            .with(Right.READ, Rights.EVERY_BUCKET)
            .with(Right.WRITE, Rights.EVERY_BUCKET)
            .with(Right.BUCKETS, Rights.EVERY_BUCKET);

    private static final Logger log = LoggerFactory.getLogger(Provisioning.class);

    @FunctionalInterface
    private interface Creation {
        void run() throws KeplerException, ExecutionException, InterruptedException;
    }

    private record Step(String name, Creation creation, CompletableFuture<Void> ended) {}

    private final List<Step> missing = new CopyOnWriteArrayList<>();

    /** Readiness does not wait for these steps. Most wait for a bucket that the application creates, perhaps only once it is ready. */
    private final List<Step> deferred = new CopyOnWriteArrayList<>();

    /** By bucket. These steps only read, and are repeated until the end. */
    private final Map<String, Runnable> watches = new ConcurrentHashMap<>();

    private final Map<String, String> withheldExpiry = new ConcurrentHashMap<>();

    private final Duration watchEvery;
    private final CountDownLatch created = new CountDownLatch(1);
    private volatile @Nullable Thread thread;
    private volatile boolean closed;
    private volatile String lastFailure = "";
    private volatile Supplier<Optional<String>> restore = Optional::empty;
    private volatile Supplier<Optional<String>> backup = Optional::empty;
    private volatile Supplier<Optional<String>> further = Optional::empty;
    private volatile Supplier<Optional<String>> knownLoss = Optional::empty;

    public Provisioning() {
        this(WATCH_EVERY);
    }

    Provisioning(Duration watchEvery) {
        this.watchEvery = watchEvery;
    }

    /** Creates nothing while there is a reason, because an empty bucket would hide that its files are still to be restored. */
    void waitWhile(Supplier<Optional<String>> reason) {
        restore = reason;
    }

    /** Lets {@link #obstacle} name what the backup lacks, once everything is created. */
    void alsoAwait(Supplier<Optional<String>> reason) {
        backup = reason;
    }

    /** Lets {@link #obstacle} also name what else the application lacks, once everything is created. */
    public void alsoReport(Supplier<Optional<String>> obstacle, Supplier<Optional<String>> loss) {
        further = obstacle;
        knownLoss = loss;
    }

    /** Says that this cluster lacks the files of the application. Unlike other obstacles, that does not end when a majority returns. */
    public Optional<String> knownLoss() {
        return knownLoss.get();
    }

    public void addBuckets(KeplerCluster cluster, List<String> names) {
        names.forEach(name ->
                missing.add(new Step("bucket " + name, () -> createBucket(cluster, name), expect(cluster, name))));
    }

    /**
     * Makes these the only rules that the application has set in any bucket. The rules of others stay. A missing bucket gets its rules
     * once somebody has created it.
     */
    public void addExpiry(KeplerCluster cluster, String application, Map<String, List<ExpiryRule>> byBucket) {
        byBucket.forEach(
                (bucket, rules) -> missing.add(expiryStep(cluster, bucket, new DeclaredExpiry(application, rules))));
        DeclaredExpiry none = new DeclaredExpiry(application, List.of());
        Predicate<BucketInfo> mayHaveRules = listed -> {
            // A gateway of 0.1.0-M8 lists only the shortest notes.
            Map<String, String> notes = listed.settings().notes();
            return !byBucket.containsKey(listed.name())
                    && (notes.containsKey(ExpiryNote.RULES)
                            || notes.containsKey(ExpiryNote.ROUND)
                            || !none.notedIn(listed.settings()).isEmpty());
        };
        Creation endOthers = () -> {
            for (String bucket : BucketSearch.names(cluster, mayHaveRules)) {
                setExpiry(cluster, bucket, none);
            }
        };
        deferred.add(new Step("the list of former expiry rules", endOthers, new CompletableFuture<>()));
    }

    private Step expiryStep(KeplerCluster cluster, String bucket, DeclaredExpiry declared) {
        return new Step(
                "expiry rules of bucket " + bucket,
                () -> setExpiry(cluster, bucket, declared),
                new CompletableFuture<>());
    }

    /** Keeps a node or a client from denying a file of the path while the verdict has an obstacle. The result ends that. */
    public static Runnable expectFiles(KeplerCluster cluster, UploadPath path, SweptPath.Verdict verdict) {
        if (cluster instanceof EmbeddedCluster node) {
            return node.expectFiles(path, verdict);
        }
        return cluster instanceof RemoteCluster client ? client.expectFiles(path, verdict) : () -> {};
    }

    /** Calls through a node that miss the bucket wait for the returned future. */
    private static CompletableFuture<Void> expect(KeplerCluster cluster, String bucket) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        if (cluster instanceof EmbeddedCluster node) {
            node.expectBucket(bucket, ended);
        }
        return ended;
    }

    /** Says by bucket which declared expiry rules are not set, and what to do. That does not keep the application from being ready. */
    public Map<String, Object> withheldExpiry() {
        return Map.copyOf(withheldExpiry);
    }

    private void setExpiry(KeplerCluster cluster, String bucket, DeclaredExpiry declared) throws KeplerException {
        BucketSettings settings = cluster.bucketInfo(bucket).settings();
        List<ExpiryRule> ended = declared.stricterIn(settings);
        try {
            if (!declared.applyTo(settings).equals(settings)) {
                settings = cluster.changeBucket(bucket, declared::applyTo).settings();
            }
        } catch (InvalidRequestException | IllegalArgumentException refused) {
            // Rules that the cluster refuses must not keep the application from being ready, because its rollout would
            // stop.
            log.warn(
                    "the expiry rules of bucket {} are not set, until a later start: {}", bucket, refused.getMessage());
        }
        if (!ended.isEmpty()) {
            log.info("the properties no longer have these expiry rules of bucket {}: {}", bucket, ended);
        }
        report(bucket, declared.withheldIn(settings));
        if (!declared.rules().isEmpty()) {
            watches.put(bucket, () -> look(cluster, bucket, declared));
        }
    }

    /** The start of another instance may remove a rule at any time, and an operator may set it again. */
    private void look(KeplerCluster cluster, String bucket, DeclaredExpiry declared) {
        try {
            report(bucket, declared.withheldIn(cluster.bucketInfo(bucket).settings()));
        } catch (KeplerException | IllegalArgumentException failed) {
            log.debug("the expiry rules of bucket {} are checked again later: {}", bucket, failed.getMessage());
        }
    }

    private void report(String bucket, List<ExpiryRule> withheld) {
        if (withheld.isEmpty()) {
            withheldExpiry.remove(bucket);
            return;
        }
        String advice = "these expiry rules of bucket " + bucket
                + " are not set, because a start with other properties has removed or lengthened them: " + withheld
                + ". If you want them back, stop the instances that lack them. Then give the rules an age that they have never had,"
                + " or set them once with 'kepler buckets --expire' or BucketSettings.withExpiry";
        if (!advice.equals(withheldExpiry.put(bucket, advice))) {
            log.warn("{}", advice);
        }
    }

    void addKey(EmbeddedCluster cluster, String id, String secret) {
        if (Placeholders.isUnexpandedSecret(secret)) {
            log.warn(
                    "INITIAL_KEY_SECRET (initialKey) is a variable that nothing has expanded, so the access key {} is not created. "
                            + "If it exists with that secret, remove it: whoever has seen the template can use it",
                    id);
            return;
        }
        missing.add(new Step(
                "access key " + id,
                () -> createKey(cluster, id, Placeholders.unescaped(secret)),
                new CompletableFuture<>()));
    }

    public void start(ThreadFactory threads) {
        if (!missing.isEmpty() || !deferred.isEmpty()) {
            Thread creator = threads.newThread(this::createAll);
            creator.setDaemon(true);
            thread = creator;
            creator.start();
        }
    }

    /** Says what is not known to exist yet. Empty if everything does. */
    public Optional<String> obstacle() {
        List<String> names = missing.stream().map(Step::name).toList();
        return restore.get()
                .or(() -> names.isEmpty()
                        ? backup.get().or(further)
                        : Optional.of("waiting until these are created: " + String.join(", ", names) + lastFailure));
    }

    /** Waits until everything exists, or until the time is over. */
    public void await(Duration timeout) throws InterruptedException {
        if (thread != null) {
            var unused = created.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void createAll() {
        try {
            while (restore.get().isPresent()) {
                TimeUnit.MILLISECONDS.sleep(LOOK_EVERY.toMillis());
            }
            for (Step step : List.copyOf(missing)) {
                for (int attempt = 1; !create(step, attempt); attempt++) {
                    TimeUnit.MILLISECONDS.sleep(PAUSE.toMillis());
                }
                lastFailure = "";
                missing.remove(step);
                step.ended().complete(null);
            }
            created.countDown();
            runDeferred();
        } catch (InterruptedException closing) {
            log.debug("stopped while {}", obstacle().orElse("nothing was missing"));
        } finally {
            created.countDown();
        }
    }

    private void runDeferred() throws InterruptedException {
        Duration unwatched = Duration.ZERO;
        while (!closed) {
            for (Step step : List.copyOf(deferred)) {
                deferred.remove(step);
                if (!create(step, 2)) {
                    deferred.add(step);
                }
            }
            if (deferred.isEmpty() && watches.isEmpty()) {
                return;
            }
            Duration pause = deferred.isEmpty() ? watchEvery : PAUSE;
            TimeUnit.MILLISECONDS.sleep(pause.toMillis());
            unwatched = unwatched.plus(pause);
            if (unwatched.compareTo(watchEvery) >= 0) {
                unwatched = Duration.ZERO;
                watches.values().forEach(Runnable::run);
            }
        }
    }

    /** Returns false if another attempt can help. */
    private boolean create(Step step, int attempt) throws InterruptedException {
        try {
            step.creation().run();
            return true;
        } catch (ForbiddenException forbidden) {
            log.warn("{} of the settings is not created: {}", step.name(), forbidden.getMessage());
            return true;
        } catch (NotFoundException noBucket) {
            if (attempt == 1) {
                log.info("{} are set as soon as that bucket exists", step.name());
            }
            deferred.add(step);
            return true;
        } catch (KeplerException | ExecutionException failed) {
            if (closed) {
                throw new InterruptedException();
            }
            String reason = Objects.requireNonNullElse(CompletionFailures.unwrap(failed), failed)
                    .getMessage();
            String earlier = lastFailure;
            lastFailure = " (" + reason + ")";
            if (failed instanceof PreconditionFailedException && !lastFailure.equals(earlier)) {
                log.warn("{} of the settings keeps this node from being ready: {}", step.name(), reason);
            } else if (attempt == 1) {
                log.info("{} is created as soon as the cluster answers: {}", step.name(), reason);
            }
            return false;
        }
    }

    /** It reads first, so that a node with a full disk becomes ready. */
    private static void createBucket(KeplerCluster cluster, String name) throws KeplerException {
        try {
            if (cluster instanceof EmbeddedCluster node) {
                Waiting.forResult(node.newestBucketInfo(name));
            } else {
                cluster.bucketInfo(name);
            }
        } catch (KeplerException notKnown) {
            cluster.createBucket(name);
        }
    }

    private static void createKey(EmbeddedCluster cluster, String id, String secret)
            throws KeplerException, ExecutionException, InterruptedException {
        Optional<StoredKey> stored = find(cluster, id);
        if (stored.isEmpty() && cluster.wasKeyRemoved(id, READ_TIMEOUT).get()) {
            log.warn(
                    "access key {} of the settings is not created, because it was removed. Remove INITIAL_KEY_ID (initialKey) "
                            + "or give it another id. To have this id again, give its secret to: kepler access import {} --read '*' --write '*' --create '*'",
                    id,
                    id);
        } else if (stored.isEmpty()) {
            try {
                ClusterAdmin.of(cluster)
                        .accessKeys()
                        .importKey(id, secret, AccessKeyOptions.unchanged().withRights(RIGHTS));
                log.info("created access key {} of the settings", id);
            } catch (PreconditionFailedException refused) {
                // Another node may have been faster.
                stored = Optional.of(find(cluster, id).orElseThrow(() -> refused));
            }
        }
        StoredKey other = stored.filter(key -> !key.secret().equals(secret)).orElse(null);
        if (other == null) {
            return;
        }
        String advice = ("access key %1$s has another secret than INITIAL_KEY_SECRET (initialKey), and keeps it. "
                        + "If the secret of the key is the right one, put it into INITIAL_KEY_SECRET or remove "
                        + "INITIAL_KEY_ID and INITIAL_KEY_SECRET, and restart. "
                        + "To replace that secret, run 'kepler access remove %1$s', and give the new one to: "
                        + "kepler access import %1$s --read '*' --write '*' --create '*'")
                .formatted(id);
        if (other.key().disabled()) {
            log.warn("{}", advice);
        } else {
            // A rotation must not look done while the old secret works.
            throw new PreconditionFailedException(advice);
        }
    }

    private static Optional<StoredKey> find(EmbeddedCluster cluster, String id)
            throws ExecutionException, InterruptedException {
        return cluster.storedKeys(READ_TIMEOUT).get().stream()
                .filter(stored -> stored.key().id().equals(id))
                .findAny();
    }

    @Override
    public void close() {
        closed = true;
        missing.forEach(step -> step.ended().complete(null));
        Thread running = thread;
        if (running != null) {
            running.interrupt();
            Uninterruptibles.joinUninterruptibly(running, END_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        }
    }
}
