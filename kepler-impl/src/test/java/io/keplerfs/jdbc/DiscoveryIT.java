package io.keplerfs.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three processes with equal configuration and free ports on PostgreSQL. With {@code -Ddiscovery.full=true} there are 50 rounds
 * instead of 3, and the database is frozen for five minutes instead of 45 s.
 */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class DiscoveryIT {
    private static final boolean FULL = Boolean.getBoolean("discovery.full");
    private static final int ROUNDS = FULL ? 50 : 3;
    private static final Duration FROZEN = Duration.ofSeconds(FULL ? 300 : 45);
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final List<String> NAMES = List.of("a", "b", "c");

    private final List<Process> shops = new ArrayList<>();
    private final WatchedPool database = new WatchedPool(server.url(), true);

    @TempDir
    Path home;

    private static DatabaseServer server;

    @BeforeAll
    static void startServer() throws Exception {
        server = DatabaseServer.postgres();
    }

    @AfterAll
    static void stopServer() throws Exception {
        if (server != null) {
            server.stop();
        }
    }

    @BeforeEach
    void createTable() throws SQLException {
        database.sql("DROP TABLE IF EXISTS kepler_seeds");
        JdbcSeeds.createTable(database.source());
    }

    @AfterEach
    void killAll() throws InterruptedException {
        shops.forEach(Process::destroyForcibly);
        for (Process shop : shops) {
            shop.waitFor();
        }
        shops.clear();
    }

    @Test
    void eachRoundFormsExactlyOneCluster() throws Exception {
        launch(NAMES);
        runRounds(List.of());
    }

    @Test
    void deadRowsAndClocksADayApartChangeNothing() throws Exception {
        String library = home.resolve("wall-clock.so").toString();
        Process gcc = new ProcessBuilder(
                        "gcc", "-shared", "-fPIC", "-o", library, "../kepler-examples/src/test/c/wall-clock.c", "-ldl")
                .start();
        assertThat(gcc.waitFor()).isZero();
        for (int i = 0; i < NAMES.size(); i++) {
            ByteBuffer secondsAhead = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
            Files.write(
                    home.resolve(i + ".clock"),
                    secondsAhead.putLong(TimeUnit.DAYS.toSeconds(i - 1)).array());
            ProcessBuilder shop = shop(NAMES.get(i));
            shop.environment().put("LD_PRELOAD", library);
            shop.environment().put("DATA_DIR", home.resolve("" + i).toString());
            shops.add(shop.start());
        }
        List<Long> clocks = numbers("clock");
        assertThat(clocks.get(2) - clocks.get(0)).isGreaterThan(TimeUnit.HOURS.toMillis(47));

        try (SilentPorts dead = new SilentPorts(50)) {
            runRounds(dead.addresses());
        }
    }

    /** The processes stay, and each starts a new node with an empty directory for each round. */
    private void runRounds(List<String> deadRows) throws Exception {
        List<Long> millis = new ArrayList<>();
        long begun = System.nanoTime();
        for (int round = 0; round < ROUNDS; round++) {
            if (!deadRows.isEmpty()) {
                database.sql("DELETE FROM kepler_seeds");
                database.addRows(Duration.ZERO, deadRows);
            }
            order(shops, "start round-" + round);
            long opened = System.nanoTime();
            awaitOneCluster();
            millis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - opened));
            order(shops, "close");
            assertThat(numbers("bootstraps")).containsExactlyInAnyOrder(1L, 0L, 0L);
        }
        System.out.println("ms until all were ready, with " + deadRows.size() + " dead rows: " + millis);
        System.out.println(
                "ms for each whole round: " + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun) / ROUNDS);
    }

    @Test
    void killedOwnersReturnOnOtherPortsAndAnEmptyInstanceWaitsMeanwhile() throws Exception {
        UUID cluster = startWithBucket();
        for (int file = 0; file < 20; file++) {
            order(List.of(shops.get(file % 3)), "put " + file);
        }
        killAll();

        launch(List.of("empty"));
        order(shops, "start data");
        // No timeout lets it bootstrap a cluster.
        for (long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(33);
                System.nanoTime() - end < 0;
                Thread.sleep(500)) {
            assertThat(ask(shops, "get 0").get(0)).startsWith(UnavailableException.class.getName());
            assertThat(ask(shops, "health").get(0)).startsWith("unready");
        }
        assertThat(ask(shops, "health").get(0)).contains("discovery remembers the cluster " + cluster);
        killAll();

        launch(NAMES);
        order(shops, "start data");
        assertThat(awaitOneCluster()).isEqualTo(cluster);
        for (int file = 0; file < 20; file++) {
            order(shops, "get " + file);
        }
        assertThat(database.addresses()).as("the old ports and the new ones").hasSizeGreaterThan(4);
    }

    @Test
    void aFrozenDatabaseFailsNoCall() throws Exception {
        startWithBucket();
        load(Duration.ofSeconds(5)); // At its first file, each node looks for the row of its cluster.
        List<Long> before = numbers("statements");
        load(Duration.ofSeconds(30));
        List<Long> after = numbers("statements");
        for (int i = 0; i < shops.size(); i++) {
            assertThat(after.get(i) - before.get(i)).as("statements in 30 s").isLessThanOrEqualTo(4);
        }
        System.out.println("statements before and after 30 s: " + before + ", " + after);

        database.sql("DELETE FROM kepler_seeds");
        server.signal("STOP");
        try {
            System.out.println("calls during a freeze of " + FROZEN + ": " + load(FROZEN));
        } finally {
            server.signal("CONT");
        }

        await().atMost(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> database.addresses().size() == 4); // three nodes and their cluster
        assertThat(numbers("connections")).containsOnly(1L);
    }

    /** Puts two files a second, and reads each through all nodes. Returns the number of calls. */
    private int load(Duration time) throws Exception {
        int files = 0;
        for (long end = System.nanoTime() + time.toNanos(); System.nanoTime() - end < 0; files++) {
            String key = UUID.randomUUID().toString();
            order(List.of(shops.get(files % 3)), "put " + key);
            order(shops, "get " + key);
            assertThat(ask(shops, "health")).allMatch(health -> health.startsWith("ready") && !health.contains("seed"));
            Thread.sleep(500);
        }
        return files * (1 + shops.size());
    }

    private UUID startWithBucket() throws IOException {
        launch(NAMES);
        order(shops, "start data");
        UUID cluster = awaitOneCluster();
        order(shops, "settle");
        order(shops.subList(0, 1), "create");
        return cluster;
    }

    private UUID awaitOneCluster() throws IOException {
        List<String> ids = ask(shops, "cluster");
        assertThat(ids).containsOnly(ids.get(0)).allMatch(id -> id.matches("[0-9a-f-]{36}"));
        return UUID.fromString(ids.get(0));
    }

    private void launch(List<String> names) throws IOException {
        for (String name : names) {
            shops.add(shop(name).start());
        }
    }

    private ProcessBuilder shop(String name) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Xmx256m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ShopProcess.class.getName(),
                        server.url())
                .directory(Files.createDirectories(home.resolve(name)).toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT);
    }

    private List<Long> numbers(String command) throws IOException {
        return ask(shops, command).stream().map(Long::valueOf).toList();
    }

    private static void order(List<Process> processes, String command) throws IOException {
        assertThat(ask(processes, command)).as(command).containsOnly("done");
    }

    /** All processes work on the command at once. */
    private static List<String> ask(List<Process> processes, String command) throws IOException {
        for (Process process : processes) {
            process.outputWriter().write(command + "\n");
            process.outputWriter().flush();
        }
        List<String> answers = new ArrayList<>();
        for (Process process : processes) {
            answers.add(process.inputReader().readLine());
        }
        return answers;
    }
}
