package io.keplerfs.examples;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Runs a node that serves the HTTP API until its process is stopped. Nodes with the same seeds form a cluster. */
public final class DaemonExample {
    private DaemonExample() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (arguments.length < 3 || !arguments[1].matches("\\d{1,5}") || !arguments[2].matches("\\d{1,5}")) {
            System.err.println("usage: NAME HTTP_PORT GOSSIP_PORT [HOST:GOSSIP_PORT of each seed...]");
            System.exit(2);
        }
        // For nodes on several machines, also set bindHost and clusterSecret.
        KeplerOptions options = KeplerOptions.lan()
                .label(arguments[0])
                .dataDirectory(Path.of("data", arguments[0]))
                .httpPort(Integer.parseInt(arguments[1]))
                .gossipPort(Integer.parseInt(arguments[2]))
                .transferPort(0) // any free one, which the others learn by gossip
                .seeds(List.of(arguments).subList(3, arguments.length))
                .build();
        KeplerNode node = KeplerNode.start(options);
        // Ctrl-C and SIGTERM close the node, which tells the others that it leaves.
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        System.out.println("Listening at " + node.httpUri().orElseThrow());
        Thread.currentThread().join(); // keeps the process alive
    }
}
