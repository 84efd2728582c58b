package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.OfflineDirectory.ValueId;
import io.keplerfs.backend.disk.directory.SqlitePath;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.OpenSegments;
import io.keplerfs.backend.disk.tables.MetadataException;
import io.keplerfs.backend.disk.tables.PendingWriteTable;
import io.keplerfs.backend.disk.tables.RegisterTable;
import io.keplerfs.backend.disk.tables.Schema;
import io.keplerfs.backend.disk.tables.SettingTable;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.backend.disk.tables.Tables;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/** Reads a {@code meta.db}, or a backup of one, of any schema up to this release's. It never writes. */
final class ReadOnlyDatabase implements Closeable {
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

    /** Throws what keeps SQLite from opening any database at this path, so that the caller does not take it for damage. */
    static void checkUsable(Path file) throws IOException {
        SqlitePath.refuseTooLong(file.toAbsolutePath());
        SqliteLibrary.load();
    }

    static ReadOnlyDatabase open(Path file) throws IOException {
        checkUsable(file);
        try {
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
     * Visits every register with a value, and every fast write. If a damaged page ends the scan of the registers, a second one
     * starts from the other end, so some may come twice.
     *
     * @return why some may be missing
     */
    List<String> visit(BiConsumer<ValueId, Ballot> visitor) {
        List<String> damage = new ArrayList<>();
        String accepted = ACCEPTED + (pointsIntoLog() ? " OR log_position <> 0" : "");
        SqlConnection.RowVisitor registers = row -> visitor.accept(new ValueId(row.register(1), null), row.ballot(4));
        scan(accepted + " ORDER BY " + (pointsIntoLog() ? "id" : KEY), registers)
                .ifPresent(why -> {
                    String backwards = accepted + (pointsIntoLog() ? " ORDER BY id DESC" : BACKWARDS);
                    damage.add("registers: " + scan(backwards, registers).orElse(why));
                });
        String fastWrites = "SELECT " + KEY + ", id, ballot_time, ballot_node FROM intents";
        scan(fastWrites, row -> visitor.accept(new ValueId(row.register(1), row.version(4)), row.ballot(5)))
                .ifPresent(why -> damage.add("fast writes: " + why));
        return damage;
    }

    /** Whether the node has set registers aside. The first schema has no table for them. */
    boolean hasSetAside() {
        return sql.number("SELECT count(*) FROM pragma_table_info('files_aside')") > 0
                && sql.number("SELECT EXISTS(SELECT 1 FROM files_aside WHERE length(value) > 0)") > 0;
    }

    /**
     * Visits every register with a value that the node has set aside.
     *
     * @return why some may be missing
     */
    Optional<String> visitSetAside(OfflineDirectory.AsideVisitor visitor) {
        String query =
                "SELECT " + KEY + ", accepted_time, accepted_node, memory FROM files_aside WHERE length(value) > 0";
        try {
            return hasSetAside()
                    ? scan(
                            query,
                            row -> visitor.visit(
                                    row.register(1), new OfflineDirectory.Place(row.ballot(4), null, 0), row.bytes(6)))
                    : Optional.empty();
        } catch (MetadataException damaged) {
            return Optional.of(file + " is damaged: " + damaged.getMessage());
        }
    }

    byte[] setAsideValue(RegisterKey key) throws IOException {
        return valueOf("SELECT value FROM files_aside" + RegisterTable.THIS_KEY, row -> row.bytes(1), key);
    }

    /** Skips damaged rows, and returns what is wrong. One query reads all, because a damaged key would be a wrong cursor. */
    private Optional<String> scan(String query, SqlConnection.RowVisitor visitor) {
        List<Exception> skipped = new ArrayList<>();
        try {
            sql.forEach(query, row -> {
                try {
                    visitor.visit(row);
                } catch (SQLException | IllegalArgumentException damaged) {
                    skipped.add(damaged);
                }
            });
        } catch (MetadataException damaged) {
            return Optional.of(file + " cannot be read to its end: " + damaged.getMessage());
        }
        return skipped.isEmpty() ? Optional.empty() : Optional.of(file + " has " + skipped.size() + " damaged rows");
    }

    /** Checks every page for damage. */
    boolean isWhole() {
        return sql.text("PRAGMA quick_check(1)").equals("ok");
    }

    Optional<byte[]> setting(String name) {
        return new SettingTable(sql).find(name);
    }

    /** A setting of one long, 0 if there is none. */
    long number(String setting) {
        return new SettingTable(sql).number(setting);
    }

    /** Throws the reason why no node can start with this database and the log in this directory, if there is one. */
    void checkStart(Path root) throws IOException {
        long position = MetadataDatabase.position(sql, root);
        if (position > 0) {
            LogReplay.check(root, position, Schema.refuseNewer(sql));
        }
    }

    byte[] value(ValueId id) throws IOException {
        if (id.fastWrite() != null) {
            String query = "SELECT value FROM intents" + PendingWriteTable.THIS_WRITE;
            return valueOf(query, row -> row.bytes(1), id.key(), id.fastWrite());
        }

        String before = RegisterTable.OF_EVERY_SCHEMA
                + (columns.contains("checksum") ? ", live * length(value), checksum, 0, 0" : ", 0, NULL, 0, 0");
        String query =
                "SELECT " + (pointsIntoLog() ? RegisterTable.COLUMNS : before) + " FROM files" + RegisterTable.THIS_KEY;
        RegisterTable table = Tables.over(sql, segments).registers();
        return valueOf(query, row -> table.fromRow(row).value(), id.key());
    }

    private byte[] valueOf(String query, SqlConnection.RowMapper<byte[]> value, Object... values) throws IOException {
        try {
            return sql.first(query, value, values)
                    .orElseThrow(() -> new IOException(file + " has changed while it was read"));
        } catch (MetadataException damaged) {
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
