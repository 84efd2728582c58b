package io.keplerfs.cluster.repair.redundancy;

import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;

/**
 * Watches the writes that this node sends and receives for signs that an owner has missed one. It sees the requests themselves, so it
 * also covers writes that leave no hint, such as one that has timed out. {@link ComparisonDemands} acts on it. Thread-safe.
 */
public final class MissedWrites {
    /** An accept that is unanswered for less is an ordinary write under way. A member has as long to answer the redundancy check. */
    private static final Duration OVERDUE = Duration.ofMillis(500);

    private static final BitSet WRITES = Stream.of(
                    MessageKind.ACCEPT,
                    MessageKind.PIN,
                    MessageKind.PIN_STORED,
                    MessageKind.CHUNK_PUT,
                    MessageKind.CHUNK_CHAIN)
            .mapToInt(MessageKind::code)
            .collect(BitSet::new, BitSet::set, BitSet::or);

    private record Accept(NodeId owner, long sentNanos, CompletableFuture<?> call) {}

    /** The owners that may have missed a write of this node, until a comparison is demanded of them. */
    final Set<NodeId> owners = new ConcurrentSkipListSet<>();

    /** The nodes that have sent this node a write. Each of them may hold the hints for another owner. */
    final Set<NodeId> writers = new ConcurrentSkipListSet<>();

    private final Loop loop;
    private final Set<Accept> unanswered = ConcurrentHashMap.newKeySet();
    private volatile Runnable afterNews = () -> {};

    public MissedWrites(Loop loop) {
        this.loop = loop;
    }

    /** Names the one who is told when {@link #owners} or {@link #writers} has grown. It must not block. */
    void onNews(Runnable listener) {
        afterNews = listener;
    }

    /** Notes a request of any kind that this node has sent. A chunk may take minutes, and its upload queues a hint if it is late. */
    public void sent(NodeId to, int kind, CompletableFuture<?> call) {
        if (kind == MessageKind.ACCEPT.code()) {
            Accept accept = new Accept(to, loop.nanoTime(), call);
            unanswered.add(accept);
            call.whenComplete((answer, failure) -> {
                if (failure != null) {
                    missedBy(to);
                }
                unanswered.remove(accept);
            });
        } else if (WRITES.get(kind)) {
            call.whenComplete((answer, failure) -> {
                if (failure != null && !(CompletionFailures.unwrap(failure) instanceof CancellationException)) {
                    missedBy(to);
                }
            });
        }
    }

    /** Notes a request of any kind that another node has sent. */
    public void received(NodeId from, int kind) {
        if (WRITES.get(kind) && writers.add(from)) {
            afterNews.run();
        }
    }

    /** Notes that a write or a hint has not reached this owner. */
    public void missedBy(NodeId owner) {
        if (owners.add(owner)) {
            afterNews.run();
        }
    }

    /** An owner that leaves an accept unanswered for long. It gets its hint only when the call has timed out. */
    Optional<NodeId> overdueOwner() {
        long now = loop.nanoTime();
        return unanswered.stream()
                .filter(accept -> now - accept.sentNanos() >= OVERDUE.toNanos())
                .map(Accept::owner)
                .min(Comparator.naturalOrder());
    }
}
