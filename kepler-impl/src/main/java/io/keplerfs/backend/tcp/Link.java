package io.keplerfs.backend.tcp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.TransportException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects to one peer on one lane and sends it the calls of this node. One thread connects and writes, a second one per
 * connection reads. Thread-safe.
 *
 * <pre>
 * IDLE          nothing runs           → CONNECTING when called
 * CONNECTING    first attempt          → UP, DOWN
 * UP            requests are written   → RECONNECTING when it broke and was in use, IDLE when unused
 * RECONNECTING  next attempt           → UP, DOWN
 * DOWN          pause                  → RECONNECTING when the pause is over or when called, IDLE when no caller is left
 * CLOSED        final            every state leads here, and IDLE also when the link is forgotten
 * </pre>
 */
final class Link {
    private static final Logger log = LoggerFactory.getLogger(Link.class);

    enum State {
        IDLE,
        CONNECTING,
        UP,
        RECONNECTING,
        DOWN,
        CLOSED
    }

    /** More than an address has. A peer can choose the text of its refusal. */
    private static final int MAX_LOGGED_FAILURES = 16;

    private final TransportContext context;
    private final Dialer dialer;
    private final Peer peer;
    private final Lane lane;
    private final String name;
    private final PendingCalls calls;

    @GuardedBy("this")
    private State state = State.IDLE;

    @GuardedBy("this")
    private @Nullable Connection connection;

    @GuardedBy("this")
    private long lastAttemptNanos;

    @GuardedBy("this")
    private long lastCalledNanos;

    @GuardedBy("this")
    private long lastQueriedNanos;

    @GuardedBy("this")
    private String lastFailure = "";

    /** What the log has said since the last connection. An address without a host fails in two ways in turns. */
    @GuardedBy("this")
    private final Set<String> loggedFailures = new HashSet<>();

    /** Whether another node answered at the address of the peer. */
    @GuardedBy("this")
    private boolean addressTaken;

    /** Counts the threads of this link. A call can start the next one before the last one has seen that the link was idle. */
    @GuardedBy("this")
    private long threadNumber;

    /** When a request was last sent that others had waited for. */
    private volatile long queueMovedNanos;

    Link(TransportContext context, Dialer dialer, Peer peer, Lane lane) {
        this.context = context;
        this.dialer = dialer;
        this.peer = peer;
        this.lane = lane;
        name = "node " + peer.id() + " at " + peer.host() + ":" + peer.transferPort() + " ("
                + (lane == Lane.CONTROL ? "control" : "bulk") + ")";
        calls = new PendingCalls(lane, name);
        lastCalledNanos = context.now();
        lastQueriedNanos = lastCalledNanos;
        queueMovedNanos = lastCalledNanos;
    }

    /** Returns the future answer, or null if this link was closed and another one must be created. */
    @Nullable
    CompletableFuture<Message> call(Message request, long timeoutNanos) {
        PendingCall call;
        synchronized (this) {
            if (state == State.CLOSED) {
                return null;
            }
            long now = context.now();
            lastCalledNanos = now;
            lastQueriedNanos = now;
            if (state == State.DOWN && !context.passed(context.timings().failFast(), lastAttemptNanos)) {
                return CompletableFuture.failedFuture(calls.notDelivered("is out of reach: " + lastFailure, null));
            }
            checkSecret();
            TransportException noThread = ensureThread();
            call = noThread == null ? calls.offer(request, now, timeoutNanos) : null;
            if (call == null) {
                return CompletableFuture.failedFuture(noThread == null ? calls.full() : noThread);
            }
            notifyAll();
        }
        call.future.whenComplete((answer, failure) -> withdraw(call));
        return call.future;
    }

    @GuardedBy("this")
    private @Nullable TransportException ensureThread() {
        if (state != State.IDLE) {
            return null;
        }
        long number = ++threadNumber;
        try {
            context.threads().start("tcp-call-" + role(), () -> run(number));
        } catch (IOException noThread) {
            return calls.notDelivered("cannot be called: " + noThread.getMessage(), noThread);
        }
        become(State.CONNECTING);
        return null;
    }

    private String role() {
        return (lane == Lane.CONTROL ? "control-" : "bulk-")
                + peer.id().toString().substring(0, 8);
    }

    /**
     * Called when a future is done. If the caller itself ended it, the transport must stop reading the buffers of the request.
     */
    private void withdraw(PendingCall call) {
        if (!call.completed() && calls.withdraw(call)) {
            endConnection("a caller cancelled its request while it was being sent");
        }
    }

    /** Returns false while the peer is known to be unreachable. */
    synchronized boolean reachable() {
        lastQueriedNanos = context.now();
        return state != State.RECONNECTING && state != State.DOWN && state != State.CLOSED;
    }

    /** Sent bytes count only while requests queue behind them, because the socket also takes bytes for a frozen peer. */
    synchronized Optional<Duration> silence() {
        if (connection == null) {
            return Optional.empty();
        }
        long sentNanos = calls.hasQueued() ? connection.lastSentNanos() : queueMovedNanos;
        long receivedNanos = connection.lastReceivedNanos();
        long now = context.now();
        return Optional.of(Duration.ofNanos(Math.min(now - sentNanos, now - receivedNanos)));
    }

    boolean hasPendingCalls() {
        return !calls.isEmpty();
    }

    // The thread of this link.

    private void run(long number) {
        boolean done = false;
        try {
            while (awaitTurn(number)) {
                Connection opened = connect();
                if (opened != null) {
                    serve(opened);
                }
            }
            done = true;
        } catch (InterruptedException stopped) {
            log.warn("{}: its thread was interrupted, so its pending calls fail", name);
        } finally {
            if (!done) {
                close();
            }
        }
    }

    /** Waits until the next connect is due. Returns false if this thread has nothing left to do. */
    private synchronized boolean awaitTurn(long number) throws InterruptedException {
        while (true) {
            if (state == State.CLOSED || state == State.IDLE || number != threadNumber) {
                return false;
            }
            if (state == State.CONNECTING) {
                return true;
            }
            Duration patience = addressTaken
                    ? context.timings().stalled()
                    : context.timings().idle();
            // A node calls its own id only to look for a twin, and nobody asks whether that is reachable.
            boolean unwatched = peer.id().equals(context.id()) || context.passed(patience, lastQueriedNanos);
            if (!calls.hasQueued() && unwatched) {
                become(State.IDLE);
                return false;
            }
            long pauseNanos = (calls.hasQueued()
                                    ? context.timings().failFast()
                                    : context.timings().retry())
                            .toNanos()
                    - (context.now() - lastAttemptNanos);
            if (pauseNanos <= 0) {
                become(State.RECONNECTING);
                return true;
            }
            TimeUnit.NANOSECONDS.timedWait(this, pauseNanos);
        }
    }

    private @Nullable Connection connect() {
        Connection opened = null;
        IOException failure = null;
        try {
            opened = dialer.dial(peer, lane);
        } catch (IOException unreachable) {
            failure = unreachable;
        }
        return connected(opened, failure);
    }

    private @Nullable Connection connected(@Nullable Connection opened, @Nullable IOException failure) {
        String reason = failure == null ? "" : Sockets.reason(failure);
        synchronized (this) {
            lastAttemptNanos = context.now();
            addressTaken = failure instanceof OtherNodeException;
            if (state == State.CLOSED) {
                if (opened != null) {
                    opened.end("closed");
                }
                return null;
            }
            if (opened != null) {
                logUp();
                connection = opened;
                become(State.UP);
                return opened;
            }
            logDown(reason, failure instanceof GreetingRefusedException refused && refused.needsOperator());
            become(State.DOWN);
        }
        calls.failQueued("is out of reach: " + reason, failure);
        return null;
    }

    private void serve(Connection opened) throws InterruptedException {
        try {
            context.threads().start("tcp-answers-" + role(), () -> readAnswers(opened));
            write(opened);
        } catch (IOException failed) {
            opened.end(Sockets.reason(failed));
        } finally {
            opened.end("its thread ended");
            afterConnection(opened);
        }
    }

    private void write(Connection opened) throws IOException, InterruptedException {
        FrameWriter writer = opened.writer();
        while (true) {
            List<PendingCall> batch = calls.takeQueued(FrameWriter.BUFFER_BYTES, opened::ended);
            if (batch.isEmpty()) {
                return;
            }
            opened.expectAnswer();
            for (PendingCall call : batch) {
                writer.add(FrameHeader.Type.REQUEST, call.id, call.request);
            }
            // A request that arrives after the last bytes have left has not waited for them.
            boolean othersWait = calls.hasQueued();
            writer.flush();
            long now = context.now();
            if (othersWait) {
                queueMovedNanos = now;
            }
            calls.written(batch, now);
        }
    }

    /**
     * Changes the state before it completes the futures, so that a caller that learns of a failure does not find the peer
     * reachable.
     */
    private void afterConnection(Connection ended) {
        List<PendingCall> lost = calls.takeStarted(ended.endReason());
        disconnected(ended.endReason(), !ended.isRetired());
        lost.forEach(PendingCall::complete);
    }

    private synchronized void disconnected(String reason, boolean broke) {
        connection = null;
        if (state == State.CLOSED) {
            return;
        }
        boolean recentlyUsed = !context.passed(context.timings().idle(), lastCalledNanos);
        if (broke && recentlyUsed) {
            log.info("{}: connection broke: {}", name, reason);
            lastFailure = reason;
            become(State.RECONNECTING);
        } else if (calls.hasQueued()) {
            become(State.CONNECTING);
        } else {
            log.debug("{}: disconnected: {}", name, reason);
            become(State.IDLE);
        }
    }

    private void readAnswers(Connection opened) {
        String reason = "its reader ended";
        try {
            FrameReader reader = opened.reader();
            for (FrameHeader header = reader.next(); header != null; header = reader.next()) {
                readAnswer(reader, header);
            }
            reason = "the peer closed the connection";
        } catch (MalformedMessageException garbage) {
            reason = "the peer sent garbage: " + garbage.getMessage();
        } catch (IOException broken) {
            reason = Sockets.reason(broken);
        } finally {
            opened.end(reason);
            calls.wake();
        }
    }

    private void readAnswer(FrameReader reader, FrameHeader header) throws IOException {
        if (header.type() == FrameHeader.Type.REQUEST) {
            throw new MalformedMessageException("a request where only answers may come");
        }
        byte[] head = reader.head(header);
        if (!calls.answering(header.callId())) {
            reader.skip(header.bodyBytes());
        } else if (header.type() == FrameHeader.Type.FAILURE) {
            calls.refused(header.callId(), new String(head, StandardCharsets.UTF_8));
        } else {
            // The caller gets the buffer only when it is full. So a call that ends early cannot release it.
            LentBuffer body = BufferPool.SHARED.take(header.bodyBytes());
            reader.read(body.bytes());
            calls.answered(header.callId(), new Message(ByteBuffer.wrap(head), body.bytes(), body.onRelease()));
        }
    }

    // Thread-safe.

    /** Ends expired calls and dead or unused connections. Returns true if this link can be forgotten. */
    boolean tick() {
        Connection current;
        synchronized (this) {
            checkSecret();
            current = connection;
            Duration kept = lane == Lane.BULK
                    ? context.timings().idleBulk()
                    : context.timings().idle();
            boolean unused = calls.isEmpty() && context.passed(kept, lastCalledNanos);
            if (current != null && unused && current.retire()) {
                calls.wake();
            }
            if (state == State.IDLE && unused) {
                become(State.CLOSED);
                return true;
            }
        }
        endLateCalls(current);
        return false;
    }

    /**
     * Ends a connection whose secret was removed. One whose secret is only no longer the primary ends between two calls, so that
     * the removal later breaks none.
     */
    synchronized void checkSecret() {
        if (connection != null && connection.hasFormerSecret()) {
            if (calls.isEmpty()) {
                connection.retire();
                calls.wake();
            } else if (connection.hasRemovedSecret()) {
                endConnection(Connection.SECRET_REMOVED);
            }
        }
    }

    private void endLateCalls(@Nullable Connection current) {
        long now = context.now();
        long lastMoved = current == null ? now - TimeUnit.DAYS.toNanos(1) : current.lastMovedNanos();
        PendingCalls.Expired expired = calls.expire(now, lastMoved);
        boolean anyExpired = expired.whileWriting() || !expired.calls().isEmpty();
        if (current != null && anyExpired) {
            if (expired.whileWriting()) {
                endConnection("a request could not be sent within its timeout");
            } else if (current.isSilent()) {
                endConnection("no byte was received for "
                        + context.timings().silence().toMillis() + " ms or more");
            }
        }
        expired.calls().forEach(PendingCall::complete);
    }

    private void endConnection(String reason) {
        Connection current;
        synchronized (this) {
            current = connection;
        }
        if (current != null) {
            current.end(reason);
            calls.wake();
        }
    }

    /** Fails all pending calls. If the buffers of a call are being read, it fails a moment later. */
    void close() {
        synchronized (this) {
            become(State.CLOSED);
        }
        endConnection("this node is closing");
        calls.failQueued("was not called: this node is closing", null);
    }

    // The state changes only in become().

    @GuardedBy("this")
    private void become(State next) {
        log.trace("{}: {} -> {}", name, state, next);
        state = next;
        notifyAll();
    }

    @GuardedBy("this")
    private void logUp() {
        if (lastFailure.isEmpty()) {
            log.debug("{}: connected", name);
        } else {
            log.info("{}: connected again, after: {}", name, lastFailure);
        }
        lastFailure = "";
        loggedFailures.clear();
    }

    @GuardedBy("this")
    private void logDown(String reason, boolean needsOperator) {
        if (loggedFailures.size() == MAX_LOGGED_FAILURES) {
            loggedFailures.clear();
        }
        if (!loggedFailures.add(reason)) {
            log.trace("{}: still out of reach: {}", name, reason);
        } else if (needsOperator) {
            log.warn("{}: refused: {}", name, reason);
        } else {
            log.info("{}: out of reach: {}", name, reason);
        }
        lastFailure = reason;
    }
}
