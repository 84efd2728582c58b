package io.keplerfs.model;

import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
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
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ConditionFactory;

/** Five nodes with one bucket, the site of its mirror, and the receiver of its webhook. All but one compress. At most one node has a fault at a time. */
final class Deployment implements AutoCloseable {
    static final String BUCKET = "files";
    static final int CHUNK_BYTES = 256 << 10;

    private static final int NODES = 5;
    private static final int NO_NODE = -1;
    private static final Duration LIFECYCLE_DAY = Duration.ofSeconds(4);
    private static final String KEY_ID = "model-key";
    private static final String SECRET = "correct-horse-battery-staple";

    final TestReceiver receiver = new TestReceiver();
    final KeplerTestCluster site;
    final KeplerTestCluster nodes;
    final Target target;

    private int faulty = NO_NODE;
    private int faults;

    /** @param overS3 whether the mirror reaches its site over S3, or over the native API */
    Deployment(boolean overS3) throws IOException, InterruptedException {
        site = KeplerTestCluster.start(1, options -> withS3(options).httpPort(0).compress(true));
        target = overS3
                ? Target.s3("offsite", site.node(0).s3Uri().orElseThrow().toString(), KEY_ID, SECRET)
                : Target.kepler("offsite", site.node(0).httpUri().orElseThrow().toString(), KEY_ID, SECRET);
        List<Target> targets = List.of(target, Target.webhook("hook", receiver.url(), SECRET));
        AtomicInteger made = new AtomicInteger();
        nodes = KeplerTestCluster.start(
                NODES,
                options -> withS3(options)
                        .chunkSizeBytes(CHUNK_BYTES)
                        .targets(targets)
                        .compress(made.getAndIncrement() > 0));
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
        new S3Client(nodes.node(0).s3Uri().orElseThrow(), KEY_ID, SECRET)
                .put(BUCKET + "?lifecycle")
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
        return nodes.cluster().bucket(BUCKET);
    }

    KeplerCluster anyHealthyNode(Random random) {
        int number = random.nextInt(NODES);
        return nodes.node(number == faulty ? (number + 1) % NODES : number).cluster();
    }

    /** Ends the last fault, and returns a description of the new one. The kinds take turns, so that a short run has each. */
    String loseANode(Random random) throws IOException, InterruptedException {
        heal();
        faulty = random.nextInt(NODES);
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
        nodes.close();
        site.close();
        receiver.close();
    }
}
