package io.keplerfs.backend.disk.tables;

import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.spi.AcceptedBallot;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Digest;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.StampedRegister;
import io.keplerfs.values.VersionId;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * What the function of one transaction or query works with. It notes whether the function may have seen a change that is not
 * durable yet. Valid until the function returns.
 */
public sealed class SqlTransaction implements ChunkTable, ReferenceTable, QueueTable, PeerTable permits OneRegister {
    /** Null for a {@link OneRegister}. */
    private final @Nullable Tables tables;

    /** Empty for a query, which must change nothing. */
    private final OptionalLong nowMillis;

    /** Keys of registers and names of settings with changes that may not be durable yet. */
    private final Set<Object> unsynced;

    private boolean mayHaveSeenUnsynced;
    private boolean acceptsUnsynced;
    private boolean ended;

    public SqlTransaction(@Nullable Tables tables, OptionalLong nowMillis, Set<Object> unsynced) {
        this.tables = tables;
        this.nowMillis = nowMillis;
        this.unsynced = unsynced;
    }

    SqlTransaction() {
        this(null, OptionalLong.empty(), Set.of());
    }

    /**
     * @param stop see {@link SqlConnection#stopWhen}
     * @throws SQLException if a statement has failed, even if the function caught that
     */
    public <T> T run(Function<SqlTransaction, T> function, LongPredicate stop) throws SQLException {
        SqlConnection sql = tables(false).sql();
        sql.stopWhen(stop);
        try {
            return function.apply(this);
        } finally {
            ended = true;
            sql.stopWhen(steps -> false);
            sql.throwFailure();
        }
    }

    @Override
    public long nowMillis() {
        return nowMillis.orElseThrow();
    }

    @Override
    public Tables tables() {
        return tables(true);
    }

    /** All access to tables goes through here, because the connection soon serves another caller. */
    Tables tables(boolean mayBeUnsynced) {
        if (ended || tables == null) {
            throw new IllegalStateException("a snapshot is valid only inside the function it was given to");
        }
        mayHaveSeenUnsynced |= mayBeUnsynced;
        return tables;
    }

    /** The tables for a change of this register, of its pending writes, or of this setting. */
    private Tables changing(Object key) {
        Tables checked = tables();
        unsynced.add(key);
        return checked;
    }

    /** For a query whose answer need not wait for the group that is being synced. */
    public SqlTransaction acceptUnsynced() {
        acceptsUnsynced = true;
        return this;
    }

    public boolean mustAwaitSync() {
        return mayHaveSeenUnsynced && !acceptsUnsynced;
    }

    /** See {@link Store#replaceDamaged}. */
    public boolean replaceDamaged(RegisterRow row) {
        return replaceDamaged(row, false);
    }

    private boolean replaceDamaged(RegisterRow row, boolean isOriginal) {
        boolean damaged = tables().registers().removeDamaged(row, isOriginal);
        if (damaged) {
            noteDeletion();
            putRegister(row);
            recountDigests(DigestCell.of(row.key()));
        }
        return damaged;
    }

    /** Gives a damaged register its value back. False if this is not the value it had. */
    public boolean restoreDamaged(LogEntry.Accepted entry) {
        return tables().registers()
                .restored(entry)
                .filter(row -> replaceDamaged(row, true))
                .isPresent();
    }

    @Override
    public RegisterRow register(RegisterKey key) {
        boolean isUnsynced = unsynced.contains(key);
        RegisterTable registers = tables(isUnsynced).registers();
        // A query may be the proof that this replica is good, and the cache would hide damage on the disk.
        return (nowMillis.isPresent() || isUnsynced ? registers.findRecent(key) : registers.find(key)).row();
    }

    @Override
    public List<RegisterRow> registers(RegisterRange range) {
        return RegisterListing.all(tables().registers(), range);
    }

    @Override
    public List<RegisterRow> visibleRegisters(RegisterRange range) {
        return RegisterListing.VISIBLE.of(tables().registers(), range);
    }

    @Override
    public List<RegisterRow> registersAfter(@Nullable RegisterKey cursor, int limit) {
        return tables().registers().after(cursor, limit);
    }

    @Override
    public RegisterOutline outline(RegisterKey key) {
        return tables(unsynced.contains(key)).registers().outline(key);
    }

    @Override
    public List<RegisterOutline> outlinesAfter(@Nullable RegisterKey cursor, int limit) {
        return tables().registers().outlinesAfter(cursor, limit);
    }

    @Override
    public List<RegisterRow> setAsideAfter(@Nullable RegisterKey cursor, int limit) {
        return new AsideTable(tables().sql()).after(cursor, limit);
    }

    @Override
    public List<RegisterRow> tombstonesAfter(@Nullable RegisterKey cursor, int limit) {
        return tables().registers().notLiveAfter(cursor, limit);
    }

    @Override
    public boolean hasNoRegisters() {
        return tables().registers().isEmpty();
    }

    @Override
    public void putRegister(RegisterRow row) {
        if (changing(row.key()).registers().put(row, nowMillis())) {
            tables().wipes().noteReplacement(row.key(), nowMillis());
        }
    }

    @Override
    public long stampOf(RegisterKey key) {
        return tables().registers().stampOf(key);
    }

    @Override
    public List<StampedRegister> stampedAfter(String bucket, long stamp, int limit) {
        return tables().registers().stampedAfter(bucket, stamp, limit);
    }

    @Override
    public void restamp(RegisterKey key, long stamp) {
        changing(key).registers().restamp(key, stamp);
    }

    @Override
    public void removeRegister(RegisterKey key) {
        if (changing(key).registers().remove(key)) {
            noteDeletion();
        }
    }

    @Override
    public void setAsideRegister(RegisterKey key) {
        if (changing(key).registers().setAside(key)) {
            noteDeletion();
        }
    }

    @Override
    public void markSetAside(RegisterKey key, Ballot accepted, byte[] mark) {
        new AsideTable(tables().sql()).mark(key, accepted, mark);
    }

    @Override
    public int purgeSetAside(Duration keptFor, boolean olderReleases) {
        return deleted(new AsideTable(tables().sql()).purge(nowMillis(), keptFor, olderReleases));
    }

    @Override
    public List<PendingWriteRow> pendingWrites(RegisterKey key) {
        return tables(unsynced.contains(key)).pendingWrites().of(key);
    }

    @Override
    public List<PendingWriteRow> pendingWrites(@Nullable String bucket) {
        return tables().pendingWrites().all(bucket);
    }

    @Override
    public List<RegisterKey> pendingKeys(RegisterRange range) {
        return tables().pendingWrites().keys(range);
    }

    @Override
    public List<RegisterKey> pendingKeysAfter(@Nullable RegisterKey cursor, int limit) {
        return tables().pendingWrites().keysAfter(cursor, limit);
    }

    @Override
    public void putPendingWrite(PendingWriteRow write) {
        tables().registers().cache().notePendingWrites(true);
        changing(write.key()).pendingWrites().put(write);
    }

    @Override
    public void removePendingWrite(RegisterKey key, VersionId id) {
        if (changing(key).pendingWrites().remove(key, id)) {
            noteDeletion();
        }
    }

    @Override
    public SortedMap<Integer, Digest> digests(DigestKind kind, int fromPartition, int toPartition) {
        return tables().digests().roots(kind, fromPartition, toPartition);
    }

    @Override
    public List<Digest> digestCells(DigestKind kind, int partition) {
        return tables().digests().cells(kind, partition);
    }

    @Override
    public List<AcceptedBallot> registersIn(DigestCell cell) {
        return tables().digests().registers(cell);
    }

    @Override
    public List<Reference> referencesIn(DigestCell cell, @Nullable Reference cursor, int limit) {
        return tables().digests().references(cell, cursor, limit);
    }

    @Override
    public boolean recountDigests(DigestCell cell) {
        return tables().digests().recount(cell);
    }

    @Override
    public Optional<byte[]> setting(String name) {
        return tables(unsynced.contains(name)).settings().find(name);
    }

    @Override
    public void putSetting(String name, byte[] value) {
        changing(name).settings().put(name, value);
    }
}
