package io.keplerfs.backup.cluster;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.backup.site.StoredPlace;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the catalog and the lease of a node's cluster up to date, on one thread that {@link #run} occupies. It has its own thread, so that
 * a target that hangs delays no call. All other methods are thread-safe, and only {@link #release} blocks.
 *
 * <pre>
 * the node                 each round
 * has no cluster           reads the lease, so that the node joins its holder and founds no second cluster
 * waits for a restore      renews the lease, once the cluster has adopted the backup
 * serves                   compares the cluster with the digest of the catalog, and runs a {@link CatalogUpdate} if one is due
 * </pre>
 */
public final class BackupKeeper {
    /** Each member looks less often in a larger cluster, so some member looks about this often. */
    private static final Duration LOOK_EVERY = Duration.ofSeconds(2);

    /** With this, each node learns of a renewal long before the lease is two minutes old. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(15);

    /** A cluster with many buckets spends at most this share of a thread on looking. */
    private static final int PAUSE_FACTOR = 20;

    private static final int MOST_NAMED = 10;

    private static final Logger log = LoggerFactory.getLogger(BackupKeeper.class);

    /**
     * What a node without a cluster has read at its targets.
     *
     * @param reasonToWait why it must found no cluster
     * @param addresses of the members of a running cluster that it may join
     * @param copied the clusters whose backup {@code restore-from} names. A copy of their database remembers them
     */
    public record Outlook(Optional<String> reasonToWait, List<String> addresses, Set<UUID> copied) {
        public static final Outlook CLEAR = new Outlook(Optional.empty(), List.of(), Set.of());

        private static final Outlook UNREAD = new Outlook(
                Optional.of("this node has yet to learn whether a running cluster owns the backup"),
                List.of(),
                Set.of());
    }

    private record Known(UUID cluster, BackupState state) {}

    private record Succession(UUID former, UUID successor) {}

    private final BackupPlan plan;
    private final OwnCluster own;
    private final LongSupplier clusterMillis;
    private final LeaseWatch leaseWatch = new LeaseWatch();

    /** Those who wait for the next round. */
    private final Queue<CompletableFuture<Void>> requests = new ConcurrentLinkedQueue<>();

    private volatile CompletableFuture<Boolean> wakeUp = new CompletableFuture<>();
    private volatile Optional<Known> known = Optional.empty();
    private volatile Outlook outlook = Outlook.UNREAD;
    private volatile String problem = "";
    private volatile boolean isEnded;
    private volatile boolean keepsCatalog;

    /** The buckets that get their mirrors when no node of the last release runs any more. */
    private volatile List<String> postponed = List.of();

    /** Present if the cluster of this node has lost its backup to a later generation. */
    private volatile Optional<Succession> succession = Optional.empty();

    /** Confined to the thread. */
    private OptionalLong asksForSuccessorAtNanos = OptionalLong.empty();

    /** Confined to the thread. Each start asks the target once, because the lease may have been released since the state was stored. */
    private boolean hasUpdated;

    /** Unlike {@link #hasUpdated}, it does not count a renewal of the lease before the cluster is open. */
    private boolean hasUpdatedCatalog;

    public BackupKeeper(BackupPlan plan, OwnCluster own, LongSupplier clusterMillis) {
        this.plan = plan;
        this.own = own;
        this.clusterMillis = clusterMillis;
    }

    /**
     * Completes when the catalog at the target has each change of buckets, settings, quotas, webhooks and access keys that has ended before
     * this call, and each bucket has its mirror and its {@link StoredPlace}. It fails if an attempt fails, and has no timeout.
     */
    public CompletableFuture<Void> awaitCatalog() {
        CompletableFuture<Void> request = new CompletableFuture<>();
        requests.add(request);
        wakeUp.complete(true);
        if (isEnded) {
            failRequests();
        }
        return request;
    }

    /** How long ago the last successful renewal of the lease began, as far as this node has heard. Empty if the cluster has no lease. */
    public Optional<Duration> leaseAge() {
        return state().map(BackupState::renewal)
                .filter(renewal -> !renewal.equals(BackupState.Renewal.NONE))
                .map(renewal -> Duration.ofMillis(clusterMillis.getAsLong() - renewal.beganMillis()));
    }

    /** Why this cluster must write nothing to the backup. */
    public Optional<String> refusal() {
        return state().map(BackupState::refusal).filter(why -> !why.isEmpty());
    }

    /** Whether this node has brought the whole catalog up to date since its start, and was not refused at its last attempt. */
    public boolean keepsCatalog() {
        return keepsCatalog;
    }

    /** Empty unless this cluster owns the backup. */
    public Optional<Lineage> lineage() {
        return state().filter(state -> state.refusal().isEmpty()).map(BackupState::lineage);
    }

    /** Whether this cluster has got the backup, and so the files, of that one. */
    public boolean succeeds(UUID earlier) {
        return own.isOpen() && hasAdoptedFrom(earlier);
    }

    private boolean hasAdoptedFrom(UUID earlier) {
        return state().filter(
                        state -> state.refusal().isEmpty() && state.clusters().contains(earlier))
                .isPresent();
    }

    /** A merge of two generations would bring back each file that the later one has deleted. */
    public boolean forbidsMergeWith(UUID other) {
        return hasAdoptedFrom(other) || successor().isPresent();
    }

    /** Says which later cluster has adopted the backup of this one, which must then serve no calls. */
    public Optional<String> successor() {
        return succession
                .filter(last -> own.id().equals(Optional.of(last.former)))
                .map(last -> CatalogUpdate.adoptedBy(last.successor));
    }

    /** Whether the bucket gets its mirror only when no node of the last release runs. Until then, nothing waits for its backup. */
    public CompletableFuture<Boolean> isPostponed(KeplerCluster files, String bucket) {
        if (!own.runsLastRelease()) {
            return CompletableFuture.completedFuture(false);
        }
        Target target = plan.backup().orElseThrow();
        return files.bucketInfoAsync(bucket)
                .thenCombine(
                        new StoredPlace(files, target, bucket).readAsync(),
                        (found, place) -> !place.isRoot()
                                && FollowRule.in(found.settings(), target.name())
                                        .isEmpty())
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, false))
                .exceptionallyCompose(Futures.fallback(InvalidRequestException.class, false));
    }

    public Outlook outlook() {
        return outlook;
    }

    /** What health says. Empty if the catalog and the lease are up to date. */
    public String problem() {
        List<String> waiting = postponed;
        return refusal()
                .orElse(
                        problem.isEmpty() && !waiting.isEmpty()
                                ? "the buckets "
                                        + waiting.stream().limit(MOST_NAMED).toList()
                                        + " have no backup until the last node of the earlier release has stopped"
                                : problem);
    }

    private Optional<BackupState> state() {
        return known.filter(last -> own.id().equals(Optional.of(last.cluster))).map(Known::state);
    }

    LeaseWatch leaseWatch() {
        return leaseWatch;
    }

    void learn(UUID cluster, Optional<BackupState> state) {
        known = state.map(read -> new Known(cluster, read));
    }

    /** Begins a round now. */
    public void wake() {
        wakeUp.complete(true);
    }

    /** Returns after {@link #end}. */
    public void run(BackupEnvironment environment) throws InterruptedException {
        FollowClock clock = environment.clock();
        try {
            while (!isEnded) {
                wakeUp = new CompletableFuture<>();
                Duration pause = round(environment);
                if (requests.isEmpty() && !isEnded) {
                    clock.pauseUntil(wakeUp, pause);
                }
            }
        } finally {
            end();
        }
    }

    /** Lets {@link #run} return after the present round. */
    public void end() {
        isEnded = true;
        wakeUp.complete(true);
        failRequests();
    }

    private void failRequests() {
        takeRequests()
                .forEach(request -> request.completeExceptionally(new UnavailableException("this node is closing")));
    }

    private List<CompletableFuture<Void>> takeRequests() {
        return Stream.generate(requests::poll).takeWhile(Objects::nonNull).toList();
    }

    /** Returns the pause before the next round. */
    private Duration round(BackupEnvironment environment) throws InterruptedException {
        List<CompletableFuture<Void>> waiting = takeRequests();
        try {
            Duration pause = LOOK_EVERY;
            if (own.id().isEmpty()) {
                outlook = new RestoreSources(plan, environment, own, leaseWatch).outlook();
            } else if (plan.backup().isPresent()) {
                outlook = Outlook.UNREAD;
                pause = keep(CatalogUpdate.of(plan, environment, own), !waiting.isEmpty());
            }
            report("", null);
            lookForSuccessor(environment, refusal().isPresent());
            if (!waiting.isEmpty()) {
                answer(waiting);
            }
            return pause;
        } catch (IOException | RuntimeException failure) {
            waiting.forEach(request -> request.completeExceptionally(failure));
            BackupSetup.requireRunning(failure);
            if (failure instanceof UnavailableException) {
                // Disks that return without their majority learn it only from the target.
                lookForSuccessor(environment, true);
            }
            // Health reports an outage of the cluster by itself.
            if (!(failure instanceof KeplerException) || failure instanceof InvalidRequestException) {
                report("the catalog of the backup is not up to date: " + failure.getMessage(), failure);
            }
            return LOOK_EVERY;
        }
    }

    /** @param isInDoubt false if the last round has found that this cluster owns the backup */
    private void lookForSuccessor(BackupEnvironment environment, boolean isInDoubt) {
        Optional<UUID> self = own.id();
        if (!isInDoubt || self.isEmpty() || plan.backup().isEmpty()) {
            supersede(Optional.empty());
            return;
        } else if (asksForSuccessorAtNanos.stream()
                .anyMatch(at -> !environment.clock().isDue(at))) {
            return;
        }
        asksForSuccessorAtNanos = OptionalLong.of(environment.clock().after(LONGEST_PAUSE));
        try (TargetLink link = environment.links().apply(plan.backup().get())) {
            Optional<UUID> successor = BackupHome.find(BackupHome.candidates(link, environment.sites(), plan.buckets()))
                    .map(BackupHome.Seen::catalog)
                    .filter(catalog -> catalog.clusters().contains(self.get()) && !catalog.isOwnedBy(self.get()))
                    .flatMap(Catalog::owner);
            supersede(successor.map(later -> new Succession(self.get(), later)));
        } catch (IOException unknown) {
            log.debug("the target does not tell whether another cluster has adopted the backup", unknown);
        }
    }

    private void supersede(Optional<Succession> found) {
        if (!found.equals(succession)) {
            succession = found;
            successor().ifPresent(log::error);
            own.successorChanged();
        }
    }

    private void answer(List<CompletableFuture<Void>> waiting) throws IOException {
        BackupState state = state().filter(any -> own.isOpen())
                .orElseThrow(() -> new UnavailableException("this node serves no cluster with a backup"));
        if (!state.refusal().isEmpty()) {
            throw new UnavailableException(state.refusal());
        } else if (state.listed().digest().isEmpty()) {
            requests.addAll(waiting);
        } else {
            waiting.forEach(request -> request.complete(null));
        }
    }

    private Duration keep(CatalogUpdate update, boolean isRequested) throws IOException {
        BackupEnvironment environment = update.environment();
        long beganNanos = environment.clock().nanoTime();
        Optional<BackupState> state = BackupState.read(environment.cluster(), update.target());
        learn(update.self(), state);
        List<String> members = own.addresses();
        boolean isLeaseDue = state.filter(
                        last -> hasUpdated && !last.renewal().isDue(clusterMillis.getAsLong(), members))
                .isEmpty();
        if (!own.isOpen()) {
            if (state.isPresent() && isLeaseDue) {
                learn(update.self(), Optional.of(update.renew()));
                hasUpdated = true;
            }
            return LOOK_EVERY;
        } else if (isRequested || isLeaseDue || !hasUpdatedCatalog || isOutdated(state.orElseThrow(), update)) {
            BackupState updated = update.run(isRequested);
            learn(update.self(), Optional.of(updated));
            keepsCatalog = updated.refusal().isEmpty();
            hasUpdated = true;
            hasUpdatedCatalog = true;
            return LOOK_EVERY;
        }
        Duration spent = Duration.ofNanos(environment.clock().nanoTime() - beganNanos);
        return Times.min(
                LONGEST_PAUSE, Times.max(LOOK_EVERY.multipliedBy(members.size()), spent.multipliedBy(PAUSE_FACTOR)));
    }

    private boolean isOutdated(BackupState state, CatalogUpdate update) throws KeplerException {
        CatalogContent now = CatalogContent.read(plan, update.target(), update.environment());
        List<String> unmirrored = now.withoutMirrorTo(update.target());
        boolean mustWait = !unmirrored.isEmpty() && own.mayRunLastRelease();
        postponed = mustWait ? unmirrored : List.of();
        return !now.digest().equals(state.listed().digest())
                || (!unmirrored.isEmpty() && !mustWait)
                || !now.buckets().keySet().containsAll(state.listed().buckets());
    }

    private void report(String text, @Nullable Exception cause) {
        String before = problem;
        problem = text;
        if (before.isEmpty() && !text.isEmpty()) {
            log.warn("{}", text, cause instanceof RuntimeException ? cause : null);
        }
    }

    /**
     * Releases the lease if the cluster ends with this node, so that its successor need not wait. Call it when the node writes nothing to
     * the target any more. It needs no cluster.
     */
    public void release(BackupEnvironment environment) {
        Optional<Known> last =
                known.filter(any -> own.isLastOwner() && lineage().isPresent());
        if (last.isEmpty()) {
            return;
        }
        Target target = plan.backup().orElseThrow();
        try (TargetLink link = environment.links().apply(target)) {
            BackupHome home = new BackupHome(
                    link,
                    environment.sites(),
                    SitePlace.root(target, last.get().state.home()));
            if (home.read()
                    .filter(seen -> seen.catalog().isOwnedBy(last.get().cluster))
                    .isPresent()) {
                home.write(new BackupLease(last.get().cluster, true, List.of()));
                log.info("the cluster ends with this node, and has released the lease of its backup");
            }
        } catch (IOException failure) {
            log.warn(
                    "the lease of the backup is not released, so the next empty cluster waits up to {} minutes: {}",
                    BackupLease.HOLDS.toMinutes(),
                    failure.getMessage());
        }
    }
}
