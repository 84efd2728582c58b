package io.keplerfs.cli.bench.target;

import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.console.CommandEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A cluster whose nodes all run in this process, with real disks and sockets. */
final class EmbeddedServers implements Servers {
    private static final long POLL_MILLIS = 100;

    private final int count;
    private final CommandEnvironment.Starter starter;
    private final List<KeplerNode> nodes = new ArrayList<>();

    EmbeddedServers(Description line, CommandEnvironment.Starter starter) {
        line.allowOnly("name", "nodes", "preload", "warmups");
        this.count = line.number("nodes", 3, MAX_NODES);
        this.starter = starter;
    }

    @Override
    public void start(Path directory, StopSignal stop) throws IOException, InterruptedException {
        for (int i = 0; i < count; i++) {
            String label = "node-" + (char) ('a' + i);
            KeplerOptions.Builder options =
                    KeplerOptions.local(label, directory.resolve(label)).gossipPort(0);
            if (i > 0) {
                options.seeds("127.0.0.1:" + nodes.get(0).address().gossipPort());
            }
            nodes.add(starter.start(options.build()));
        }
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        for (KeplerNode node : nodes) {
            while (!isSettled(node)) {
                stop.sleep(POLL_MILLIS);
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException(node.label() + " was not ready within " + START_TIMEOUT.toSeconds() + " s: "
                            + node.health().reason());
                }
            }
        }
    }

    private boolean isSettled(KeplerNode node) throws IOException {
        if (!node.health().ready()) {
            return false;
        }
        ClusterStatus status = node.cluster().status();
        return status.settled()
                && status.members().stream().filter(member -> member.owner()).count() == count;
    }

    @Override
    public Client client(int number, String bucket) {
        return new EmbeddedClient(nodes.get(number % count).cluster(), bucket);
    }

    @Override
    public Processes processes() {
        return Processes.SELF;
    }

    @Override
    public boolean isOwn() {
        return true;
    }

    @Override
    public void close() {
        nodes.forEach(KeplerNode::close);
    }
}
