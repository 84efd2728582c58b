package io.keplerfs.cli.demo;

import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Member;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.daemon.FreePorts;
import io.keplerfs.cli.daemon.NodeProcess;
import io.keplerfs.values.MemberState;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the nodes of the demo in three zones. All but node-a and node-b have their own process, so that they can be killed. */
final class DemoCluster implements AutoCloseable {
    private static final String CHILD_HEAP = "256m";
    private static final int FIRST_NODES = 3;

    private final CommandEnvironment environment;
    private final Path directory;
    private final Output output;
    private final KeplerNode nodeA;
    private final KeplerNode nodeB;
    private final List<NodeProcess> laterNodes = new ArrayList<>();
    private final List<String> laterUrls = new ArrayList<>();
    private final Map<String, String> settingsC;
    private final KeplerCluster clientC;
    private @Nullable NodeProcess processC;
    private boolean closed;

    /** Starts node-a and node-b. {@link #startC} starts node-c, twice in a demo. */
    DemoCluster(CommandEnvironment environment, Path directory, Output output) throws IOException {
        this.environment = environment;
        this.directory = directory;
        this.output = output;
        this.nodeA = startHere("node-a", "hall-1");
        try {
            this.nodeB = startHere("node-b", "hall-2", seed());
            this.settingsC = settings("node-c", "hall-3");
            this.clientC = environment.connector().connect(urlC());
        } catch (IOException | RuntimeException failure) {
            nodeA.close();
            throw failure;
        }
    }

    private KeplerNode startHere(String label, String zone, String... seeds) throws IOException {
        return environment
                .starter()
                .start(KeplerOptions.local(label, directory.resolve(label))
                        .httpPort(0)
                        .gossipPort(0)
                        .zone(zone)
                        .seeds(seeds)
                        .build());
    }

    private String seed() {
        return "127.0.0.1:" + nodeA.address().gossipPort();
    }

    private Map<String, String> settings(String label, String zone) throws IOException {
        Map<String, String> settings = new LinkedHashMap<>(Map.of("NODE_ID", label, "ZONE", zone, "SEEDS", seed()));
        // A node takes the name of an existing directory literally, whatever characters it has.
        settings.put(
                "DATA_DIR", Files.createDirectories(directory.resolve(label)).toString());
        for (String port : List.of("HTTP_PORT", "GOSSIP_PORT", "TRANSFER_PORT")) {
            settings.put(port, Integer.toString(FreePorts.next()));
        }
        return settings;
    }

    /** Starts one more node, and returns the id of its process. */
    synchronized long add(String label, String zone) throws IOException {
        requireOpen();
        Map<String, String> settings = settings(label, zone);
        NodeProcess started = NodeProcess.start(settings, CHILD_HEAP, directory.resolve(label + ".log"));
        laterNodes.add(started);
        laterUrls.add("http://127.0.0.1:" + settings.get("HTTP_PORT"));
        return started.pid();
    }

    /** Waits until the later nodes own data. Their chunks may still be on the way, which is worth seeing. */
    void awaitOwners(Duration timeout) throws IOException, InterruptedException {
        new TimedWait(output, timeout).until("the new nodes to own data", () -> {
            ClusterStatus status = a().status();
            long owners = status.members().stream().filter(Member::owner).count();
            return owners == FIRST_NODES + laterNodes.size() && status.settled() ? "" : owners + " owners so far";
        });
    }

    KeplerCluster a() {
        return nodeA.cluster();
    }

    KeplerCluster b() {
        return nodeB.cluster();
    }

    /** Returns a client that uses the HTTP gateway of node-c. */
    KeplerCluster c() {
        return clientC;
    }

    String urlC() {
        return "http://127.0.0.1:" + settingsC.get("HTTP_PORT");
    }

    List<String> urls() {
        List<String> urls = new ArrayList<>();
        nodeA.httpUri().map(URI::toString).ifPresent(urls::add);
        nodeB.httpUri().map(URI::toString).ifPresent(urls::add);
        urls.add(urlC());
        urls.addAll(laterUrls);
        return urls;
    }

    private void requireOpen() throws IOException {
        if (closed) {
            throw new IOException("the demo was stopped");
        }
    }

    synchronized long startC() throws IOException {
        requireOpen();
        NodeProcess started = NodeProcess.start(settingsC, CHILD_HEAP, directory.resolve("node-c.log"));
        processC = started;
        return started.pid();
    }

    void killC() throws InterruptedException {
        if (processC != null) {
            processC.kill();
        }
    }

    /** Waits until all nodes are alive, the view has settled, and no copy is queued. */
    void awaitSettled(Duration timeout) throws IOException, InterruptedException {
        new TimedWait(output, timeout).until("the three nodes to be in sync", () -> {
            if (processC != null && !processC.isAlive()) {
                throw new IOException(
                        "the process of node-c has ended. See its log: " + directory.resolve("node-c.log"));
            }
            return Stream.of(a(), b(), c())
                    .map(DemoCluster::missing)
                    .filter(reason -> !reason.isEmpty())
                    .findFirst()
                    .orElse("");
        });
    }

    /** Returns what this node still waits for, or nothing. */
    private static String missing(KeplerCluster cluster) {
        try {
            ClusterStatus status = cluster.status();
            long present = status.members().stream()
                    .filter(member -> member.state() == MemberState.ALIVE && member.owner())
                    .count();
            if (present != FIRST_NODES) {
                return label(status) + " sees " + present + " of " + FIRST_NODES + " nodes";
            }
            if (!status.settled()) {
                return "ownership is moving";
            }
            return status.queued() == 0 ? "" : label(status) + " has " + status.queued() + " left in its queue";
        } catch (KeplerException notYet) {
            return "a node does not respond yet (" + notYet.getMessage() + ")";
        }
    }

    private static String label(ClusterStatus status) {
        return status.members().stream()
                .filter(member -> member.id().equals(status.self()))
                .map(Member::label)
                .findFirst()
                .orElse(status.self().toString());
    }

    /** Returns the number of chunks on each node, by label. */
    Map<String, Long> chunks() throws IOException {
        Map<String, Long> chunks = new LinkedHashMap<>();
        for (Member member : a().status().members()) {
            chunks.put(member.label(), member.chunks());
        }
        return chunks;
    }

    @Override
    public synchronized void close() {
        closed = true;
        clientC.close();
        if (processC != null) {
            processC.close();
        }
        laterNodes.forEach(NodeProcess::close);
        nodeB.close();
        nodeA.close();
    }
}
