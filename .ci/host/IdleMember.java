import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** The JVM that {@code idle-cluster} measures. It prints a line when it begins to idle, and ends with its standard input. */
public final class IdleMember {
    private IdleMember() {}

    /** @param arguments the gossip port, the seeds and the cluster secret of a node, or nothing for a bare JVM */
    public static void main(String[] arguments) throws Exception {
        if (arguments.length > 0) {
            joinAndStore(arguments[0], arguments[1], arguments[2]);
        }
        System.out.println("idle");
        System.in.readAllBytes();
    }

    private static void joinAndStore(String port, String seeds, String secret) throws Exception {
        KeplerNode node = KeplerNode.start(KeplerOptions.lan()
                .label("n" + port)
                .dataDirectory(Path.of(port))
                .bindHost("127.0.0.1")
                .gossipPort(Integer.parseInt(port))
                .transferPort(0)
                .seeds(seeds.split(","))
                .expectedNodes(3)
                .clusterSecret(secret)
                .build());
        if (!node.awaitRedundant(3, Duration.ofMinutes(2))) {
            throw new IOException("the three nodes have not formed a cluster");
        }
        Bucket files = node.cluster().createBucket("files");
        for (int i = 0; i < 100; i++) {
            files.put(port + "/" + i, new byte[1000 * i]);
        }
    }
}
