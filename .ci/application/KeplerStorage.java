import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;

/** One of three embedded nodes, with default options and no gateway. */
record KeplerStorage(KeplerNode node, Bucket bucket) implements Storage {
    static Storage start(int instance, int firstPort) throws IOException, InterruptedException {
        KeplerNode node = KeplerNode.start(KeplerOptions.lan()
                .label("app-" + instance)
                .dataDirectory(Path.of("kepler" + (firstPort + instance)))
                .gossipPort(firstPort + instance)
                .transferPort(0)
                .httpPort(KeplerOptions.NO_HTTP) // The baseline would open one.
                .seeds("127.0.0.1:" + firstPort, "127.0.0.1:" + (firstPort + 1), "127.0.0.1:" + (firstPort + 2))
                .expectedNodes(3)
                .build());
        if (!node.awaitRedundant(3, Duration.ofMinutes(2))) {
            throw new IOException(
                    "the three nodes have formed no cluster: " + node.health().reason());
        }
        return new KeplerStorage(node, node.cluster().createBucket("bench"));
    }

    @Override
    public void put(String key, byte[] content) throws IOException {
        bucket.put(key, content);
    }

    @Override
    public InputStream open(String key) throws IOException {
        return bucket.open(key);
    }

    @Override
    public void close() throws IOException {
        node.close();
    }
}
