package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerCluster;
import io.keplerfs.spi.Keyring;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node joins while strangers besiege the gossip and transfer ports of a node with 256 MB of heap. */
@Tag("long")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs many loopback addresses")
class NodePortStrangersIT {
    private static final int TEN_MIB = 10 << 20;

    private final List<Stranger> strangers = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(strings = {"qz7-vk2m-Hd94-xw3p-Lr8c", ""})
    void strangersStopNeitherJoinsNorCopiesNorTheHealthCheck(String secret, @TempDir Path home) throws Exception {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(2);
        try (Daemons daemons = Daemons.start(home, 1, Map.of("CLUSTER_SECRET", secret))) {
            Daemon node = daemons.a();
            HttpClient http =
                    HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
            requireLive(http, node, Daemons.PATIENCE);
            gather(node, secret);
            AtomicInteger rounds = new AtomicInteger();
            Future<?> siege = timer.scheduleWithFixedDelay(
                    () -> {
                        strangers.forEach(Stranger::step);
                        rounds.incrementAndGet();
                    },
                    0,
                    100,
                    TimeUnit.MILLISECONDS);
            Future<?> watch = timer.scheduleWithFixedDelay(
                    () -> {
                        requireLive(http, node, Duration.ofSeconds(1));
                        assertThat(Path.of("/proc/" + node.pid() + "/task")
                                        .toFile()
                                        .list())
                                .hasSizeLessThan(100);
                    },
                    0,
                    200,
                    TimeUnit.MILLISECONDS);
            await().atMost(Daemons.PATIENCE).until(() -> rounds.get() > 15 || siege.isDone());

            Daemon joiner = daemons.join("node-b");
            daemons.awaitSettled();
            byte[] content = new byte[1 << 20];
            try (KeplerCluster there = joiner.connect();
                    KeplerCluster here = node.connect()) {
                there.createBucket("files").put("one", content);
                assertThat(here.bucket("files").get("one")).isEqualTo(content);
            }

            assertThat(siege).isNotDone();
            assertThat(watch).isNotDone();
            assertThat(node.log()).doesNotContain("OutOfMemoryError", "ERROR");
            assertThat(node.log().lines()).hasSizeLessThan(100);
        } finally {
            timer.shutdownNow();
            assertThat(timer.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
            strangers.forEach(Stranger::leave);
        }
    }

    private static void requireLive(HttpClient http, Daemon node, Duration limit) {
        HttpRequest live =
                HttpRequest.newBuilder(node.uri("/health/live")).timeout(limit).build();
        assertThat(http.sendAsync(live, HttpResponse.BodyHandlers.discarding())
                        .join()
                        .statusCode())
                .isEqualTo(200);
    }

    /** Half of the strangers have the address of the members, and the others one of 200. */
    private void gather(Daemon node, String secret) throws Exception {
        // The fingerprint travels in the clear, so a stranger may know it.
        int keyId = secret.isEmpty() ? 0 : Integer.parseUnsignedInt(Keyring.fingerprint(secret), 16);
        ByteBuffer gossip = ByteBuffer.allocate(TEN_MIB)
                .putInt(TEN_MIB)
                .put((byte) 'K')
                .put((byte) 2)
                .putInt(keyId)
                .clear();
        ByteBuffer tls = firstTlsRecord();
        for (int i = 0; i < 400; i++) {
            String from = i % 2 == 0 ? "127.0.0.1" : "127.0.1." + (1 + i / 2);
            for (int port : List.of(node.port("GOSSIP_PORT"), node.port("TRANSFER_PORT"))) {
                boolean isGossip = port == node.port("GOSSIP_PORT");
                strangers.add(new Stranger(from, port, ByteBuffer.allocate(0), 0));
                strangers.add(new Stranger(from, port, isGossip ? gossip : tls, 1));
                strangers.add(new Stranger(from, port, isGossip ? gossip.slice(0, 16_000) : tls, TEN_MIB));
                if (i < 16) {
                    strangers.add(new Stranger(from, port, gossip, 1 << 20));
                }
            }
        }
    }

    private static ByteBuffer firstTlsRecord() throws Exception {
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"keplerfs/" + "0".repeat(64)});
        engine.setSSLParameters(parameters);
        ByteBuffer record = ByteBuffer.allocate(20_000);
        engine.wrap(ByteBuffer.allocate(0), record);
        return record.flip();
    }

    /** Sends its bytes step by step and then stays. If the node cuts it off, it comes again. */
    private static final class Stranger {
        private final String from;
        private final int port;
        private final ByteBuffer bytes;
        private final int bytesPerStep;
        private SocketChannel socket;
        private int sent;

        Stranger(String from, int port, ByteBuffer bytes, int bytesPerStep) throws IOException {
            this.from = from;
            this.port = port;
            this.bytes = bytes;
            this.bytesPerStep = bytesPerStep;
            come();
        }

        private void come() throws IOException {
            sent = 0;
            socket = SocketChannel.open();
            socket.setOption(StandardSocketOptions.SO_LINGER, 0); // leaves no port in TIME_WAIT
            socket.bind(new InetSocketAddress(from, 0)).configureBlocking(false);
            socket.connect(new InetSocketAddress("127.0.0.1", port));
        }

        void step() {
            try {
                if (!socket.isOpen()) {
                    come();
                }
                if (socket.finishConnect()) {
                    sent += socket.write(bytes.slice(sent, Math.min(bytesPerStep, bytes.limit() - sent)));
                    if (socket.read(ByteBuffer.allocate(100)) < 0) {
                        leave();
                    }
                }
            } catch (IOException cutOff) {
                leave();
            }
        }

        void leave() {
            try {
                socket.close();
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }
    }
}
