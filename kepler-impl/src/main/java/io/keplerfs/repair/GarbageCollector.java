package io.keplerfs.repair;

import com.google.common.collect.Comparators;
import io.keplerfs.loop.Loop;
import io.keplerfs.repair.DigestComparison.Topic;
import io.keplerfs.ring.Ring;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.view.Ownership;
import io.keplerfs.view.View;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes chunks that no file needs any more. It sends no message. Confined to the loop.
 *
 * <p>A chunk dies in three steps, and only the last one is final:
 *
 * <ol>
 *   <li>Its references are released, when an upload is replaced or by the {@link OldReferenceCheck}.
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

    private static final Logger log = LoggerFactory.getLogger(GarbageCollector.class);

    private final RepairContext node;
    private final Loop loop;
    private final Store store;
    private final AntiEntropy antiEntropy;
    private final Handover handover;
    private final RetentionTimes retention;
    private int slice;
    private long sliceDueNanos;

    public GarbageCollector(RepairContext node, AntiEntropy antiEntropy, Handover handover, RetentionTimes retention) {
        this.node = node;
        this.loop = node.loop();
        this.store = node.store();
        this.antiEntropy = antiEntropy;
        this.handover = handover;
        this.retention = retention;
        this.sliceDueNanos = loop.nanoTime();
    }

    /** Starts the passes. Call once, on the loop. */
    public void start() {
        emptyTrash();
        pass();
    }

    private void emptyTrash() {
        long began = loop.nanoTime();
        loop.when(store.purge(loop.time().millis() - kept(retention.trash()).toMillis()), (purged, failure) -> {
            logFailure("emptying the trash", failure);
            loop.schedule(purged == null || purged == 0 ? retention.checkEvery() : rest(began), this::emptyTrash);
        });
    }

    private Duration kept(Duration usually) {
        return store.usage().isNearlyFull() ? Comparators.min(usually, retention.trashWhenNearlyFull()) : usually;
    }

    /** After each batch, clients have the disk for a third of the time that it took. */
    private Duration rest(long beganNanos) {
        return Duration.ofNanos((loop.nanoTime() - beganNanos) / 3);
    }

    private void pass() {
        loop.when(reconcileSlice(), (different, unread) -> {
            logFailure("comparing files with rows", unread);
            loop.when(collectUnreferenced(), (done, failure) -> {
                logFailure("collecting unreferenced chunks", failure);
                loop.schedule(retention.checkEvery(), this::pass);
            });
        });
    }

    private static void logFailure(String step, @Nullable Throwable failure) {
        if (failure != null) {
            log.debug("{} failed and will be retried: {}", step, failure.toString());
        }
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
                        PAGE,
                        Due::chunk,
                        cursor -> store.read(tables -> due(tables, until, kept, cursor)),
                        page -> collect(now, page, kept).thenAccept(freed::addAndGet))
                .thenRun(() -> {
                    if (freed.get() > 0) {
                        log.info("moved {} chunks to the trash: no file needs them", freed);
                    }
                });
    }

    private static List<Due> due(Store.Snapshot tables, long untilMillis, Duration kept, @Nullable ChunkId cursor) {
        return tables.unreferenced(untilMillis, cursor, PAGE).stream()
                .map(row -> new Due(row.id(), tables.unreferencedSince(row.id()).orElse(untilMillis) + kept.toMillis()))
                .toList();
    }

    private CompletableFuture<Integer> collect(Ownership settled, List<Due> page, Duration kept) {
        View view = settled.current();
        List<Due> owned = page.stream()
                .filter(due -> RepairContext.owners(view, due.chunk()).contains(node.self()))
                .toList();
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
                : store.collect(unneeded)
                        .thenCompose(count -> loop.elapsed(rest(began)).thenApply(rested -> count));
    }

    /** Whether this node has taken the references of a majority of the owners since the chunk was due. */
    private boolean wasComparedSince(View view, Due due) {
        int partition = view.ring().partitionOf(due.chunk());
        List<NodeId> owners = view.ring().owners(partition);
        long since = antiEntropy.bug == PlantedRepairBug.COLLECT_AFTER_OLD_COMPARISON ? 0 : due.sinceMillis();
        long equal = owners.stream()
                .filter(owner -> owner.equals(node.self())
                        || antiEntropy.equalSince(Topic.TAKE_REFERENCES, partition, owner) > since)
                .count();
        return equal >= Ring.majority(owners.size()) || antiEntropy.bug == PlantedRepairBug.COLLECT_WITHOUT_COMPARING;
    }

    /**
     * Compares the files of one part of the disk with their rows. If they differ, somebody may have deleted many files, so the
     * other parts follow at once.
     */
    private CompletableFuture<Integer> reconcileSlice() {
        long now = loop.nanoTime();
        if (now - sliceDueNanos < 0) {
            return CompletableFuture.completedFuture(0);
        }
        sliceDueNanos = now + retention.reconcileEvery().toNanos();
        slice = (slice + 1) % Store.SLICES;
        int first = slice;
        return store.reconcile(first)
                .thenCompose(different ->
                        different == 0 ? CompletableFuture.completedFuture(0) : reconcileOthers(first, 1, different))
                .thenApply(different -> {
                    if (different > 0) {
                        log.warn(
                                "{} chunks had a file without a row or a row without a file; check this node's disk",
                                different);
                        loop.execute(antiEntropy::compareAgain);
                    }
                    return different;
                });
    }

    private CompletableFuture<Integer> reconcileOthers(int first, int done, int different) {
        return done == Store.SLICES
                ? CompletableFuture.completedFuture(different)
                : store.reconcile((first + done) % Store.SLICES)
                        .thenCompose(more -> reconcileOthers(first, done + 1, different + more));
    }
}
