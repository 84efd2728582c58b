package io.keplerfs.cluster.repair.space;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Pages;
import io.keplerfs.base.async.Times;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.repair.compare.DigestComparison.Topic;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RetentionTimes;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes chunks that no file needs any more. It sends no message. Confined to the loop.
 *
 * <p>A chunk dies in three steps, and only the last one is final:
 *
 * <ol>
 *   <li>Its references are released, when an upload is replaced or by the {@code OldReferenceCheck}.
 *   <li>After {@link RetentionTimes#unreferenced}, {@link AntiEntropy} takes the references of a majority of its owners. If it still
 *       has none, the chunk moves to the trash.
 *   <li>After {@link RetentionTimes#trash} its file is deleted.
 * </ol>
 *
 * <p>A live reference is durable on a majority of the owners, so at least one of any majority knows it. Only informed owners count,
 * and nothing moves to the trash while ownership is moving. Copies on nodes that are no owners are left to the {@link Handover}.
 */
public final class GarbageCollector {
    /** Chunks that are read and collected together. */
    static final int PAGE = 1_000;

    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.GarbageCollector");

    private final RepairContext node;
    private final Loop loop;
    private final Store store;
    private final AntiEntropy antiEntropy;
    private final Handover handover;
    private final Function<List<ChunkId>, CompletableFuture<Integer>> toTrash;
    private final RetentionTimes retention;
    private int slice;

    /** @param toTrash moves chunks to the trash, as {@link Store#collect} does */
    public GarbageCollector(
            RepairContext node,
            AntiEntropy antiEntropy,
            Handover handover,
            Function<List<ChunkId>, CompletableFuture<Integer>> toTrash) {
        this.toTrash = toTrash;
        this.node = node;
        this.loop = node.loop();
        this.store = node.store();
        this.antiEntropy = antiEntropy;
        this.handover = handover;
        this.retention = node.retention();
    }

    /** Starts the passes. Call once, on the loop. */
    public void start() {
        node.repeat("trash-purge", this::emptyTrash);
        node.repeat("chunk-file-check", () -> reconcileSlice().thenApply(done -> retention.reconcileEvery()));
        node.repeat("garbage-collection", () -> collectUnreferenced().thenApply(done -> retention.checkEvery()));
    }

    private CompletableFuture<Duration> emptyTrash() {
        long began = loop.nanoTime();
        return store.purge(loop.time().millis() - kept(retention.trash()).toMillis())
                .thenApply(purged -> purged == 0 ? retention.checkEvery() : rest(began));
    }

    private Duration kept(Duration usually) {
        return store.usage().isNearlyFull() ? Times.min(usually, retention.trashWhenNearlyFull()) : usually;
    }

    /** After each batch, clients have the disk for a third of the time that it took. */
    private Duration rest(long beganNanos) {
        return Duration.ofNanos((loop.nanoTime() - beganNanos) / 3);
    }

    /** @param sinceMillis when the chunk had been without a reference for long enough */
    private record Due(ChunkId chunk, long sinceMillis) {}

    private CompletableFuture<Void> collectUnreferenced() {
        Ownership now = node.views().ownership().orElse(null);
        if (now == null
                || now.next().isPresent()
                || antiEntropy.informedEpoch() != now.current().epoch()) {
            return CompletableFuture.completedFuture(null);
        }
        Duration kept = kept(retention.unreferenced());
        long until = loop.time().millis() - kept.toMillis();
        handover.pass(now, until);
        AtomicLong freed = new AtomicLong();
        return Pages.forEach(
                        loop,
                        loop.thresholds().pageRows(PAGE),
                        Due::chunk,
                        cursor -> store.read(tables -> due(tables, until, kept, cursor)),
                        page -> collect(now, page, kept).thenAccept(freed::addAndGet))
                .thenRun(() -> {
                    if (freed.get() > 0) {
                        log.info("moved {} chunks to the trash: no file needs them", freed);
                    }
                });
    }

    private List<Due> due(Store.Snapshot tables, long untilMillis, Duration kept, @Nullable ChunkId cursor) {
        return tables.unreferenced(untilMillis, cursor, loop.thresholds().pageRows(PAGE)).stream()
                .map(row -> new Due(row.id(), tables.unreferencedSince(row.id()).orElse(untilMillis) + kept.toMillis()))
                .toList();
    }

    private CompletableFuture<Integer> collect(Ownership settled, List<Due> page, Duration kept) {
        View view = settled.current();
        List<Due> owned =
                page.stream().filter(due -> node.owns(view, due.chunk())).toList();
        List<ChunkId> unneeded = owned.stream()
                .filter(due -> wasComparedSince(view, due))
                .map(Due::chunk)
                .toList();
        if (unneeded.size() < owned.size()) {
            // With the default times, the next round comes sooner than this.
            antiEntropy.refresh(kept.dividedBy(4));
        }
        long began = loop.nanoTime();
        return unneeded.isEmpty() || !node.isIn(settled.stage())
                ? CompletableFuture.completedFuture(0)
                : toTrash.apply(unneeded)
                        .thenCompose(count -> loop.elapsed(rest(began)).thenApply(rested -> count));
    }

    /** Whether this node has taken the references of a majority of the owners since the chunk was due. */
    private boolean wasComparedSince(View view, Due due) {
        int partition = view.ring().partitionOf(due.chunk());
        List<NodeId> owners = view.ring().owners(partition);
        long equal = owners.stream()
                .filter(owner -> owner.equals(node.self())
                        || antiEntropy.equalSince(Topic.TAKE_REFERENCES, partition, owner) > due.sinceMillis())
                .count();
        return equal >= Ring.majority(owners.size());
    }

    /**
     * Compares the files of one part of the disk with their rows. If they differ, somebody may have deleted many files, so the
     * other parts follow at once.
     */
    private CompletableFuture<Void> reconcileSlice() {
        slice = (slice + 1) % Store.SLICES;
        return reconcile(slice, 0, 0).thenAccept(different -> {
            if (different > 0) {
                log.warn(
                        "{} chunks had a file without a row or a row without a file; check this node's disk",
                        different);
                loop.execute(antiEntropy::compareAgain);
            }
        });
    }

    private CompletableFuture<Integer> reconcile(int first, int done, int different) {
        return done == Store.SLICES || (done > 0 && different == 0)
                ? CompletableFuture.completedFuture(different)
                : store.reconcile((first + done) % Store.SLICES)
                        .thenCompose(more -> reconcile(first, done + 1, different + more));
    }
}
