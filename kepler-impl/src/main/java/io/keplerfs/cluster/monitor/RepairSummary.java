package io.keplerfs.cluster.monitor;

import io.keplerfs.values.NodeId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Adds up what the members of a view say about their copies.
 *
 * @param settledEpoch number of the view, 0 while ownership is moving
 * @param answers what each member has said
 * @param silent members that have not answered
 * @param cause the member whose coming or going makes data move now
 * @param missingFiles number of files of which no member has a complete copy
 * @param searching members that cannot say yet whether more files lack data
 */
public record RepairSummary(
        long settledEpoch,
        Map<NodeId, NodeReport.Copies> answers,
        List<NodeId> silent,
        Optional<NodeId> cause,
        long missingFiles,
        List<NodeId> searching) {

    /** More cannot be told apart in a picture. */
    private static final int MOST_FLOWS = 14;

    /**
     * Copies that run between two nodes.
     *
     * @param from the sender
     * @param to the receiver
     * @param bytesPerSecond measured rate
     */
    public record Flow(NodeId from, NodeId to, long bytesPerSecond) {}

    /** Whether every member has answered for this very view that it has all its copies and owes none. */
    public boolean isComplete() {
        return settledEpoch > 0
                && silent.isEmpty()
                && checking().isEmpty()
                && leftBytes() == 0
                && damagedCopies() == 0
                && missingFiles == 0;
    }

    /** Members that answer, but cannot say yet that nothing is missing. */
    public List<NodeId> checking() {
        return answers.entrySet().stream()
                .filter(answer -> settledEpoch == 0
                        || answer.getValue().checkedEpoch() != settledEpoch
                        || searching.contains(answer.getKey()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    public long damagedCopies() {
        return answers.values().stream()
                .mapToLong(NodeReport.Copies::damagedChunks)
                .sum();
    }

    /**
     * The copies to show. While a view moves data, most hints repeat a move: whoever notices that a new owner lacks a
     * chunk gives one, without knowing that the old owner still has it. So hints count only after the moves.
     */
    public NodeReport.Queued work() {
        NodeReport.Queued moves = sum(NodeReport.Copies::moves);
        return moves.leftBytes() > 0 ? moves : hints();
    }

    /**
     * A node that returns finds out what it lacks, while the others have hints for the same chunks. So only the bytes of the larger
     * part count. The smaller part may still know of more chunks that are in danger.
     */
    private NodeReport.Queued hints() {
        NodeReport.Queued own = sum(copies -> copies.hintsAreOwn() ? copies.hints() : NodeReport.Queued.NONE);
        NodeReport.Queued forOthers = sum(copies -> copies.hintsAreOwn() ? NodeReport.Queued.NONE : copies.hints());
        NodeReport.Queued larger = own.leftBytes() > forOthers.leftBytes() ? own : forOthers;
        return new NodeReport.Queued(
                Math.max(own.lackingChunks(), forOthers.lackingChunks()),
                Math.max(own.lastCopyChunks(), forOthers.lastCopyChunks()),
                larger.doneBytes(),
                larger.leftBytes());
    }

    /** Chunks that may lack a copy and are not counted in {@link #work}. */
    public long doubtfulChunks() {
        return sum(copies -> copies.moves().plus(copies.hints())).lackingChunks() - work().lackingChunks();
    }

    private NodeReport.Queued sum(Function<NodeReport.Copies, NodeReport.Queued> part) {
        return answers.values().stream().map(part).reduce(NodeReport.Queued.NONE, NodeReport.Queued::plus);
    }

    public long leftBytes() {
        return work().leftBytes();
    }

    public long bytesPerSecond() {
        return flows().mapToLong(Flow::bytesPerSecond).sum();
    }

    /** The lowest limit of any member. */
    public long capBytesPerSecond() {
        return answers.values().stream()
                .mapToLong(NodeReport.Copies::capBytesPerSecond)
                .min()
                .orElse(0);
    }

    /** Whether any member is paused. */
    public boolean isPaused() {
        return answers.values().stream().anyMatch(NodeReport.Copies::paused);
    }

    public List<Flow> largestFlows() {
        return flows().sorted(Comparator.comparingLong(Flow::bytesPerSecond).reversed())
                .limit(MOST_FLOWS)
                .toList();
    }

    private Stream<Flow> flows() {
        if (leftBytes() == 0) {
            return Stream.empty(); // measured rates outlast the work by some seconds
        }
        Map<List<NodeId>, Long> rates = new HashMap<>();
        answers.forEach((node, copies) -> {
            copies.bytesPerSecondTo().forEach((to, rate) -> rates.merge(List.of(node, to), rate, Long::sum));
            copies.bytesPerSecondFrom().forEach((from, rate) -> rates.merge(List.of(from, node), rate, Long::sum));
        });
        return rates.entrySet().stream()
                .map(rate -> new Flow(rate.getKey().get(0), rate.getKey().get(1), rate.getValue()));
    }
}
