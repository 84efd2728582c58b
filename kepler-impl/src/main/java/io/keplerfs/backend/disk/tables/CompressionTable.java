package io.keplerfs.backend.disk.tables;

import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * The column {@code chunks.saved} and its sums in {@code compression_totals}. The column says by how many bytes the file is
 * shorter than the chunk. It is -1 until compression has examined the chunk, and again when the chunk is written anew. Readers
 * of chunks never ask it.
 */
public record CompressionTable(SqlConnection sql) {
    /** The condition of the partial index {@code chunks_pending}, word for word. */
    private static final String PENDING = "saved < 0 AND state = 'LIVE'";

    /** The same for {@code chunks_garbage_saved}. */
    private static final String GARBAGE = "saved > 0 AND unreferenced_since > 0";

    private static final String TOTALS =
            "UPDATE compression_totals SET (examined, examined_bytes, compressed, compressed_bytes, saved_bytes) = ";

    /**
     * This is no step of the {@link Schema}, because it was added without a new version of it. So a database of any version may
     * lack the table.
     */
    private static final List<String> CREATE = List.of(
            "ALTER TABLE chunks ADD COLUMN saved INTEGER NOT NULL DEFAULT -1",
            "CREATE INDEX chunks_pending ON chunks(created_at) WHERE " + PENDING,
            "CREATE INDEX chunks_garbage_saved ON chunks(state, saved, unreferenced_since) WHERE " + GARBAGE,
            """
            CREATE TABLE compression_totals(examined INTEGER NOT NULL, examined_bytes INTEGER NOT NULL,
              compressed INTEGER NOT NULL, compressed_bytes INTEGER NOT NULL, saved_bytes INTEGER NOT NULL)""",
            "INSERT INTO compression_totals VALUES (0, 0, 0, 0, 0)",
            // INSERT OR REPLACE runs no trigger for the row that it replaces.
            """
            CREATE TRIGGER examined_replaced BEFORE INSERT ON chunks BEGIN
              UPDATE chunks SET saved = -1 WHERE id = new.id AND saved >= 0;
            END""",
            "CREATE TRIGGER examined_added AFTER UPDATE OF state, size, saved ON chunks" + counting("new", "+"),
            "CREATE TRIGGER examined_changed AFTER UPDATE OF state, size, saved ON chunks" + counting("old", "-"),
            "CREATE TRIGGER examined_removed AFTER DELETE ON chunks" + counting("old", "-"));

    private static String counting(String row, String sign) {
        return (" WHEN ROW.saved >= 0 AND ROW.state = 'LIVE' BEGIN " + TOTALS
                        + "(examined SIGN 1, examined_bytes SIGN ROW.size, compressed SIGN (ROW.saved > 0),"
                        + " compressed_bytes SIGN (ROW.saved > 0) * ROW.size, saved_bytes SIGN ROW.saved); END")
                .replace("ROW", row)
                .replace("SIGN", sign);
    }

    public boolean exists() {
        return sql.number("SELECT count(*) FROM sqlite_master WHERE name = 'compression_totals'") == 1;
    }

    public void createIfMissing() throws SQLException {
        if (!exists()) {
            for (String statement : CREATE) {
                sql.run(statement);
            }
        }
    }

    /** Live chunks that were stored at this time or before and not examined, the oldest first. */
    public List<ChunkId> pending(long untilMillis, int limit) {
        String query = "SELECT id FROM chunks INDEXED BY chunks_pending WHERE " + PENDING
                + " AND created_at <= ? ORDER BY created_at LIMIT ?";
        return sql.list(query, row -> row.chunk(1), untilMillis, limit);
    }

    public Optional<Integer> sizeIfPending(ChunkId id) {
        return sql.first("SELECT size FROM chunks WHERE id = ? AND " + PENDING, row -> row.int32(1), id);
    }

    public int setSaved(ChunkId id, int savedBytes) {
        return sql.update("UPDATE chunks SET saved = ? WHERE id = ?", savedBytes, id);
    }

    /** The bytes saved by the chunks in this state that have no reference. Scans an index. */
    long savedUnreferenced(ChunkRow.State state) {
        String query = "SELECT sum(saved) FROM chunks INDEXED BY chunks_garbage_saved WHERE state = ? AND " + GARBAGE;
        return sql.number(query, state);
    }

    public Store.Compression totals() {
        return sql.first(
                        "SELECT examined, examined_bytes, compressed, compressed_bytes, saved_bytes FROM compression_totals",
                        row -> new Store.Compression(
                                row.int64(1), row.int64(2), row.int64(3), row.int64(4), row.int64(5)))
                .orElse(Store.Compression.NONE);
    }

    /** Only damaged rows make this necessary. It logs no statement while nothing was examined. */
    void recount() {
        sql.update(TOTALS + "(SELECT count(*), coalesce(sum(size), 0), coalesce(sum(saved > 0), 0),"
                + " coalesce(sum((saved > 0) * size), 0), coalesce(sum(saved), 0)"
                + " FROM chunks WHERE saved >= 0 AND state = 'LIVE') WHERE examined <> 0");
    }
}
