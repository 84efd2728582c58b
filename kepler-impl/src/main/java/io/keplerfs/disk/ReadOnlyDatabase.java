package io.keplerfs.disk;

import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.wire.MalformedMessageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteJDBCLoader;

/** Reads a {@code meta.db}, or a backup of one, of any schema up to this release's. It never writes. */
final class ReadOnlyDatabase implements Closeable {
    private static final Logger log = LoggerFactory.getLogger(ReadOnlyDatabase.class);

    private static final String KEY = "bucket, shard, key";
    private static final String ACCEPTED =
            "SELECT " + KEY + ", accepted_time, accepted_node FROM files WHERE length(value) > 0";

    private static final String BACKWARDS = " ORDER BY bucket DESC, shard DESC, key DESC";

    private final Path file;
    private final SqlConnection sql;
    private final OpenSegments segments;
    private final Set<String> columns;

    private ReadOnlyDatabase(Path file, SqlConnection sql) {
        this.file = file;
        this.sql = sql;
        this.segments = new OpenSegments(file.resolveSibling(CommitLog.DIRECTORY));
        this.columns = Set.copyOf(sql.list("SELECT name FROM pragma_table_info('files')", row -> row.text(1)));
    }

    private boolean pointsIntoLog() {
        return columns.contains("log_position");
    }

    static ReadOnlyDatabase open(Path file) throws IOException {
        try {
            SQLiteJDBCLoader.initialize();
            SqlConnection sql = MetadataDatabase.connectToRead(file.toAbsolutePath());
            try {
                Schema.refuseNewer(sql);
                // Finds out at once whether the file is such a database.
                sql.number("SELECT count(*) FROM (SELECT 1 FROM files LIMIT 1)");
                return new ReadOnlyDatabase(file, sql);
            } catch (IOException | RuntimeException failed) {
                sql.close();
                throw failed;
            }
        } catch (IOException refused) {
            throw refused;
        } catch (Exception damaged) {
            throw new IOException(file + " cannot be read as a meta.db: " + damaged.getMessage(), damaged);
        }
    }

    /**
     * Visits every register with a value. If a damaged page ends the scan, a second one starts from the other end, so some
     * registers may come twice.
     *
     * @throws IOException if some may be missing
     */
    void registers(BiConsumer<RegisterKey, Ballot> visitor) throws IOException {
        String accepted = ACCEPTED + (pointsIntoLog() ? " OR log_position <> 0" : "");
        SqlConnection.RowVisitor rows = row -> visitor.accept(row.register(1), row.ballot(4));
        try {
            all(accepted + " ORDER BY " + (pointsIntoLog() ? "id" : KEY), rows);
        } catch (IOException damaged) {
            all(accepted + (pointsIntoLog() ? " ORDER BY id DESC" : BACKWARDS), rows);
            throw damaged;
        }
    }

    /** @throws IOException if some may be missing */
    void fastWrites(BiConsumer<OfflineDirectory.FastWrite, Ballot> visitor) throws IOException {
        all(
                "SELECT " + KEY + ", id, ballot_time, ballot_node FROM intents",
                row -> visitor.accept(new OfflineDirectory.FastWrite(row.register(1), row.version(4)), row.ballot(5)));
    }

    /** Visits all rows and skips damaged ones. In one query, because a damaged key would be a wrong cursor. */
    private void all(String query, SqlConnection.RowVisitor visitor) throws IOException {
        List<Exception> damagedRows = new ArrayList<>();
        try {
            sql.forEach(query, row -> {
                try {
                    visitor.visit(row);
                } catch (SQLException | IllegalArgumentException damaged) {
                    damagedRows.add(damaged);
                }
            });
        } catch (MetadataException damaged) {
            sql.forgetFailure();
            throw new IOException(file + " cannot be read to its end: " + damaged.getMessage(), damaged);
        }
        if (!damagedRows.isEmpty()) {
            throw new IOException(file + " has " + damagedRows.size() + " damaged rows", damagedRows.get(0));
        }
    }

    /** Checks every page for damage. */
    boolean isWhole() {
        try {
            return sql.first("PRAGMA quick_check(1)", row -> row.text(1))
                    .filter("ok"::equals)
                    .isPresent();
        } catch (MetadataException damaged) {
            log.debug("check of {}", file, damaged);
            sql.forgetFailure();
            return false;
        }
    }

    /** A setting of one long, 0 if there is none. */
    long number(String setting) throws IOException {
        try {
            return new SettingTable(sql).number(setting);
        } catch (MetadataException | MalformedMessageException damaged) {
            sql.forgetFailure();
            throw new IOException(file + " is damaged: " + damaged.getMessage(), damaged);
        }
    }

    /** Throws the reason why no node can start with this database and the log in this directory, if there is one. */
    void checkStart(Path root) throws IOException {
        long position = MetadataDatabase.position(sql, root);
        if (position > 0) {
            LogReplay.check(root, position, Schema.refuseNewer(sql));
        }
    }

    byte[] value(RegisterKey key) throws IOException {
        String before = RegisterTable.OF_EVERY_SCHEMA
                + (columns.contains("checksum") ? ", live * length(value), checksum, 0, 0" : ", 0, NULL, 0, 0");
        String query =
                "SELECT " + (pointsIntoLog() ? RegisterTable.COLUMNS : before) + " FROM files" + RegisterTable.THIS_KEY;
        RegisterTable table = Tables.over(sql, segments).registers();
        return valueOf(query, row -> table.fromRow(row).value(), key.bucket(), key.shard(), key.key());
    }

    byte[] value(OfflineDirectory.FastWrite write) throws IOException {
        RegisterKey key = write.key();
        return valueOf(
                "SELECT value FROM intents WHERE bucket = ? AND shard = ? AND key = ? AND id = ?",
                row -> row.bytes(1),
                key.bucket(),
                key.shard(),
                key.key(),
                write.id());
    }

    private byte[] valueOf(String query, SqlConnection.RowMapper<byte[]> value, Object... values) throws IOException {
        try {
            return sql.first(query, value, values)
                    .orElseThrow(() -> new IOException(file + " has changed while it was read"));
        } catch (MetadataException damaged) {
            sql.forgetFailure();
            throw new IOException(file + " is damaged: " + damaged.getMessage(), damaged);
        }
    }

    @Override
    public void close() throws IOException {
        segments.close();
        try {
            sql.close();
        } catch (SQLException failed) {
            throw new IOException(file + " did not close: " + failed.getMessage(), failed);
        }
    }
}
