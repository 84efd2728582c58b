package io.keplerfs.disk;

import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.JDBC;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteJDBCLoader;

/** Opens {@code meta.db} in WAL mode and brings its schema up to date. It has one writer and {@value #READERS} readers. */
final class MetadataDatabase {
    /** A look-up takes some 20 µs, so a few connections serve many threads. */
    static final int READERS = 4;

    private static final Logger log = LoggerFactory.getLogger(MetadataDatabase.class);

    /** Setting of a long: number of the last group of transactions that the {@link ManifestJournal} must contain. */
    private static final String JOURNAL = "journal";

    /** Setting of any value in a file of the {@link BackupWriter}. No store opens it, because it lacks later promises. */
    static final String BACKUP = "backup";

    /**
     * System property of the directory where the driver unpacks its native library. The system's temporary directory may be
     * small or shared.
     */
    private static final String UNPACK_DIRECTORY = "org.sqlite.tmpdir";

    /** 40 MB of log between checkpoints. Measured to be half again as fast as SQLite's default of 1,000 pages. */
    private static final int CHECKPOINT_PAGES = 10_000;

    private static final int PAGE_BYTES = 4 * 1024;
    private static final int LOG_KEPT_BYTES = 64 * 1024 * 1024;
    /** A query fails when the log has grown by so many times its usual size meanwhile: 256 MiB, or an eighth of a small disk. */
    private static final int LOG_GROWTH_PER_READ = 4;

    private static final int WRITER_CACHE_KIB = 16 * 1024;
    private static final int READER_CACHE_KIB = 4 * 1024;

    /** An operator's {@code sqlite3} shell may hold the lock for a moment. */
    private static final int BUSY_MILLIS = 10_000;

    private final SqlConnection writing;
    private final GroupCommit writer;
    private final ReadConnectionPool readers;
    private final ManifestJournal journal;
    private final LongAdder damagedRows;

    private MetadataDatabase(
            SqlConnection writing,
            GroupCommit writer,
            ReadConnectionPool readers,
            ManifestJournal journal,
            LongAdder damagedRows) {
        this.damagedRows = damagedRows;
        this.journal = journal;
        this.writing = writing;
        this.writer = writer;
        this.readers = readers;
    }

    static MetadataDatabase open(DataDirectory directory, DiskOptions options, Disk disk, FailureLatch failure)
            throws IOException {
        List<SqlConnection> opened = new ArrayList<>();
        try {
            unpackDriver(directory.temporary());
            // SQLite gives its log the same permissions as the database.
            PrivateFiles.create(directory.database());
            SqlConnection writing = connect(directory.database(), WRITER_CACHE_KIB);
            opened.add(writing);
            // FULL fsyncs the log at every commit. NORMAL would lose the last commits in a power cut.
            pragma(writing, "synchronous = " + (options.fsync() ? "FULL" : "OFF"));
            long reserve = Store.Usage.reserveBytes(disk.totalBytes(directory.root()));
            // The log must fit into the space reserved for it, also on a small disk.
            pragma(writing, "wal_autocheckpoint = " + Math.min(CHECKPOINT_PAGES, reserve / 2 / PAGE_BYTES + 1));
            pragma(writing, "journal_size_limit = " + Math.min(LOG_KEPT_BYTES, reserve));
            Schema.bringUpToDate(writing);
            refuseBackup(directory, Tables.over(writing));
            // Makes the names of meta.db and its log durable. SQLite keeps both until the last connection closes.
            disk.forceDirectory(directory.root());
            for (int i = 0; i < READERS; i++) {
                SqlConnection reading = connect(directory.database(), READER_CACHE_KIB);
                opened.add(reading);
                pragma(reading, "query_only = ON");
            }
            ManifestJournal journal = openJournal(directory, disk, Tables.over(writing));
            LongAdder damagedRows = new LongAdder();
            ReadConnectionPool readers = new ReadConnectionPool(
                    opened.subList(1, opened.size()),
                    Path.of(directory.database() + "-wal"),
                    LOG_GROWTH_PER_READ * Math.min(LOG_KEPT_BYTES, reserve),
                    damagedRows);
            GroupCommit writer = new GroupCommit(
                    writing, options, disk, journal, failure, directory::missing, damagedRows, readers::committed);
            MetadataDatabase metadata = new MetadataDatabase(writing, writer, readers, journal, damagedRows);
            writer.start();
            journal.start(options, metadata.committed());
            return metadata;
        } catch (SQLException | MetadataException failed) {
            closeQuietly(opened);
            throw new IOException(
                    directory.database() + " cannot be opened: " + failed.getMessage()
                            + ". Check the disk. If the file is damaged for good, make the directory a new member:"
                            + " kepler rebuild --from-peers " + directory.root(),
                    failed);
        } catch (IOException failed) {
            closeQuietly(opened);
            throw failed;
        }
    }

    private static void refuseBackup(DataDirectory directory, Tables tables) throws IOException {
        if (tables.settings().find(BACKUP).isPresent()) {
            throw new IOException("meta.db in " + directory.root()
                    + " is a backup: it lacks later promises, and the node would break them."
                    + " Restore the newer meta.db, " + orReset(directory));
        }
    }

    private static String orReset(DataDirectory directory) {
        return "or make the directory a new member that keeps its chunks: kepler rebuild --from-peers "
                + directory.root();
    }

    private static ManifestJournal openJournal(DataDirectory directory, Disk disk, Tables tables) throws IOException {
        Optional<Long> sequence = sequence(tables);
        if (sequence.orElse(0L) > 0 && !Files.isDirectory(directory.manifests())) {
            throw new IOException(directory.manifests()
                    + " is missing. Without it meta.db may be an older copy, with which the"
                    + " node would break its promises. Restore that directory, " + orReset(directory));
        }
        if (!Files.isDirectory(directory.manifests())) {
            disk.createDirectory(directory.manifests());
            disk.forceDirectory(directory.root());
        }
        tables.pendingWrites().restoreDamaged(directory.manifests());
        boolean unknown = sequence.isEmpty()
                && (!tables.registers().isEmpty()
                        || !tables.pendingWrites().all(null).isEmpty());
        return ManifestJournal.open(directory, disk, ManifestJournal.Limits.USUAL, sequence.orElse(0L), unknown);
    }

    static Optional<Long> sequence(Tables tables) {
        return tables.settings().find(JOURNAL).map(bytes -> new WireReader(bytes).int64());
    }

    static void numberGroup(Tables tables, long sequence) {
        tables.settings().put(JOURNAL, new WireWriter().int64(sequence).toBytes());
    }

    private ManifestJournal.CommittedRows committed() {
        return new ManifestJournal.CommittedRows() {
            @Override
            public List<RegisterRow> registersAfter(@Nullable RegisterKey cursor, int limit) throws IOException {
                return read(snapshot -> snapshot.registersAfter(cursor, limit));
            }

            @Override
            public List<PendingWriteRow> fastWrites() throws IOException {
                return read(snapshot -> snapshot.pendingWrites((String) null));
            }

            @Override
            public boolean isWhole() throws IOException {
                return damage().isEmpty();
            }
        };
    }

    /**
     * Loads the native library, once per JVM. The property is set only during the loading, and an operator's own value stays.
     */
    private static void unpackDriver(Path directory) throws IOException {
        boolean isUnset = System.getProperty(UNPACK_DIRECTORY) == null;
        if (isUnset) {
            System.setProperty(UNPACK_DIRECTORY, directory.toString());
        }
        try {
            SQLiteJDBCLoader.initialize();
        } catch (Exception failed) {
            throw new IOException(
                    "the SQLite library cannot be loaded from " + System.getProperty(UNPACK_DIRECTORY)
                            + "; if that is mounted noexec, name another directory with -D" + UNPACK_DIRECTORY,
                    failed);
        } finally {
            if (isUnset) {
                System.clearProperty(UNPACK_DIRECTORY);
            }
        }
    }

    private static SqlConnection connect(Path database, int cacheKib) throws IOException, SQLException {
        SqlConnection sql = new SqlConnection(JDBC.createConnection("jdbc:sqlite:" + database, new Properties()));
        pragma(sql, "busy_timeout = " + BUSY_MILLIS);
        String mode = sql.first("PRAGMA journal_mode = WAL", row -> row.text(1)).orElse("");
        if (!mode.equals("wal")) {
            sql.close();
            throw new IOException(database + " cannot keep a write-ahead log (mode is '" + mode
                    + "'): put the data directory on a local disk");
        }
        pragma(sql, "cache_size = -" + cacheKib);
        pragma(sql, "temp_store = MEMORY");
        return sql;
    }

    /** Opens a read-only connection for long queries. It accepts a file in any journal mode. */
    static SqlConnection connectToRead(Path database) throws SQLException {
        SQLiteConfig readOnly = new SQLiteConfig();
        readOnly.setReadOnly(true);
        // Set as properties, because a PRAGMA statement that stays open would keep VACUUM from beginning.
        readOnly.setBusyTimeout(BUSY_MILLIS);
        readOnly.setCacheSize(-READER_CACHE_KIB);
        return new SqlConnection(JDBC.createConnection("jdbc:sqlite:" + database, readOnly.toProperties()));
    }

    /** Opens a connection for a change in a file that no store uses. */
    static SqlConnection connectToMark(Path copy) throws SQLException {
        return new SqlConnection(JDBC.createConnection("jdbc:sqlite:" + copy, new Properties()));
    }

    private static void pragma(SqlConnection sql, String setting) throws SQLException {
        sql.run("PRAGMA " + setting);
    }

    private static void closeQuietly(List<SqlConnection> opened) {
        for (SqlConnection sql : opened) {
            try {
                sql.close();
            } catch (SQLException failed) {
                log.debug("closing after a failed open", failed);
            }
        }
    }

    /** Runs the function in the next group. The future completes on the writer's thread, after the commit is durable. */
    <T> CompletableFuture<T> write(Function<SqlTransaction, T> function) {
        return writer.submit(function);
    }

    /** How often a function has failed since the start because it met a damaged row. */
    long damagedRows() {
        return damagedRows.sum();
    }

    /** Checks every page. One table at a time, because the log grows during a query. */
    Optional<String> damage() throws IOException {
        List<String> names = read(snapshot -> snapshot.tables()
                .sql()
                .list("SELECT name FROM sqlite_master WHERE type = 'table'", row -> row.text(1)));
        for (String table : names) {
            String found = read(snapshot -> snapshot.tables()
                    .sql()
                    .first("PRAGMA quick_check(" + table + ")", row -> row.text(1))
                    .orElse("no answer"));
            if (!found.equals("ok")) {
                return Optional.of(found);
            }
        }
        return Optional.empty();
    }

    void checkpointJournal() throws IOException {
        journal.checkpoint(committed());
    }

    /** Like {@link #write}, but waits for the result. Not for the writer's thread. */
    <T> T writeNow(Function<SqlTransaction, T> function) throws IOException {
        try {
            return writer.submit(function).join();
        } catch (CompletionException failed) {
            Throwable cause = failed.getCause();
            throw cause instanceof IOException told ? told : new IOException(failed);
        }
    }

    /** Runs the function on the calling thread. */
    <T> T read(Function<SqlSnapshot, T> function) throws IOException {
        return readers.query(function);
    }

    /** Finishes all submitted transactions, then closes. No other thread may be reading or writing. */
    void close() {
        writer.drainAndStop();
        journal.close();
        readers.close();
        try {
            // The last connection, so SQLite moves the log into meta.db and removes it.
            writing.close();
        } catch (SQLException failed) {
            log.warn("meta.db did not close cleanly; its log is replayed at the next start: {}", failed.getMessage());
        }
    }
}
