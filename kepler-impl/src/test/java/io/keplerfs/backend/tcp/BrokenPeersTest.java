package io.keplerfs.backend.tcp;

import static io.keplerfs.backend.tcp.TcpNodes.TIMEOUT;
import static io.keplerfs.backend.tcp.TcpNodes.chunk;
import static io.keplerfs.backend.tcp.TcpNodes.failureOf;
import static io.keplerfs.backend.tcp.TcpNodes.message;
import static io.keplerfs.backend.tcp.TcpNodes.words;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Tests what callers learn when their peer fails during a call. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
class BrokenPeersTest {
    private static final Duration SHORT = Duration.ofSeconds(1);

    private final TcpNodes nodes = new TcpNodes();
    private final BlockingQueue<Transport.Responder> held = new LinkedBlockingQueue<>();
    private TcpNodes.Node caller;
    private RawPeer raw;

    @BeforeEach
    void start() throws IOException {
        caller = nodes.start(TcpNodes::echo);
        raw = new RawPeer();
    }

    @AfterEach
    void stop() throws IOException {
        raw.close();
        nodes.close();
    }

    @Test
    void aPeerThatNeverReadsFailsItsCallsAndNoOthers() throws Exception {
        TcpNodes.Node healthy = nodes.start(TcpNodes::echo);
        TcpNodes.Node caller = nodes.start(TcpNodes::echo, timings -> timings.silence = Duration.ofHours(1));
        CompletableFuture<Message> stuck = caller.transport().call(raw.peer(), Lane.BULK, chunk(32 << 20), SHORT);
        SocketChannel connection = raw.welcome();

        CompletableFuture<Message> behind = caller.transport().call(raw.peer(), Lane.BULK, chunk(10), SHORT);
        assertThat(words(caller.call(healthy.peer(), Lane.BULK, message("other"))))
                .isEqualTo("other");

        assertThat(failureOf(stuck).maybeDelivered()).isTrue();
        assertThat(failureOf(behind).maybeDelivered()).isFalse();
        assertThat(words(caller.call(healthy.peer(), Lane.BULK, message("other"))))
                .isEqualTo("other");
        connection.close();
    }

    @Test
    void aConnectionThatBreaksWithinABodyFailsItsCallsAndTheNextCallOpensANewOne() throws Exception {
        CompletableFuture<Message> cut = caller.call(raw.peer(), Lane.BULK, chunk(32 << 20));
        SocketChannel connection = raw.welcome();
        RawPeer.readFully(connection, 1 << 20);
        CompletableFuture<Message> waiting = caller.call(raw.peer(), Lane.BULK, message("next"));

        connection.close();

        assertThat(failureOf(cut).maybeDelivered()).isTrue();
        assertThat(caller.transport().reachable(raw.peer())).isFalse();
        answer(raw.welcome(), "welcome back");
        assertThat(words(waiting)).isEqualTo("welcome back");
        assertThat(caller.transport().reachable(raw.peer())).isTrue();
    }

    @Test
    void aPartOfAnAnswerEndsTheSilenceButAnotherRequestDoesNot() throws Exception {
        Transport transport = caller.transport();
        assertThat(transport.silence(raw.peer(), Lane.BULK)).isEmpty();
        CompletableFuture<Message> call = caller.call(raw.peer(), Lane.BULK, message("?"));
        SocketChannel connection = raw.welcome();
        FrameReader reader = new FrameReader(connection, Lane.BULK, () -> {});
        FrameHeader request = reader.next();
        reader.head(request);
        await().atMost(TIMEOUT).until(() -> silence().compareTo(SHORT) > 0);

        // When the second request arrives, the transport has surely noted the first.
        for (int i = 0; i < 2; i++) {
            caller.call(raw.peer(), Lane.BULK, message("?"));
            reader.head(reader.next());
        }
        assertThat(silence()).isGreaterThan(SHORT);

        ByteArrayOutputStream frame = new ByteArrayOutputStream();
        FrameWriter writer = new FrameWriter(Channels.newChannel(frame), () -> {});
        writer.add(FrameHeader.Type.ANSWER, request.callId(), chunk(10_000));
        writer.flush();
        long sentNanos = System.nanoTime();
        connection.write(ByteBuffer.wrap(frame.toByteArray(), 0, 5000));
        await().atMost(TIMEOUT).until(() -> silence().toNanos() <= System.nanoTime() - sentNanos);
        assertThat(call).isNotDone();
        connection.close();
    }

    private Duration silence() throws IOException {
        return caller.transport().silence(raw.peer(), Lane.BULK).orElse(Duration.ZERO);
    }

    @Test
    void aPeerThatHearsButNeverAnswersIsCutOffAndUnreachable() throws Exception {
        CompletableFuture<Message> first = caller.transport().call(raw.peer(), Lane.CONTROL, message("?"), SHORT);
        SocketChannel connection = raw.welcome();

        assertThat(failureOf(first).maybeDelivered()).isTrue();
        await().atMost(TIMEOUT).untilAsserted(() -> {
            failureOf(caller.transport().call(raw.peer(), Lane.CONTROL, message("?"), SHORT));
            assertThat(caller.transport().reachable(raw.peer())).isFalse();
        });
        assertThat(connection.read(ByteBuffer.allocate(10_000))).isPositive();
        assertThat(RawPeer.endsSilently(connection)).isTrue();
    }

    /** The address of a removed pod is such a peer: attempts end with a timeout and with "no route" in turns. */
    @Test
    void aPeerThatFailsInTwoWaysInTurnsIsLoggedOnceForEach() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(Link.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.INFO);
        try {
            caller.call(raw.peer(), Lane.CONTROL, message("?"));
            for (int attempt = 0; attempt < 6; attempt++) {
                SocketChannel connection = raw.accept();
                RawPeer.opening(connection);
                connection.socket().setSoLinger(attempt % 2 == 0, 0);
                connection.close();
            }
            raw.accept();
        } finally {
            logger.setLevel(null);
            logger.detachAppender(log);
        }

        synchronized (log) {
            assertThat(log.list)
                    .extracting(ILoggingEvent::getFormattedMessage)
                    .filteredOn(line -> line.contains(raw.id().toString()))
                    .hasSize(2);
        }
    }

    @Test
    void aPeerThatAnswersGarbageFailsTheCallAndIsCutOff() throws Exception {
        CompletableFuture<Message> call = caller.call(raw.peer(), Lane.CONTROL, message("?"));
        SocketChannel connection = raw.welcome();
        connection.write(ByteBuffer.allocate(FrameHeader.BYTES).put(0, (byte) 7));

        assertThat(failureOf(call)).hasMessageContaining("garbage");
        assertThat(failureOf(call).maybeDelivered()).isTrue();
    }

    @Test
    void aPeerThatAcceptsAndDoesNotGreetIsUnreachable() throws Exception {
        CompletableFuture<Message> call = caller.call(raw.peer(), Lane.CONTROL, message("?"));
        raw.accept();

        assertThat(failureOf(call).maybeDelivered()).isFalse();
        assertThat(failureOf(call)).hasMessageContaining("does not greet");
        assertThat(caller.transport().reachable(raw.peer())).isFalse();
    }

    @RepeatedTest(20)
    void aDialThatClosingCutsDoesNotBlameThePeer() throws Exception {
        List<CompletableFuture<Message>> calls = new ArrayList<>();
        for (Lane lane : List.of(Lane.CONTROL, Lane.BULK)) {
            calls.add(caller.call(raw.peer(), lane, message("?")));
            RawPeer.opening(raw.accept());
        }

        caller.transport().close();

        for (CompletableFuture<Message> call : calls) {
            assertThat(failureOf(call)).hasMessageContaining("this node is closing");
        }
    }

    @Test
    void afterAFailedConnectCallsFailAtOnceInsteadOfPilingUp() throws Exception {
        TcpNodes.Node patient = nodes.start(TcpNodes::echo, timings -> {
            timings.failFast = Duration.ofHours(1);
            timings.retry = Duration.ofHours(1);
        });
        CompletableFuture<Message> first = patient.call(raw.peer(), Lane.CONTROL, message("?"));
        raw.accept().close();
        failureOf(first);
        await().atMost(TIMEOUT).until(() -> !patient.transport().reachable(raw.peer()));

        CompletableFuture<Message> second = patient.call(raw.peer(), Lane.CONTROL, message("?"));

        assertThat(second).isCompletedExceptionally();
        assertThat(failureOf(second).maybeDelivered()).isFalse();
    }

    @Test
    void anUnreachablePeerIsTriedAgainWithoutBeingAsked() throws Exception {
        CompletableFuture<Message> first = caller.call(raw.peer(), Lane.BULK, message("?"));
        raw.accept().close();
        failureOf(first);

        raw.welcome();

        await().atMost(TIMEOUT).until(() -> caller.transport().reachable(raw.peer()));
    }

    @Test
    void aPeerWhoseAddressAnotherNodeHasTakenIsGivenUpSoon() throws Exception {
        TcpNodes.Node busy = nodes.start(TcpNodes::echo, timings -> timings.stalled = Duration.ofMillis(200));
        Peer replaced = new Peer(
                new NodeId(new UUID(1, 1)), caller.peer().host(), caller.peer().transferPort());

        failureOf(busy.call(replaced, Lane.CONTROL, message("?")));

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(nodes.threadNames().stream().filter(name -> name.contains("tcp-call")))
                        .isEmpty());
    }

    @Test
    void anUnusedConnectionIsClosedAndOpenedAgainOnDemand() throws Exception {
        TcpNodes.Node busy = nodes.start(TcpNodes::echo, timings -> timings.idle = Duration.ofMillis(200));

        for (int i = 0; i < 2; i++) {
            assertThat(words(busy.call(caller.peer(), Lane.CONTROL, message("hello"))))
                    .isEqualTo("hello");
            await().atMost(TIMEOUT).until(() -> caller.transport().incomingConnections() == 0);
            assertThat(busy.transport().reachable(caller.peer())).isTrue();
        }
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(nodes.threadNames().stream().filter(name -> name.contains("tcp-call")))
                        .isEmpty());
    }

    @Test
    void anUnusedBulkConnectionEndsItsThreadsWhileTheControlConnectionStays() throws Exception {
        TcpNodes.Node busy = nodes.start(TcpNodes::echo, timings -> timings.idleBulk = Duration.ZERO);
        assertThat(words(busy.call(caller.peer(), Lane.CONTROL, message("small"))))
                .isEqualTo("small");
        List<String> withControl = nodes.threadNames();

        for (int i = 0; i < 3; i++) {
            assertThat(words(busy.call(caller.peer(), Lane.BULK, message("large"))))
                    .isEqualTo("large");
            await().untilAsserted(() -> assertThat(nodes.threadNames()).isEqualTo(withControl));
            assertThat(busy.transport().reachable(caller.peer())).isTrue();
        }
    }

    @Test
    void bodiesBeingReceivedStayWithinTheBudgetOverAllPeers() throws Exception {
        TcpNodes.Node slow = nodes.start((from, request, responder) -> held.add(responder));
        List<CompletableFuture<Message>> calls = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            TcpNodes.Node one = nodes.start(TcpNodes::echo);
            for (int j = 0; j < 16; j++) {
                calls.add(one.call(slow.peer(), Lane.BULK, chunk(4 << 20)));
            }
        }

        long most = 0;
        for (int i = 0; i < calls.size(); i++) {
            Transport.Responder next = held.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            assertThat(next).isNotNull();
            assertThat(held).hasSizeLessThan(TcpNodes.BUDGET_BYTES / (4 << 20));
            most = Math.max(most, slow.transport().bodyBytesInUse());
            next.respond(message("stored"));
        }

        assertThat(calls).allSatisfy(call -> assertThat(words(call)).isEqualTo("stored"));
        assertThat(most).isBetween(1L, (long) TcpNodes.BUDGET_BYTES);
        await().atMost(TIMEOUT).until(() -> slow.transport().bodyBytesInUse() == 0);
    }

    @Test
    void requestsThatAreNeverAnsweredGiveTheirMemoryBackAfterTheirConnectionEnded() throws Exception {
        TcpNodes.Node forgetful = nodes.start((from, request, responder) -> held.add(responder));
        TcpNodes.Node visitor = nodes.start(TcpNodes::echo);
        CompletableFuture<Message> call = visitor.call(forgetful.peer(), Lane.BULK, chunk(4 << 20));
        Transport.Responder responder = held.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(forgetful.transport().bodyBytesInUse()).isEqualTo(4 << 20);

        visitor.transport().close();

        assertThat(failureOf(call).maybeDelivered()).isTrue();
        await().atMost(TIMEOUT).until(() -> forgetful.transport().bodyBytesInUse() == 0);
        await().atMost(TIMEOUT).until(() -> forgetful.transport().incomingConnections() == 0);
        responder.respond(message("too late"));
        assertThat(forgetful.transport().bodyBytesInUse()).isZero();
    }

    @Test
    void anAnswerMadeOfTheRequestsOwnBodyArrivesWhole() throws Exception {
        TcpNodes.Node echo = nodes.start(TcpNodes::echo);
        List<CompletableFuture<Message>> calls = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            byte[] body = new byte[1 << 20];
            Arrays.fill(body, (byte) i);
            calls.add(
                    caller.call(echo.peer(), Lane.BULK, new Message(message("x").head(), ByteBuffer.wrap(body))));
        }

        for (int i = 0; i < 16; i++) {
            byte[] body = new byte[1 << 20];
            calls.get(i).join().body().get(body);
            byte[] sent = new byte[1 << 20];
            Arrays.fill(sent, (byte) i);
            assertThat(Arrays.equals(body, sent)).as("body %s", i).isTrue();
        }
    }

    @Test
    void aCancelledCallIsNotSent() throws Exception {
        CompletableFuture<Message> large = caller.call(raw.peer(), Lane.BULK, chunk(32 << 20));
        SocketChannel connection = raw.welcome();
        RawPeer.readFully(connection, 1000);
        CompletableFuture<Message> queued = caller.call(raw.peer(), Lane.BULK, message("given up"));
        CompletableFuture<Message> next = caller.call(raw.peer(), Lane.BULK, message("wanted"));

        queued.cancel(false);
        large.cancel(false);

        SocketChannel again = raw.welcome();
        FrameReader reader = new FrameReader(again, Lane.BULK, () -> {});
        FrameHeader header = reader.next();
        assertThat(new String(reader.head(header), StandardCharsets.UTF_8)).isEqualTo("wanted");
        next.cancel(false);
    }

    @Test
    void anAnswerTooLargeForItsLaneArrivesAsAFailure() throws Exception {
        TcpNodes.Node verbose =
                nodes.start((from, request, responder) -> responder.respond(chunk(Transport.MAX_CONTROL_BYTES)));

        assertThat(failureOf(caller.call(verbose.peer(), Lane.CONTROL, message("?"))))
                .hasMessageContaining("at most " + Transport.MAX_CONTROL_BYTES);
    }

    /** Reads one request and answers it. */
    private static void answer(SocketChannel connection, String words) throws IOException {
        FrameReader reader = new FrameReader(connection, Lane.BULK, () -> {});
        FrameHeader header = reader.next();
        reader.head(header);
        FrameWriter writer = new FrameWriter(connection, () -> {});
        writer.add(FrameHeader.Type.ANSWER, header.callId(), message(words));
        writer.flush();
    }
}
