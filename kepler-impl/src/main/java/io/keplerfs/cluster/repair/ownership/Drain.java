package io.keplerfs.cluster.repair.ownership;

import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.redundancy.UniqueData;
import io.keplerfs.cluster.repair.redundancy.UniqueData.Kind;
import io.keplerfs.cluster.repair.space.Handover;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.spi.Message;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes a draining node from the view once the owners hold everything on its disk. Confined to the loop.
 *
 * <p>It waits until {@link AntiEntropy} has found all owners equal, has them {@linkplain ReplicaCheck read their replicas}, and leaves when
 * this node has no {@link UniqueData}. An owner that is down holds it up until it returns or is evicted.
 */
public final class Drain {
    /** The progress of a node that is not draining. */
    public static final long NOT_DRAINING = -1;

    private static final Duration CHECK_EVERY = Duration.ofMillis(500);
    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.Drain");

    private final RepairContext node;
    private final AntiEntropy antiEntropy;
    private final Handover handover;
    private final ViewAdmin viewAdmin;
    private final UniqueData unique;
    private long stage;
    private @Nullable View checkedView;
    private ReplicaCheck check;
    private List<Kind> lastHeld = List.of();

    /** Epoch of the view whose owners have read their replicas of all that this node holds, else 0. */
    private volatile long verifiedEpoch;

    /** Also serves {@link MessageKind#DRAIN_PROGRESS}, which returns {@code long left}: what the owners lack or have yet to read. */
    public Drain(
            RepairContext node, AntiEntropy antiEntropy, Handover handover, ViewAdmin viewAdmin, UniqueData unique) {
        this.unique = unique;
        this.node = node;
        this.antiEntropy = antiEntropy;
        this.handover = handover;
        this.viewAdmin = viewAdmin;
        this.check = new ReplicaCheck(node, antiEntropy, handover);
        node.rpc().answer(MessageKind.DRAIN_PROGRESS, (from, head, body) -> progress());
        unique.register(Kind.CHUNKS, tables -> mayHaveOnlyReplicas());
        unique.register(Kind.REGISTERS, tables -> mayHaveOnlyReplicas());
    }

    /** An owner needs the comparison with the other owners, and a draining node their check as well. Thread-safe. */
    private boolean mayHaveOnlyReplicas() {
        Ownership now = node.views().ownership().orElse(null);
        if (node.views().candidacy().isCandidate() && !node.views().candidacy().wasMember()) {
            return false;
        } else if (now == null) {
            return node.views().ownsData();
        } else if (!now.allMembers().contains(node.self())) {
            return node.views().ownsData() && !now.newest().departed().contains(node.self());
        }
        long epoch = now.current().epoch();
        return now.next().isPresent()
                || antiEntropy.comparedEpoch() != epoch
                || (now.current().isDraining(node.self()) && verifiedEpoch != epoch);
    }

    private CompletableFuture<Message> progress() {
        return CompletableFuture.supplyAsync(
                        () -> node.isIn(stage)
                                ? Math.max(lastHeld.size(), antiEntropy.lackingAtOwners() + check.left())
                                : NOT_DRAINING,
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
        verifiedEpoch = check.isComplete() ? settled.current().epoch() : 0;
        return node.loop().onLoop(unique.held()).thenCompose(held -> {
            lastHeld = held;
            if (held.isEmpty()) {
                return leave(settled.current()).thenApply(left -> false);
            } else if (held.contains(Kind.FORMER_CLUSTER_ROWS) || held.contains(Kind.PENDING_WRITES)) {
                // Their delivery gives the owners further chunks, which the check must cover.
                check = new ReplicaCheck(node, antiEntropy, handover);
                return CompletableFuture.completedFuture(false);
            }
            return check.isComplete() ? CompletableFuture.completedFuture(false) : check.advance(settled);
        });
    }

    private CompletableFuture<View> leave(View view) {
        log.info(
                "{}: the owners have read their replicas of all chunks and registers of this node; leaving the view",
                view);
        return viewAdmin.removeDrained(node.self(), view);
    }
}
