package io.keplerfs.backend.tcp;

import static io.keplerfs.backend.tcp.TcpNodes.TIMEOUT;
import static io.keplerfs.backend.tcp.TcpNodes.message;
import static io.keplerfs.backend.tcp.TcpNodes.words;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the answers that the thread which reads the requests sends itself. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OwnAnswersTest {
    private final TcpNodes nodes = new TcpNodes();
    private RawPeer raw;

    /** For each answer of {@link #answerAtOnce}: whether the thread of its handler has sent it. */
    private final BlockingQueue<Boolean> sentByReader = new LinkedBlockingQueue<>();

    @BeforeEach
    void start() throws IOException {
        raw = new RawPeer();
    }

    @AfterEach
    void stop() throws IOException {
        raw.close();
        nodes.close();
    }

    /** The transport releases an answer on the thread that has sent it. */
    private void answerAtOnce(NodeId from, Message request, Transport.Responder responder) {
        Thread reader = Thread.currentThread();
        responder.respond(new Message(
                request.head(), ByteBuffer.allocate(0), () -> sentByReader.add(Thread.currentThread() == reader)));
    }

    private static ByteBuffer frames(List<Message> requests) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        FrameWriter writer = new FrameWriter(Channels.newChannel(bytes), () -> {});
        for (int i = 0; i < requests.size(); i++) {
            writer.add(FrameHeader.Type.REQUEST, i + 1, requests.get(i));
        }
        writer.flush();
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    private static Message sized(int bytes) {
        return Message.of(ByteBuffer.allocate(bytes));
    }

    private static long nextAnswer(FrameReader reader) throws IOException {
        FrameHeader header = Objects.requireNonNull(reader.next());
        reader.head(header);
        return header.callId();
    }

    private static FrameReader readerOf(SocketChannel connection) {
        return new FrameReader(connection, Lane.CONTROL, () -> {});
    }

    private TcpNodes.Node start(Transport.Handler handler, boolean tls) throws IOException {
        return tls ? nodes.startWithSecret(handler, Optional.empty()) : nodes.start(handler);
    }

    /** The ticker may hand a single answer to the other thread, so the tests repeat until the reader has sent one. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theReaderSendsSmallControlAnswersAndNoOthers(boolean tls) throws Exception {
        TcpNodes.Node caller = start(TcpNodes::echo, tls);
        TcpNodes.Node called = start(this::answerAtOnce, tls);

        caller.call(called.peer(), Lane.CONTROL, sized(IncomingConnection.MAX_OWN_FRAME_BYTES))
                .join();
        assertThat(sentByReader.take()).isFalse();
        caller.call(called.peer(), Lane.BULK, message("bulk")).join();
        assertThat(sentByReader.take()).isFalse();
        await().until(() -> words(caller.call(called.peer(), Lane.CONTROL, message("small")))
                        .equals("small")
                && sentByReader.take());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, FrameHeader.BYTES, FrameHeader.BYTES + 50})
    void theReaderAnswersBeforeItWaitsForTheRestOfAFrame(int arrivedBytes) throws Exception {
        SocketChannel connection = raw.visit(nodes.start(this::answerAtOnce).peer(), Lane.CONTROL);
        FrameReader reader = readerOf(connection);

        await().pollInSameThread().until(() -> {
            ByteBuffer two = frames(List.of(sized(100), sized(100)));
            int whole = two.limit();
            connection.write(two.limit(whole / 2 + arrivedBytes));
            assertThat(nextAnswer(reader)).isEqualTo(1);
            boolean byReader = sentByReader.take();
            connection.write(two.limit(whole));
            assertThat(nextAnswer(reader)).isEqualTo(2);
            sentByReader.take();
            return byReader;
        });
    }

    @Test
    void theReaderAnswersBeforeItWaitsForRoom() throws Exception {
        BlockingQueue<Transport.Responder> unanswered = new LinkedBlockingQueue<>();
        TcpNodes.Node called = nodes.start((from, request, responder) -> {
            if (request.head().remaining() == 1) {
                unanswered.add(responder);
            } else {
                answerAtOnce(from, request, responder);
            }
        });
        SocketChannel connection = raw.visit(called.peer(), Lane.CONTROL);
        FrameReader reader = readerOf(connection);
        int allButOne = IncomingConnection.MAX_CONTROL - 1;
        connection.write(
                frames(IntStream.range(0, allButOne).mapToObj(i -> sized(1)).toList()));
        await().until(() -> unanswered.size() == allButOne);

        await().pollInSameThread().until(() -> {
            connection.write(frames(List.of(sized(2), sized(2))));
            assertThat(List.of(nextAnswer(reader), nextAnswer(reader))).containsExactly(1L, 2L);
            return List.of(sentByReader.take(), sentByReader.take()).equals(List.of(true, true));
        });
    }

    @Test
    void aHandlerThatBlocksDoesNotKeepEarlierAnswersBack() throws Exception {
        CountDownLatch answered = new CountDownLatch(1);
        TcpNodes.Node called = nodes.start((from, request, responder) -> {
            responder.respond(request);
            Uninterruptibles.awaitUninterruptibly(answered);
        });
        SocketChannel connection = raw.visit(called.peer(), Lane.CONTROL);

        connection.write(frames(List.of(sized(1))));

        assertThat(nextAnswer(readerOf(connection))).isEqualTo(1);
        answered.countDown();
    }

    @Test
    void theReaderGoesOnWhileTheOtherThreadIsStuckInALargeAnswer() throws Exception {
        BlockingQueue<Integer> handled = new LinkedBlockingQueue<>();
        TcpNodes.Node called = nodes.start((from, request, responder) -> {
            int bytes = request.head().remaining();
            responder.respond(bytes == 1 ? sized(3 << 20) : request);
            handled.add(bytes);
        });
        SocketChannel connection = raw.visit(called.peer(), Lane.CONTROL);
        int large = 16;
        connection.write(
                frames(IntStream.range(0, large).mapToObj(i -> sized(1)).toList()));
        await().until(() -> handled.size() == large);
        handled.clear();

        for (int i = 0; i < 3; i++) {
            connection.write(frames(List.of(sized(2))));
            assertThat(handled.take()).isEqualTo(2);
        }
        FrameReader reader = readerOf(connection);
        for (int i = 0; i < large + 3; i++) {
            assertThat(nextAnswer(reader)).isEqualTo(i < large ? i + 1 : 1);
        }
    }

    @Test
    void aPeerThatTakesNoAnswersIsCutOff() throws Exception {
        TcpNodes.Node called = nodes.start(TcpNodes::echo, timings -> timings.stalled = Duration.ofMillis(200));
        SocketChannel connection = raw.visit(called.peer(), Lane.CONTROL);
        ByteBuffer request = frames(List.of(sized(8 << 10)));

        assertThatIOException().isThrownBy(() -> {
            while (connection.isOpen()) {
                connection.write(request.rewind());
            }
        });
        await().atMost(TIMEOUT).until(() -> nodes.threadNames().stream().noneMatch(name -> name.contains("answer")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void answersOfBothThreadsDoNotMix(boolean tls) throws Exception {
        TcpNodes.Node caller = start(TcpNodes::echo, tls);
        TcpNodes.Node called = start(
                (from, request, responder) -> {
                    if (request.head().remaining() % 5 == 0) {
                        var unused = CompletableFuture.runAsync(() -> responder.respond(request));
                    } else {
                        responder.respond(request);
                    }
                },
                tls);

        for (int batch = 0; batch < 30; batch++) {
            List<String> sent = new ArrayList<>();
            List<CompletableFuture<Message>> answers = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                sent.add((batch + "/" + i + " ").repeat(i == batch % 20 ? 10_000 : 1 + i));
                answers.add(caller.call(called.peer(), Lane.CONTROL, message(sent.get(i))));
            }
            assertThat(answers.stream().map(TcpNodes::words).toList()).isEqualTo(sent);
        }
    }
}
