package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.cli.content.SeededStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Runs three processes, with clients that do not read or send, and a disk that hangs. Mounting and freezing that disk needs root. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("long")
class SlownessIT {
    /** A request that waits for slow clients takes 20 seconds and more. */
    private static final Duration NOT_HELD_UP = Duration.ofSeconds(18);

    /** A node can write without its disk for at least half as long as it has run, see {@code HybridClock}. */
    private static final Duration UPTIME_BEFORE_FREEZE = Duration.ofSeconds(40);

    private static final String BUCKET = "slowness";
    private static final long BIG_BYTES = 30_000_000;

    @TempDir
    private static Path home;

    private static boolean canFreeze;
    private static Daemons daemons;
    private static long startedNanos;

    private final Http http = new Http();
    private final List<Socket> stalled = new ArrayList<>();

    @BeforeAll
    static void oneCluster() throws Exception {
        Path image = home.resolve("disk.img");
        Path disk = Files.createDirectory(home.resolve("node-c"));
        canFreeze = run("truncate", "-s", "400M", image.toString())
                && run("mkfs.ext4", "-q", "-F", image.toString())
                && run("mount", "-o", "loop", image.toString(), disk.toString());
        daemons = Daemons.start(home, 3, Map.of("NETWORK", "local"));
        startedNanos = System.nanoTime();
        new Http().createBucket(daemons.a(), BUCKET);
    }

    @AfterAll
    static void stop() throws Exception {
        if (daemons != null) {
            daemons.close();
        }
        if (canFreeze) {
            run("umount", "-l", home.resolve("node-c").toString());
        }
    }

    private static boolean run(String... command) throws InterruptedException {
        try {
            Process process = new ProcessBuilder(command).inheritIO().start();
            return process.waitFor(30, TimeUnit.SECONDS) && process.exitValue() == 0;
        } catch (IOException noSuchCommand) {
            return false;
        }
    }

    /** Opens a hundred connections, each with a request that it does not go on with. */
    private void stall(String request, byte[] body) throws IOException {
        for (int i = 0; i < 100; i++) {
            Socket socket =
                    new Socket(InetAddress.getLoopbackAddress(), daemons.a().port("HTTP_PORT"));
            stalled.add(socket);
            socket.getOutputStream().write((request.formatted(i) + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
            socket.getOutputStream().write(body);
        }
    }

    @AfterEach
    void closeStalled() throws IOException {
        for (Socket socket : stalled) {
            socket.close();
        }
    }

    @Test
    void aHundredClientsThatDoNotReadHoldUpNoOtherOne() throws Exception {
        http.putSeeded(daemons.a(), BUCKET, "big", 1, BIG_BYTES);
        stall("GET /v1/files/" + BUCKET + "/big HTTP/1.1\r\nHost: localhost", new byte[0]);
        for (Socket socket : stalled) {
            assertThat(socket.getInputStream().read()).isEqualTo('H');
        }
        await().atMost(Daemons.PATIENCE)
                .until(() -> http.text(daemons.a(), "/metrics").contains("kepler_http_busy_workers 0\n"));

        long before = System.nanoTime();
        assertThat(http.get(daemons.a(), BUCKET, "big", "Range", "bytes=0-9999999")
                        .body())
                .hasSize(10_000_000);
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(NOT_HELD_UP);
    }

    @Test
    void aHundredClientsThatStopSendingHoldUpNoOtherOne() throws Exception {
        stall(
                "PUT /v1/files/" + BUCKET + "/stalled%d HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + BIG_BYTES,
                new byte[100_000]);
        await().atMost(Daemons.PATIENCE)
                .until(() -> http.text(daemons.a(), "/metrics").contains("kepler_http_requests_in_flight 101\n"));

        long before = System.nanoTime();
        http.putSeeded(daemons.a(), BUCKET, "beside", 4, BIG_BYTES);
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(NOT_HELD_UP);
    }

    /** Runs last, so that the other tests use the time that this one must wait. */
    @Test
    @Order(Integer.MAX_VALUE)
    void aNodeWithAHangingDiskIsDeadForTheOthersAndStillServesFiles() throws Exception {
        ToolCheck.require(canFreeze, "this test mounts and freezes a file system, which takes root on Linux");
        String disk = daemons.c().dataDirectory().toString();
        await().atMost(Daemons.PATIENCE).until(() -> System.nanoTime() - startedNanos > UPTIME_BEFORE_FREEZE.toNanos());
        assertThat(run("fsfreeze", "--freeze", disk)).isTrue();
        try {
            HttpResponse<String> put =
                    http.put(daemons.c(), BUCKET, "through-it", () -> new SeededStream(3, BIG_BYTES));
            assertThat(put.statusCode()).as(put.body()).isBetween(200, 201);
            http.putSeeded(daemons.a(), BUCKET, "through-another", 2, BIG_BYTES);
            http.assertSeeded(daemons.b(), BUCKET, "through-it", 3, BIG_BYTES);
            http.assertSeeded(daemons.c(), BUCKET, "through-another", 2, BIG_BYTES);
            Daemons.awaitDead(daemons.a(), daemons.c());
            assertThat(http.text(daemons.c(), "/health/ready")).contains("the disk has not answered");
        } finally {
            assertThat(run("fsfreeze", "--unfreeze", disk)).isTrue();
        }
        daemons.awaitSettled();
        daemons.awaitThreeCopies(Daemons.PATIENCE);
    }
}
