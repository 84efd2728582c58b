package io.keplerfs.backend.memory;

import io.keplerfs.backend.memory.MemoryTables.CellId;
import io.keplerfs.backend.memory.MemoryTables.PendingWriteId;
import io.keplerfs.backend.memory.MemoryTables.ReferenceId;
import io.keplerfs.backend.memory.MemoryTables.StampId;
import io.keplerfs.backend.memory.MemoryTables.StoredBytes;
import io.keplerfs.backend.memory.MemoryTables.TaskId;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Reference.State;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.StampedRegister;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Changes the tables in place. To roll back, it undoes its changes, the last one first. */
class MemoryTransaction extends MemorySnapshot implements Store.Transaction {
    /** The usage leaves out values up to this size: tombstones, locks, buckets and the manifests of a few chunks. */
    private static final int UNCOUNTED_BYTES = 512;

    private final Deque<Runnable> undo = new ArrayDeque<>();

    private final long nowMillis;

    MemoryTransaction(MemoryTables tables, long nowMillis) {
        super(tables);
        this.nowMillis = nowMillis;
    }

    void rollBack() {
        undo.forEach(Runnable::run);
    }

    private <K, V> void put(Map<K, V> table, K key, V value) {
        V before = table.put(key, value);
        undo.push(() -> restore(table, key, before));
    }

    private <K, V> void remove(Map<K, V> table, K key) {
        V before = table.remove(key);
        undo.push(() -> restore(table, key, before));
    }

    private static <K, V> void restore(Map<K, V> table, K key, @Nullable V before) {
        if (before == null) {
            table.remove(key);
        } else {
            table.put(key, before);
        }
    }

    @Override
    public void putRegister(RegisterRow row) {
        RegisterKey key = row.key();
        if (!row.accepted().equals(register(key).accepted())) {
            NavigableSet<StampId> stamps = stampsAbove(key.bucket(), 0);
            long highest = stamps.isEmpty() ? 0 : stamps.last().stamp();
            restamp(key, Math.max(highest + 1, StampedRegister.stampAt(nowMillis)));
            digest(row);
        }
        count(register(key), row);
        put(tables().registers, key, row);
    }

    private void digest(RegisterRow next) {
        if (DigestCell.counts(next)) {
            put(tables().byCell, CellId.of(next.key()), Digest.of(next.key(), next.accepted()));
        } else if (DigestCell.counts(register(next.key()))) {
            remove(tables().byCell, CellId.of(next.key()));
        }
    }

    private void count(RegisterRow before, RegisterRow after) {
        long more = (long) countedBytes(after) - countedBytes(before);
        AtomicLong sum = tables().registerBytes;
        sum.addAndGet(more);
        undo.push(() -> sum.addAndGet(-more));
    }

    private static int countedBytes(RegisterRow row) {
        return row.value().length > UNCOUNTED_BYTES ? row.value().length : 0;
    }

    @Override
    public void restamp(RegisterKey key, long stamp) {
        remove(tables().byStamp, new StampId(stampOf(key), key));
        remove(tables().stamps, key);
        if (stamp > 0) {
            put(tables().byStamp, new StampId(stamp, key), key);
            put(tables().stamps, key, stamp);
        }
    }

    @Override
    public void removeRegister(RegisterKey key) {
        restamp(key, 0);
        digest(RegisterRow.untouched(key));
        count(register(key), RegisterRow.untouched(key));
        remove(tables().registers, key);
    }

    @Override
    public boolean pin(ChunkId chunk, Pin pin) {
        ReferenceId id = new ReferenceId(chunk, pin.upload());
        if (!tables().references.containsKey(id)) {
            put(tables().references, id, new Reference(chunk, pin, State.INTENT, nowMillis));
        }
        updateUnreferencedSince(chunk);
        return isLive(chunk);
    }

    /** Updates the time since when a chunk has had no live reference. To be called after every change of its references. */
    void updateUnreferencedSince(ChunkId chunk) {
        StoredBytes stored = tables().chunks.get(chunk);
        if (stored == null || stored.isTrash()) {
            return;
        }
        boolean needed = isPinned(chunk);
        if (needed != (stored.sinceMillis() == 0)) {
            put(tables().chunks, chunk, stored.in(stored.state(), needed ? 0 : Math.max(1, nowMillis)));
        }
    }

    @Override
    public void setAsideRegister(RegisterKey key) {
        removeRegister(key);
    }

    @Override
    public void copyReference(Reference reference) {
        ReferenceId id = ReferenceId.of(reference);
        Reference mine = tables().references.get(id);
        if (mine == null || (mine.state() == State.INTENT && reference.state() == State.REF)) {
            put(
                    tables().references,
                    id,
                    new Reference(reference.chunk(), reference.pin(), reference.state(), nowMillis));
            updateUnreferencedSince(reference.chunk());
        }
    }

    @Override
    public Optional<ChunkId> confirm(VersionId upload, @Nullable ChunkId after, int limit) {
        List<ChunkId> changed = changeState(
                upload,
                State.REF,
                reference -> reference.isLive()
                        && (after == null || reference.chunk().compareTo(after) > 0),
                limit);
        return changed.size() < limit ? Optional.empty() : Optional.of(changed.get(limit - 1));
    }

    @Override
    public List<ChunkId> release(VersionId upload, int limit) {
        return changeState(upload, State.DROPPED, Reference::isLive, limit);
    }

    private List<ChunkId> changeState(VersionId upload, State state, Predicate<Reference> from, int limit) {
        List<Reference> changing = tables().references.of(upload).stream()
                .filter(from)
                .limit(limit)
                .toList();
        for (Reference reference : changing) {
            put(
                    tables().references,
                    ReferenceId.of(reference),
                    new Reference(reference.chunk(), reference.pin(), state, nowMillis));
            updateUnreferencedSince(reference.chunk());
        }
        return changing.stream().map(Reference::chunk).toList();
    }

    @Override
    public int removeReferences(ChunkId chunk, int limit) {
        List<Reference> removed = references(chunk, limit);
        removed.forEach(reference -> remove(tables().references, ReferenceId.of(reference)));
        updateUnreferencedSince(chunk);
        return removed.size();
    }

    @Override
    public int removeDroppedReferences(long untilMillis, int limit) {
        List<Reference> old = tables().references.oldestFirst(State.DROPPED).stream()
                .takeWhile(reference -> reference.sinceMillis() <= untilMillis)
                .limit(limit)
                .toList();
        old.forEach(reference -> remove(tables().references, ReferenceId.of(reference)));
        return old.size();
    }

    @Override
    public void enqueue(QueueRow task) {
        put(tables().queue, TaskId.of(task), task);
    }

    @Override
    public void dequeue(String kind, byte[] id, NodeId target) {
        remove(tables().queue, new TaskId(kind, id, target));
    }

    @Override
    public int dequeueAllBut(Set<NodeId> targets, int limit) {
        List<QueueRow> others = tables().queue.values().stream()
                .filter(task -> !targets.contains(task.target()))
                .limit(limit)
                .toList();
        others.forEach(task -> dequeue(task.kind(), task.id(), task.target()));
        return others.size();
    }

    @Override
    public void makeAllDue(long nowMillis) {
        due(null, Long.MAX_VALUE, Integer.MAX_VALUE).stream()
                .filter(task -> task.nextAttemptMillis() > nowMillis)
                .forEach(task -> enqueue(task.dueAt(nowMillis)));
    }

    @Override
    public void putPendingWrite(PendingWriteRow write) {
        put(tables().pendingWrites, new PendingWriteId(write.key(), write.id()), write);
    }

    @Override
    public void removePendingWrite(RegisterKey key, VersionId id) {
        remove(tables().pendingWrites, new PendingWriteId(key, id));
    }

    @Override
    public void putPeer(MemberInfo peer) {
        put(tables().peers, peer.id(), peer);
    }

    /** Finds nothing, because each query computes the digests anew. */
    @Override
    public boolean recountDigests(DigestCell cell) {
        return false;
    }

    @Override
    public void putSetting(String name, byte[] value) {
        put(tables().settings, name, value);
    }
}
