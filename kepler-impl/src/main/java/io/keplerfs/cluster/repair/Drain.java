package io.keplerfs.cluster.repair;

import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.compare.DigestMessages;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.replication.ReplicationQueue;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Message;
import io.keplerfs.values.ChunkId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes a draining node from the view once the owners hold everything on its disk. Confined to the loop.
 *
 * <p>It waits until {@link AntiEntropy} has found all owners equal, has them check their copies, and leaves unless it still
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

    /** Also serves {@link MessageKind#DRAIN_PROGRESS}, which returns {@code long left}: what the owners may still lack. */
    public Drain(RepairContext node, AntiEntropy antiEntropy, Handover handover, ViewAdmin viewAdmin) {
        this.node = node;
        this.antiEntropy = antiEntropy;
        this.handover = handover;
        this.viewAdmin = viewAdmin;
        node.rpc().answer(MessageKind.DRAIN_PROGRESS, (from, head, body) -> progress());
    }

    private CompletableFuture<Message> progress() {
        return CompletableFuture.supplyAsync(
                        () -> node.isIn(stage) ? antiEntropy.lackingAtOwners() : NOT_DRAINING, node.loop()::execute)
                .thenApply(left -> new WireWriter().int64(left).toMessage());
    }

    /** Begins if a view has settled in which this node drains. */
    void follow(Ownership now) {
        if (now.stage() != stage && now.next().isEmpty() && now.current().isDraining(node.self())) {
            stage = now.stage();
            step(now, null);
        }
    }

    /** @param verified the last chunk that the owners have checked */
    private void step(Ownership settled, @Nullable ChunkId verified) {
        if (node.isIn(settled.stage())) {
            node.loop().when(verifyOrLeave(settled, verified), (next, failure) -> {
                if (next != null && next.isPresent()) {
                    step(settled, next.get());
                } else {
                    node.loop().schedule(CHECK_EVERY, () -> step(settled, verified));
                }
            });
        }
    }

    /** Completes with the last chunk of the next page if the owners have all of it. Leaves after the last page. */
    private CompletableFuture<Optional<ChunkId>> verifyOrLeave(Ownership settled, @Nullable ChunkId verified) {
        if (antiEntropy.comparedEpoch() != settled.current().epoch()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return node.loop()
                .onLoop(node.store().read(tables -> tables.chunksAfter(verified, DigestMessages.MAX_VERIFIED)))
                .thenCompose(rows -> rows.isEmpty()
                        ? leave(settled.current()).thenApply(left -> Optional.empty())
                        : verify(settled, rows));
    }

    private CompletableFuture<Optional<ChunkId>> verify(Ownership settled, List<ChunkRow> rows) {
        List<ChunkRow> live =
                rows.stream().filter(row -> row.state() == ChunkRow.State.LIVE).toList();
        Optional<ChunkId> last = Optional.of(rows.get(rows.size() - 1).id());
        return handover.verified(settled, live, false).thenApply(good -> live.equals(good) ? last : Optional.empty());
    }

    private CompletableFuture<View> leave(View view) {
        return node.loop().onLoop(node.queue().owes()).thenCompose(owes -> {
            if (owes) {
                return CompletableFuture.completedFuture(view);
            }
            log.info("{}: the owners hold all chunks and registers of this node; leaving the view", view);
            return viewAdmin.removeDrained(node.self(), view);
        });
    }
}
