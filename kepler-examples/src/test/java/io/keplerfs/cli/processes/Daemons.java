package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.daemon.FreePorts;
import io.keplerfs.values.MemberState;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;

/** Runs several processes as one cluster. */
final class Daemons implements AutoCloseable {
    /** Far more than a node needs to start or to catch up. On a busy machine, the start of a process alone can take a minute. */
    static final Duration PATIENCE = Duration.ofMinutes(5);

    private static final Duration POLL = Duration.ofMillis(200);

    private final List<Daemon> all = new ArrayList<>();
    private final Path home;
    /** Settings that all nodes share. */
    private final Map<String, String> settings;

    private Daemons(Path home, Map<String, String> settings) {
        this.home = home;
        this.settings = Map.copyOf(settings);
    }

    /** Starts three nodes at once with the same seeds, and waits until all own data. */
    static Daemons start(Path home) throws IOException {
        return start(home, 3);
    }

    static Daemons start(Path home, int count) throws IOException {
        return start(home, count, Map.of());
    }

    /** Creates nodes with the labels node-a, node-b and so on. */
    static Daemons start(Path home, int count, Map<String, String> settings) throws IOException {
        return start(home, count, settings, List.of());
    }

    /** Starts five nodes. node-a and node-d share a zone, and so do node-b and node-e. */
    static Daemons fiveInThreeZones(Path home, Map<String, String> settings) throws IOException {
        return start(home, 5, settings, List.of("hall-1", "hall-2", "hall-3", "hall-1", "hall-2"));
    }

    private static Daemons start(Path home, int count, Map<String, String> settings, List<String> zones)
            throws IOException {
        Daemons daemons = prepare(home, count, settings);
        for (int i = 0; i < zones.size(); i++) {
            daemons.all.get(i).with("ZONE", zones.get(i));
        }
        return daemons.startOrClose();
    }

    /** Starts three nodes for a test that moves hundreds of megabytes. */
    static Daemons forLargeFiles(Path home) throws IOException {
        return forLargeFiles(home, Map.of());
    }

    static Daemons forLargeFiles(Path home, Map<String, String> settings) throws IOException {
        Daemons daemons = prepare(home, 3, settings);
        daemons.all.forEach(Daemon::withFastCrypto);
        return daemons.startOrClose();
    }

    private Daemons startOrClose() throws IOException {
        try {
            startAll();
            return this;
        } catch (IOException | RuntimeException | AssertionError failure) {
            close();
            throw failure;
        }
    }

    /** Creates nodes with the same seeds, and does not start them. */
    static Daemons prepare(Path home, int count, Map<String, String> settings) throws IOException {
        Daemons daemons = new Daemons(home, settings);
        for (int i = 0; i < count; i++) {
            daemons.all.add(daemons.make("node-" + (char) ('a' + i)));
        }
        String seeds = daemons.seeds();
        daemons.all.forEach(daemon -> daemon.with("SEEDS", seeds));
        return daemons;
    }

    private Daemon make(String label) throws IOException {
        Daemon made = new Daemon(label, home, FreePorts.next(), FreePorts.next(), FreePorts.next());
        settings.forEach(made::with);
        return made;
    }

    private String seeds() {
        return all.stream()
                .map(daemon -> "127.0.0.1:" + daemon.port("GOSSIP_PORT"))
                .collect(Collectors.joining(","));
    }

    /** Starts another node with an empty disk, and does not wait until it owns data. */
    Daemon join(String label) throws IOException {
        Daemon joining = outsider(label);
        all.add(joining);
        return joining.start();
    }

    /** Creates a node that will call this cluster, and that the caller starts and closes. */
    Daemon outsider(String label) throws IOException {
        return make(label).with("SEEDS", seeds());
    }

    /** Stops expecting this node in the cluster. */
    void forget(Daemon gone) {
        all.remove(gone);
    }

    Daemon a() {
        return all.get(0);
    }

    Daemon b() {
        return all.get(1);
    }

    Daemon c() {
        return all.get(2);
    }

    List<Daemon> all() {
        return all;
    }

    /** Starts all stopped nodes, and waits until no node misses anything. */
    void startAll() throws IOException {
        for (Daemon daemon : all) {
            daemon.start();
        }
        awaitSettled();
    }

    /** Waits until each node sees all others alive, the view has settled, and all queues are empty. */
    void awaitSettled() {
        for (Daemon daemon : all) {
            try {
                await(daemon.label() + " sees a settled cluster")
                        .atMost(PATIENCE)
                        .pollDelay(daemon.equals(a()) ? POLL : Duration.ZERO)
                        .pollInterval(POLL)
                        .failFast(daemon::requireRunning)
                        .ignoreExceptions()
                        .untilAsserted(() -> assertSettled(daemon));
            } catch (ConditionTimeoutException late) {
                throw new AssertionError(late.getMessage() + "\n" + logs(), late);
            }
        }
    }

    /** Waits until each node says that any one may be stopped. */
    void awaitRedundant() {
        for (Daemon daemon : all) {
            await("any node may be stopped, says " + daemon.label())
                    .atMost(PATIENCE)
                    .failFast(daemon::requireRunning)
                    .ignoreExceptions()
                    .until(() -> ((HttpURLConnection) daemon.uri("/health/redundant")
                                            .toURL()
                                            .openConnection())
                                    .getResponseCode()
                            == 200);
        }
    }

    String logs() {
        StringBuilder logs = new StringBuilder();
        for (Daemon daemon : all) {
            logs.append("--- ").append(daemon.label()).append('\n').append(daemon.log());
        }
        return logs.toString();
    }

    /** Waits until the disks have three copies of every chunk. */
    void awaitThreeCopies(Duration timeout) {
        await("three copies of everything")
                .atMost(timeout)
                .pollInterval(POLL)
                .untilAsserted(
                        () -> assertThat(ChunkFiles.of(all).withFewerThan(3)).isZero());
    }

    private void assertSettled(Daemon daemon) throws IOException {
        try (KeplerCluster cluster = daemon.connect()) {
            ClusterStatus status = cluster.status();
            assertThat(status.members())
                    .filteredOn(member -> member.owner() && member.state() == MemberState.ALIVE)
                    .hasSameSizeAs(all);
            assertThat(status.settled()).as("settled").isTrue();
            assertThat(status.queued()).as("queued").isZero();
        }
    }

    /** Waits until this node considers these nodes dead. */
    static void awaitDead(Daemon observer, Daemon... dead) {
        List<String> labels = List.of(dead).stream().map(Daemon::label).toList();
        await(observer.label() + " considers " + labels + " dead")
                .atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> {
                    try (KeplerCluster cluster = observer.connect()) {
                        assertThat(cluster.status().members())
                                .filteredOn(member -> member.state() == MemberState.DEAD)
                                .extracting(member -> member.label())
                                .containsAll(labels);
                    }
                });
    }

    @Override
    public void close() {
        all.forEach(Daemon::close);
    }
}
