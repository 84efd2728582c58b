package io.keplerfs.backend.memory;

import io.keplerfs.backend.memory.MemoryTables.StoredBytes;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The tables of one simulated disk, twice: as the writer sees them, and as a power cut would leave them. A transaction changes
 * the first at once and the second when it becomes durable.
 */
public final class DiskTables {
    private final MemoryTables durable;
    private final MemoryTables current;

    /** Null after a change. Nodes ask for their usage far more often than they write. */
    private @Nullable Long valueBytes;

    /** The changes of one transaction. */
    public static final class Changes {
        private final List<Consumer<MemoryTransaction>> steps = new ArrayList<>();
        private final long atMillis;

        /** @param atMillis time of the node's clock in milliseconds since 1970 */
        public Changes(long atMillis) {
            this.atMillis = atMillis;
        }

        public boolean areNone() {
            return steps.isEmpty();
        }
    }

    /** An empty disk. */
    public DiskTables() {
        this(new MemoryTables());
    }

    private DiskTables(MemoryTables durable) {
        this.durable = durable;
        this.current = copyOf(durable);
    }

    private static MemoryTables copyOf(MemoryTables durable) {
        MemoryTables current = new MemoryTables();
        current.registers.putAll(durable.registers);
        current.stamps.putAll(durable.stamps);
        current.byStamp.putAll(durable.byStamp);
        current.byCell.putAll(durable.byCell);
        current.registerBytes.set(durable.registerBytes.get());
        current.usage = durable.usage;
        current.chunks.putAll(durable.chunks);
        current.references.putAll(durable.references);
        current.queue.putAll(durable.queue);

        current.pendingWrites.putAll(durable.pendingWrites);
        current.peers.putAll(durable.peers);
        current.settings.putAll(durable.settings);
        return current;
    }

    /** Another disk with what is durable on this one. */
    public DiskTables copy() {
        return new DiskTables(copyOf(durable));
    }

    /** The disk after a power cut. */
    public DiskTables afterPowerCut() {
        return new DiskTables(durable);
    }

    /** Runs a transaction. If it throws, nothing has changed. */
    public <T> T change(Function<? super ChunkTransaction, T> function, Changes into) {
        ChunkTransaction transaction = new ChunkTransaction(current, into.atMillis, into.steps);
        boolean done = false;
        try {
            T result = function.apply(transaction);
            done = true;
            return result;
        } finally {
            transaction.end();
            if (!done) {
                transaction.rollBack();
                into.steps.clear();
            }
        }
    }

    public void persist(Changes changes) {
        valueBytes = null;
        ChunkTransaction transaction = new ChunkTransaction(durable, changes.atMillis, new ArrayList<>());
        changes.steps.forEach(step -> step.accept(transaction));
    }

    /** Changes a row that exists, behind the back of its digest and its stamp. */
    public void damage(RegisterKey key, UnaryOperator<RegisterRow> damage) {
        valueBytes = null;
        current.registers.computeIfPresent(key, (same, row) -> damage.apply(row));
        durable.registers.computeIfPresent(key, (same, row) -> damage.apply(row));
    }

    public <T> T read(Function<? super Store.Snapshot, T> query) {
        return query.apply(new MemorySnapshot(durable));
    }

    /** What is durable, on a disk without limits. */
    public Store.Usage usage() {
        return durable.usage.withRegisterBytes(durable.registerBytes.get());
    }

    /** The size of all durable values of registers. */
    public long valueBytes() {
        if (valueBytes == null) {
            valueBytes = durable.registers.values().stream()
                    .mapToLong(row -> row.value().length)
                    .sum();
        }
        return valueBytes;
    }

    /** A deliberate mistake in storing a transaction. */
    public interface Slip {
        Slip NONE = new Slip() {};

        /** The row that later transactions find after this one was put. */
        default RegisterRow written(RegisterRow before, RegisterRow row) {
            return row;
        }

        /** What becomes durable of a written row. */
        default RegisterRow synced(RegisterRow before, RegisterRow row) {
            return row;
        }

        /** Whether a task is kept. */
        default boolean keeps(QueueRow task) {
            return true;
        }

        /** The answer of a pin. */
        default boolean have(boolean really) {
            return really;
        }

        /** Whether references are recorded. */
        default boolean keepsReferences() {
            return true;
        }

        /** Whether references are dropped. */
        default boolean dropsReferences() {
            return true;
        }

        /** Whether fast writes are kept. */
        default boolean keepsPendingWrites() {
            return true;
        }
    }

    /** A transaction that can also change rows of chunks and records every change. */
    public static final class ChunkTransaction extends MemoryTransaction {
        private final List<Consumer<MemoryTransaction>> steps;
        private final long nowMillis;
        private Slip slip = Slip.NONE;

        ChunkTransaction(MemoryTables tables, long nowMillis, List<Consumer<MemoryTransaction>> steps) {
            super(tables, nowMillis);
            this.nowMillis = nowMillis;
            this.steps = steps;
        }

        public ChunkTransaction with(Slip mistake) {
            slip = mistake;
            return this;
        }

        /** Puts a LIVE row with these bytes. Must not be part of a transaction that fails, like all changes of chunks. */
        public void putChunk(ChunkId id, byte[] bytes) {
            changeChunk(id, t -> {
                t.tables().chunks.put(id, new StoredBytes(id, bytes, ChunkRow.State.LIVE, 0));
                t.updateUnreferencedSince(id);
            });
        }

        /** Changes the state of an existing row. */
        public void become(ChunkId id, ChunkRow.State state) {
            long since = nowMillis;
            changeChunk(id, t -> {
                t.tables()
                        .chunks
                        .computeIfPresent(id, (same, row) -> row.in(state, state == ChunkRow.State.LIVE ? 0 : since));
                t.updateUnreferencedSince(id);
            });
        }

        public void removeChunk(ChunkId id) {
            changeChunk(id, t -> t.tables().chunks.remove(id));
        }

        private void changeChunk(ChunkId id, Consumer<MemoryTransaction> change) {
            Consumer<MemoryTransaction> step = t -> {
                count(t.tables(), id, -1);
                change.accept(t);
                count(t.tables(), id, 1);
            };
            step.accept(this);
            steps.add(step);
        }

        private static void count(MemoryTables tables, ChunkId id, int sign) {
            StoredBytes chunk = tables.chunks.get(id);
            if (chunk != null && chunk.isLive()) {
                tables.usage = new Store.Usage(
                        tables.usage.chunks() + sign,
                        tables.usage.chunkBytes() + (long) sign * chunk.bytes().length,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE);
            }
        }

        /** Chunks that went to the trash at this time or before. */
        public List<ChunkId> trashed(long untilMillis) {
            return tables().chunks.values().stream()
                    .filter(chunk -> chunk.state() == ChunkRow.State.TRASH && chunk.sinceMillis() <= untilMillis)
                    .map(StoredBytes::id)
                    .toList();
        }

        public boolean isIn(ChunkRow.State state, ChunkId id) {
            return chunk(id).filter(row -> row.state() == state).isPresent();
        }

        @Override
        public void putRegister(RegisterRow row) {
            RegisterRow written = slip.written(register(row.key()), row);
            steps.add(t -> t.putRegister(slip.synced(t.register(row.key()), written)));
            super.putRegister(written);
        }

        @Override
        public void restamp(RegisterKey key, long stamp) {
            super.restamp(key, stamp);
            steps.add(t -> t.restamp(key, stamp));
        }

        @Override
        public boolean pin(ChunkId chunk, Pin pin) {
            if (!slip.keepsReferences()) {
                return isIn(ChunkRow.State.LIVE, chunk);
            }
            steps.add(t -> t.pin(chunk, pin));
            return slip.have(super.pin(chunk, pin));
        }

        @Override
        public void removeRegister(RegisterKey key) {
            super.removeRegister(key);
            steps.add(t -> t.removeRegister(key));
        }

        @Override
        public void setAsideRegister(RegisterKey key) {
            super.setAsideRegister(key);
            steps.add(t -> t.setAsideRegister(key));
        }

        @Override
        public void copyReference(Reference reference) {
            super.copyReference(reference);
            steps.add(t -> t.copyReference(reference));
        }

        @Override
        public Optional<ChunkId> confirm(VersionId upload, @Nullable ChunkId after, int limit) {
            steps.add(t -> t.confirm(upload, after, limit));
            return super.confirm(upload, after, limit);
        }

        @Override
        public List<ChunkId> release(VersionId upload, int limit) {
            if (!slip.dropsReferences()) {
                return List.of();
            }
            steps.add(t -> t.release(upload, limit));
            return super.release(upload, limit);
        }

        @Override
        public int removeReferences(ChunkId chunk, int limit) {
            steps.add(t -> t.removeReferences(chunk, limit));
            return super.removeReferences(chunk, limit);
        }

        @Override
        public int removeDroppedReferences(long untilMillis, int limit) {
            steps.add(t -> t.removeDroppedReferences(untilMillis, limit));
            return super.removeDroppedReferences(untilMillis, limit);
        }

        @Override
        public void enqueue(QueueRow task) {
            if (slip.keeps(task)) {
                super.enqueue(task);
                steps.add(t -> t.enqueue(task));
            }
        }

        @Override
        public void dequeue(String kind, byte[] id, NodeId target) {
            super.dequeue(kind, id, target);
            steps.add(t -> t.dequeue(kind, id, target));
        }

        @Override
        public void makeAllDue(long nowMillis) {
            super.makeAllDue(nowMillis);
            steps.add(t -> t.makeAllDue(nowMillis));
        }

        @Override
        public void putPendingWrite(PendingWriteRow write) {
            if (slip.keepsPendingWrites()) {
                super.putPendingWrite(write);
                steps.add(t -> t.putPendingWrite(write));
            }
        }

        @Override
        public void removePendingWrite(RegisterKey key, VersionId id) {
            super.removePendingWrite(key, id);
            steps.add(t -> t.removePendingWrite(key, id));
        }

        @Override
        public void putPeer(MemberInfo peer) {
            super.putPeer(peer);
            steps.add(t -> t.putPeer(peer));
        }

        @Override
        public void putSetting(String name, byte[] value) {
            super.putSetting(name, value);
            steps.add(t -> t.putSetting(name, value));
        }
    }
}
