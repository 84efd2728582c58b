package io.keplerfs.backend.tcp;

import static io.keplerfs.backend.tcp.TcpNodes.SECRET;
import static io.keplerfs.backend.tcp.TcpNodes.TIMEOUT;
import static io.keplerfs.backend.tcp.TcpNodes.chunk;
import static io.keplerfs.backend.tcp.TcpNodes.failureOf;
import static io.keplerfs.backend.tcp.TcpNodes.message;
import static io.keplerfs.backend.tcp.TcpNodes.words;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.TlsFiles;
import io.keplerfs.base.net.CertificateFiles;
import io.keplerfs.base.net.OpenSsl;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests transports with a secret. */
@Tag("long")
class NodeTlsTest {
    private static final String NEXT = "m4Tn-8bWe-2jUy-6fKa-0sPd";

    private final TcpNodes nodes = new TcpNodes();

    @AfterEach
    void stop() {
        nodes.close();
    }

    private TcpNodes.Node start() throws IOException {
        return nodes.startWithSecret(TcpNodes::echo, Optional.empty());
    }

    private TcpNodes.Node start(TlsFiles files) throws IOException {
        return nodes.startWithSecret(TcpNodes::echo, Optional.of(new CertificateFiles(files, "NODE_TLS_CERT")));
    }

    private static CompletableFuture<Message> ask(TcpNodes.Node from, TcpNodes.Node to) {
        return from.call(to.peer(), Lane.CONTROL, message("?"));
    }

    @Test
    void bodiesAroundTheSizesOfRecordsAndBuffersArriveWhole() throws Exception {
        TcpNodes.Node one = start();
        TcpNodes.Node two = start();
        for (int around : new int[] {50, 16 << 10, 64 << 10, 192 << 10}) {
            for (int size = around - 50; size < around + 10; size++) {
                byte[] body = new byte[size];
                new Random(size).nextBytes(body);
                Message request =
                        new Message(message("?").head(), ByteBuffer.wrap(body).asReadOnlyBuffer());
                assertThat(one.call(two.peer(), Lane.BULK, request).join().body())
                        .isEqualTo(ByteBuffer.wrap(body));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void removingASecretEndsItsConnections(boolean atCaller) throws Exception {
        CompletableFuture<NodeId> arrived = new CompletableFuture<>();
        TcpNodes.Node caller = start();
        TcpNodes.Node called =
                nodes.startWithSecret((from, request, responder) -> arrived.complete(from), Optional.empty());
        CompletableFuture<Message> open = ask(caller, called);
        assertThat(arrived).succeedsWithin(TIMEOUT);

        (atCaller ? caller : called).transport().use(Keyring.of(NEXT));

        await().atMost(TIMEOUT.dividedBy(4)).until(open::isCompletedExceptionally);
        assertThat(failureOf(ask(caller, called)).maybeDelivered()).isFalse();
    }

    @Test
    void aCallerMovesToItsNewPrimarySoThatTheRemovalBreaksNoCall() throws Exception {
        CompletableFuture<Transport.Responder> held = new CompletableFuture<>();
        AtomicInteger requests = new AtomicInteger();
        TcpNodes.Node caller = start();
        TcpNodes.Node called = nodes.startWithSecret(
                (from, request, responder) -> {
                    if (requests.incrementAndGet() == 1) {
                        responder.respond(request);
                    } else {
                        held.complete(responder);
                    }
                },
                Optional.empty());
        ask(caller, called).join();
        List.of(called, caller).forEach(node -> node.transport().use(new Keyring(List.of(NEXT, SECRET))));
        CompletableFuture<Message> open = ask(caller, called);
        assertThat(held).succeedsWithin(TIMEOUT);

        List.of(called, caller).forEach(node -> node.transport().use(Keyring.of(NEXT)));

        held.join().respond(message("whole"));
        assertThat(words(open)).isEqualTo("whole");
    }

    @Test
    void aWriterThatIsStalledDoesNotHoldUpTheEndOfItsConnection() throws Exception {
        TcpNodes.Node caller = start();
        try (RawPeer deaf = new RawPeer()) {
            CompletableFuture<Message> first = caller.call(deaf.peer(), Lane.BULK, message("?"));
            Handshake handshake =
                    new Handshake(deaf.id(), () -> Keyring.of(SECRET), () -> RawPeer.IDENTITY, new SecureRandom());
            SocketChannel socket = deaf.accept();
            handshake.welcome(RawPeer.receive(handshake, socket));
            RawPeer.readFully(socket, 1);

            assertThat(failureOf(
                            caller.transport().call(deaf.peer(), Lane.BULK, chunk(32 << 20), Duration.ofSeconds(1))))
                    .isNotNull();
            caller.transport().close();
            assertThat(failureOf(first).maybeDelivered()).isTrue();
        }
    }

    @Test
    void withOwnCertificatesANodeNeedsAuthorityNameAndSecret(@TempDir Path directory) throws Exception {
        OpenSsl ours = new OpenSsl(directory);
        TlsFiles theirs = new OpenSsl(directory).issue("IP:127.0.0.1");
        TcpNodes.Node one = start(ours.issue("IP:127.0.0.1"));
        TcpNodes.Node two = start(ours.issue("IP:127.0.0.1", "genrsa -traditional 2048"));
        TcpNodes.Node foreign = start(new TlsFiles(theirs.certificate(), theirs.key(), Optional.of(ours.authority())));

        assertThat(words(ask(one, two))).isEqualTo("?");
        assertThat(failureOf(ask(one, start(ours.issue("DNS:elsewhere.example")))))
                .hasMessageContaining("NODE_TLS_CERT");
        for (TcpNodes.Node outsider : List.of(foreign, start())) {
            assertThat(failureOf(ask(one, outsider))).hasMessageContaining("NODE_TLS_CA");
            assertThat(failureOf(ask(outsider, one)).maybeDelivered()).isFalse();
        }
        two.transport().use(Keyring.of(NEXT));
        assertThat(failureOf(ask(two, one))).hasMessageContaining("CLUSTER_SECRET");
    }
}
