package io.keplerfs.cluster.repair.compare;

import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.repair.compare.DigestMessages.Lacking;
import io.keplerfs.cluster.repair.compare.DigestMessages.ReferenceEntry;
import io.keplerfs.cluster.repair.compare.RegisterRepair.ImportResult;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.UploadNeedCheck.Verdict;
import io.keplerfs.cluster.replication.ChunkFetcher;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.WrongHashException;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores the references that another node has and this owner lacks, and queues copies of the chunks whose bytes are missing.
 * Thread-safe.
 *
 * <p>A reference is copied unless this node has released its upload. Then the other node is told of the release. A node that was
 * away for long may bring references that this one has released and forgotten. So the register is asked about old ones.
 *
 * @param gained the priority of a chunk that this node has just come to own, else empty
 * @param afterEviction whether the view has just lost a member with its copies
 * @param maxQueued most copies that this node queues for itself
 */
public record ReferenceRepair(
        RepairContext node,
        Function<ChunkId, Optional<Priority>> gained,
        BooleanSupplier afterEviction,
        long maxQueued) {
    /**
     * What became of some references.
     *
     * @param counts its retries are copies that found no room in the queue
     * @param lacking chunks whose bytes the other node has and this one still needs
     * @param released uploads that this node has released, and the other one has not
     */
    record Imported(ImportResult counts, List<ChunkId> lacking, Set<Pin> released) {}

    /** Reads this node's next references in these cells for another node. Fewer than a full page are the last ones. */
    public List<ReferenceEntry> page(Store.Snapshot tables, List<DigestCell> ascending, @Nullable Reference cursor) {
        int first = cursor == null ? -1 : DigestCell.of(cursor.chunk()).index();
        List<Reference> page = new ArrayList<>();
        for (DigestCell cell : ascending) {
            int room = node.loop().thresholds().pageRows(DigestMessages.MAX_ROWS) - page.size();
            if (room > 0 && cell.index() >= first) {
                page.addAll(tables.referencesIn(cell, cell.index() == first ? cursor : null, room));
            }
        }
        // No register knows the pending writes of this node, so their references never count as old.
        Predicate<VersionId> pending = node.needCheck().get().neededHere(tables);
        long oldMillis =
                node.loop().time().millis() - node.retention().droppedUpload().toMillis();
        return page.stream()
                .map(reference -> new ReferenceEntry(
                        reference,
                        sizeIn(ChunkRow.State.LIVE, tables, reference.chunk()),
                        reference.sinceMillis() < oldMillis
                                && !pending.test(reference.pin().upload())))
                .toList();
    }

    private static int sizeIn(ChunkRow.State state, Store.Snapshot tables, ChunkId chunk) {
        return tables.chunk(chunk)
                .filter(row -> row.state() == state)
                .map(ChunkRow::sizeBytes)
                .orElse(0);
    }

    /** Completes when each of these references is durable here, or is known to be released. */
    CompletableFuture<Imported> take(NodeId from, List<ReferenceEntry> theirs) {
        record Before(List<Pin> doubtful, long queued) {}
        Map<Pin, Verdict> verdicts = new ConcurrentHashMap<>();
        Function<Pin, CompletableFuture<?>> ask = pin -> judge(from, pin).thenAccept(is -> verdicts.put(pin, is));
        return node.store()
                .read(tables ->
                        new Before(doubtful(tables, theirs), tables.copiesQueued(Set.of(node.self()), maxQueued)))
                .thenCompose(before -> Futures.all(before.doubtful(), ask)
                        .thenCompose(judged ->
                                node.store().write(tables -> store(tables, theirs, verdicts, before.queued()))))
                .thenCompose(imported -> Futures.all(imported.released(), pin -> passOnRelease(from, pin))
                        .thenApply(told -> imported));
    }

    /** The register must agree, so that one wrong row cannot spread. After a failure the next comparison tries again. */
    private CompletableFuture<Void> passOnRelease(NodeId holder, Pin pin) {
        return node.needCheck()
                .get()
                .isUnused(pin)
                .thenCompose(unused -> unused
                        ? node.handoff().references().release(pin.upload(), holder)
                        : CompletableFuture.completedFuture(null))
                .exceptionally(failure -> null);
    }

    /** A new owner has forgotten nothing, so it asks no register. */
    private List<Pin> doubtful(Store.Snapshot tables, List<ReferenceEntry> theirs) {
        return theirs.stream()
                .filter(entry -> entry.old() && gained.apply(entry.chunk()).isEmpty() && !isKnown(tables, entry))
                .map(entry -> entry.reference().pin())
                .distinct()
                .toList();
    }

    private static boolean isKnown(Store.Snapshot tables, ReferenceEntry entry) {
        return tables.reference(entry.chunk(), entry.upload())
                .filter(Reference::isLive)
                .isPresent();
    }

    /** Asks the register about an old upload. If no version needs it, the node that still has its references releases them. */
    private CompletableFuture<Verdict> judge(NodeId holder, Pin pin) {
        return node.needCheck()
                .get()
                .judge(pin)
                .thenCompose(verdict -> verdict == Verdict.NOT_NEEDED
                        ? node.handoff().release(pin.upload(), List.of(holder)).thenApply(queued -> verdict)
                        : CompletableFuture.completedFuture(verdict));
    }

    private Imported store(
            Store.Transaction tables, List<ReferenceEntry> theirs, Map<Pin, Verdict> verdicts, long queued) {
        int taken = 0;
        int skipped = 0;
        Set<ChunkRef> lacking = new LinkedHashSet<>();
        Set<Pin> released = new LinkedHashSet<>();
        for (ReferenceEntry entry : theirs) {
            Pin pin = entry.reference().pin();
            if (tables.hasReference(pin.upload(), Reference.State.DROPPED)) {
                released.add(pin);
            }
            Verdict verdict = verdicts.getOrDefault(pin, Verdict.NEEDED);
            if (verdict == Verdict.NOT_NEEDED || released.contains(pin)) {
                skipped++;
                continue;
            }
            taken += isKnown(tables, entry) ? 0 : 1;
            // In doubt the reference becomes an intent, which is checked again after a day.
            tables.copyReference(verdict == Verdict.NEEDED ? entry.reference() : entry.asIntent());
            int size = entry.sizeBytes() > 0 ? entry.sizeBytes() : sizeIn(ChunkRow.State.TRASH, tables, entry.chunk());
            if (size > 0 && !tables.isLive(entry.chunk())) {
                lacking.add(new ChunkRef(entry.chunk(), size));
            }
        }
        int deferred = (int) lacking.stream()
                .filter(chunk -> !queueCopy(tables, chunk, queued))
                .count();
        return new Imported(
                new ImportResult(taken, deferred, skipped),
                lacking.stream().map(ChunkRef::id).toList(),
                released);
    }

    /** Returns false if the queue has no room. A task that is there already keeps its pause. */
    private boolean queueCopy(Store.Transaction tables, ChunkRef chunk, long queued) {
        Optional<Priority> moves = gained.apply(chunk.id());
        Priority priority = moves.orElse(Priority.UNDER_REPLICATED);
        QueueRow move = node.handoff().move(chunk, node.self(), priority);
        List<Reference> first = moves.isPresent() ? List.of() : tables.references(chunk.id(), 1);
        List<QueueRow> tasks = first.isEmpty()
                ? List.of(move)
                : node.handoff().hints(chunk, first.get(0).pin(), List.of(node.self()), priority, "anti-entropy");
        Optional<QueueRow> waiting = tables.task(move);
        // The copy that was to move may have been on the evicted node.
        waiting.filter(task -> afterEviction.getAsBoolean() && priority.compareTo(task.priority()) < 0)
                .ifPresent(task -> tables.enqueue(task.copying(priority, chunk.sizeBytes())));
        if (waiting.isPresent()
                || tasks.stream().allMatch(task -> tables.task(task).isPresent())) {
            return true;
        }
        boolean fits = queued < limit(priority);
        if (fits) {
            tasks.forEach(tables::enqueue);
        }
        return fits;
    }

    /** Copies leave room in the queue for more urgent ones. */
    private long limit(Priority priority) {
        return priority == Priority.ONE_COPY_LEFT ? maxQueued : maxQueued * (priority.isShort() ? 3 : 2) / 4;
    }

    /**
     * Checks this node's copies of those chunks to which it knows a reference, and queues the ones that it lacks. The size 0 says that
     * the caller has only a damaged replica, so no copy is queued.
     *
     * @param hash whether to hash even copies that were hashed in the last {@link Store#TRUSTED_FOR}
     */
    CompletableFuture<Lacking> verify(List<ChunkRef> chunks, boolean hash) {
        return node.store()
                .read(tables ->
                        chunks.stream().filter(chunk -> isNeeded(tables, chunk)).toList())
                .thenCompose(needed -> verifyEach(needed, hash));
    }

    private static boolean isNeeded(Store.Snapshot tables, ChunkRef chunk) {
        return tables.references(chunk.id(), 1).stream().anyMatch(Reference::isLive);
    }

    private CompletableFuture<Lacking> verifyEach(List<ChunkRef> needed, boolean hash) {
        List<ChunkId> lacking = new ArrayList<>();
        long hashed = hash ? needed.stream().mapToLong(ChunkRef::sizeBytes).sum() : 0;
        Function<ChunkRef, CompletableFuture<?>> check = chunk -> isWhole(chunk, hash)
                .thenCompose(whole -> whole
                        ? CompletableFuture.completedFuture(true)
                        : node.store()
                                .write(tables -> chunk.sizeBytes() > 0 && queueCopy(tables, chunk, 0))
                                .thenApply(queued -> lacking.add(chunk.id())));
        return node.loop().forEach(needed, check).thenApply(done -> new Lacking(lacking, hashed));
    }

    private CompletableFuture<Boolean> isWhole(ChunkRef chunk, boolean hash) {
        CompletableFuture<Boolean> whole = hash
                ? node.store()
                        .readChunk(chunk.id(), 0, ByteBuffer.allocate(0), true)
                        .thenApply(none -> true)
                : node.store()
                        .isWhole(chunk.id())
                        .thenCompose(passes -> passes ? CompletableFuture.completedFuture(true) : isWhole(chunk, true));
        return whole.exceptionallyCompose(Futures.recover(WrongHashException.class, wrong -> hasNoBetterCopy(chunk)))
                .exceptionally(missingOrUnreadable -> false);
    }

    /** Otherwise a chunk with a miscalculated id would hold up a drain for ever. */
    private CompletableFuture<Boolean> hasNoBetterCopy(ChunkRef chunk) {
        return node.store()
                .read(tables -> tables.references(chunk.id(), 1).get(0).pin())
                .thenCompose(pin -> node.handoff()
                        .fetcher()
                        .fetch(chunk, pin, 0, 0, true, node.views().ownership().orElseThrow()))
                .handle((none, failure) -> ChunkFetcher.isWrongHashEverywhere(failure));
    }
}
