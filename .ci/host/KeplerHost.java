import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.nio.file.Path;

/** Starts a node with a data directory and default options on free ports, and stores one file. It serves HTTP if it has Netty. */
final class KeplerHost {
    private KeplerHost() {}

    static AutoCloseable start(Path directory) throws IOException {
        KeplerNode node = KeplerNode.start(KeplerOptions.lan()
                .label("node-a")
                .dataDirectory(directory)
                .httpPort(0)
                .gossipPort(0)
                .transferPort(0)
                .build());
        node.cluster().createBucket("files").put("a", new byte[1024]);
        return node;
    }
}
