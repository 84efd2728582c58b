package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Real nodes in the JVM of a test, with the labels {@code node-a}, {@code node-b} and so on. */
public final class LocalCluster implements AutoCloseable {
    public static final Duration PATIENCE = Duration.ofMinutes(2);
    public static final String SECRET = "the secret of the cluster of this test";

    private final Function<String, KeplerOptions.Builder> base;
    private final Map<String, KeplerNode> running = new LinkedHashMap<>();

    private LocalCluster(Function<String, KeplerOptions.Builder> base) {
        this.base = base;
    }

    public static LocalCluster inMemory(InMemoryNetwork network) {
        return new LocalCluster(label -> KeplerOptions.inMemory(label, network));
    }

    /** Each node has a directory with its label in {@code data}. */
    public static LocalCluster onDisk(Path data) {
        return new LocalCluster(label -> KeplerOptions.local(label, data.resolve(label))
                .gossipPort(0)
                .transferPort(0)
                .fsync(false));
    }

    /** Starts the nodes, and waits until they are one cluster. */
    public void start(int count, UnaryOperator<KeplerOptions.Builder> change) throws IOException, InterruptedException {
        for (int i = 0; i < count; i++) {
            start("node-" + (char) ('a' + i), change);
        }
        awaitHealthy();
    }

    public KeplerNode start(String label, UnaryOperator<KeplerOptions.Builder> change) throws IOException {
        KeplerOptions.Builder options = base.apply(label).httpPort(0).clusterSecret(SECRET);
        options.seeds(running.values().stream()
                // A network in memory has no ports, and any seed makes a node join.
                .map(seed ->
                        seed.address().host() + ":" + Math.max(1, seed.address().gossipPort()))
                .toList());
        KeplerNode node = KeplerNode.start(change.apply(options).build());
        running.put(label, node);
        return node;
    }

    /** Waits until every running node is ready, and until any one of three or more may stop. */
    public void awaitHealthy() throws InterruptedException {
        for (KeplerNode node : running.values()) {
            boolean healthy =
                    running.size() < 3 ? node.awaitReady(PATIENCE) : node.awaitRedundant(running.size(), PATIENCE);
            assertThat(healthy).as(() -> node.label() + ": " + node.health()).isTrue();
        }
    }

    public KeplerNode node(String label) {
        return running.get(label);
    }

    public KeplerNode a() {
        return node("node-a");
    }

    public void stop(String label) {
        running.remove(label).close();
    }

    @Override
    public void close() {
        running.values().forEach(KeplerNode::close);
        running.clear();
    }
}
