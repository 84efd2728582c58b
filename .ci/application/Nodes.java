import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.values.Target;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The options of the benchmark's nodes. All that they leave out has its default. */
final class Nodes {
    static final int OWNERS = 3;
    static final String BUCKET = "files";
    static final String TARGET = "offsite";
    static final String KEY = System.getenv("AWS_ACCESS_KEY_ID");
    static final String SECRET = System.getenv("AWS_SECRET_ACCESS_KEY");
    static final Duration PATIENCE = Duration.ofMinutes(3);

    private static final String CLUSTER_SECRET = "only for this benchmark, and no other cluster";

    private Nodes() {}

    /** The first three members of a cluster gossip on {@code firstPort} and the ports after it. */
    static KeplerOptions.Builder member(int firstPort, int number) {
        return KeplerOptions.lan()
                .label("app-" + number)
                .dataDirectory(directory(firstPort, number))
                .gossipPort(number < OWNERS ? firstPort + number : 0)
                .transferPort(0)
                .seeds("127.0.0.1:" + firstPort, "127.0.0.1:" + (firstPort + 1), "127.0.0.1:" + (firstPort + 2))
                .expectedNodes(OWNERS)
                .buckets(List.of(BUCKET));
    }

    static Path directory(int firstPort, int number) {
        return Path.of("cluster-" + firstPort, "node-" + number);
    }

    static KeplerOptions.Builder alone(String directory) {
        return KeplerOptions.local("application", Path.of(directory))
                .clusterSecret(CLUSTER_SECRET)
                .buckets(List.of(BUCKET));
    }

    static KeplerOptions.Builder withTarget(KeplerOptions.Builder options, String address, String bucket) {
        return options.clusterSecret(CLUSTER_SECRET)
                .targets(List.of(
                        Target.s3(TARGET, "http://" + address, KEY, SECRET).withBucket(bucket)));
    }

    /** Returns once the cluster has this many owners, and can lose one. */
    static KeplerNode join(KeplerOptions.Builder options, int owners) throws Exception {
        KeplerNode node = awaitReady(KeplerNode.start(options.build()));
        Caller.require(node.awaitRedundant(owners, PATIENCE), "the nodes have formed no cluster: " + node.health());
        return node;
    }

    static KeplerNode awaitReady(KeplerNode node) throws Exception {
        Caller.require(node.awaitReady(PATIENCE), "a node is not ready: " + node.health());
        return node;
    }

    static Storage files(KeplerNode node) {
        return new BucketStorage(node.cluster().bucket(BUCKET));
    }
}
