package io.keplerfs.disk;

import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.ChunkRow.State;
import io.keplerfs.spi.DigestKind;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The table {@code chunks}. */
record ChunkTable(SqlConnection sql, DigestTable digests) {
    /** A row with the checksums that its bytes must have. */
    record StoredChunk(ChunkRow row, PieceChecksums checksums) {}

    private static final String SELECT = "SELECT id, size, state FROM chunks ";
    private static final String TRASHED = " WHERE state = 'TRASH' AND trashed_at <= ?";

    static final String HAS_NO_REFERENCE =
            " AND NOT EXISTS (SELECT 1 FROM " + ReferenceTable.LIVE + "chunk_id = chunks.id)";
    /** The condition of the partial index {@code chunks_unreferenced}, word for word. */
    private static final String UNREFERENCED = "WHERE unreferenced_since > 0 AND state <> 'TRASH' AND ";
    /**
     * Names the index, because SQLite may otherwise scan the whole table. After the loss of a disk every row may be in
     * quarantine.
     */
    private static final String BY_INDEX = "INDEXED BY chunks_unreferenced " + UNREFERENCED;

    Optional<ChunkRow> find(ChunkId id) {
        return sql.first(SELECT + "WHERE id = ?", ChunkTable::fromRow, id);
    }

    Optional<StoredChunk> findStored(ChunkId id) {
        return sql.first("SELECT id, size, state, crc FROM chunks WHERE id = ?", ChunkTable::withChecksums, id);
    }

    /** LIVE chunks with higher ids. */
    List<StoredChunk> liveAfter(byte[] id, int limit) {
        return sql.list(
                "SELECT id, size, state, crc FROM chunks WHERE id > ? AND state = 'LIVE' ORDER BY id LIMIT ?",
                ChunkTable::withChecksums,
                id,
                limit);
    }

    List<ChunkRow> after(@Nullable ChunkId cursor, int limit) {
        return sql.list(SELECT + "WHERE id > ? ORDER BY id LIMIT ?", ChunkTable::fromRow, above(cursor), limit);
    }

    static byte[] above(@Nullable ChunkId cursor) {
        return cursor == null ? new byte[0] : cursor.bytes();
    }

    List<ChunkId> in(State state) {
        return sql.list("SELECT id FROM chunks WHERE state = ?", row -> row.chunk(1), state);
    }

    long damaged() {
        return sql.number("SELECT count(*) FROM chunks WHERE state = ? AND unreferenced_since = 0", State.QUARANTINE);
    }

    /** Number and total size of the live chunks. */
    Store.Usage usage(long freeBytes) {
        return new Store.Usage(
                sql.number("SELECT chunks FROM chunk_totals"), sql.number("SELECT bytes FROM chunk_totals"), freeBytes);
    }

    /** Counts all live chunks again. Only damaged rows make that necessary. */
    int recount() {
        return sql.update("UPDATE chunk_totals SET (chunks, bytes) ="
                + " (SELECT count(*), coalesce(sum(size), 0) FROM chunks WHERE state = 'LIVE')");
    }

    void putLive(ChunkId id, int sizeBytes, PieceChecksums checksums, long nowMillis) {
        digests.changeCounted(
                id,
                () -> sql.update(
                        "INSERT OR REPLACE INTO chunks(id, size, state, created_at, verified_at, crc)"
                                + " VALUES (?, ?, ?, ?, ?, ?)",
                        id,
                        sizeBytes,
                        State.LIVE,
                        nowMillis,
                        nowMillis,
                        checksums.encoded()));
        updateUnreferencedSince(id, nowMillis);
    }

    /** Changes TRASH to LIVE. False if the chunk is not in the trash. */
    boolean restore(ChunkId id, long nowMillis) {
        boolean back = changeState(id, State.TRASH, State.LIVE);
        updateUnreferencedSince(id, nowMillis);
        return back;
    }

    void updateUnreferencedSince(ChunkId id, long nowMillis) {
        sql.update("UPDATE chunks SET unreferenced_since = 0 WHERE id = ?", id);
        sql.update("UPDATE chunks SET unreferenced_since = ? WHERE id = ?" + HAS_NO_REFERENCE, nowMillis, id);
    }

    List<ChunkRow> unreferenced(long untilMillis, @Nullable ChunkId cursor, int limit) {
        String query = SELECT + BY_INDEX + "unreferenced_since <= ? AND id > ? ORDER BY id LIMIT ?";
        return sql.list(query, ChunkTable::fromRow, untilMillis, above(cursor), limit);
    }

    OptionalLong unreferencedSince(ChunkId id) {
        return sql.first("SELECT unreferenced_since FROM chunks " + UNREFERENCED + "id = ?", row -> row.int64(1), id)
                .map(OptionalLong::of)
                .orElseGet(OptionalLong::empty);
    }

    Store.Space space() {
        return new Store.Space(
                sql.number("SELECT sum(size) FROM chunks WHERE state = 'TRASH'"),
                sql.number("SELECT sum(size) FROM chunks " + BY_INDEX + "state = 'LIVE'"));
    }

    /** Chunks of one slice in any state, see {@link Store#reconcile}. */
    List<ChunkRow> slice(int firstByte) {
        byte[] from = {(byte) firstByte};
        return firstByte == Store.SLICES - 1
                ? sql.list(SELECT + "WHERE id >= ?", ChunkTable::fromRow, from)
                : sql.list(SELECT + "WHERE id >= ? AND id < ?", ChunkTable::fromRow, from, new byte[] {
                    (byte) (firstByte + 1)
                });
    }

    /** When the hash of the chunk was last right, 0 for no chunk. */
    long verifiedMillis(ChunkId id) {
        return sql.number("SELECT verified_at FROM chunks WHERE id = ?", id);
    }

    void setVerified(ChunkId id, long nowMillis) {
        sql.update("UPDATE chunks SET verified_at = ? WHERE id = ? AND state = ?", nowMillis, id, State.LIVE);
    }

    /** Changes LIVE to QUARANTINE. False if the chunk is not live. */
    boolean quarantine(ChunkId id) {
        return changeState(id, State.LIVE, State.QUARANTINE);
    }

    private boolean changeState(ChunkId id, State from, State to) {
        String statement = "UPDATE chunks SET state = ? WHERE id = ? AND state = ?";
        return digests.changeCounted(id, () -> sql.update(statement, to, id, from)) == 1;
    }

    /** Changes every LIVE chunk to QUARANTINE and returns their number. */
    int quarantineAll() {
        digests.clear(DigestKind.CHUNKS);
        int changed = sql.update("UPDATE chunks SET state = ? WHERE state = ?", State.QUARANTINE, State.LIVE);
        digests.countReferences(false);
        return changed;
    }

    /** Changes LIVE to TRASH. False if the chunk is not live or has a reference. */
    boolean trash(ChunkId id, long nowMillis) {
        String statement = "UPDATE chunks SET state = 'TRASH', trashed_at = ? WHERE id = ? AND state = 'LIVE'";
        return sql.update(statement + HAS_NO_REFERENCE, nowMillis, id) == 1;
    }

    /** Chunks that went to the trash at this time or before, the latest first. */
    List<ChunkId> trashed(long untilMillis, int limit) {
        String query =
                "SELECT id FROM chunks INDEXED BY chunks_trashed" + TRASHED + " ORDER BY trashed_at DESC LIMIT ?";
        return sql.list(query, row -> row.chunk(1), untilMillis, limit);
    }

    boolean isTrashed(ChunkId id, long untilMillis) {
        return sql.number("SELECT count(*) FROM chunks" + TRASHED + " AND id = ?", untilMillis, id) == 1;
    }

    /** Gives a time to the trash of releases that recorded none. */
    int dateOldTrash(long nowMillis) {
        return sql.update("UPDATE chunks INDEXED BY chunks_trashed SET trashed_at = ?" + TRASHED, nowMillis, 0);
    }

    /** Removes the row of a quarantined chunk without a reference. Its file stays for inspection. */
    boolean removeQuarantined(ChunkId id) {
        String statement = "DELETE FROM chunks WHERE id = ? AND state = ?" + HAS_NO_REFERENCE;
        return sql.update(statement, id, State.QUARANTINE) == 1;
    }

    boolean removeTrashed(ChunkId id, long untilMillis) {
        return sql.update("DELETE FROM chunks" + TRASHED + " AND id = ?", untilMillis, id) == 1;
    }

    private static StoredChunk withChecksums(SqlRow row) throws SQLException {
        return new StoredChunk(fromRow(row), new PieceChecksums(row.bytes(4)));
    }

    private static ChunkRow fromRow(SqlRow row) throws SQLException {
        return new ChunkRow(row.chunk(1), row.int32(2), row.constant(3, State.class));
    }
}
