package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.spi.ClusterCard;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets nodes without a cluster agree on the one that founds it. Confined to the loop, except {@link #choice}.
 *
 * <p>Each node votes for one node, and its card tells the vote. A candidate votes for itself. It gives up as soon as it
 * hears of a candidate with a lower id. All others keep their vote until their candidate has given up or has long been
 * silent. So two candidates never have the votes of a majority at the same time.
 */
final class FoundingVote {
    /** How long a vote counts. Nodes without a cluster greet their seeds every second. */
    private static final Duration COUNTS = Duration.ofSeconds(5);

    /**
     * How long a node keeps its vote for a silent candidate. The difference to {@link #COUNTS} is the longest time that a
     * card may take.
     */
    private static final Duration KEPT = Duration.ofSeconds(15);

    /** How long a candidate waits for the greetings of others that are up. It may know only some of the seeds. */
    private static final Duration GREETED_WITHIN = Duration.ofMillis(1_500);

    private final Loop loop;
    private final NodeId self;
    private final Map<NodeId, Heard> heard = new HashMap<>();
    private volatile @Nullable NodeId choice;
    private long chosenNanos;

    private record Heard(ClusterCard card, long atNanos) {}

    FoundingVote(Loop loop, NodeId self) {
        this.loop = loop;
        this.self = self;
    }

    /** The node that this one votes for. Empty while it knows no candidate. Thread-safe. */
    Optional<NodeId> choice() {
        return Optional.ofNullable(choice);
    }

    /** Takes the vote of another node from its card. */
    void hear(NodeId other, ClusterCard card) {
        heard.put(other, new Heard(card, loop.nanoTime()));
    }

    /**
     * Changes the vote of this node if the rules want that.
     *
     * @param mayFound whether this node can be a candidate
     * @return whether the vote has changed
     */
    boolean revise(boolean mayFound) {
        heard.values().removeIf(other -> isOlder(other, KEPT));
        NodeId before = choice;
        boolean bound = before != null && !before.equals(self) && isCandidate(before);
        if (bound) {
            return false;
        }
        NodeId after = Stream.concat(mayFound ? Stream.of(self) : Stream.empty(), heard.keySet().stream())
                .filter(node -> node.equals(self) || isCandidate(node))
                .min(NodeId::compareTo)
                .orElse(null);
        if (Objects.equals(after, before)) {
            return false;
        }
        choice = after;
        chosenNanos = loop.nanoTime();
        return true;
    }

    /** Votes for nobody until the next {@link #revise}. Returns whether the vote has changed. */
    boolean withdraw() {
        heard.values().removeIf(other -> isOlder(other, KEPT));
        boolean hasVoted = choice != null;
        choice = null;
        return hasVoted;
    }

    private boolean isCandidate(NodeId other) {
        Heard last = heard.get(other);
        return last != null && last.card().founder().equals(Optional.of(other));
    }

    private boolean isOlder(Heard other, Duration age) {
        return loop.nanoTime() - other.atNanos() > age.toNanos();
    }

    /** Whether this node has been a candidate for a moment, and has heard of no cluster. */
    boolean isCandidate() {
        return self.equals(choice)
                && loop.nanoTime() - chosenNanos >= GREETED_WITHIN.toNanos()
                && heard.values().stream()
                        .allMatch(other -> other.card().clusterId().isEmpty());
    }

    /** Whether the nodes at a majority of these addresses vote for this one. */
    boolean hasMajorityOf(List<Membership.Seed> seeds) {
        return seeds.stream()
                        .filter(seed -> seed.node().filter(this::votesForSelf).isPresent())
                        .count()
                >= Ring.majority(seeds.size());
    }

    /** The other nodes that have greeted this one, unless they have long been silent. */
    Set<NodeId> others() {
        return Set.copyOf(heard.keySet());
    }

    /** Number of nodes that vote for this one, with itself. */
    long votes() {
        return 1 + heard.keySet().stream().filter(this::votesForSelf).count();
    }

    /** Number of nodes without a cluster that this one has heard of lately, with itself. */
    long voters() {
        return 1
                + heard.values().stream()
                        .filter(other -> !isOlder(other, COUNTS))
                        .count();
    }

    private boolean votesForSelf(NodeId node) {
        Heard last = heard.get(node);
        return node.equals(self)
                || (last != null
                        && !isOlder(last, COUNTS)
                        && last.card().founder().equals(Optional.of(self)));
    }
}
