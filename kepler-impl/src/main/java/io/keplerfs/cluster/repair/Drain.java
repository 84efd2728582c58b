package io.keplerfs.cluster.repair;

import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.spi.Message;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes a draining node from the view once the owners hold everything on its disk. Confined to the loop.
 *
 * <p>It waits until {@link AntiEntropy} has found all owners equal, has them {@linkplain ReplicaCheck read their replicas}, and leaves unless it still
 * {@linkplain ReplicationQueue#owes owes} something else. An owner that is down holds it up until it returns or is evicted.
 */
public final class Drain {
    /** The progress of a node that is not draining. */
    public static final long NOT_DRAINING = -1;

    private static final Duration CHECK_EVERY = Duration.ofMillis(500);
    private static final Logger log = LoggerFactory.getLogger(Drain.class);

    private final RepairContext node;
    private final AntiEntropy antiEntropy;
    private final Handover handover;
    private final ViewAdmin viewAdmin;
    private long stage;
    private @Nullable View checkedView;
    private ReplicaCheck check;

    /** Also serves {@link MessageKind#DRAIN_PROGRESS}, which returns {@code long left}: what the owners lack or have yet to read. */
    public Drain(RepairContext node, AntiEntropy antiEntropy, Handover handover, ViewAdmin viewAdmin) {
        this.node = node;
        this.antiEntropy = antiEntropy;
        this.handover = handover;
        this.viewAdmin = viewAdmin;
        this.check = new ReplicaCheck(node, antiEntropy, handover);
        node.rpc().answer(MessageKind.DRAIN_PROGRESS, (from, head, body) -> progress());
    }

    private CompletableFuture<Message> progress() {
        return CompletableFuture.supplyAsync(
                        () -> node.isIn(stage) ? antiEntropy.lackingAtOwners() + check.left() : NOT_DRAINING,
                        node.loop()::execute)
                .thenApply(left -> new WireWriter().int64(left).toMessage());
    }

    /** Begins if a view has settled in which this node drains. */
    void follow(Ownership now) {
        if (now.stage() != stage && now.next().isEmpty() && now.current().isDraining(node.self())) {
            stage = now.stage();
            if (checkedView == null || !onlyDrainsHaveEnded(checkedView, now.current())) {
                check = new ReplicaCheck(node, antiEntropy, handover);
            }
            checkedView = now.current();
            step(now);
        }
    }

    /** In a shrink each node that leaves makes a new view. The others need not begin their checks again. */
    private static boolean onlyDrainsHaveEnded(View before, View now) {
        return before.owners().equals(now.owners())
                && before.members().containsAll(now.members())
                && now.epoch() - before.epoch()
                        == before.members().size() - now.members().size();
    }

    private void step(Ownership settled) {
        if (node.isIn(settled.stage())) {
            node.loop().when(checkOrLeave(settled), (advanced, failure) -> {
                if (Boolean.TRUE.equals(advanced)) {
                    step(settled);
                } else {
                    node.loop().schedule(CHECK_EVERY, () -> step(settled));
                }
            });
        }
    }

    /** Completes with whether the next step can follow at once. */
    private CompletableFuture<Boolean> checkOrLeave(Ownership settled) {
        if (antiEntropy.comparedEpoch() != settled.current().epoch()) {
            return CompletableFuture.completedFuture(false);
        }
        return check.isComplete() ? leave(settled.current()).thenApply(left -> false) : check.advance(settled);
    }

    private CompletableFuture<View> leave(View view) {
        return node.loop().onLoop(node.queue().owes()).thenCompose(owes -> {
            if (owes) {
                return CompletableFuture.completedFuture(view);
            }
            log.info(
                    "{}: the owners have read their replicas of all chunks and registers of this node; leaving the view",
                    view);
            return viewAdmin.removeDrained(node.self(), view);
        });
    }
}
