package io.keplerfs.repair;

import io.keplerfs.loop.Loop;
import io.keplerfs.ring.Ring;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.view.View;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes chunks that no file needs any more. Confined to the loop.
 *
 * <p>A chunk dies in three steps, and only the last one is final:
 *
 * <ol>
 *   <li>Its references are dropped, when an upload is replaced or by the {@link OldReferenceCheck}.
 *   <li>After {@link RetentionTimes#unreferenced} a majority of its owners confirm that they know no live reference either. The
 *       chunk moves to the trash.
 *   <li>After {@link RetentionTimes#trash} its file is deleted.
 * </ol>
 *
 * <p>A live reference is durable on a majority of the owners, so at least one of any majority knows it. Only owners that have read
 * the references of the owners before them count ({@link ReferenceFetcher}), and nothing moves to the trash while ownership is
 * moving. Copies on nodes that are no owners are left to the {@link SurplusCopyCollector}. In doubt a chunk is kept.
 */
public final class GarbageCollector {
    /** Before the next pass after one that freed something: a mass delete is worked off in small steps. */
    private static final Duration PAUSE = Duration.ofMillis(500);

    private static final Logger log = LoggerFactory.getLogger(GarbageCollector.class);

    private final RepairContext node;
    private final Loop loop;
    private final Store store;
    private final OwnerSurvey survey;
    private final SurplusCopyCollector surplusCopies;
    private final RetentionTimes retention;
    private final PlantedRepairBug bug;
    private final ReferenceFetcher references;

    private final Runnable copiesLost;

    private boolean running;
    /** Only scheduled passes empty the trash, because that lists all of it. */
    private boolean purgeDue;

    /** The extra pass after one that freed something. */
    private Loop.@Nullable Timer extraPass;
    /** Chunks freed since the last pass that freed none. */
    private long freed;

    private @Nullable ChunkId unreferencedCursor;
    private int slice;
    private long sliceDueNanos;

    /**
     * @param bytesPerSecond limit for repair traffic, which an operator can change
     * @param copiesLost runs on the loop when chunks of this disk had no file
     */
    public GarbageCollector(
            RepairContext node,
            UploadNeedCheck needCheck,
            ReferenceFetcher references,
            HoldingsRpc holdings,
            RetentionTimes retention,
            LongSupplier bytesPerSecond,
            Runnable copiesLost) {
        this(node, needCheck, references, holdings, retention, bytesPerSecond, copiesLost, PlantedRepairBug.NONE);
    }

    GarbageCollector(
            RepairContext node,
            UploadNeedCheck needCheck,
            ReferenceFetcher references,
            HoldingsRpc holdings,
            RetentionTimes retention,
            LongSupplier bytesPerSecond,
            Runnable copiesLost,
            PlantedRepairBug bug) {
        this.node = node;
        this.loop = node.loop();
        this.store = node.store();
        this.references = references;
        this.retention = retention;
        this.copiesLost = copiesLost;
        this.bug = bug;

        this.survey = new OwnerSurvey(node, holdings, bug);
        this.surplusCopies =
                new SurplusCopyCollector(node, survey, needCheck, retention.surplusCopy(), bytesPerSecond, bug);
    }

    /** Starts the passes. Call once, on the loop. */
    public void start() {
        purgeDue = true;
        pass();
        loop.schedule(retention.checkEvery(), this::start);
    }

    private void pass() {

        if (running) {
            return;
        }
        running = true;
        // The trash comes first: on a full disk this makes room for the rows that collecting writes.
        loop.when(maintainDisk(), (done, failure) -> {
            logFailure("emptying the trash", failure);
            View view = node.settledView()
                    .filter(settled -> survey.hasReadReferences(references.completeEpoch(), settled))
                    .orElse(null);
            if (view == null) {
                running = false;
            } else {
                collect(view);
            }
        });
    }

    private void collect(View view) {
        loop.when(collectUnreferenced(view), (unreferenced, failure) -> {
            logFailure("collecting unreferenced chunks", failure);
            loop.when(surplusCopies.pass(view), (surplus, failed) -> {
                logFailure("collecting surplus copies", failed);
                running = false;
                endPass((unreferenced == null ? 0 : unreferenced) + (surplus == null ? 0 : surplus));
            });
        });
    }

    private void endPass(int count) {
        freed += count;
        if (count > 0) {
            if (extraPass != null) {
                extraPass.cancel();
            }
            long pause = Math.max(PAUSE.toNanos(), surplusCopies.waitNanos());
            extraPass = loop.schedule(Duration.ofNanos(pause), this::pass);
        } else if (freed > 0) {
            log.info("moved {} chunks to the trash: this node no longer needs them", freed);
            freed = 0;
        }
    }

    private static void logFailure(String step, @Nullable Throwable failure) {
        if (failure != null) {
            log.debug("{} failed and will be retried: {}", step, failure.toString());
        }
    }

    private CompletableFuture<Integer> maintainDisk() {
        if (!purgeDue) {
            return CompletableFuture.completedFuture(0);
        }
        purgeDue = false;
        return emptyTrash().thenCompose(done -> reconcileSlice());
    }

    private CompletableFuture<Integer> emptyTrash() {
        long now = loop.time().millis();
        Duration kept = store.usage().isNearlyFull() ? retention.trashWhenNearlyFull() : retention.trash();
        return store.purge(now - kept.toMillis());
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
                        loop.execute(copiesLost);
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

    private CompletableFuture<Integer> collectUnreferenced(View view) {
        Duration kept = retention.unreferenced();
        if (store.usage().isNearlyFull() && retention.trashWhenNearlyFull().compareTo(kept) < 0) {
            kept = retention.trashWhenNearlyFull();
        }
        long until = loop.time().millis() - kept.toMillis();
        ChunkId cursor = unreferencedCursor;
        return loop.onLoop(store.read(tables -> tables.unreferenced(until, cursor, HoldingsRpc.MAX_CHUNKS)))
                .thenCompose(rows -> {
                    List<ChunkId> chunks = rows.stream().map(ChunkRow::id).toList();
                    unreferencedCursor = chunks.size() < HoldingsRpc.MAX_CHUNKS ? null : chunks.get(chunks.size() - 1);
                    return survey.ask(view, chunks, false).thenCompose(answers -> {
                        List<ChunkId> unneeded = judge(view, chunks, answers);
                        return unneeded.isEmpty() || !node.isSettled(view)
                                ? CompletableFuture.completedFuture(0)
                                : store.collect(unneeded);
                    });
                });
    }

    /**
     * Returns the chunks that no owner needs, and copies references that other owners know and this one lacks. If a chunk has
     * many, {@link AntiEntropy} copies the rest.
     */
    private List<ChunkId> judge(View view, List<ChunkId> chunks, OwnerSurvey.Answers answers) {
        List<ChunkId> unneeded = new ArrayList<>();
        List<Reference> missed = new ArrayList<>();
        for (ChunkId chunk : chunks) {
            List<NodeId> owners = RepairContext.owners(view, chunk);
            boolean ownsIt = owners.contains(node.self());
            List<Reference> known = answers.of(chunk, owners, false).stream()
                    .flatMap(holding -> holding.references().stream())
                    .filter(Reference::isLive)
                    .toList();
            int withoutReference = answers.of(chunk, owners, true).size() + (ownsIt ? 1 : 0);
            if (bug == PlantedRepairBug.COLLECT_WITHOUT_COMPARING) {
                unneeded.add(chunk);
            } else if (!known.isEmpty()) {
                missed.addAll(ownsIt ? known : List.of());
            } else if (withoutReference >= Ring.majority(owners.size())) {
                unneeded.add(chunk);
            }
        }
        if (!missed.isEmpty()) {
            store.write(tables -> {
                List<Reference> lacking = missed.stream()
                        .filter(reference ->
                                !tables.hasReference(reference.pin().upload(), Reference.State.DROPPED))
                        .toList();
                lacking.forEach(tables::copyReference);
                if (!lacking.isEmpty()) {
                    log.info("copied {} references from other owners that this node lacked", lacking.size());
                }
                return lacking.size();
            });
        }
        return unneeded;
    }
}
