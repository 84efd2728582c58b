package io.keplerfs.backend.tcp;

import com.google.common.collect.Iterables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.TransportException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the calls to one peer on one lane, from the queue to the answer. Thread-safe. Futures complete outside of the lock.
 *
 * <p>On the control lane the timeout covers the whole call. On the bulk lane it starts again whenever bytes move on the
 * connection, because a call waits for the bytes of others. But the answer must begin within {@link #MAX_SILENT_TIMEOUTS}
 * timeouts after the last byte of the request. Otherwise a request that the peer forgot would hang for as long as others keep
 * the connection busy.
 */
final class PendingCalls {
    /** A peer that is this far behind cannot catch up before the timeouts. */
    static final int MAX_PENDING_CONTROL = 4096;
    /** Each may hold a chunk of its caller. This is 1 GiB of 4 MiB chunks. */
    static final int MAX_PENDING_BULK = 256;

    /** A request with a longer head, such as the accept of a medium file, is large. */
    static final int LARGE_HEAD_BYTES = 20 << 10;
    /** Each may hold its value. A slow peer must not fill the heap with them. */
    static final int MAX_PENDING_LARGE = 512;
    /** The limit is for calls of this size, which holds a medium file and its manifest. Of larger ones, as many bytes may be pending. */
    private static final int LARGE_UNIT_BYTES = 65 << 10;

    static final int MAX_SILENT_TIMEOUTS = 20;

    private final Lane lane;
    private final String target;

    @GuardedBy("this")
    private final ArrayDeque<PendingCall> queued = new ArrayDeque<>();

    @GuardedBy("this")
    private final Map<Long, PendingCall> started = new HashMap<>();

    @GuardedBy("this")
    private long nextId = 1;

    /**
     * @param target name of peer and lane, for failures
     */
    PendingCalls(Lane lane, String target) {
        this.lane = lane;
        this.target = target;
    }

    private int capacity() {
        return lane == Lane.CONTROL ? MAX_PENDING_CONTROL : MAX_PENDING_BULK;
    }

    /** Queues a request. Returns null if too many calls are pending. */
    synchronized @Nullable PendingCall offer(Message request, long nowNanos, long timeoutNanos) {
        if (queued.size() + started.size() >= capacity()
                || (request.head().remaining() > LARGE_HEAD_BYTES && !hasRoomForLarge(request))) {
            return null;
        }
        PendingCall call = new PendingCall(nextId++, request, nowNanos, timeoutNanos);
        queued.add(call);
        notifyAll();
        return call;
    }

    @GuardedBy("this")
    private boolean hasRoomForLarge(Message request) {
        long bytes = weightOf(request.head().remaining());
        for (PendingCall call : Iterables.concat(queued, started.values())) {
            bytes += weightOf(call.headBytes);
        }
        return bytes <= (long) MAX_PENDING_LARGE * LARGE_UNIT_BYTES;
    }

    private static int weightOf(int headBytes) {
        return headBytes > LARGE_HEAD_BYTES ? Math.max(LARGE_UNIT_BYTES, headBytes) : 0;
    }

    synchronized TransportException full() {
        return notDelivered(
                "already has " + (queued.size() + started.size())
                        + " pending calls: it answers too slowly, or this node calls too fast",
                null);
    }

    TransportException notDelivered(String what, @Nullable Throwable cause) {
        return TransportException.notDelivered(target + " " + what, cause);
    }

    private TransportException maybeDelivered(String what) {
        return TransportException.maybeDelivered(target + " " + what, null);
    }

    synchronized boolean isEmpty() {
        return queued.isEmpty() && started.isEmpty();
    }

    synchronized boolean hasQueued() {
        return !queued.isEmpty();
    }

    /** Makes {@link #takeQueued} check {@code ended} again. */
    synchronized void wake() {
        notifyAll();
    }

    /**
     * Waits for calls and returns the oldest for the writer: at least one, and more if their frames fit into the room.
     *
     * @return empty once {@code ended} is true
     */
    synchronized List<PendingCall> takeQueued(int roomBytes, BooleanSupplier ended) throws InterruptedException {
        while (queued.isEmpty() && !ended.getAsBoolean()) {
            wait();
        }
        List<PendingCall> batch = new ArrayList<>();
        int room = roomBytes;
        while (!ended.getAsBoolean() && !queued.isEmpty()) {
            int bytes = queued.element().frameBytes();
            if (!batch.isEmpty() && bytes > room) {
                break;
            }
            PendingCall call = queued.remove();
            call.phase = PendingCall.Phase.WRITING;
            started.put(call.id, call);
            batch.add(call);
            room -= bytes;
        }
        return batch;
    }

    /** Called when the buffers of these calls were read completely. Completes those that were answered before. */
    void written(List<PendingCall> batch, long nowNanos) {
        List<PendingCall> answered = new ArrayList<>();
        synchronized (this) {
            for (PendingCall call : batch) {
                call.markWritten(nowNanos);
                if (call.hasOutcome()) {
                    started.remove(call.id);
                    answered.add(call);
                }
            }
        }
        answered.forEach(PendingCall::complete);
    }

    /** Called when an answer begins to arrive. Returns false if no call waits for it. */
    synchronized boolean answering(long id) {
        PendingCall call = started.get(id);
        if (call == null || call.hasOutcome()) {
            return false;
        }
        call.answering = true;
        return true;
    }

    void answered(long id, Message answer) {
        end(id, call -> call.answer = answer);
    }

    /** Fails a call because the peer could not answer it. */
    void refused(long id, String reason) {
        end(id, call -> call.failure = maybeDelivered("could not answer: " + reason));
    }

    private void end(long id, Consumer<PendingCall> outcome) {
        PendingCall call;
        synchronized (this) {
            call = started.get(id);
            if (call == null || call.hasOutcome()) {
                return;
            }
            outcome.accept(call);
            if (call.phase == PendingCall.Phase.WRITING) {
                return;
            }
            started.remove(id);
        }
        call.complete();
    }

    /**
     * Forgets a call that its caller has cancelled. Returns true if its buffers are being read, which only the end of the
     * connection stops.
     */
    synchronized boolean withdraw(PendingCall call) {
        if (call.phase == PendingCall.Phase.WRITING) {
            return started.containsKey(call.id);
        }
        queued.remove(call);
        started.remove(call.id);
        return false;
    }

    /** Expired calls to complete, and whether a call expired while its buffers were being read. */
    record Expired(List<PendingCall> calls, boolean whileWriting) {}

    /** Removes and returns the expired calls, except those that are being written. */
    synchronized Expired expire(long nowNanos, long lastMovedNanos) {
        List<PendingCall> calls = new ArrayList<>();
        boolean whileWriting = takeExpired(queued, call -> isExpired(call, nowNanos, lastMovedNanos), calls);
        whileWriting |= takeExpired(started.values(), call -> isExpired(call, nowNanos, lastMovedNanos), calls);
        for (PendingCall call : calls) {
            String what = "did not answer within " + call.timeoutNanos / 1_000_000 + " ms";
            call.failure = call.phase == PendingCall.Phase.QUEUED
                    ? notDelivered(what + ": the request was still waiting to be sent", null)
                    : maybeDelivered(what + (lane == Lane.BULK ? " of silence" : ""));
        }
        return new Expired(calls, whileWriting);
    }

    private static boolean takeExpired(
            Collection<PendingCall> from, Predicate<PendingCall> isExpired, List<PendingCall> to) {
        boolean whileWriting = false;
        for (Iterator<PendingCall> each = from.iterator(); each.hasNext(); ) {
            PendingCall call = each.next();
            if (!isExpired.test(call)) {
                continue;
            }
            if (call.phase == PendingCall.Phase.WRITING) {
                whileWriting = true;
            } else {
                each.remove();
                to.add(call);
            }
        }
        return whileWriting;
    }

    private boolean isExpired(PendingCall call, long now, long lastMoved) {
        if (lane == Lane.CONTROL) {
            return now - call.sinceNanos >= call.timeoutNanos;
        }
        boolean movedSince = lastMoved - call.sinceNanos > 0;
        if (now - (movedSince ? lastMoved : call.sinceNanos) >= call.timeoutNanos) {
            return true;
        }
        return call.phase == PendingCall.Phase.WRITTEN
                && !call.answering
                && (now - call.writtenNanos) / MAX_SILENT_TIMEOUTS >= call.timeoutNanos;
    }

    /**
     * Removes and returns all calls that were sent at least in part, after the connection has ended. The peer may have received
     * them. The caller must complete them.
     */
    synchronized List<PendingCall> takeStarted(String reason) {
        List<PendingCall> all = List.copyOf(started.values());
        started.clear();
        for (PendingCall call : all) {
            if (!call.hasOutcome()) {
                call.failure = maybeDelivered("lost its connection: " + reason);
            }
        }
        return all;
    }

    /** Fails all queued calls, because no connection can be opened. The peer has received none of them. */
    void failQueued(String reason, @Nullable Throwable cause) {
        List<PendingCall> all;
        synchronized (this) {
            all = List.copyOf(queued);
            queued.clear();
        }
        for (PendingCall call : all) {
            call.fail(notDelivered(reason, cause));
        }
    }
}
