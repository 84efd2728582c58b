package io.keplerfs.cli.processes;

import static io.keplerfs.cli.processes.Siege.head;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.UnixOperatingSystemMXBean;
import io.keplerfs.KeplerCluster;
import io.keplerfs.PutOptions;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Attacks a process with a heap of 256 MB. It has no secret, so it admits the uploads and downloads of the attackers. */
@Tag("long")
class SiegeIT {
    private static final String FILES = "/v1/files/box/";
    private static final String OK = "HTTP/1.1 200 ";
    private static final String LARGE = "0123456789".repeat(3_000_000);
    private static final String UNFINISHED = "GET / HTTP/1.1\r\nX: " + "x".repeat(30_000);

    private static final int PROBES = 20;

    /** A stall of the machine delays the one answer that is under way. A siege that gets through delays many. */
    private static final int MAX_SLOW_ANSWERS = 3;

    private record Answer(String path, Duration time) {}

    @TempDir
    Path home;

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    @BeforeAll
    static void needsManySockets() {
        ToolCheck.require(
                ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                        && unix.getMaxFileDescriptorCount() >= 12_000,
                "needs 12,000 file descriptors (ulimit -n)");
    }

    @AfterEach
    void stopTimer() {
        timer.shutdownNow();
    }

    @Test
    void headsSlowUploadsStalledReadersAndGossipStopNobody() throws Exception {
        try (Daemons daemons = Daemons.start(home, 1);
                Siege siege = new Siege(daemons.a(), SocketFactory.getDefault())) {
            storeFiles(siege);
            siege.flood(10_000, UNFINISHED);
            List<Socket> readers = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                readers.add(siege.hold(head("GET " + FILES + "large")));
                assertThat(Siege.response(readers.get(i))).startsWith(OK);
            }
            // Only after two seconds do readers count as stalled, and give way to the burst.
            TimeUnit.SECONDS.sleep(3);
            assertBurstsCostOnlyAFewReaders(siege, readers);
            List<Socket> uploads = beginUploads(siege);
            for (Socket upload : uploads) {
                // More than an inline file, so that the upload wants a chunk buffer.
                // The last one sends less, so that its average falls below 1 KiB/s before its pause has lasted a
                // minute.
                upload.getOutputStream().write(new byte[upload == uploads.get(499) ? 66_000 : 132_000]);
            }
            Future<?> dripped = timer.schedule(() -> drip(uploads), 20, TimeUnit.SECONDS);
            siege.flood(
                    "GOSSIP_PORT",
                    16,
                    ByteBuffer.allocate(10 << 20).putInt(10 << 20).array());
            assertNoUploadIsLost(siege, readers, uploads);

            assertPrompt(probe(siege, PROBES));
            daemons.join("node-b");
            assertLargeFilesPass(siege);
            daemons.awaitSettled();
            List<Answer> answers = probe(siege, PROBES);
            await().atMost(Daemons.PATIENCE).until(() -> {
                answers.addAll(probe(siege, 1));
                return dripped.isDone();
            });
            assertPrompt(answers);

            assertThat(Siege.response(uploads.get(499))).startsWith("HTTP/1.1 408 ");
            assertUnharmed(daemons.a(), siege);
        }
    }

    @Test
    void pipelinesUnreadListingsAndTinyHeadersDoNotExhaustTheHeap() throws Exception {
        try (Daemons daemons = Daemons.start(home, 1);
                KeplerCluster cluster = daemons.a().connect();
                Siege honest = new Siege(daemons.a(), SocketFactory.getDefault())) {
            storeFiles(honest);
            PutOptions heavy = PutOptions.defaults().withMetadata(Map.of("m", "\1".repeat(4000)));
            for (int i = 0; i < 300; i++) {
                cluster.bucket("box").put("k" + i, new byte[16_000], heavy);
            }
            for (Map.Entry<Integer, String> attack : List.of(
                    Map.entry(600, head("GET /health/live").repeat(2000)),
                    Map.entry(60, head("GET /v1/files/box")),
                    Map.entry(1000, "GET / HTTP/1.1\r\n" + "a:\r\n".repeat(15_000)))) {
                try (Siege siege = new Siege(daemons.a(), SocketFactory.getDefault())) {
                    siege.flood(attack.getKey(), attack.getValue());

                    assertThat(honest.call("GET /v1/files/box?limit=1", "")).startsWith(OK);
                    assertThat(honest.call("GET /health/ready", "")).startsWith(OK);
                    assertUnharmed(daemons.a(), honest);
                }
            }
        }
    }

    @Test
    void halfHandshakesAndStalledClientsOfTlsStopNobody() throws Exception {
        SSLContext tls = makeCertificate();
        try (Daemon node = new Daemon("node-a", home, FreePorts.next(), 0, 0)
                        .with("HTTP_TLS_CERT", home.resolve("cert").toString())
                        .with("HTTP_TLS_KEY", home.resolve("key").toString())
                        .withFastCrypto()
                        .start();
                Siege siege = new Siege(node, tls.getSocketFactory())) {
            await().atMost(Daemons.PATIENCE)
                    .ignoreExceptions()
                    .until(() -> siege.call("GET /health/ready", "").startsWith(OK));
            storeFiles(siege);
            for (int i = 0; i < 100; i++) {
                assertThat(Siege.response(siege.hold(head("GET " + FILES + "large"))))
                        .startsWith(OK);
                siege.hold(head("PUT " + FILES + i, "Content-Length: 9999999") + "x");
            }
            siege.flood("HTTP_PORT", 500, clientHello(tls));
            siege.flood("HTTP_PORT", 10_000, unfinishedHello());
            await().atMost(Daemons.PATIENCE)
                    .ignoreExceptions()
                    .until(() -> metric(siege, "http_evicted_connections_total") > 9000);

            assertLargeFilesPass(siege);
            assertPrompt(probe(siege, PROBES));
            assertUnharmed(node, siege);
        }
    }

    private static List<Socket> beginUploads(Siege siege) throws IOException {
        List<Socket> uploads = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            Socket upload = siege.hold(head("PUT " + FILES + i, "Content-Length: 9999999", "Expect: 100-continue"));
            assertThat(Siege.response(upload)).startsWith("HTTP/1.1 100 ");
            uploads.add(upload);
        }
        return uploads;
    }

    /**
     * An upload that waits for its turn keeps up to 48 KB in memory, and the node may evict the readers with the largest buffers for
     * that. How many uploads of a burst wait at once depends on the machine. Ten such readers make room for a hundred, even if all wait.
     */
    private static void assertBurstsCostOnlyAFewReaders(Siege siege, List<Socket> readers) throws IOException {
        List<Socket> uploads = beginUploads(siege);
        byte[] part = new byte[132_000];
        for (int first = 0; first < uploads.size(); first += 100) {
            long expected = metric(siege, "http_received_bytes_total") + 100L * part.length;
            for (Socket upload : uploads.subList(first, first + 100)) {
                upload.getOutputStream().write(part);
            }
            await().atMost(Daemons.PATIENCE)
                    .until(() -> metric(siege, "http_received_bytes_total") >= expected
                            && metric(siege, "admission_waiting") == 0);
        }
        assertNoUploadIsLost(siege, readers, uploads);
        assertThat(readers).filteredOn(SiegeIT::isOpen).hasSizeGreaterThanOrEqualTo(90);
        for (Socket upload : uploads) {
            upload.close();
        }
        await().atMost(Daemons.PATIENCE).until(() -> metric(siege, "http_requests_in_flight") <= readers.size() + 1);
    }

    private static void assertNoUploadIsLost(Siege siege, List<Socket> readers, List<Socket> uploads)
            throws IOException {
        await().atMost(Daemons.PATIENCE).until(() -> metric(siege, "admission_waiting") == 0);
        // The call for the metrics is in flight too.
        await().atMost(Http.AT_ONCE)
                .untilAsserted(() -> assertThat(metric(siege, "http_requests_in_flight"))
                        .isEqualTo(readers.stream().filter(SiegeIT::isOpen).count() + uploads.size() + 1));
        for (Socket upload : uploads) {
            assertThat(upload.getInputStream().available())
                    .as("bytes of a refusal")
                    .isZero();
        }
    }

    /** A read would end the stall. The node resets a reader that it evicts, and so a write fails. */
    private static boolean isOpen(Socket reader) {
        try {
            reader.getOutputStream().write('\n');
            return true;
        } catch (IOException evicted) {
            return false;
        }
    }

    private static void drip(List<Socket> uploads) {
        for (Socket upload : uploads) {
            try {
                upload.getOutputStream().write('x');
            } catch (IOException evicted) {
                // An honest transfer has needed its room.
            }
        }
    }

    private static void storeFiles(Siege siege) throws IOException {
        assertThat(siege.call("PUT /v1/buckets/box", "")).startsWith("HTTP/1.1 201 ");
        assertThat(siege.call("PUT " + FILES + "small", "hello")).startsWith(OK);
        assertThat(siege.call("PUT " + FILES + "large", LARGE)).startsWith(OK);
    }

    private static List<Answer> probe(Siege siege, int times) throws IOException {
        List<Answer> answers = new ArrayList<>();
        for (int i = 0; i < times; i++) {
            for (String path : List.of("/health/live", FILES + "small")) {
                answers.add(new Answer(path, timeOfGet(siege, path)));
            }
        }
        return answers;
    }

    private static void assertPrompt(List<Answer> answers) {
        assertThat(answers)
                .filteredOn(answer -> answer.time().toSeconds() >= 1)
                .as("the answers among %d that took a second", answers.size())
                .hasSizeLessThanOrEqualTo(MAX_SLOW_ANSWERS)
                .allMatch(answer -> answer.time().compareTo(Http.AT_ONCE) < 0, "waited for no timeout");
    }

    private static Duration timeOfGet(Siege siege, String path) throws IOException {
        long before = System.nanoTime();
        assertThat(siege.call("GET " + path, "")).startsWith(OK);
        return Duration.ofNanos(System.nanoTime() - before);
    }

    private static void assertLargeFilesPass(Siege siege) throws IOException {
        String content = "other" + LARGE;
        assertThat(siege.call("PUT " + FILES + "honest", content)).startsWith(OK);
        assertThat(siege.call("GET " + FILES + "honest", "").endsWith(content))
                .as("whole content")
                .isTrue();
    }

    private static void assertUnharmed(Daemon node, Siege siege) throws IOException {
        node.requireRunning();
        assertThat(metric(siege, "http_memory_bytes")).isLessThanOrEqualTo(64 << 20);
        assertThat(node.log()).doesNotContain("OutOfMemory", "ERROR");
    }

    private static long metric(Siege siege, String name) throws IOException {
        String prefix = "kepler_" + name + " ";
        return siege.call("GET /metrics", "")
                .lines()
                .filter(line -> line.startsWith(prefix))
                .mapToLong(line -> Long.parseLong(line.substring(prefix.length())))
                .findFirst()
                .orElseThrow();
    }

    /** Writes a certificate and its key, and returns a context that trusts it. */
    private SSLContext makeCertificate() throws Exception {
        String command =
                "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=x -keyout key -out cert";
        ToolCheck.require(
                new ProcessBuilder("sh", "-c", command)
                                .directory(home.toFile())
                                .start()
                                .waitFor()
                        == 0,
                "needs openssl");
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        try (InputStream in = Files.newInputStream(home.resolve("cert"))) {
            trusted.setCertificateEntry(
                    "node", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    private static byte[] clientHello(SSLContext tls) throws IOException {
        SSLEngine engine = tls.createSSLEngine();
        engine.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);
        return Arrays.copyOf(hello.array(), hello.position());
    }

    /** Announces a hello of 32,000 bytes, and brings one record of it and most of a second one. */
    private static byte[] unfinishedHello() {
        byte[] record = {0x16, 3, 3, 0x3e, (byte) 0x80};
        return ByteBuffer.allocate(32_000)
                .put(record)
                .putInt(1 << 24 | 32_000)
                .put(16_005, record)
                .array();
    }
}
