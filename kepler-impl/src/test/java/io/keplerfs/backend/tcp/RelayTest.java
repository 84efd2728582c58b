package io.keplerfs.backend.tcp;

import static io.keplerfs.backend.tcp.TcpNodes.SECRET;
import static io.keplerfs.backend.tcp.TcpNodes.TIMEOUT;
import static io.keplerfs.backend.tcp.TcpNodes.chunk;
import static io.keplerfs.backend.tcp.TcpNodes.failureOf;
import static io.keplerfs.backend.tcp.TcpNodes.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Peer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an attacker who owns the network between two nodes can neither read nor change a byte. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
@Tag("long")
class RelayTest {
    private static final String TEXT = "pay 100 to alice. ";

    private final Relay relay = new Relay();
    private final TcpNodes transports = new TcpNodes();
    private final List<KeplerNode> nodes = new ArrayList<>();
    private final List<String> handled = new CopyOnWriteArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        nodes.forEach(KeplerNode::close);
        transports.close();
        relay.close();
    }

    /** The run without a secret shows that the relay would find these texts. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("promise")
    void aRelayReadsNamesAndFilesOnlyWithoutASecret(boolean secret) throws Exception {
        startCluster(secret ? List.of(SECRET) : List.of());

        putAndCompare("small-payroll", TEXT);
        putAndCompare("large-payroll", "in a chunk. ".repeat(10_000));

        assertThat(relay.seen().length()).isGreaterThan(120_000);
        for (String text : List.of(TEXT, "in a chunk", "small-payroll", "private-bucket", "hidden-label")) {
            assertThat(relay.seen().contains(text)).as(text).isEqualTo(!secret);
        }
    }

    @Test
    void smallAndLargeFilesStayWholeWhileARelayFlipsBits() throws Exception {
        startCluster(List.of(SECRET));
        for (int repeats : new int[] {250, 10_000}) {
            AtomicInteger flips = new AtomicInteger(2);
            relay.tamper = bytes -> bytes.length() > 4000 && flips.getAndDecrement() > 0 ? flip(bytes, 3000) : bytes;

            putAndCompare("file-" + repeats, TEXT.repeat(repeats));

            assertThat(flips).hasValueLessThan(1);
        }
    }

    /** A body has no checksum in its frame, so only TLS can notice the change. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("promise")
    void aFlippedBitReachesNeitherHandlerNorCaller(boolean inAnswer) throws Exception {
        TcpNodes.Node caller = transports.startWithSecret(TcpNodes::echo, Optional.empty());
        Peer called = startCalled();
        relay.tamper = bytes -> bytes.length() > 4000 && handled.isEmpty() != inAnswer ? flip(bytes, 3000) : bytes;

        assertThat(failureOf(caller.call(called, Lane.BULK, chunk(8000))).maybeDelivered())
                .isTrue();
        assertThat(handled).hasSize(inAnswer ? 1 : 0);
    }

    @Test
    void aRelayThatEndsTlsSeesTheGreetingFailAndNoFrame() throws Exception {
        relay.endsTls = true;
        TcpNodes.Node caller = transports.startWithSecret(TcpNodes::echo, Optional.empty());

        assertThat(failureOf(caller.call(startCalled(), Lane.CONTROL, message(TEXT))))
                .hasMessageContaining("proxy that ends TLS");
        assertThat(relay.seen()).contains("KPLR").doesNotContain(TEXT);
        assertThat(handled).isEmpty();
    }

    private static String flip(String bytes, int at) {
        return bytes.substring(0, at) + (char) (bytes.charAt(at) ^ 1) + bytes.substring(at + 1);
    }

    private Peer startCalled() throws IOException {
        Peer peer = transports
                .startWithSecret(
                        (from, request, responder) -> {
                            handled.add(from.toString());
                            responder.respond(request);
                        },
                        Optional.empty())
                .peer();
        relay.forwardConnections(peer.transferPort());
        return new Peer(peer.id(), Relay.HOST, peer.transferPort());
    }

    /** Starts two nodes that know only the address of the relay for each other. */
    private void startCluster(List<String> secrets) throws IOException {
        for (String label : List.of("hidden-label-a", "hidden-label-b")) {
            KeplerNode node = KeplerNode.start(KeplerOptions.local(label, directory.resolve(label))
                    .clusterSecrets(secrets)
                    .advertiseHost(Relay.HOST)
                    .gossipPort(0)
                    .fsync(false)
                    .seeds(nodes.stream()
                            .map(seed -> Relay.HOST + ":" + seed.address().gossipPort())
                            .toList())
                    .build());
            nodes.add(node);
            relay.forwardConnections(node.address().transferPort());
            relay.forwardConnections(node.address().gossipPort());
            relay.forwardPackets(node.address().gossipPort());
        }
        awaitSettled(nodes);
        nodes.get(0).cluster().createBucket("private-bucket");
    }

    static void awaitSettled(List<KeplerNode> nodes) {
        for (KeplerNode node : nodes) {
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(
                            () -> ClusterAdmin.of(node.cluster()).views().status(),
                            view -> view.settled() && view.members().size() == nodes.size());
        }
    }

    /** A call may fail, because a relay can always cut a connection. But the first answer of each node must be right. */
    private void putAndCompare(String key, String text) {
        byte[] content = text.getBytes(StandardCharsets.UTF_8);
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(
                        () -> nodes.get(0).cluster().bucket("private-bucket").put(key, content));
        for (KeplerNode node : nodes) {
            assertThat(await().atMost(TIMEOUT)
                            .ignoreException(UnavailableException.class)
                            .until(() -> node.cluster().bucket("private-bucket").get(key), any -> true))
                    .isEqualTo(content);
        }
    }
}
