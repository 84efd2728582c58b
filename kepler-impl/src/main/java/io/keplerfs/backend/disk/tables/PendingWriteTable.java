package io.keplerfs.backend.disk.tables;

import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRange;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps fast writes that are not delivered yet, in the table {@code intents}. Queries leave out a row that does not match its
 * checksum, because its delivery would replace a good version on all owners.
 */
public final class PendingWriteTable {
    private static final Logger log = LoggerFactory.getLogger(PendingWriteTable.class);

    private static final String COLUMNS =
            "bucket, shard, key, id, ballot_time, ballot_node, value, checksum, log_position, log_bytes";
    public static final String THIS_WRITE = RegisterTable.THIS_KEY + " AND id = ?4";
    private static final String SELECT = "SELECT " + COLUMNS + " FROM intents ";
    private static final String KEYS = "SELECT DISTINCT bucket, shard, key FROM intents WHERE ";
    private static final String ORDER = " ORDER BY bucket, shard, key, ballot_time, ballot_node, id";

    private final SqlConnection sql;
    private final LoggedValues values;
    private final Set<VersionId> reported = new HashSet<>();

    /** Rows of schemas up to 10 have an empty checksum. */
    public record Stored(PendingWriteRow write, byte[] checksum, LogSpan span) {
        public boolean isWhole() {
            return checksum.length == 0 || Arrays.equals(checksum, checksumOf(write));
        }

        /** The damage is in the write or in its checksum, so the other one still matches. */
        public boolean isRowOf(PendingWriteRow original) {
            return Arrays.equals(checksum, checksumOf(original))
                    || Arrays.equals(checksumOf(write), checksumOf(original));
        }
    }

    PendingWriteTable(SqlConnection sql, LoggedValues values) {
        this.values = values;
        this.sql = sql;
    }

    List<PendingWriteRow> of(RegisterKey key) {
        return whole(RegisterTable.THIS_KEY, key);
    }

    boolean isEmpty() {
        return !sql.exists("SELECT 1 FROM intents LIMIT 1");
    }

    List<PendingWriteRow> all(@Nullable String bucket) {
        return bucket == null ? whole("") : whole("WHERE bucket = ?", bucket);
    }

    /** Damaged rows count too. */
    List<RegisterKey> keysAfter(@Nullable RegisterKey cursor, int limit) {
        String query = KEYS + "(bucket, shard, key) > (?, ?, ?) ORDER BY bucket, shard, key LIMIT ?";
        return sql.list(query, row -> row.register(1), cursor == null ? new RegisterKey("", 0, "") : cursor, limit);
    }

    /**
     * Asks each shard that has any for one key more than the limit, because the first one may be that of the cursor. Once the page is
     * full, only keys below its end are read. Damaged rows count too.
     */
    List<RegisterKey> keys(RegisterRange range) {
        String from = KEYS + "bucket = ? AND shard = ? AND key >= ?";
        String first = " ORDER BY key LIMIT ?";
        long most = range.limit() + 1L;
        List<RegisterKey> page = List.of();
        for (int shard = shardAbove(range, -1); shard >= 0; shard = shardAbove(range, shard)) {
            RegisterKey begin = new RegisterKey(range.bucket(), shard, range.begin());
            List<RegisterKey> more = page.isEmpty() || page.size() < range.limit()
                    ? sql.list(from + first, row -> row.register(1), begin, most)
                    : sql.list(
                            from + " AND key < ?" + first,
                            row -> row.register(1),
                            begin,
                            page.get(page.size() - 1).key(),
                            most);
            page = more.isEmpty() ? page : range.firstOf(Stream.concat(page.stream(), more.stream()));
        }
        return page;
    }

    /** -1 if there is none. */
    private int shardAbove(RegisterRange range, int shard) {
        String query = "SELECT shard FROM intents WHERE bucket = ? AND shard > ? ORDER BY shard LIMIT 1";
        return sql.first(query, row -> row.int32(1), range.bucket(), shard).orElse(-1);
    }

    private List<PendingWriteRow> whole(String condition, Object... parameters) {
        List<PendingWriteRow> whole = new ArrayList<>();
        for (Stored row : sql.list(SELECT + condition + ORDER, PendingWriteTable::fromRow, parameters)) {
            if (row.isWhole()) {
                whole.add(row.write());
            } else if (reported.add(row.write().id())) {
                log.error(
                        "a fast write of {} is damaged and is not delivered. Check the disk. A restart restores the write from the commit log",
                        row.write().key());
            }
        }
        return whole;
    }

    /** The rows that are damaged, or that the log lacks. */
    public List<Stored> faulty() {
        return sql
                .list(SELECT + "WHERE length(id) = 16 AND length(ballot_node) = 16", PendingWriteTable::fromRow)
                .stream()
                .filter(row -> !row.isWhole() || !values.isWhole(row.span()))
                .toList();
    }

    /** Does nothing if the row was delivered, replaced or moved meanwhile. */
    public void replace(Stored faulty, PendingWriteRow original) {
        PendingWriteRow write = faulty.write();
        if (span(write.key(), write.id()).equals(Optional.of(faulty.span()))) {
            remove(write.key(), write.id());
            put(original);
        }
    }

    void put(PendingWriteRow write) {
        RegisterKey key = write.key();
        LogSpan span = values.append(
                new LogEntry.Fast(key, write.id(), write.ballot(), write.value()),
                span(key, write.id()).orElse(LogSpan.NONE));
        String put = "INSERT OR REPLACE INTO intents(" + COLUMNS + ") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";
        sql.update(
                put, key, write.id(), write.ballot(), write.value(), checksumOf(write), span.position(), span.bytes());
    }

    /** Appends the write to the log once more, if its row still points to this place. */
    public void move(LogEntry.Fast write, LogSpan from) {
        RegisterKey key = write.key();
        if (span(key, write.id()).equals(Optional.of(from))) {
            long to = values.append(write, from).position();
            sql.update("UPDATE intents SET log_position = ?5" + THIS_WRITE, key, write.id(), to);
        }
    }

    /** Returns whether there was a row. */
    boolean remove(RegisterKey key, VersionId id) {
        Optional<LogSpan> found = span(key, id);
        found.ifPresent(span -> {
            sql.update("DELETE FROM intents" + THIS_WRITE, key, id);
            values.release(key, span);
        });
        return found.isPresent();
    }

    private Optional<LogSpan> span(RegisterKey key, VersionId id) {
        String query = "SELECT log_position, log_bytes FROM intents" + THIS_WRITE;
        return sql.first(query, row -> row.span(1), key, id);
    }

    /** Length and CRC-32C of the body of its log entry. */
    private static byte[] checksumOf(PendingWriteRow write) {
        ByteBuffer head = new LogEntry.Fast(write.key(), write.id(), write.ballot(), new byte[0]).head();
        ByteBuffer checksum = ByteBuffer.allocate(2 * Integer.BYTES).putInt(head.remaining() + write.value().length);
        CRC32C crc = new CRC32C();
        crc.update(head);
        crc.update(write.value());
        return checksum.putInt((int) crc.getValue()).array();
    }

    private static Stored fromRow(SqlRow row) throws SQLException {
        PendingWriteRow write = new PendingWriteRow(row.register(1), row.version(4), row.ballot(5), row.bytes(7));
        return new Stored(write, row.bytes(8), row.span(9));
    }
}
