package io.keplerfs.backend.memory;

import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.util.Arrays;
import java.util.Comparator;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Holds the tables as sorted maps, so that every run iterates in the same order. Confined to the executor of one {@link
 * MemoryStore}.
 */
final class MemoryTables {
    final NavigableMap<RegisterKey, RegisterRow> registers = new TreeMap<>();
    final NavigableMap<RegisterKey, Long> stamps = new TreeMap<>();
    final NavigableMap<StampId, RegisterKey> byStamp = new TreeMap<>();
    final NavigableMap<CellId, Digest> byCell = new TreeMap<>();
    final NavigableMap<ChunkId, StoredBytes> chunks = new TreeMap<>();
    final ReferenceIndex references = new ReferenceIndex();
    final QueueIndex queue = new QueueIndex();

    final NavigableMap<PendingWriteId, PendingWriteRow> pendingWrites = new TreeMap<>();
    final NavigableMap<NodeId, MemberInfo> peers = new TreeMap<>();
    final NavigableMap<String, byte[]> settings = new TreeMap<>();

    /** Any thread may read this one. */
    final AtomicLong registerBytes = new AtomicLong();

    volatile Store.Usage usage = new Store.Usage(0, 0, Long.MAX_VALUE, Long.MAX_VALUE);

    /**
     * A chunk with its bytes.
     *
     * @param sinceMillis time since when it is in the trash, else since when it has no live reference, 0 if it has one
     */
    record StoredBytes(ChunkId id, byte[] bytes, ChunkRow.State state, long sinceMillis) {
        ChunkRow row() {
            return new ChunkRow(id, bytes.length, state);
        }

        boolean isLive() {
            return state == ChunkRow.State.LIVE;
        }

        boolean isTrash() {
            return state == ChunkRow.State.TRASH;
        }

        /** Whether it has no live reference and is not in the trash. */
        boolean isUnreferenced() {
            return !isTrash() && sinceMillis > 0;
        }

        StoredBytes in(ChunkRow.State next, long millis) {
            return new StoredBytes(id, bytes, next, millis);
        }
    }

    /** Sorts rows by a time of theirs, the earliest first. */
    record IdAt<K extends Comparable<K>>(long millis, K id) implements Comparable<IdAt<K>> {
        @Override
        public int compareTo(IdAt<K> other) {
            int byTime = Long.compare(millis, other.millis);
            return byTime != 0 ? byTime : id.compareTo(other.id);
        }
    }

    /** Sorts the registers of a bucket by their stamps. */
    record StampId(long stamp, RegisterKey key) implements Comparable<StampId> {
        private static final Comparator<StampId> ORDER = Comparator.comparing((StampId id) -> id.key.bucket())
                .thenComparingLong(StampId::stamp)
                .thenComparing(StampId::key);

        /** Above every register of the bucket with this stamp. */
        static StampId behind(String bucket, long stamp) {
            return new StampId(stamp, new RegisterKey(bucket, Integer.MAX_VALUE, ""));
        }

        @Override
        public int compareTo(StampId other) {
            return ORDER.compare(this, other);
        }
    }

    /** Sorts the registers that digests count by the index of their cell. */
    record CellId(int cell, RegisterKey key) implements Comparable<CellId> {
        private static final RegisterKey LOWEST = new RegisterKey("", 0, "");

        static CellId of(RegisterKey key) {
            return new CellId(DigestCell.of(key).index(), key);
        }

        static CellId firstOf(int cell) {
            return new CellId(cell, LOWEST);
        }

        @Override
        public int compareTo(CellId other) {
            return cell != other.cell ? Integer.compare(cell, other.cell) : key.compareTo(other.key);
        }
    }

    /** Key of a reference. The references of a chunk are neighbours. */
    record ReferenceId(ChunkId chunk, VersionId upload) implements Comparable<ReferenceId> {
        static final VersionId LOWEST = new VersionId(new UUID(0, 0));

        static ReferenceId of(Reference reference) {
            return new ReferenceId(reference.chunk(), reference.pin().upload());
        }

        @Override
        public int compareTo(ReferenceId other) {
            int byChunk = chunk.compareTo(other.chunk);
            return byChunk != 0 ? byChunk : upload.compareTo(other.upload);
        }
    }

    /** Key of a task in the replication queue. */
    record TaskId(String kind, byte[] id, NodeId target) implements Comparable<TaskId> {
        private static final Comparator<TaskId> ORDER = Comparator.comparing(TaskId::kind)
                .thenComparing(TaskId::id, Arrays::compareUnsigned)
                .thenComparing(TaskId::target);

        static TaskId of(QueueRow task) {
            return new TaskId(task.kind(), task.id(), task.target());
        }

        @Override
        public int compareTo(TaskId other) {
            return ORDER.compare(this, other);
        }
    }

    /** Key of a pending write. The pending writes of a register are neighbours. */
    record PendingWriteId(RegisterKey key, VersionId id) implements Comparable<PendingWriteId> {
        @Override
        public int compareTo(PendingWriteId other) {
            int byKey = key.compareTo(other.key);
            return byKey != 0 ? byKey : id.compareTo(other.id);
        }
    }
}
