package io.keplerfs.backend.disk.tables;

import com.google.common.primitives.Bytes;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.spi.RegisterRow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Finds the registers of a {@link RegisterRange} in the table {@code files}, by walking the index {@code
 * files_live}, or {@code files_hidden} for the {@linkplain RegisterRow#hidden hidden} ones. The index has all that a listing shows, in the column {@code listed}:
 *
 * <pre>
 * ballot accepted | begin of the value | u32 CRC-32C of the key and these two, xor the shard
 * </pre>
 *
 * <p>If that column is empty or damaged, the listing reads the register. Parameters of every statement:
 *
 * <pre>
 * ?1 bucket
 * ?2 the key to begin at or above
 * ?3 above every key with the prefix
 * ?4 one byte for each shard, 1 if the range has it, and then a zero
 * ?5 limit
 * ?6 first byte where the delimiter may begin, counted from 1
 * ?7 the delimiter
 * ?8 number of its bytes
 * </pre>
 */
final class RegisterListing {
    static final RegisterListing VISIBLE = new RegisterListing("files_live", "listed_bytes > 0");
    private static final RegisterListing HIDDEN = new RegisterListing("files_hidden", "listed_bytes < 0");

    private static final String BELOW_END_BY_KEY = " AND key < CAST(?3 AS TEXT) ORDER BY key LIMIT ";

    /** With a bare parameter as its limit, SQLite compiles a statement again for each run. */
    private static final String LIMIT = "?5 + 0";

    /** SQLite finds the first gap only once. So a range with all shards needs no function call for each row. */
    private static final String IN_SHARDS = "(shard + 1 < instr(?4, x'00') OR substr(?4, shard + 1, 1) = x'01')";

    /** As bytes, because SQLite counts characters in text and ends it at U+0000. */
    private static final String BYTES = "CAST(found.key AS BLOB)";

    private static final String DELIMITER_AT = "instr(substr(" + BYTES + ", ?6), ?7)";
    /** UTF-8 never has the byte 0xFF. So a common prefix followed by it is above every key with that prefix. */
    private static final String BEYOND = "CASE " + DELIMITER_AT + " WHEN 0 THEN found.key ELSE CAST(substr(" + BYTES
            + ", 1, ?6 + " + DELIMITER_AT + " + ?8 - 2) || x'ff' AS TEXT) END";

    private static final int BALLOT_BYTES = 24;
    private static final int MAX_COLUMN_BYTES = 4096;

    private final String index;
    private final String inIndex;
    private final String listFrom;
    private final String listAbove;
    private final String foldedFrom;
    private final String foldedAbove;

    private RegisterListing(String index, String inIndex) {
        this.index = index;
        this.inIndex = inIndex;
        this.listFrom = plain("key >= ?2");
        this.listAbove = plain("key > ?2");
        this.foldedFrom = folded("key >= ?2");
        this.foldedAbove = folded("key > ?2");
    }

    /** Names the index, because SQLite may otherwise scan the whole table with every tombstone in it. */
    private String from(String begin) {
        return " FROM files INDEXED BY " + index + " WHERE bucket = ?1 AND " + inIndex + " AND " + IN_SHARDS + " AND "
                + begin + BELOW_END_BY_KEY;
    }

    private String plain(String begin) {
        return "SELECT shard, key, listed" + from(begin) + LIMIT;
    }

    /**
     * Seeks from each entry of the listing to the next, however many keys a folder has. The queue of the recursion never has
     * more than one row, so the entries come in order.
     */
    private String folded(String begin) {
        return "WITH RECURSIVE found(key) AS (SELECT (SELECT key" + from(begin) + "1)"
                + " UNION ALL SELECT (SELECT key" + from("key > " + BEYOND) + "1)"
                + " FROM found WHERE found.key IS NOT NULL LIMIT " + LIMIT + ")"
                + " SELECT named.shard, named.key, named.listed"
                + " FROM found CROSS JOIN files AS named INDEXED BY " + index
                + " WHERE named.bucket = ?1 AND named.key = found.key AND named." + inIndex
                + " AND substr(?4, named.shard + 1, 1) = x'01'";
    }

    /** The column {@code listed_bytes} of a register. Its sign chooses the index. */
    static int listedBytes(RegisterRow row) {
        return row.hidden() ? -row.listedBytes() : row.listedBytes();
    }

    /** The column {@code listed} of a register. A long one would make the index slow for all, unless it spares reading far more. */
    static byte[] column(RegisterRow row) {
        int worthIt = Math.min(MAX_COLUMN_BYTES, row.value().length / 16);
        if (!row.live() || row.listedBytes() > Math.max(RegisterTable.MAX_VALUE_IN_ROW, worthIt)) {
            return new byte[0];
        }
        ByteBuffer listed = ByteBuffer.allocate(BALLOT_BYTES + row.listedBytes() + Integer.BYTES)
                .put(new WireWriter().ballot(row.accepted()).toBuffer())
                .put(row.value(), 0, row.listedBytes());
        byte[] key = row.key().key().getBytes(StandardCharsets.UTF_8);
        return listed.putInt(checksum(key, row.key().shard(), listed.array())).array();
    }

    private static int checksum(byte[] key, int shard, byte[] listed) {
        CRC32C crc = new CRC32C();
        crc.update(key);
        crc.update(listed, 0, listed.length - Integer.BYTES);
        return (int) crc.getValue() ^ shard;
    }

    /** Reads the column {@code listed}. Empty if that is empty or damaged. */
    static Optional<RegisterRow> fromColumn(RegisterKey key, byte[] listed) {
        return fromColumn(key, key.key().getBytes(StandardCharsets.UTF_8), listed);
    }

    private static Optional<RegisterRow> fromColumn(RegisterKey key, byte[] name, byte[] listed) {
        int end = listed.length - Integer.BYTES;
        return end > BALLOT_BYTES && ByteBuffer.wrap(listed).getInt(end) == checksum(name, key.shard(), listed)
                ? Optional.of(RegisterRow.listed(
                        key, new WireReader(listed).ballot(), Arrays.copyOfRange(listed, BALLOT_BYTES, end)))
                : Optional.empty();
    }

    private static RegisterRow fromRow(SqlRow row, RegisterTable table, RegisterRange range) throws SQLException {
        byte[] name = row.bytes(2);
        RegisterKey key = new RegisterKey(range.bucket(), row.int32(1), new String(name, StandardCharsets.UTF_8));
        if (range.fold().of(key.key()).isPresent()) {
            return RegisterRow.folded(key);
        }
        Optional<RegisterRow> listed = fromColumn(key, name, row.bytes(3));
        if (listed.isPresent()) {
            return listed.get();
        }
        RegisterRow whole = table.find(key).row();
        if (!whole.live()) {
            throw RegisterTable.damaged(key);
        }
        return range.shown(whole);
    }

    /** Merges the two indexes. The first entries of the range are among the first entries of each. */
    static List<RegisterRow> all(RegisterTable table, RegisterRange range) {
        List<RegisterRow> visible = VISIBLE.of(table, range);
        List<RegisterRow> hidden = HIDDEN.of(table, range);
        if (hidden.isEmpty()) {
            return visible;
        }
        Set<String> folders = new HashSet<>();
        return Stream.concat(visible.stream(), hidden.stream())
                .sorted((a, b) -> RegisterKey.compareKeys(a.key().key(), b.key().key()))
                .filter(row ->
                        range.fold().of(row.key().key()).map(folders::add).orElse(true))
                .limit(range.limit())
                .toList();
    }

    /** Scans up to the first folder, and seeks from there on. A seek costs several times as much as a step of a scan. */
    List<RegisterRow> of(RegisterTable table, RegisterRange range) {
        SqlConnection sql = table.sql();
        SqlConnection.RowMapper<RegisterRow> shown = row -> fromRow(row, table, range);
        String prefix = range.fold().prefix();
        String after = range.after();
        // One lower bound, not two: SQLite would seek to the first and skip row by row to the second.
        boolean fromPrefix = after == null || RegisterKey.compareKeys(after, prefix) < 0;
        String begin = fromPrefix ? prefix : String.valueOf(after);
        byte[] utf8 = prefix.getBytes(StandardCharsets.UTF_8);
        byte[] aboveAll = Bytes.concat(utf8, new byte[] {(byte) 0xff});
        byte[] shards = map(range.shards());
        Predicate<RegisterRow> isFolder =
                row -> range.fold().of(row.key().key()).isPresent();
        List<RegisterRow> rows = sql.listUntil(
                fromPrefix ? listFrom : listAbove,
                shown,
                isFolder,
                range.bucket(),
                begin,
                aboveAll,
                shards,
                range.limit());
        if (!rows.isEmpty() && isFolder.test(rows.get(rows.size() - 1))) {
            rows.remove(rows.size() - 1);
            String last =
                    rows.isEmpty() ? begin : rows.get(rows.size() - 1).key().key();
            byte[] delimiter = range.fold().delimiter().getBytes(StandardCharsets.UTF_8);
            rows.addAll(sql.list(
                    rows.isEmpty() && fromPrefix ? foldedFrom : foldedAbove,
                    shown,
                    range.bucket(),
                    last,
                    aboveAll,
                    shards,
                    range.limit() - rows.size(),
                    utf8.length + 1,
                    delimiter,
                    delimiter.length));
        }
        return rows;
    }

    private static byte[] map(Collection<Integer> shards) {
        byte[] map = new byte[shards.isEmpty() ? 1 : Collections.max(shards) + 2];
        for (int shard : shards) {
            map[shard] = 1;
        }
        return map;
    }
}
