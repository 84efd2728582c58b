package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.register.OwnerSets;
import io.keplerfs.cluster.replication.DiskUsageRpc;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.context.PutTarget;
import io.keplerfs.spi.Store;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Tells whether the disks have room for a small file. Thread-safe. */
public record RoomCheck(Store store, Views views, Rpc rpc) {
    /**
     * Refuses a small file if most of its owners have full disks. They would accept it, because they cannot tell it from a
     * delete, and it would use the space that is kept for deletes. To save the others a round trip, only a node whose own disk is
     * full asks the owners.
     */
    CompletableFuture<@Nullable Void> require(PutTarget put, int bytes) {
        Store.Usage usage = store.usage();
        if (bytes == 0 || usage.hasRoomForNew(bytes)) {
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
        return new DiskUsageRpc(rpc)
                .full(owners.owners())
                .thenCompose(full -> full.isEmpty() || owners.isMajority(owner -> !full.contains(owner))
                        ? completedFuture(null)
                        : failedFuture(UnavailableException.noSpace(
                                refused + "the disks of " + full.size() + " of its "
                                        + owners.owners().size()
                                        + " owners are full. Delete files, or add disks or nodes",
                                null)));
    }
}
