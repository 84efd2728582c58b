package io.keplerfs.backend.tcp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.async.LogLimit;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the requests on one connection that a peer opened. The thread that greeted the peer reads requests and runs the
 * handler, a second one sends the answers. Thread-safe.
 *
 * <p>The reading thread itself sends the small control answers that its handler gives at once, which saves a thread switch. It does so
 * before it waits for anything. It never waits for the second thread: while that one writes, it gets these answers too.
 *
 * <p>Back-pressure: when too many requests are in progress, no further one is read. Then the socket fills up, and after it the
 * caller's queue.
 */
final class IncomingConnection {
    private static final Logger log = LoggerFactory.getLogger(IncomingConnection.class);

    /** Small requests in progress. More than the callers of one node wait for. */
    static final int MAX_CONTROL = 1024;
    /** Bulk requests in progress. Each may hold a chunk until its answer was sent, and a peer may read slowly. */
    static final int MAX_BULK = 32;
    /** Bytes of heads, and of the bodies of control messages, of all requests in progress. */
    static final long MAX_KEPT_BYTES = 16L << 20;

    /** The reading thread sends no longer frame, because it reads no request meanwhile. */
    static final int MAX_OWN_FRAME_BYTES = 16 << 10;
    /** Requests that have arrived together share the system call for their answers. The first answer waits for at most so many. */
    private static final int MAX_HELD_REQUESTS = 32;

    private final TransportContext context;
    private final Transport.Handler handler;
    private final BodyPool bodies;
    private final NodeId from;
    private final Lane lane;
    private final Connection connection;
    private final LogLimit errorLog;

    @GuardedBy("this")
    private final Set<IncomingRequest> inProgress = new HashSet<>();

    @GuardedBy("this")
    private final ArrayDeque<Answer> answers = new ArrayDeque<>();

    @GuardedBy("this")
    private long keptBytes;

    @GuardedBy("this")
    private boolean sends = true;

    @GuardedBy("this")
    private boolean reads = true;

    /** Whether one of the two threads uses the writer of the connection. */
    @GuardedBy("this")
    private boolean writing;

    private volatile @Nullable Thread readingThread;

    /** Whether the reading thread has queued answers without waking the sending one. Confined to the reading thread. */
    private boolean holdsAnswers;

    /** The requests that were handled since then. Confined to the reading thread. */
    private int heldRequests;

    private volatile boolean receiving;
    private volatile boolean sending;
    private volatile long receivingSinceNanos;
    private volatile long sendingSinceNanos;

    private record Answer(IncomingRequest request, FrameHeader.Type type, Message message) {
        int frameBytes() {
            return FrameHeader.BYTES
                    + message.head().remaining()
                    + message.body().remaining();
        }
    }

    /**
     * @param errorLog shared by all connections
     */
    IncomingConnection(
            TransportContext context,
            Transport.Handler handler,
            BodyPool bodies,
            Handshake.Caller caller,
            Connection connection,
            LogLimit errorLog) {
        this.context = context;
        this.handler = handler;
        this.bodies = bodies;
        from = caller.id();
        lane = caller.lane();
        this.connection = connection;
        this.errorLog = errorLog;
    }

    NodeId from() {
        return from;
    }

    Lane lane() {
        return lane;
    }

    Connection connection() {
        return connection;
    }

    @Nullable
    String sizeError(Message answer) {
        return FrameHeader.sizeError(lane, answer);
    }

    // The reading thread.

    void run() {
        String reason = "its reader ended";
        try {
            context.threads().start("tcp-answer-" + from.toString().substring(0, 8), this::send);
            readingThread = Thread.currentThread();
            FrameReader reader = connection.reader();
            for (FrameHeader header = reader.next(); header != null; header = reader.next()) {
                receive(reader, header);
                if (holdsAnswers && (++heldRequests >= MAX_HELD_REQUESTS || reader.buffered() < FrameHeader.BYTES)) {
                    sendHeld();
                }
            }
            reason = "the peer closed it";
        } catch (MalformedMessageException garbage) {
            reason = "the peer sent garbage: " + garbage.getMessage();
            logError("closing the connection from node " + from + ": " + reason, null);
        } catch (InterruptedException stopped) {
            reason = "its thread was interrupted";
        } catch (IOException broken) {
            reason = Sockets.reason(broken);
        } finally {
            end(reason);
            synchronized (this) {
                reads = false;
            }
        }
    }

    private void receive(FrameReader reader, FrameHeader header) throws IOException, InterruptedException {
        if (header.type() != FrameHeader.Type.REQUEST) {
            throw new MalformedMessageException("an answer where only requests may come");
        }
        boolean bulk = lane == Lane.BULK;
        int kept = header.headBytes() + (bulk ? 0 : header.bodyBytes());
        if (holdsAnswers && (reader.buffered() < kept || !hasRoom(kept))) {
            sendHeld();
        }
        awaitRoom(kept);
        BodyPool.Buffer body =
                bulk ? bodies.take(header.bodyBytes(), connection::ended) : bodies.unpooled(header.bodyBytes());
        if (body == null) {
            throw new IOException(connection.endReason());
        }
        byte[] head = receive(reader, header, body);
        IncomingRequest request = new IncomingRequest(this, header.callId(), kept, body);
        synchronized (this) {
            inProgress.add(request);
            keptBytes += kept;
        }

        deliver(request, new Message(ByteBuffer.wrap(head), body.bytes()));
    }

    /** Sends the small answers at the front of the queue, and leaves all others to the sending thread. */
    private void sendHeld() throws IOException {
        holdsAnswers = false;
        heldRequests = 0;
        List<Answer> batch;
        synchronized (this) {
            if (writing) {
                return;
            }
            batch = takeBatch(MAX_OWN_FRAME_BYTES);
        }
        // If the first answer is large, whoever has queued it has woken the sending thread.
        if (!batch.isEmpty()) {
            send(batch);
        }
    }

    private synchronized boolean hasRoom(int bytes) {
        int limit = lane == Lane.CONTROL ? MAX_CONTROL : MAX_BULK;
        return inProgress.size() < limit && (keptBytes == 0 || keptBytes + bytes <= MAX_KEPT_BYTES);
    }

    private synchronized void awaitRoom(int bytes) throws IOException, InterruptedException {
        while (!hasRoom(bytes)) {
            if (!sends) {
                throw new IOException(connection.endReason());
            }
            wait();
        }
    }

    /** Reads head and body. Releases the body if that fails. */
    private byte[] receive(FrameReader reader, FrameHeader header, BodyPool.Buffer body) throws IOException {
        boolean complete = false;
        receivingSinceNanos = context.now();
        receiving = true;
        try {
            byte[] head = reader.head(header);
            reader.read(body.bytes());
            complete = true;
            return head;
        } finally {
            receiving = false;
            if (!complete) {
                body.release();
            }
        }
    }

    /** Runs the handler. An exception is logged and sent as the answer, and does not affect other requests. */
    private void deliver(IncomingRequest request, Message message) {
        try {
            handler.handle(from, message, request);
        } catch (RuntimeException | Error thrown) {
            OutOfMemory.reportIfCauseOf(thrown);
            logError("the handler of a request from node " + from + " threw " + thrown, thrown);
            request.fail("handler threw " + thrown);
        }
    }

    private void logError(String event, @Nullable Throwable cause) {
        String line = errorLog.line(event);
        if (!line.isEmpty()) {
            log.warn(line, cause);
        }
    }

    // Thread-safe.

    /** Queues an answer, or drops it if the connection has ended. */
    void answer(IncomingRequest request, FrameHeader.Type type, Message message) {
        Answer answer = new Answer(request, type, message);
        synchronized (this) {
            if (sends) {
                answers.add(answer);
                if (isReadingThread() && lane == Lane.CONTROL && answer.frameBytes() <= MAX_OWN_FRAME_BYTES) {
                    holdsAnswers = true;
                } else {
                    notifyAll();
                }
                return;
            }
        }
        finish(request, message);
    }

    private void finish(IncomingRequest request, Message answer) {
        answer.release();
        request.finish();
        synchronized (this) {
            inProgress.remove(request);
            keptBytes -= request.keptBytes();
            // Only the reading thread waits for room.
            if (!isReadingThread()) {
                notifyAll();
            }
        }
    }

    private boolean isReadingThread() {
        return Thread.currentThread() == readingThread;
    }

    /** Ends the connection and its threads. */
    void end(String reason) {
        if (connection.end(reason)) {
            log.debug("connection from node {} ({}) ended: {}", from, lane, reason);
        }
        synchronized (this) {
            sends = false;
            notifyAll();
        }
    }

    /** Ends the connection if the peer stalls. Returns true if the connection can be forgotten. */
    boolean tick() {
        if (!connection.ended()) {
            endIfStalled();
            wakeSenderIfDue();
            return false;
        }
        boolean abandoned = context.passed(context.timings().abandoned(), connection.endedNanos());
        List<IncomingRequest> discarded = new ArrayList<>();
        synchronized (this) {
            if (abandoned) {
                discarded.addAll(inProgress);
            } else if (!inProgress.isEmpty()) {
                return false;
            }
        }
        discarded.forEach(IncomingRequest::discard);
        return !isReading();
    }

    /** The ticker calls it too, because a handler that blocks would keep the reading thread from sending earlier answers. */
    private synchronized void wakeSenderIfDue() {
        if (!writing && !answers.isEmpty()) {
            notifyAll();
        }
    }

    private void endIfStalled() {
        TransportTimings timings = context.timings();
        if (receiving && stalled(receivingSinceNanos, connection.lastReceivedNanos())) {
            end("the peer stopped in the middle of a request");
        } else if (sending && stalled(sendingSinceNanos, connection.lastSentNanos())) {
            end("the peer takes no answers");
        } else if (context.passed(timings.idle().plus(timings.stalled()), connection.lastMovedNanos())) {
            end("unused");
        }
    }

    private boolean stalled(long sinceNanos, long lastMovedNanos) {
        return context.passed(context.timings().stalled(), sinceNanos)
                && context.passed(context.timings().stalled(), lastMovedNanos);
    }

    /** Returns whether the reading thread still runs, perhaps in a handler that does not return. */
    synchronized boolean isReading() {
        return reads;
    }

    // The sending thread.

    private void send() {
        String reason = "its writer ended";
        try {
            for (List<Answer> batch = next(); !batch.isEmpty(); batch = next()) {
                send(batch);
            }
        } catch (InterruptedException stopped) {
            reason = "its thread was interrupted";
        } catch (IOException broken) {
            reason = Sockets.reason(broken);
        } finally {
            end(reason);
            dropAnswers();
        }
    }

    private synchronized List<Answer> next() throws InterruptedException {
        while (sends && (answers.isEmpty() || writing)) {
            wait();
        }
        return takeBatch(Integer.MAX_VALUE);
    }

    // Both threads.

    /** Takes the oldest answers, up to the first one that is too long. The caller must send them, unless there are none. */
    @GuardedBy("this")
    private List<Answer> takeBatch(int longestFrameBytes) {
        List<Answer> batch = new ArrayList<>();
        int room = FrameWriter.BUFFER_BYTES;
        while (sends && !answers.isEmpty()) {
            int bytes = answers.element().frameBytes();
            if (bytes > longestFrameBytes || (!batch.isEmpty() && bytes > room)) {
                break;
            }
            batch.add(answers.remove());
            writing = true;
            room -= bytes;
        }
        return batch;
    }

    private void send(List<Answer> batch) throws IOException {
        sendingSinceNanos = context.now();
        sending = true;
        try {
            for (Answer answer : batch) {
                connection.writer().add(answer.type(), answer.request().callId(), answer.message());
            }
            connection.writer().flush();
            synchronized (this) {
                // After a failure nobody may write any more, because a frame may be cut short.
                writing = false;
                sending = false;
                wakeSenderIfDue();
            }
        } finally {
            batch.forEach(answer -> finish(answer.request(), answer.message()));
        }
    }

    private void dropAnswers() {
        List<Answer> rest;
        synchronized (this) {
            rest = List.copyOf(answers);
            answers.clear();
        }
        rest.forEach(answer -> finish(answer.request(), answer.message()));
    }
}
