package io.keplerfs.disk;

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
import io.keplerfs.spi.Store;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.VersionId;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads the tables as one SQLite transaction sees them. Valid until that transaction ends. */
class SqlSnapshot implements Store.Snapshot {
    private final Tables tables;

    /** Keys of registers and names of settings with changes that may not be durable yet. */
    final Set<Object> unsynced;

    private boolean mayHaveSeenUnsynced;
    private boolean ended;

    SqlSnapshot(Tables tables, Set<Object> unsynced) {
        this.tables = tables;
        this.unsynced = unsynced;
    }

    /**
     * Runs the caller's function and ends the snapshot.
     *
     * @throws SQLException if a statement has failed, even if the function caught that
     */
    final <T> T run(Supplier<T> function) throws SQLException {
        try {
            T result = function.get();
            tables.sql().throwFailure();
            return result;
        } catch (RuntimeException | Error thrown) {
            tables.sql().throwFailure();
            throw thrown;
        } finally {
            ended = true;
        }
    }

    final Tables tables() {
        return tables(true);
    }

    /**
     * All access to tables goes through here, because the connection soon serves another caller.
     *
     * @param awaitSync false if the caller's answer need not wait for the group that is being synced
     */
    final Tables tables(boolean awaitSync) {
        if (ended) {
            throw new IllegalStateException("a snapshot is valid only inside the function it was given to");
        }
        mayHaveSeenUnsynced |= awaitSync;
        return tables;
    }

    final boolean mayHaveSeenUnsynced() {
        return mayHaveSeenUnsynced;
    }

    @Override
    public RegisterRow register(RegisterKey key) {
        return tables(unsynced.contains(key)).registers().find(key).row();
    }

    @Override
    public final List<RegisterRow> registers(RegisterRange range) {
        return RegisterListing.of(tables().registers(), range);
    }

    @Override
    public final List<RegisterRow> registersAfter(@Nullable RegisterKey cursor, int limit) {
        return tables().registers().after(cursor, limit);
    }

    @Override
    public final List<RegisterRow> tombstonesAfter(@Nullable RegisterKey cursor, int limit) {
        return tables().registers().notLiveAfter(cursor, limit);
    }

    @Override
    public final boolean hasNoRegisters() {
        return tables().registers().isEmpty();
    }

    @Override
    public final Optional<ChunkRow> chunk(ChunkId id) {
        return tables().chunks().find(id);
    }

    @Override
    public final List<ChunkRow> chunksAfter(@Nullable ChunkId cursor, int limit) {
        return tables().chunks().after(cursor, limit);
    }

    @Override
    public final List<Pin> pins(ChunkId id) {
        return tables().references().pins(id);
    }

    @Override
    public final List<Reference> references(ChunkId id, int limit) {
        return tables().references().of(id, limit);
    }

    @Override
    public final Optional<Reference> reference(ChunkId id, VersionId upload) {
        return tables().references().of(id, upload);
    }

    @Override
    public final List<Reference> referencesAfter(@Nullable Reference cursor, int limit) {
        return tables().references().after(cursor, limit);
    }

    @Override
    public final List<Pin> uploadsIn(Reference.State state, long untilMillis, int limit) {
        return tables().references().uploadsIn(state, untilMillis, limit);
    }

    @Override
    public final boolean hasReference(VersionId upload, Reference.State state) {
        return tables().references().has(upload, state);
    }

    @Override
    public final List<ChunkRow> unreferenced(long untilMillis, @Nullable ChunkId cursor, int limit) {
        return tables().chunks().unreferenced(untilMillis, cursor, limit);
    }

    @Override
    public final OptionalLong unreferencedSince(ChunkId id) {
        return tables().chunks().unreferencedSince(id);
    }

    @Override
    public final long verifiedMillis(ChunkId id) {
        return tables().chunks().verifiedMillis(id);
    }

    @Override
    public final long damagedChunks() {
        return tables().chunks().damaged();
    }

    @Override
    public final Store.Space space() {
        return tables().chunks().space();
    }

    @Override
    public final List<QueueRow> due(@Nullable NodeId target, long nowMillis, int limit) {
        return tables().queue().due(target, nowMillis, limit);
    }

    @Override
    public final List<QueueRow> due(NodeId target, Priority priority, long nowMillis, int limit) {
        return tables().queue().due(target, priority, nowMillis, limit);
    }

    @Override
    public final List<Backlog> backlog() {
        return backlogOf("");
    }

    @Override
    public final List<Backlog> backlogOf(String kind) {
        return tables().queue().backlogOf(kind);
    }

    @Override
    public final Set<NodeId> queuedTargets() {
        return tables().queue().targets();
    }

    @Override
    public final long queued() {
        return tables().queue().size();
    }

    @Override
    public final boolean hasTask(QueueRow task) {
        return tables().queue().has(task);
    }

    @Override
    public final boolean isQueued(String kind) {
        return tables().queue().has(kind);
    }

    @Override
    public final long copiesQueued(Set<NodeId> targets, long most) {
        return tables().queue().copies(targets, most);
    }

    @Override
    public final List<PendingWriteRow> pendingWrites(RegisterKey key) {
        return tables(unsynced.contains(key)).pendingWrites().of(key);
    }

    @Override
    public final List<PendingWriteRow> pendingWrites(@Nullable String bucket) {
        return tables().pendingWrites().all(bucket);
    }

    @Override
    public final List<MemberInfo> peers() {
        return tables().peers().all();
    }

    @Override
    public final SortedMap<Integer, Digest> digests(DigestKind kind, int fromPartition, int toPartition) {
        return tables().digests().roots(kind, fromPartition, toPartition);
    }

    @Override
    public final List<Digest> digestCells(DigestKind kind, int partition) {
        return tables().digests().cells(kind, partition);
    }

    @Override
    public final List<AcceptedBallot> registersIn(DigestCell cell) {
        return tables().digests().registers(cell);
    }

    @Override
    public final List<Reference> referencesIn(DigestCell cell, @Nullable Reference cursor, int limit) {
        return tables().digests().references(cell, cursor, limit);
    }

    @Override
    public final Optional<byte[]> setting(String name) {
        return tables(unsynced.contains(name)).settings().find(name);
    }
}
