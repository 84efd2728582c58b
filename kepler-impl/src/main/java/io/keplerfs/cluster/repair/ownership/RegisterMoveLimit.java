package io.keplerfs.cluster.repair.ownership;

import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.RegisterTransfer;
import io.keplerfs.cluster.view.View;
import io.keplerfs.values.NodeId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Decides how urgent the registers of a move are, and so the small files in them. Confined to the loop.
 *
 * <p>In a join or a drain the old owners still have their replicas. So the registers wait for the copies that restore a missing replica.
 * They go before the chunks of an earlier move, because no view can be agreed until they have arrived. After an eviction, and while a
 * cluster grows to its replication factor, the registers lack replicas themselves, and take turns with those copies.
 *
 * @param asRepair the limit for registers that lack a replica
 */
public record RegisterMoveLimit(
        Supplier<Optional<Ownership>> ownership, Bandwidth bandwidth, RegisterTransfer.Limit asRepair)
        implements RegisterTransfer.Limit {

    @Override
    public CompletableFuture<Void> take(NodeId source, long bytes) {
        return ownership.get().filter(RegisterMoveLimit::restoresReplicas).isPresent()
                ? asRepair.take(source, bytes)
                : bandwidth.afterRepairs().thenCompose(free -> asRepair.take(source, bytes));
    }

    private static boolean restoresReplicas(Ownership moving) {
        View before = moving.current();
        View after = moving.newest();
        return replicas(after) > replicas(before) || before.owners().stream().anyMatch(owner -> !after.has(owner));
    }

    private static int replicas(View view) {
        return Math.min(view.replication(), view.owners().size());
    }
}
