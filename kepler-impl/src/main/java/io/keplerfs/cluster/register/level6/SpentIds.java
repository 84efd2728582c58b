package io.keplerfs.cluster.register.level6;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.IndeterminateException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.WriteRequest;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Remembers the requests of file systems that have ended without a write, so that a late copy of one does not change the next file of that
 * name. The file has no trace of them, and a copy can reach any node, so all nodes learn the id before the caller gets its answer.
 * Thread-safe.
 *
 * <pre>
 * ID_SPENT   uuid id      answer: empty
 * </pre>
 */
public final class SpentIds {
    /** More than a cluster declines while an id is new. They take about a megabyte. */
    private static final int MOST_IDS = 8_192;

    private final Loop loop;
    private final Rpc rpc;
    private final Supplier<Set<NodeId>> otherNodes;
    private final long startedNanos;

    // Guarded by this.
    private final Set<VersionId> ids = new LinkedHashSet<>();

    /** The changes that this node has made, with the hash of what each has asked for. Guarded by this. */
    private final Map<VersionId, Integer> done = new LinkedHashMap<>();

    /** When this node was first asked in a cluster with ledgers, which is after the rise. Guarded by this. */
    private long ledgersSeenMillis = Long.MAX_VALUE;

    public SpentIds(Loop loop, Rpc rpc, Supplier<Set<NodeId>> otherNodes) {
        this.loop = loop;
        this.rpc = rpc;
        this.otherNodes = otherNodes;
        this.startedNanos = loop.nanoTime();
    }

    /** Starts to answer other nodes. Called once. */
    public void serve() {
        rpc.serve(MessageKind.ID_SPENT, (from, head, body, responder) -> {
            remember(head.version());
            responder.respond(new WireWriter().toMessage());
        });
    }

    /** Nobody can repeat a request whose id this node has made. */
    public static boolean areNeededFor(PutOptions asked, boolean hasLedgers) {
        return asked.version().isPresent() && !hasLedgers;
    }

    /** Runs a change unless this node has made it already. If the change fails for good, its id is spent before the caller learns that. */
    public CompletableFuture<?> once(VersionId id, int requestHash, Supplier<CompletableFuture<?>> change) {
        if (isDone(id, requestHash)) {
            return completedFuture(id);
        }
        return change.get()
                .thenRun(() -> noteDone(id, requestHash))
                .exceptionallyCompose(failure -> isFinal(failure)
                        ? spend(id).thenCompose(told -> failedFuture(failure))
                        : failedFuture(failure));
    }

    /** After the other failures, the caller may send the same id again. */
    private static boolean isFinal(Throwable failure) {
        Throwable outcome = CompletionFailures.unwrap(failure);
        return !(outcome instanceof IndeterminateException || outcome instanceof UnavailableException);
    }

    /** Never fails. It waits for a silent node until the id is no longer new. */
    public CompletableFuture<?> spend(VersionId id) {
        remember(id);
        WireWriter message = MessageKind.ID_SPENT.request().version(id);
        return loop.awaitAtMost(
                WriteRequest.NEW,
                CompletableFuture.allOf(otherNodes.get().stream()
                        .filter(rpc::reachable)
                        .map(other -> rpc.ask(other, message, WriteRequest.NEW, answer -> true))
                        .toArray(CompletableFuture<?>[]::new)));
    }

    /**
     * Whether a request must leave alone the value that it has read. This node may have missed the message about an id that is no longer
     * new, or is older than the node. Such a request changes only a value that is older than itself. A late
     * first attempt changes none, because its caller may have taken the single steps since.
     *
     * <p>That also holds after the rise for a request from before it, because no ledger has its refusal.
     */
    public synchronized boolean forbids(VersionId id, RegisterValue current, boolean isRetry, boolean hasLedgers) {
        long madeMillis = id.notBeforeMillis().orElse(0);
        if (hasLedgers) {
            ledgersSeenMillis = Math.min(ledgersSeenMillis, loop.time().millis());
        }
        if (madeMillis > ledgersSeenMillis) {
            return ids.contains(id);
        }
        long ageMillis = loop.time().millis() - madeMillis;
        long upMillis = Duration.ofNanos(loop.nanoTime() - startedNanos).toMillis();
        boolean mayBeMissed = ageMillis > Math.min(WriteRequest.NEW.toMillis(), upMillis);
        boolean isLate = !isRetry && ageMillis > WriteRequest.NEW.toMillis();
        return ids.contains(id) || isLate || (mayBeMissed && current.writtenMillis() > madeMillis);
    }

    private synchronized void remember(VersionId id) {
        ids.add(id);
        trim(ids);
    }

    /** The owners of a busy file forget a change before its retry arrives. This node then still knows the outcome. */
    private synchronized void noteDone(VersionId id, int requestHash) {
        done.put(id, requestHash);
        trim(done.keySet());
    }

    private synchronized boolean isDone(VersionId id, int requestHash) {
        return Integer.valueOf(requestHash).equals(done.get(id));
    }

    private static void trim(Set<VersionId> oldestFirst) {
        if (oldestFirst.size() > MOST_IDS) {
            oldestFirst.remove(oldestFirst.iterator().next());
        }
    }
}
