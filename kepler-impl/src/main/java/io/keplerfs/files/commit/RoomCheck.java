package io.keplerfs.files.commit;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.OwnerSets;
import io.keplerfs.cluster.register.value.SpaceUse;
import io.keplerfs.cluster.replication.DiskUsageRpc;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.files.context.ManifestCommitter;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Refuses new content before it is sent, if its owners are known to be full. They would refuse it too, but then the write must be
 * withdrawn from those that have room. Thread-safe.
 *
 * @param seemFull the owners that have refused a write for lack of space. This class removes those that have room again
 */
public record RoomCheck(Store store, Views views, Rpc rpc, Set<NodeId> seemFull) {
    /** What an accept may say about this use at the level of the cluster. */
    SpaceUse told(SpaceUse use) {
        return ownersRefuse() ? use : SpaceUse.COPY;
    }

    private boolean ownersRefuse() {
        return views.level().has(FormatLevel.SEVEN);
    }

    /** Asks the owners only if there is a sign of full disks, or if they cannot refuse a large file by themselves. */
    CompletableFuture<@Nullable Void> require(RegisterKey key, int bytes, boolean needsAll) {
        boolean mustAsk = !store.usage().hasRoomForNew(bytes)
                || (bytes > NodeBudget.UNIT_BYTES && !ownersRefuse())
                || (!seemFull.isEmpty() && blocks(seemFull, views.ownersOf(key), needsAll));
        if (!mustAsk) {
            return completedFuture(null);
        }
        OwnerSets owners = views.ownersOf(key);
        return new DiskUsageRpc(rpc).full(owners.owners()).thenCompose(full -> {
            seemFull.removeIf(node -> owners.owners().contains(node) && !full.contains(node));
            return blocks(full, owners, needsAll)
                    ? failedFuture(UnavailableException.noSpace(
                            "put " + ManifestCommitter.name(key) + ": " + owners.describeFull(full.size()), null))
                    : completedFuture(null);
        });
    }

    private boolean blocks(Set<NodeId> full, OwnerSets owners, boolean needsAll) {
        return owners.owners().stream().anyMatch(full::contains)
                && (needsAll
                        || (owners.isMajority(rpc::reachable)
                                && !owners.isMajority(owner -> rpc.reachable(owner) && !full.contains(owner))));
    }
}
