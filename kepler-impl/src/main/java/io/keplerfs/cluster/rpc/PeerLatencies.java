package io.keplerfs.cluster.rpc;

import io.keplerfs.base.async.Loop;
import io.keplerfs.spi.Lane;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures how fast other nodes answer the reads of one lane. It tells a reader whom to ask first, and when to hedge: to ask
 * another node as well. Confined to the loop.
 *
 * <p>A long wait alone is no reason to hedge. If the link of this node is full, a second answer only slows down the first.
 */
public final class PeerLatencies {
    /** Several times what a healthy disk needs for 4 MB. */
    private static final long SILENCE_NANOS = Duration.ofMillis(400).toNanos();

    /** A node that sends, but completes no answer in this time, trickles. Nodes that send at once share the link, and get a multiple. */
    private static final long TRICKLE_NANOS = Duration.ofSeconds(4).toNanos();

    /** Larger answers get more than {@link #TRICKLE_NANOS}. */
    private static final int TRICKLE_BYTES = 4 << 20;

    /** A slow node is asked again after this time, because only an answer shows that it has recovered. */
    private static final long MEMORY_NANOS = Duration.ofSeconds(10).toNanos();

    /** A slow node needs twice as long as the fastest, and this much more. Smaller differences are scatter. */
    private static final long SCATTER_NANOS = Duration.ofMillis(10).toNanos();

    /** A larger answer counts with its time for so many bytes. */
    private static final int COMPARED_BYTES = 256 << 10;

    private final Loop loop;
    private final Rpc rpc;
    private final Lane lane;
    private final Map<NodeId, Answers> nodes = new HashMap<>();
    private int busyNodes;

    public PeerLatencies(Loop loop, Rpc rpc, Lane lane) {
        this.loop = loop;
        this.rpc = rpc;
        this.lane = lane;
    }

    /** What is known about the answers of one node. */
    private static final class Answers {
        int awaited;
        long latencyNanos;
        long measuredAtNanos;
        long answeredAtNanos;

        /** When the newest of the answered reads was sent. */
        long answeredUpToNanos;

        Answers(long nowNanos) {
            measuredAtNanos = nowNanos;
            answeredAtNanos = nowNanos;
            answeredUpToNanos = nowNanos;
        }

        long latencyAt(long nowNanos) {
            return nowNanos - measuredAtNanos < MEMORY_NANOS ? latencyNanos : 0;
        }

        /** The latency rises at once, and falls by halves. */
        void measure(long nanos, long nowNanos) {
            latencyNanos = Math.max(nanos, (latencyAt(nowNanos) + nanos) / 2);
            measuredAtNanos = nowNanos;
        }
    }

    /** Returns the nodes in their order, but the slow ones last, and of these the slowest last. */
    public List<NodeId> fastestFirst(Collection<NodeId> candidates) {
        long nowNanos = loop.nanoTime();
        long limitNanos = slowAbove(candidates, nowNanos);
        List<NodeId> sorted = new ArrayList<>(candidates);
        sorted.sort(Comparator.comparingLong(node -> Math.max(limitNanos, latencyOf(node, nowNanos))));
        return sorted;
    }

    /** Returns the nodes that are not much slower than the fastest of them. This node is never slow. */
    public List<NodeId> withoutSlow(Collection<NodeId> candidates) {
        long nowNanos = loop.nanoTime();
        long limitNanos = slowAbove(candidates, nowNanos);
        return candidates.stream()
                .filter(node -> latencyOf(node, nowNanos) <= limitNanos)
                .toList();
    }

    private long slowAbove(Collection<NodeId> candidates, long nowNanos) {
        long leastNanos = candidates.stream()
                .filter(node -> !node.equals(rpc.self()))
                .mapToLong(node -> latencyOf(node, nowNanos))
                .min()
                .orElse(0);
        return 2 * leastNanos + SCATTER_NANOS;
    }

    /** Is 0 for a node that was not measured lately, so that it gets its chance. */
    private long latencyOf(NodeId node, long nowNanos) {
        Answers answers = nodes.get(node);
        return answers == null || node.equals(rpc.self()) ? 0 : answers.latencyAt(nowNanos);
    }

    /**
     * Notes that a read is sent. The caller must {@linkplain Read#end end} it.
     *
     * @param sizeBytes size of the answer, or 0 if it is unknown
     */
    public Read begin(NodeId node, int sizeBytes) {
        long nowNanos = loop.nanoTime();
        Answers answers = nodes.get(node);
        if (answers == null) {
            nodes.values().removeIf(known -> known.awaited == 0 && known.latencyAt(nowNanos) == 0);
            answers = new Answers(nowNanos);
            nodes.put(node, answers);
        }
        if (answers.awaited++ == 0) {
            busyNodes++;
        }
        return new Read(node, answers, sizeBytes, nowNanos);
    }

    /** One request, until its answer or its failure. */
    public final class Read {
        private final NodeId node;
        private final Answers answers;
        private final int sizeBytes;
        private final long sentNanos;
        private Loop.Timer timer = () -> {};
        private int mostBusyNodes = 1;

        private Read(NodeId node, Answers answers, int sizeBytes, long sentNanos) {
            this.node = node;
            this.answers = answers;
            this.sizeBytes = sizeBytes;
            this.sentNanos = sentNanos;
        }

        /** Runs the hedge once if the node falls silent, trickles, or answers much later reads instead. The read goes on. */
        public Read whenStalled(Runnable hedge) {
            watch(SILENCE_NANOS, hedge);
            return this;
        }

        private void watch(long delayNanos, Runnable hedge) {
            timer = loop.schedule(Duration.ofNanos(delayNanos), () -> {
                long nowNanos = loop.nanoTime();
                long unansweredNanos = Math.min(nowNanos - sentNanos, nowNanos - answers.answeredAtNanos);
                long silentNanos = Math.min(
                        unansweredNanos,
                        rpc.silence(node, lane).map(Duration::toNanos).orElse(Long.MAX_VALUE));
                if (silentNanos >= SILENCE_NANOS || isOvertaken() || trickles(unansweredNanos)) {
                    answers.measure(nowNanos - sentNanos, nowNanos);
                    hedge.run();
                } else {
                    watch(SILENCE_NANOS - silentNanos, hedge);
                }
            });
        }

        /** Answers leave a node in the order in which they are ready. So this one is stuck there, and not on the link. */
        private boolean isOvertaken() {
            return answers.answeredUpToNanos - sentNanos >= SILENCE_NANOS;
        }

        private boolean trickles(long unansweredNanos) {
            mostBusyNodes = Math.max(mostBusyNodes, busyNodes);
            return unansweredNanos >= TRICKLE_NANOS * mostBusyNodes * Math.max(1, sizeBytes / TRICKLE_BYTES);
        }

        /** @param answered false after a failure. A quick failure does not make a node fast */
        public void end(boolean answered) {
            timer.cancel();
            if (--answers.awaited == 0) {
                busyNodes--;
            }
            long nowNanos = loop.nanoTime();
            long takenNanos = nowNanos - sentNanos;
            if (answered) {
                answers.measure((long) (takenNanos / Math.max(1, (double) sizeBytes / COMPARED_BYTES)), nowNanos);
                answers.answeredAtNanos = nowNanos;
                answers.answeredUpToNanos += Math.max(0, sentNanos - answers.answeredUpToNanos);
            } else if (takenNanos >= SILENCE_NANOS) {
                answers.measure(takenNanos, nowNanos);
            }
        }
    }
}
