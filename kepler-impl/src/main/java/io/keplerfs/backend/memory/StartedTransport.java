package io.keplerfs.backend.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node's connection to the network, after the {@link MemoryTransport} was started. It makes this node's calls and accepts
 * those of others.
 *
 * <p>The executor handles control requests, timers, and the completion of this node's calls. Handlers of bulk requests may
 * block, so each peer's bulk requests have an executor of their own. A call enters the set of calls before it looks for its
 * target. A thread that cuts a connection first hides the target and then aborts the calls in the set. So no call is missed.
 */
final class StartedTransport {
    private static final Logger log = LoggerFactory.getLogger(StartedTransport.class);

    private final MemoryNetwork network;
    private final Transport.Local local;
    private final Transport.Handler handler;
    private final SerialExecutor executor;
    private final Set<MemoryCall> calls = ConcurrentHashMap.newKeySet();
    private final Set<NodeId> calledPeers = ConcurrentHashMap.newKeySet();

    /** {@link #closed} changes under the same lock, so that no inbox is created after the end. */
    @GuardedBy("this")
    private final Map<NodeId, Inbox> controlInboxes = new HashMap<>();

    @GuardedBy("this")
    private final Map<NodeId, Inbox> bulkInboxes = new HashMap<>();

    private volatile boolean closed;
    private volatile Keyring keys;

    StartedTransport(MemoryNetwork network, Transport.Local local, Transport.Handler handler) {
        this.network = network;
        this.local = local;
        this.keys = local.keys();
        this.handler = handler;
        this.executor = new SerialExecutor(local.threads());
    }

    NodeId id() {
        return local.id();
    }

    Keyring keys() {
        return keys;
    }

    void use(Keyring newKeys) {
        keys = newKeys;
    }

    boolean isSilent() {
        return handler.silent();
    }

    SerialExecutor executor() {
        return executor;
    }

    CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
        calledPeers.add(to.id());
        MemoryCall call = new MemoryCall(this, to.id(), lane, request, timeout);
        calls.add(call);
        StartedTransport target = network.target(this, to.id());
        if (closed) {
            call.abort("node " + id() + " is closed");
        } else if (target == null) {
            call.abort("node " + to.id() + " is not reachable from " + id());
        } else {
            call.startTimer();
            target.accept(call);
        }
        return call.answer();
    }

    private void accept(MemoryCall call) {
        Inbox inbox = inbox(call);
        if (inbox == null) {
            call.abort("node " + id() + " is closed");
        } else if (!inbox.offer(call.size(), () -> handle(call))) {
            call.abort("too many requests wait for node " + id() + " on the lane " + call.lane() + "; try later");
        }
    }

    private synchronized @Nullable Inbox inbox(MemoryCall call) {
        if (closed) {
            return null;
        }
        return call.lane() == Lane.CONTROL
                ? controlInboxes.computeIfAbsent(call.from(), from -> new Inbox(executor))
                : bulkInboxes.computeIfAbsent(call.from(), from -> new Inbox(new SerialExecutor(local.threads())));
    }

    private void handle(MemoryCall call) {
        if (closed || !call.deliver()) {
            return;
        }
        try {
            handler.handle(call.from(), call.request(), call);
        } catch (RuntimeException | Error bug) {
            log.warn("node {} failed to handle a {}; its caller gets an error", id(), call, bug);
            call.fail("its handler threw " + bug);
        }
    }

    /** Completes a call of this node on its executor, or on this thread if the executor has ended. */
    void complete(MemoryCall call, Runnable completion) {
        calls.remove(call);
        if (!executor.execute(completion)) {
            completion.run();
        }
    }

    /** A peer counts as reachable until the first call to it. */
    boolean reachable(NodeId peer) {
        return !calledPeers.contains(peer) || network.target(this, peer) != null;
    }

    void abortCallsTo(NodeId peer, String reason) {
        calls.stream().filter(call -> call.to().equals(peer)).forEach(call -> call.abort(reason));
    }

    void abortCalls(String reason) {
        calls.forEach(call -> call.abort(reason));
    }

    void close() {
        List<Inbox> toEnd;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            toEnd = List.copyOf(bulkInboxes.values());
        }
        network.remove(this);
        abortCalls("node " + id() + " was closed");
        executor.end();
        toEnd.forEach(Inbox::end);
    }
}
