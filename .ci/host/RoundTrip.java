import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;

/** Sends a file of several chunks through the remote client and the gateway of a node, and reads it back. */
public final class RoundTrip {
    private RoundTrip() {}

    public static void main(String[] arguments) throws IOException {
        byte[] content = new byte[9 << 20];
        new Random(1).nextBytes(content);
        KeplerOptions options =
                KeplerOptions.local("node-a", Path.of(arguments[0])).httpPort(0).build();
        try (KeplerNode node = KeplerNode.start(options);
                KeplerCluster remote =
                        KeplerCluster.connect(node.httpUri().orElseThrow().toString())) {
            Bucket bucket = remote.createBucket("files");
            bucket.put("large", new ByteArrayInputStream(content));
            String key = bucket.list("").iterator().next().key();
            System.out.println(Arrays.equals(bucket.get(key), content) ? "round trip" : "other content");
        }
    }
}
