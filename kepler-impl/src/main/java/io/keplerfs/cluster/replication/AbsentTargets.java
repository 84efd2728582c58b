package io.keplerfs.cluster.replication;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the tasks of the {@link ReplicationQueue} for nodes that are away for long. When such a node returns, anti-entropy
 * compares everything with it, and finds what it has missed. Confined to the loop.
 */
final class AbsentTargets {
    /** Most absences are shorter, and then tasks bring a node up to date sooner than a comparison. */
    private static final Duration LONGEST_ABSENCE = Duration.ofHours(3);
    /** With more tasks, those for nodes that are away are removed at once. They take half a gigabyte. */
    private static final long MOST_TASKS = 1_000_000;

    /** Tasks of absent nodes removed per period: 20 ms of the disk's one writer, and a million in 4 minutes. */
    private static final int ABSENT_BATCH = 2_000;

    private static final Logger log = LoggerFactory.getLogger(AbsentTargets.class);

    private final Loop loop;
    private final Rpc rpc;
    private final Store store;
    /** When each target could last be reached, or was first seen. */
    private final Map<NodeId, Long> lastReachedNanos = new HashMap<>();

    private boolean removing;

    AbsentTargets(Loop loop, Rpc rpc, Store store) {
        this.loop = loop;
        this.rpc = rpc;
        this.store = store;
    }

    void noteReachable(Set<NodeId> served) {
        long now = loop.nanoTime();
        lastReachedNanos.keySet().retainAll(served);
        for (NodeId target : served) {
            lastReachedNanos.merge(target, now, (before, present) -> rpc.reachable(target) ? present : before);
        }
    }

    /** Removes the tasks for nodes that are no owners any more or are away for long. There would be ever more of them. */
    void removeTasks(Set<NodeId> served, long waiting) {
        if (removing) {
            return;
        }
        removing = true;
        long now = loop.nanoTime();
        long longest = waiting > loop.thresholds().fullQueue(MOST_TASKS) ? 0 : LONGEST_ABSENCE.toNanos();
        Set<NodeId> kept = new HashSet<>(served);
        kept.removeIf(target -> !rpc.reachable(target) && now - lastReachedNanos.getOrDefault(target, now) > longest);
        // A node that was put back counts as unreachable to itself. No comparison would replace its own tasks, such as
        // fast writes.
        kept.add(rpc.self());
        loop.when(store.write(tables -> tables.dequeueAllBut(kept, ABSENT_BATCH)), (gone, failure) -> {
            removing = false;
            if (failure != null) {
                log.debug("tasks for absent nodes stay for now: {}", failure.toString());
            }
        });
    }
}
