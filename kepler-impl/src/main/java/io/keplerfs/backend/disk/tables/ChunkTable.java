package io.keplerfs.backend.disk.tables;

import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.ChunkRow.State;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The table {@code chunks}. */
public interface ChunkTable extends SqlTable {
    /** A row with the checksums that its bytes must have. */
    record StoredChunk(ChunkRow row, PieceChecksums checksums) {}

    String SELECT = "SELECT id, size, state FROM chunks ";
    String TRASHED = " WHERE state = 'TRASH' AND trashed_at <= ?";

    String HAS_NO_REFERENCE = " AND NOT EXISTS (SELECT 1 FROM " + ReferenceTable.LIVE + "chunk_id = chunks.id)";
    /** The condition of the partial index {@code chunks_unreferenced}, word for word. */
    String UNREFERENCED = "WHERE unreferenced_since > 0 AND state <> 'TRASH' AND ";
    /**
     * Names the index, because SQLite may otherwise scan the whole table. After the loss of a disk every row may be in
     * quarantine.
     */
    String BY_INDEX = "INDEXED BY chunks_unreferenced " + UNREFERENCED;

    @Override
    default Optional<ChunkRow> chunk(ChunkId id) {
        return sql().first(SELECT + "WHERE id = ?", ChunkTable::fromRow, id);
    }

    default Optional<StoredChunk> storedChunk(ChunkId id) {
        return sql().first("SELECT id, size, state, crc FROM chunks WHERE id = ?", ChunkTable::withChecksums, id);
    }

    default List<StoredChunk> firstLiveChunks(int limit) {
        String query = "SELECT id, size, state, crc FROM chunks WHERE +state = 'LIVE' ORDER BY id LIMIT ?";
        return sql().list(query, ChunkTable::withChecksums, limit);
    }

    @Override
    default List<ChunkRow> chunksAfter(@Nullable ChunkId cursor, int limit) {
        return sql().list(SELECT + "WHERE id > ? ORDER BY id LIMIT ?", ChunkTable::fromRow, above(cursor), limit);
    }

    static byte[] above(@Nullable ChunkId cursor) {
        return cursor == null ? new byte[0] : cursor.bytes();
    }

    default List<ChunkId> chunksIn(State state) {
        return sql().list("SELECT id FROM chunks WHERE state = ?", row -> row.chunk(1), state);
    }

    @Override
    default long damagedChunks() {
        return sql().number("SELECT count(*) FROM chunks WHERE state = ? AND unreferenced_since = 0", State.QUARANTINE);
    }

    /** Number and total size of the live chunks. */
    default Store.Usage chunkTotals() {
        return new Store.Usage(
                sql().number("SELECT chunks FROM chunk_totals"),
                sql().number("SELECT bytes FROM chunk_totals"),
                0,
                Long.MAX_VALUE);
    }

    /** Counts all live chunks again. Only damaged rows make that necessary. */
    default int recountChunks() {
        new CompressionTable(sql()).recount();
        return sql().update("UPDATE chunk_totals SET (chunks, bytes) ="
                + " (SELECT count(*), coalesce(sum(size), 0) FROM chunks WHERE state = 'LIVE')");
    }

    default void putLive(ChunkId id, int sizeBytes, PieceChecksums checksums, long nowMillis) {
        String statement = "INSERT OR REPLACE INTO chunks(id, size, state, created_at, verified_at, crc)"
                + " VALUES (?1, ?2, 'LIVE', ?3, ?3, ?4)";
        tables().digests()
                .changeCounted(id, () -> sql().update(statement, id, sizeBytes, nowMillis, checksums.encoded()));
        updateUnreferencedSince(id, nowMillis);
    }

    /** Changes TRASH to LIVE. False if the chunk is not in the trash. */
    default boolean restore(ChunkId id, long nowMillis) {
        boolean back = changeState(id, State.TRASH, State.LIVE);
        updateUnreferencedSince(id, nowMillis);
        return back;
    }

    default void updateUnreferencedSince(ChunkId id, long nowMillis) {
        sql().update("UPDATE chunks SET unreferenced_since = 0 WHERE id = ?", id);
        sql().update("UPDATE chunks SET unreferenced_since = ? WHERE id = ?" + HAS_NO_REFERENCE, nowMillis, id);
    }

    @Override
    default List<ChunkRow> unreferenced(long untilMillis, @Nullable ChunkId cursor, int limit) {
        String query = SELECT + BY_INDEX + "unreferenced_since <= ? AND id > ? ORDER BY id LIMIT ?";
        return sql().list(query, ChunkTable::fromRow, untilMillis, above(cursor), limit);
    }

    @Override
    default OptionalLong unreferencedSince(ChunkId id) {
        return sql().first("SELECT unreferenced_since FROM chunks " + UNREFERENCED + "id = ?", row -> row.int64(1), id)
                .map(OptionalLong::of)
                .orElseGet(OptionalLong::empty);
    }

    @Override
    default Store.Space space() {
        CompressionTable compression = new CompressionTable(sql());
        return new Store.Space(
                sql().number("SELECT sum(size) FROM chunks WHERE state = 'TRASH'")
                        - compression.savedUnreferenced(State.TRASH),
                sql().number("SELECT sum(size) FROM chunks " + BY_INDEX + "state = 'LIVE'")
                        - compression.savedUnreferenced(State.LIVE));
    }

    /** See {@link Store#reconcile}. */
    default Set<ChunkId> liveChunksIn(int slice) {
        int cells = DigestCell.PARTITIONS * DigestCell.PER_PARTITION / Store.SLICES;
        byte[] from = DigestTable.firstBytes(slice * cells);
        byte[] end = DigestTable.firstBytes((slice + 1) * cells);
        return sql().list(SELECT + "WHERE id >= ? AND id < ?", ChunkTable::fromRow, from, end).stream()
                .filter(row -> row.state() == State.LIVE)
                .map(ChunkRow::id)
                .collect(Collectors.toSet());
    }

    @Override
    default long verifiedMillis(ChunkId id) {
        return sql().number("SELECT verified_at FROM chunks WHERE id = ?", id);
    }

    default int setVerified(ChunkId id, long nowMillis) {
        return sql().update("UPDATE chunks SET verified_at = ? WHERE id = ? AND state = ?", nowMillis, id, State.LIVE);
    }

    /** Changes LIVE to QUARANTINE. False if the chunk is not live. */
    default boolean quarantine(ChunkId id) {
        return changeState(id, State.LIVE, State.QUARANTINE);
    }

    private boolean changeState(ChunkId id, State from, State to) {
        String statement = "UPDATE chunks SET state = ? WHERE id = ? AND state = ?";
        return tables().digests().changeCounted(id, () -> sql().update(statement, to, id, from)) == 1;
    }

    /** Changes every LIVE chunk to QUARANTINE and returns their number. */
    default int quarantineAll() {
        int changed = sql().update("UPDATE chunks SET state = ? WHERE state = ?", State.QUARANTINE, State.LIVE);
        tables().digests().recountAllReferences();
        return changed;
    }

    /** Changes LIVE to TRASH. False if the chunk is not live or has a reference. */
    default boolean trash(ChunkId id, long nowMillis) {
        String statement = "UPDATE chunks SET state = 'TRASH', trashed_at = ? WHERE id = ? AND state = 'LIVE'";
        return sql().update(statement + HAS_NO_REFERENCE, nowMillis, id) == 1;
    }

    /** Chunks that went to the trash at this time or before, the latest first. */
    default List<ChunkId> trashed(long untilMillis, int limit) {
        String query =
                "SELECT id FROM chunks INDEXED BY chunks_trashed" + TRASHED + " ORDER BY trashed_at DESC LIMIT ?";
        return sql().list(query, row -> row.chunk(1), untilMillis, limit);
    }

    default boolean isTrashed(ChunkId id, long untilMillis) {
        return sql().number("SELECT count(*) FROM chunks" + TRASHED + " AND id = ?", untilMillis, id) == 1;
    }

    /** Gives a time to the trash of releases that recorded none. */
    default int dateOldTrash(long nowMillis) {
        return sql().update("UPDATE chunks INDEXED BY chunks_trashed SET trashed_at = ?" + TRASHED, nowMillis, 0);
    }

    /** Removes the row of a quarantined chunk without a reference. Its file stays for inspection. */
    default boolean removeQuarantined(ChunkId id) {
        String statement = "DELETE FROM chunks WHERE id = ? AND state = ?" + HAS_NO_REFERENCE;
        return sql().update(statement, id, State.QUARANTINE) == 1;
    }

    default boolean removeTrashed(ChunkId id, long untilMillis) {
        return sql().update("DELETE FROM chunks" + TRASHED + " AND id = ?", untilMillis, id) == 1;
    }

    private static StoredChunk withChecksums(SqlRow row) throws SQLException {
        return new StoredChunk(fromRow(row), new PieceChecksums(row.bytes(4)));
    }

    private static ChunkRow fromRow(SqlRow row) throws SQLException {
        return new ChunkRow(row.chunk(1), row.int32(2), row.constant(3, State.class));
    }
}
