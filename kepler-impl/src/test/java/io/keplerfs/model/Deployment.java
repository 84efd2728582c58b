package io.keplerfs.model;

import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.follow.webhook.TestReceiver;
import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/**
 * A cluster with one bucket, the site of its two mirrors, and the receiver of its webhook. All owners but one compress. A member without
 * data has the number after theirs. At most one node has a fault at a time.
 */
final class Deployment implements AutoCloseable {
    static final String BUCKET = "files";
    static final int CHUNK_BYTES = 256 << 10;

    /** The second mirror, and its bucket at the site. */
    static final String ARCHIVE = "archive";

    private static final int NO_NODE = -1;
    private static final Duration LIFECYCLE_DAY = Duration.ofSeconds(4);
    private static final String KEY_ID = "model-key";
    private static final String SECRET = "correct-horse-battery-staple";

    final TestReceiver receiver = new TestReceiver();
    final KeplerTestCluster site;
    final KeplerTestCluster nodes;
    final Target target;
    final Target archive;
    final KeyFiles keyFiles;

    private final List<KeplerOptions> optionsWithoutKeys = new ArrayList<>();
    private @Nullable KeplerNode member;
    private int faulty = NO_NODE;
    private int odd = NO_NODE;
    private int chosen = NO_NODE;
    private int faults;

    /** @param overS3 whether the first mirror reaches its site over S3, or over the native API. The second takes the other way */
    Deployment(int owners, boolean overS3, Random random) throws IOException, InterruptedException {
        keyFiles = new KeyFiles(owners + 1, random);
        site = KeplerTestCluster.start(1, options -> withS3(options).httpPort(0).compress(true));
        target = targetAtSite("offsite", overS3);
        archive = targetAtSite(ARCHIVE, !overS3).withBucket(ARCHIVE);
        List<Target> targets = List.of(target, archive, Target.webhook("hook", receiver.url(), SECRET));
        nodes = KeplerTestCluster.start(owners, options -> {
            int number = optionsWithoutKeys.size();
            optionsWithoutKeys.add(withS3(options).chunkSizeBytes(CHUNK_BYTES).build());
            options.targets(targets).compress(number > 0 || owners == 1).encryptionKeys(keyFiles.provider(number));
        });
    }

    private Target targetAtSite(String name, boolean overS3) {
        return overS3
                ? Target.s3(name, site.node(0).s3Uri().orElseThrow().toString(), KEY_ID, SECRET)
                : Target.kepler(name, site.node(0).httpUri().orElseThrow().toString(), KEY_ID, SECRET);
    }

    private static KeplerOptions.Builder withS3(KeplerOptions.Builder options) {
        return options.clusterSecret(SECRET).s3(s3 -> s3.withPort(0).withLifecycleDay(LIFECYCLE_DAY));
    }

    void createBucket() throws IOException {
        Rights rights = Rights.NONE;
        for (Right right : Right.values()) {
            rights = rights.with(right, Rights.EVERY_BUCKET);
        }
        for (KeplerCluster cluster : List.of(site.cluster(), nodes.cluster())) {
            ClusterAdmin.of(cluster)
                    .accessKeys()
                    .importKey(KEY_ID, SECRET, AccessKeyOptions.named("model").withRights(rights));
            cluster.createBucket(BUCKET, BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        }
        site.cluster().createBucket(ARCHIVE, BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        s3(0).put(BUCKET + "?lifecycle")
                .body("<LifecycleConfiguration><Rule><Prefix>" + Model.EXPIRING + "</Prefix><Status>Enabled</Status>"
                        + "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>"
                        + "</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>")
                .send()
                .isOk();
        mirrors().add(BUCKET, target.name(), MirrorOptions.defaults());
        mirrors().addWebhook(BUCKET, "hook", List.of(EventFilter.ALL));
    }

    Mirrors mirrors() {
        return ClusterAdmin.of(nodes.cluster()).mirrors();
    }

    Bucket bucket() {
        return reader().bucket(BUCKET);
    }

    /** The number of the member without data, whether it runs or not. */
    int memberNumber() {
        return nodes.size();
    }

    boolean hasMember() {
        return member != null;
    }

    KeplerNode node(int number) {
        return number == memberNumber() ? Objects.requireNonNull(member) : nodes.node(number);
    }

    S3Client s3(int number) {
        return new S3Client(node(number).s3Uri().orElseThrow(), KEY_ID, SECRET);
    }

    /** All numbers, also those of nodes that do not run. */
    List<Integer> all() {
        return IntStream.rangeClosed(0, memberNumber()).boxed().toList();
    }

    List<Integer> healthy() {
        return all().stream()
                .filter(number -> number != faulty && (hasMember() || number != memberNumber()))
                .toList();
    }

    /** The nodes through which every file must be readable. */
    List<Integer> readers() {
        return healthy().stream().filter(number -> number != odd).toList();
    }

    KeplerCluster reader() {
        return node(readers().get(0)).cluster();
    }

    KeplerCluster anyReader(Random random) {
        return node(Model.anyOf(readers(), random)).cluster();
    }

    int anyHealthy(Random random) {
        int any = Model.anyOf(healthy(), random);
        return chosen == NO_NODE ? any : chosen;
    }

    KeplerCluster anyHealthyNode(Random random) {
        return node(anyHealthy(random)).cluster();
    }

    /** Returns a step that takes this node in place of any healthy one. */
    Step through(int number, Step step) {
        return random -> {
            chosen = number;
            String done = step.run(random);
            chosen = NO_NODE;
            return "through " + node(number).label() + ": " + done;
        };
    }

    /** Nothing has to be readable through this node, because it lacks keys of the cluster. */
    void excuse(int number) {
        odd = number;
    }

    void excuseNobody() {
        odd = NO_NODE;
    }

    OptionalInt faulty() {
        return faulty == NO_NODE ? OptionalInt.empty() : OptionalInt.of(faulty);
    }

    /** Also starts the member for the first time. Only it can run without keys, since a test cluster gives its nodes some. */
    void restart(int number) throws IOException, InterruptedException {
        if (number != memberNumber()) {
            nodes.stop(number);
            nodes.startNode(number);
            return;
        }
        stopMember();
        KeplerOptions first = optionsWithoutKeys.get(0);
        KeplerOptions.Builder options = first.toBuilder()
                .label("member")
                .ownsData(false)
                .gossipPort(first.gossipPort() + number)
                .seeds("127.0.0.1:" + first.gossipPort());
        if (!keyFiles.of(number).isEmpty()) {
            options.encryptionKeys(keyFiles.provider(number));
        }
        member = KeplerNode.start(options.build());
        insist(() -> node(number).cluster().bucketInfo(BUCKET));
    }

    private void stopMember() {
        if (member != null) {
            member.close();
            member = null;
        }
    }

    /** Ends the last fault, and returns a description of the new one. The kinds take turns, so that a short run has each. */
    String loseANode(Random random) throws IOException, InterruptedException {
        heal();
        faulty = random.nextInt(nodes.size());
        switch (faults++ % 3) {
            case 2 -> {
                nodes.isolate(faulty);
                return "isolate node " + faulty;
            }
            case 1 -> {
                nodes.stop(faulty);
                return "stop node " + faulty;
            }
            default -> {
                nodes.stop(faulty);
                nodes.wipe(faulty);
                return "destroy node " + faulty;
            }
        }
    }

    void heal() throws IOException, InterruptedException {
        if (faulty != NO_NODE) {
            nodes.heal();
            nodes.startNode(faulty);
            nodes.awaitRedundant();
            faulty = NO_NODE;
        }
    }

    /** Repeats what has found the cluster unavailable, as happens on a busy machine. */
    static ConditionFactory patiently() {
        return await().atMost(Duration.ofMinutes(3))
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .ignoreExceptionsMatching(failure -> failure instanceof UnavailableException
                        || (failure instanceof UncheckedIOException
                                && failure.getCause() instanceof UnavailableException));
    }

    static <T> T insist(Callable<T> call) {
        return patiently().until(call, result -> true);
    }

    /** Repeats a request of S3 while the cluster is unavailable. */
    static S3Answer answer(Supplier<S3Client.Request> request) {
        return patiently().until(() -> request.get().send(), answer -> answer.status() != 503);
    }

    static SortedMap<String, Content> read(Bucket bucket) {
        return insist(() -> {
            SortedMap<String, Content> files = new TreeMap<>();
            for (FileInfo file : bucket.list("")) {
                files.put(file.key(), new Content(bucket.get(file.key())));
            }
            return files;
        });
    }

    @Override
    public void close() {
        stopMember();
        nodes.close();
        site.close();
        receiver.close();
    }
}
