package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.OwnerSets;
import io.keplerfs.cluster.replication.DiskUsageRpc;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Tells whether the disks have room for a small file. Thread-safe. */
public final class RoomCheck {
    /** How often an owner is asked while large inline files arrive. */
    private static final Duration ASK_EVERY = Duration.ofSeconds(1);

    private final Loop loop;
    private final Store store;
    private final Views views;
    private final DiskUsageRpc disks;
    private final Map<NodeId, Long> askedNanos = new ConcurrentHashMap<>();
    private final Set<NodeId> seemFull = ConcurrentHashMap.newKeySet();

    public RoomCheck(Loop loop, Store store, Views views, Rpc rpc) {
        this.loop = loop;
        this.store = store;
        this.views = views;
        this.disks = new DiskUsageRpc(rpc);
    }

    /**
     * Refuses a small file if most of its owners have full disks. They would accept it, because they cannot tell it from a
     * delete, and it would use the space that is kept for deletes. To save the others a round trip, only a node whose own disk is
     * full asks the owners. For a large inline file, a node also does so if their last answers say that they are full.
     */
    CompletableFuture<@Nullable Void> require(PutTarget put, int bytes) {
        Store.Usage usage = store.usage();
        if (bytes == 0
                || (usage.hasRoomForNew(bytes)
                        && (bytes <= NodeBudget.UNIT_BYTES || seemToHaveRoom(views.ownersOf(put.register()))))) {
            return completedFuture(null);
        }
        String refused = "put " + put.name() + ": ";
        if (put.isFast()) {
            return failedFuture(UnavailableException.noSpace(
                    refused + "the disk of this node is full (" + usage.freeBytes() + " bytes free, "
                            + usage.newBytesFloor()
                            + " are kept for deletes and repair), and a fast put is stored there first. Delete files, add disk, or ask another node",
                    null));
        }
        OwnerSets owners = views.ownersOf(put.register());
        return ask(owners.owners())
                .thenCompose(full -> full.isEmpty() || owners.isMajority(owner -> !full.contains(owner))
                        ? completedFuture(null)
                        : failedFuture(UnavailableException.noSpace(
                                refused + "the disks of " + full.size() + " of its "
                                        + owners.owners().size()
                                        + " owners are full. Delete files, or add disks or nodes",
                                null)));
    }

    /** Goes by the last answers, and renews old ones for later puts. So a silent owner delays no put. */
    private boolean seemToHaveRoom(OwnerSets owners) {
        boolean hasRoom = seemFull.isEmpty() || owners.isMajority(owner -> !seemFull.contains(owner));
        long nowNanos = loop.nanoTime();
        List<NodeId> due = owners.owners().stream()
                .filter(owner -> {
                    Long asked = askedNanos.get(owner);
                    return asked == null || nowNanos - asked >= ASK_EVERY.toNanos();
                })
                .toList();
        if (hasRoom && !due.isEmpty()) {
            var unused = ask(due);
        }
        return hasRoom;
    }

    /** Completes with the full ones among these nodes. */
    private CompletableFuture<Set<NodeId>> ask(Collection<NodeId> nodes) {
        nodes.forEach(node -> askedNanos.put(node, loop.nanoTime()));
        return disks.full(nodes).thenApply(full -> {
            seemFull.addAll(full);
            seemFull.removeIf(node -> nodes.contains(node) && !full.contains(node));
            return full;
        });
    }
}
