package io.keplerfs.backend.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.keplerfs.base.net.TlsIdentity;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Starts real transports on loopback. */
final class TcpNodes implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofMinutes(2);
    static final String SECRET = "qz7-vk2m-Hd94-xw3p-Lr8c";
    static final int BUDGET_BYTES = 16 << 20;

    /**
     * Short time limits, except for {@code stalled}: a pause of the whole process would reach it. A test that wants to reach
     * it makes it short.
     */
    static final class Timings {
        Duration greeting = Duration.ofSeconds(2);
        Duration failFast = Duration.ofMillis(50);
        Duration retry = Duration.ofMillis(100);
        Duration silence = Duration.ofMillis(400);
        Duration stalled = TIMEOUT;
        Duration idle = Duration.ofMinutes(5);
        Duration idleBulk = Duration.ofMinutes(5);

        private TransportTimings build() {
            return new TransportTimings(
                    Duration.ofSeconds(1),
                    greeting,
                    failFast,
                    retry,
                    silence,
                    stalled,
                    idle,
                    idleBulk,
                    Duration.ofMillis(300));
        }
    }

    private final List<TcpTransport> transports = new ArrayList<>();
    private final List<Thread> threads = new CopyOnWriteArrayList<>();

    record Node(TcpTransport transport, Peer peer) {
        CompletableFuture<Message> call(Peer to, Lane lane, Message request) {
            return transport.call(to, lane, request, TIMEOUT);
        }
    }

    Node start(Transport.Handler handler) throws IOException {
        return start(handler, timings -> {});
    }

    Node start(Transport.Handler handler, Consumer<Timings> change) throws IOException {
        return start(handler, change, "", Optional.empty());
    }

    /** Starts a node that speaks TLS. */
    Node startWithSecret(Transport.Handler handler, Optional<Supplier<TlsIdentity>> certificates) throws IOException {
        return start(handler, timings -> timings.greeting = TIMEOUT, SECRET, certificates);
    }

    private Node start(
            Transport.Handler handler,
            Consumer<Timings> change,
            String secret,
            Optional<Supplier<TlsIdentity>> certificates)
            throws IOException {
        Timings timings = new Timings();
        change.accept(timings);
        TcpTransport transport =
                new TcpTransport(System::nanoTime, new SecureRandom(), certificates, timings.build(), BUDGET_BYTES);
        transports.add(transport);
        NodeId id = new NodeId(UUID.randomUUID());
        int port =
                transport.start(new Transport.Local(id, "127.0.0.1", 0, Keyring.of(secret), this::newThread), handler);
        return new Node(transport, new Peer(id, "127.0.0.1", port));
    }

    private Thread newThread(Runnable role) {
        Thread thread = new Thread(role, "kepler-test-" + role);
        thread.setDaemon(true);
        threads.add(thread);
        return thread;
    }

    List<String> threadNames() {
        return threads.stream().filter(Thread::isAlive).map(Thread::getName).toList();
    }

    static void echo(NodeId from, Message request, Transport.Responder responder) {
        responder.respond(request);
    }

    static Message message(String words) {
        return Message.of(ByteBuffer.wrap(words.getBytes(StandardCharsets.UTF_8)));
    }

    static Message chunk(int bytes) {
        return new Message(ByteBuffer.wrap(new byte[] {1}), ByteBuffer.allocate(bytes));
    }

    static String words(CompletableFuture<Message> answer) {
        return StandardCharsets.UTF_8.decode(answer.join().head().duplicate()).toString();
    }

    static TransportException failureOf(CompletableFuture<Message> call) {
        Throwable thrown = catchThrowable(() -> call.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
        assertThat(thrown).isNotInstanceOf(TimeoutException.class).isNotNull();
        Throwable cause = thrown instanceof ExecutionException || thrown instanceof CompletionException
                ? thrown.getCause()
                : thrown;
        assertThat(cause).isInstanceOf(TransportException.class);
        return (TransportException) cause;
    }

    /** Closes all transports and checks that no thread is left. */
    @Override
    public void close() {
        transports.forEach(TcpTransport::close);
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(threadNames()).isEmpty());
    }
}
