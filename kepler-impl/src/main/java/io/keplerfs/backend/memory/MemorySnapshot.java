package io.keplerfs.backend.memory;

import io.keplerfs.backend.memory.MemoryTables.PendingWriteId;
import io.keplerfs.backend.memory.MemoryTables.ReferenceId;
import io.keplerfs.backend.memory.MemoryTables.StampId;
import io.keplerfs.spi.AcceptedBallot;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.StampedRegister;
import io.keplerfs.spi.Store;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** Reads the tables. They stay consistent, because the store runs nothing else meanwhile. */
public class MemorySnapshot implements Store.Snapshot {
    private static final Comparator<QueueRow> OLDEST_FIRST = Comparator.comparingLong(QueueRow::nextAttemptMillis);
    private static final Comparator<PendingWriteRow> BY_KEY_OLDEST_FIRST =
            Comparator.comparing(PendingWriteRow::key).thenComparing(PendingWriteRow::ballot);

    private final MemoryTables tables;
    private boolean ended;

    MemorySnapshot(MemoryTables tables) {
        this.tables = tables;
    }

    final MemoryTables tables() {
        if (ended) {
            throw new IllegalStateException("a snapshot is valid only inside the function it was given to");
        }
        return tables;
    }

    final void end() {
        ended = true;
    }

    @Override
    public final RegisterRow register(RegisterKey key) {
        RegisterRow row = tables().registers.get(key);
        return row == null ? RegisterRow.untouched(key) : row;
    }

    @Override
    public final List<RegisterRow> registers(RegisterRange range) {
        return RegisterRangeScan.of(tables().registers, range, RegisterRow::live);
    }

    @Override
    public final List<RegisterRow> visibleRegisters(RegisterRange range) {
        return RegisterRangeScan.of(tables().registers, range, row -> row.live() && !row.hidden());
    }

    @Override
    public final List<RegisterRow> registersAfter(@Nullable RegisterKey cursor, int limit) {
        return after(tables().registers, cursor).limit(limit).toList();
    }

    @Override
    public final List<RegisterRow> tombstonesAfter(@Nullable RegisterKey cursor, int limit) {
        return after(tables().registers, cursor)
                .filter(row -> !row.live())
                .limit(limit)
                .toList();
    }

    private static <K, V> Stream<V> after(NavigableMap<K, V> map, @Nullable K cursor) {
        return stream(cursor == null ? map : map.tailMap(cursor, false));
    }

    /** Streams the values one by one. The stream of a submap would first count all entries. */
    static <K, V> Stream<V> stream(Map<K, V> part) {
        Iterator<V> values = part.values().iterator();
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(values, Spliterator.ORDERED), false);
    }

    @Override
    public final long stampOf(RegisterKey key) {
        return tables().stamps.getOrDefault(key, 0L);
    }

    @Override
    public final List<StampedRegister> stampedAfter(String bucket, long stamp, int limit) {
        List<StampedRegister> found = new ArrayList<>();
        for (StampId id : stampsAbove(bucket, stamp)) {
            if (found.size() >= limit
                    && id.stamp() > found.get(found.size() - 1).stamp()) {
                break;
            }
            found.add(new StampedRegister(id.key(), register(id.key()).accepted(), id.stamp()));
        }
        return found;
    }

    final NavigableSet<StampId> stampsAbove(String bucket, long stamp) {
        return tables().byStamp
                .navigableKeySet()
                .subSet(StampId.behind(bucket, stamp), false, StampId.behind(bucket, Long.MAX_VALUE), true);
    }

    @Override
    public final boolean hasNoRegisters() {
        return tables().registers.isEmpty();
    }

    @Override
    public final Optional<ChunkRow> chunk(ChunkId id) {
        return Optional.ofNullable(tables().chunks.get(id)).map(MemoryTables.StoredBytes::row);
    }

    @Override
    public final List<ChunkRow> chunksAfter(@Nullable ChunkId cursor, int limit) {
        return after(tables().chunks, cursor)
                .map(MemoryTables.StoredBytes::row)
                .limit(limit)
                .toList();
    }

    @Override
    public final List<Pin> pins(ChunkId id) {
        return references(id).stream()
                .filter(Reference::isLive)
                .map(Reference::pin)
                .toList();
    }

    /** Whether the chunk has a live reference. */
    final boolean isPinned(ChunkId id) {
        return tables().references.isLive(id);
    }

    @Override
    public final List<Reference> references(ChunkId id, int limit) {
        return stream(tables().references.tailMap(new ReferenceId(id, ReferenceId.LOWEST)))
                .takeWhile(reference -> reference.chunk().equals(id))
                .sorted(Comparator.comparing(Reference::isLive).reversed())
                .limit(limit)
                .toList();
    }

    @Override
    public final Optional<Reference> reference(ChunkId id, VersionId upload) {
        return Optional.ofNullable(tables().references.get(new ReferenceId(id, upload)));
    }

    @Override
    public final List<Reference> referencesAfter(@Nullable Reference cursor, int limit) {
        return after(tables().references, cursor == null ? null : ReferenceId.of(cursor))
                .limit(limit)
                .toList();
    }

    @Override
    public final List<Pin> uploadsIn(Reference.State state, long untilMillis, int limit) {
        Map<VersionId, Pin> uploads = new LinkedHashMap<>();
        for (Reference reference : tables().references.oldestFirst(state)) {
            if (reference.sinceMillis() > untilMillis || uploads.size() == limit) {
                break;
            }
            uploads.putIfAbsent(reference.pin().upload(), reference.pin());
        }
        return List.copyOf(uploads.values());
    }

    @Override
    public final boolean hasReference(VersionId upload, Reference.State state) {
        return tables().references.of(upload).stream().anyMatch(reference -> reference.state() == state);
    }

    @Override
    public final List<ChunkRow> unreferenced(long untilMillis, @Nullable ChunkId cursor, int limit) {
        return after(tables().chunks, cursor)
                .filter(chunk -> chunk.isUnreferenced() && chunk.sinceMillis() <= untilMillis)
                .map(MemoryTables.StoredBytes::row)
                .limit(limit)
                .toList();
    }

    @Override
    public final OptionalLong unreferencedSince(ChunkId id) {
        MemoryTables.StoredBytes chunk = tables().chunks.get(id);
        return chunk != null && chunk.isUnreferenced() ? OptionalLong.of(chunk.sinceMillis()) : OptionalLong.empty();
    }

    @Override
    public final Store.Space space() {
        long trash = 0;
        long unreferenced = 0;
        for (MemoryTables.StoredBytes chunk : tables().chunks.values()) {
            trash += chunk.isTrash() ? chunk.bytes().length : 0;
            unreferenced += chunk.isLive() && chunk.isUnreferenced() ? chunk.bytes().length : 0;
        }
        return new Store.Space(trash, unreferenced);
    }

    @Override
    public final List<QueueRow> due(@Nullable NodeId target, long nowMillis, int limit) {
        return tables().queue.values().stream()
                .filter(task -> task.nextAttemptMillis() <= nowMillis)
                .filter(task -> target == null || task.target().equals(target))
                .sorted(OLDEST_FIRST)
                .limit(limit)
                .toList();
    }

    @Override
    public final List<QueueRow> due(NodeId target, Priority priority, long nowMillis, int limit) {
        return tables().queue.due(target, priority, nowMillis, limit);
    }

    @Override
    public final List<Backlog> backlog() {
        return backlogByPriority(tables().queue.values().stream());
    }

    @Override
    public final List<Backlog> backlogOf(String kind) {
        return backlogByPriority(
                tables().queue.values().stream().filter(task -> task.kind().equals(kind)));
    }

    private static List<Backlog> backlogByPriority(Stream<QueueRow> tasks) {
        Map<Priority, List<QueueRow>> byPriority = new EnumMap<>(Priority.class);
        tasks.forEach(task -> byPriority
                .computeIfAbsent(task.priority(), first -> new ArrayList<>())
                .add(task));
        return byPriority.values().stream().map(MemorySnapshot::backlog).toList();
    }

    private static Backlog backlog(List<QueueRow> tasks) {
        Priority priority = tasks.get(0).priority();
        long chunks = priority == Priority.SMALL
                ? 0
                : tasks.stream()
                        .map(task -> ByteBuffer.wrap(Arrays.copyOf(task.id(), ChunkId.BYTES)))
                        .distinct()
                        .count();
        long bytes = tasks.stream().mapToLong(QueueRow::bytes).sum();
        return new Backlog(priority, tasks.size(), chunks, bytes);
    }

    @Override
    public final Set<NodeId> queuedTargets() {
        return tables().queue.targets();
    }

    @Override
    public final long queued() {
        return tables().queue.size();
    }

    @Override
    public final Optional<QueueRow> task(QueueRow like) {
        return Optional.ofNullable(tables().queue.get(new MemoryTables.TaskId(like.kind(), like.id(), like.target())));
    }

    @Override
    public final boolean isQueued(String kind) {
        return tables().queue.values().stream().anyMatch(task -> task.kind().equals(kind));
    }

    @Override
    public final long copiesQueued(Set<NodeId> targets, long most) {
        return tables().queue.values().stream()
                .filter(task -> task.priority() != Priority.SMALL && targets.contains(task.target()))
                .limit(most)
                .count();
    }

    @Override
    public final List<PendingWriteRow> pendingWrites(RegisterKey key) {
        return pendingWritesFrom(key)
                .takeWhile(write -> write.key().equals(key))
                .sorted(BY_KEY_OLDEST_FIRST)
                .toList();
    }

    @Override
    public final List<PendingWriteRow> pendingWrites(@Nullable String bucket) {
        return pendingWritesSorted()
                .filter(write -> bucket == null || write.key().bucket().equals(bucket))
                .toList();
    }

    @Override
    public final List<RegisterKey> pendingKeys(RegisterRange range) {
        List<RegisterKey> keys = new ArrayList<>();
        for (int shard : range.shards()) {
            pendingWritesFrom(new RegisterKey(range.bucket(), shard, range.begin()))
                    .map(PendingWriteRow::key)
                    .takeWhile(key -> key.bucket().equals(range.bucket()) && key.shard() == shard)
                    .distinct()
                    .limit(range.limit() + 1L)
                    .forEach(keys::add);
        }
        return range.firstOf(keys.stream());
    }

    @Override
    public final List<RegisterKey> pendingKeysAfter(@Nullable RegisterKey cursor, int limit) {
        return pendingWritesFrom(cursor == null ? new RegisterKey("", 0, "") : cursor)
                .map(PendingWriteRow::key)
                .filter(key -> !key.equals(cursor))
                .distinct()
                .limit(limit)
                .toList();
    }

    /** The stream of a view of a tree would first count all its entries. */
    private Stream<PendingWriteRow> pendingWritesFrom(RegisterKey key) {
        PendingWriteId lowest = new PendingWriteId(key, new VersionId(new UUID(0, 0)));
        Iterator<PendingWriteRow> rows =
                tables().pendingWrites.tailMap(lowest).values().iterator();
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(rows, Spliterator.ORDERED), false);
    }

    private Stream<PendingWriteRow> pendingWritesSorted() {
        return tables().pendingWrites.values().stream().sorted(BY_KEY_OLDEST_FIRST);
    }

    @Override
    public final List<MemberInfo> peers() {
        return List.copyOf(tables().peers.values());
    }

    @Override
    public final SortedMap<Integer, Digest> digests(DigestKind kind, int fromPartition, int toPartition) {
        return MemoryDigests.roots(tables(), kind, fromPartition, toPartition);
    }

    @Override
    public final List<Digest> digestCells(DigestKind kind, int partition) {
        return MemoryDigests.cells(tables(), kind, partition);
    }

    @Override
    public final List<AcceptedBallot> registersIn(DigestCell cell) {
        return MemoryDigests.registers(tables(), cell.index(), cell.index() + 1)
                .map(item -> register(item.getKey().key()))
                .map(row -> new AcceptedBallot(row.key(), row.accepted()))
                .toList();
    }

    @Override
    public final List<Reference> referencesIn(DigestCell cell, @Nullable Reference cursor, int limit) {
        return MemoryDigests.references(tables(), cell.index(), cell.index() + 1)
                .dropWhile(
                        reference -> cursor != null && ReferenceId.of(reference).compareTo(ReferenceId.of(cursor)) <= 0)
                .limit(limit)
                .toList();
    }

    @Override
    public final Optional<byte[]> setting(String name) {
        return Optional.ofNullable(tables().settings.get(name));
    }
}
