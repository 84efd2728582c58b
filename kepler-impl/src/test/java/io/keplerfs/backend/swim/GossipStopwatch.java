package io.keplerfs.backend.swim;

import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Measures how fast changes of state are detected and spread, and counts false deaths. Its cost does not depend on the number
 * of nodes.
 */
final class GossipStopwatch implements Invariant {
    private static final double NANOS = 1e9;

    /** When the first and the last node learned of one change. */
    private static final class Spread {
        long firstNanos;
        long lastNanos;
        int believers;
    }

    private record News(NodeId of, MemberState state, long incarnation) {}

    private final GossipNetwork network;
    private final Map<News, Spread> spreads = new HashMap<>();
    private final Set<NodeId> down = new HashSet<>();
    private long wrongDeaths;
    private final Set<NodeId> wronglyDead = new HashSet<>();

    GossipStopwatch(GossipNetwork network) {
        this.network = network;
    }

    /** Crashes the node. From now on its death is correct. */
    void crash(GossipNode node) {
        node.crash();
        down.add(node.id);
    }

    @Override
    public void changed(GossipNode at, Effect.MemberChanged change) {
        MemberState state = change.now().state();
        News news = new News(change.now().id(), state, change.now().incarnation());
        Spread spread = spreads.computeIfAbsent(news, first -> {
            Spread begun = new Spread();
            begun.firstNanos = network.nowNanos();
            return begun;
        });
        spread.lastNanos = network.nowNanos();
        spread.believers++;
        if (state == MemberState.DEAD && !down.contains(change.now().id())) {
            wrongDeaths++;
            wronglyDead.add(change.now().id());
        }
    }

    /** Counts deaths of running members, once per node that believed it. */
    long wrongDeaths() {
        return wrongDeaths;
    }

    /** Counts the running members of this set that at least one node believed dead. */
    long wronglyDeadAmong(Set<NodeId> members) {
        return wronglyDead.stream().filter(members::contains).count();
    }

    int believers(NodeId of, MemberState state, long incarnation) {
        Spread spread = spreads.get(new News(of, state, incarnation));
        return spread == null ? 0 : spread.believers;
    }

    /** Returns the seconds until the first node learned of the change. */
    double secondsToFirst(NodeId of, MemberState state, long incarnation, Duration since) {
        Spread spread = spreads.get(new News(of, state, incarnation));
        return spread == null ? Double.POSITIVE_INFINITY : (spread.firstNanos - since.toNanos()) / NANOS;
    }

    /** Returns the seconds until the last node learned of the change. */
    double secondsToLast(NodeId of, MemberState state, long incarnation, Duration since) {
        Spread spread = spreads.get(new News(of, state, incarnation));
        return spread == null ? Double.POSITIVE_INFINITY : (spread.lastNanos - since.toNanos()) / NANOS;
    }

    /** Returns the smallest value that {@code percent} % of all values do not exceed. */
    static double percentile(double[] values, int percent) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted[Math.max(0, (int) Math.ceil(percent / 100.0 * sorted.length) - 1)];
    }
}
