package io.keplerfs.junit;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The S3 ports of a test cluster, one for the whole cluster and one for each node, and their access key. Thread-safe. */
final class S3Ports implements AutoCloseable {
    private static final String KEY_ID = "kepler-test";
    private static final String SECRET = "kepler-test-secret";

    private static final Rights RIGHTS = Rights.NONE
            .with(Right.READ, Rights.EVERY_BUCKET)
            .with(Right.WRITE, Rights.EVERY_BUCKET)
            .with(Right.BUCKETS, Rights.EVERY_BUCKET);

    /** That of the cluster comes first. Empty if the cluster has no S3. */
    private final List<S3Relay> relays = new CopyOnWriteArrayList<>();

    /** The secret is no secret, so the nodes listen on loopback only. */
    static void turnOn(KeplerOptions.Builder options) {
        options.bindHost(S3Relay.HOST).s3(s3 -> s3.withPort(0));
    }

    static void createKey(KeplerCluster cluster) throws KeplerException {
        ClusterAdmin.of(cluster)
                .accessKeys()
                .importKey(KEY_ID, SECRET, AccessKeyOptions.unchanged().withRights(RIGHTS));
    }

    void open(List<TestNode> nodes, Supplier<TestNode> serving, BooleanSupplier losesAnswer) throws IOException {
        relays.add(S3Relay.start(() -> serving.get().s3Uri(), losesAnswer));
        for (TestNode node : nodes) {
            relays.add(S3Relay.start(node::s3Uri, losesAnswer));
        }
    }

    S3Access ofCluster(String region) {
        return access(0, region);
    }

    S3Access ofNode(int number, String region) {
        return access(number + 1, region);
    }

    private S3Access access(int index, String region) {
        if (relays.isEmpty()) {
            throw new IllegalStateException(
                    "this cluster has no S3 endpoint. Use @KeplerTest(s3 = true) or KeplerTestCluster.startWithS3");
        }
        return new S3Access(relays.get(index).endpoint(), region, KEY_ID, SECRET);
    }

    @Override
    public void close() {
        relays.forEach(S3Relay::close);
    }
}
