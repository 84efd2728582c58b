package io.keplerfs.cluster.repair.loss;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Makes all members run their {@link MissingFileSearch} when this node suspects that a chunk is lost. Confined to the loop.
 *
 * <p>This node suspects that when a read, a copy, the scrub or the audit finds a chunk on no node, or when needed chunks stay in its
 * quarantine. It cannot tell which files are affected: any file may share the chunk, and its references may be lost too.
 */
final class SearchDemands {
    /** Between two demands, because every read of a lost file raises one. */
    private static final Duration PAUSE = Duration.ofSeconds(10);

    private final RepairContext node;
    private final Loop loop;
    /** Members that have yet to confirm the last demand, and those to which a demand is on its way. */
    private final Set<NodeId> untold = new TreeSet<>();

    private final Set<NodeId> asked = new TreeSet<>();
    private boolean raised;
    private long nextDemandNanos;
    private long quarantinedBefore;
    private long quarantinedAndTold;

    SearchDemands(RepairContext node) {
        this.node = node;
        this.loop = node.loop();
        this.nextDemandNanos = loop.nanoTime();
    }

    /** Demands a search, at once unless the last demand was just now. */
    void raise() {
        raised = true;
        send();
    }

    void raiseNow() {
        nextDemandNanos = loop.nanoTime();
        raise();
    }

    boolean areDelivered() {
        return !raised && untold.isEmpty() && asked.isEmpty();
    }

    /** Sends the demands that wait. Call it every few seconds. */
    void send() {
        if (areDelivered()) {
            return;
        }
        Set<NodeId> members =
                node.views().ownership().map(Ownership::allMembers).orElse(Set.of());
        if (raised && loop.nanoTime() - nextDemandNanos >= 0) {
            raised = false;
            nextDemandNanos = loop.nanoTime() + PAUSE.toNanos();
            untold.addAll(members);
        }
        untold.retainAll(members);
        for (NodeId member : List.copyOf(untold)) {
            if (node.rpc().reachable(member) && asked.add(member)) {
                untold.remove(member);
                loop.when(new MissingFilesRpc(node).demandSearch(member), (answer, failure) -> {
                    asked.remove(member);
                    if (failure != null) {
                        untold.add(member);
                    }
                });
            }
        }
    }

    /**
     * Demands a search if more chunks than before have stayed in the quarantine since the last call. No copy is queued for a lost
     * chunk file if no other owner has the chunk, so nothing else would notice before the next scrub.
     */
    CompletableFuture<Void> watchQuarantine() {
        return loop.onLoop(node.store().read(Store.Snapshot::damagedChunks)).thenAccept(quarantined -> {
            long stayed = Math.min(quarantinedBefore, quarantined);
            if (stayed > quarantinedAndTold) {
                raise();
            }
            quarantinedAndTold = stayed;
            quarantinedBefore = quarantined;
        });
    }
}
