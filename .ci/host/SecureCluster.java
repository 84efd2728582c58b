import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;

/**
 * Starts two nodes with a cluster secret, puts a file into an encrypted bucket over HTTPS, and reads it on the other node. The argument is
 * a directory with the files tls.crt, tls.key and kepler.keys.
 */
public final class SecureCluster {
    private static final String SECRET = "kq3vx7m2hw5rj6tz4bn2yd7fc5gs3lpa";

    private SecureCluster() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        Path directory = Path.of(arguments[0]);
        byte[] content = new byte[1 << 20];
        new Random(1).nextBytes(content);
        try (KeplerNode first = KeplerNode.start(options("node-a", directory).build());
                KeplerNode second = KeplerNode.start(options("node-b", directory)
                        .seeds("127.0.0.1:" + first.address().gossipPort())
                        .build());
                KeplerCluster remote = KeplerCluster.connect(
                        first.httpUri().orElseThrow().toString(),
                        Credentials.root(SECRET).trusting(directory.resolve("tls.crt")))) {
            if (!second.awaitReady(Duration.ofMinutes(1))) {
                throw new IOException("the nodes have not formed a cluster: " + second.health());
            }
            remote.createBucket("files", BucketSettings.DEFAULTS.withEncryption());
            remote.bucket("files").put("large", content);
            byte[] read = second.cluster().bucket("files").get("large");
            System.out.println(Arrays.equals(read, content) ? "round trip" : "other content");
        }
    }

    private static KeplerOptions.Builder options(String label, Path directory) {
        return KeplerOptions.local(label, directory.resolve(label))
                .httpPort(0)
                .clusterSecret(SECRET)
                .httpTls(directory.resolve("tls.crt"), directory.resolve("tls.key"))
                .encryptionKeyFile(directory.resolve("kepler.keys"));
    }
}
