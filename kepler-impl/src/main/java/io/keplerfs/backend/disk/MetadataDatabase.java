package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.backend.disk.directory.FailureLatch;
import io.keplerfs.backend.disk.directory.PrivateFiles;
import io.keplerfs.backend.disk.directory.SqliteErrors;
import io.keplerfs.backend.disk.directory.SqlitePath;
import io.keplerfs.backend.disk.directory.WatchedDisk;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.log.OpenSegments;
import io.keplerfs.backend.disk.migration.OldJournal;
import io.keplerfs.backend.disk.migration.SchemaSteps;
import io.keplerfs.backend.disk.migration.UnloggedValues;
import io.keplerfs.backend.disk.tables.MetadataException;
import io.keplerfs.backend.disk.tables.RegisterCache;
import io.keplerfs.backend.disk.tables.Schema;
import io.keplerfs.backend.disk.tables.SettingTable;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.backend.disk.tables.SqlTransaction;
import io.keplerfs.backend.disk.tables.Tables;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;

/**
 * Opens {@code meta.db} and the {@link CommitLog} in front of it, and sends each query to the connection that can answer it. A
 * start replays the log first and brings the schema up to date afterwards, so logged statements meet the tables they were
 * written for.
 */
public final class MetadataDatabase {
    /** A look-up takes some 20 µs, so a few connections serve many threads. */
    static final int READERS = 4;

    private static final Logger log = LoggerFactory.getLogger(MetadataDatabase.class);

    /** Setting of any value in a file of the {@link BackupWriter}. No store opens it, because it lacks later promises. */
    static final String BACKUP = "backup";

    static final int PAGE_BYTES = 4 * 1024;

    /** A query fails when the log has grown by so many times its usual size meanwhile: 256 MiB, or an eighth of a small disk. */
    private static final int LOG_GROWTH_PER_READ = 4;

    private static final int WRITER_CACHE_KIB = 24 * 1024;
    private static final int READER_CACHE_KIB = 4 * 1024;

    /** An operator's {@code sqlite3} shell may hold the lock for a moment. */
    private static final int BUSY_MILLIS = 10_000;

    private final Path root;
    private final Path file;
    private final DiskOptions options;
    private final OpenSegments segments;
    private final WriteConnection writing;
    private final GroupCommit writer;
    private final ReadConnectionPool readers;
    private final Checkpointer checkpointer;
    private final LogCleaner cleaner;
    private final Wiper wiper;

    /** Outlives all connections, because closing any descriptor of a file ends the locks that this process has on it. */
    private final Disk.InPlace pages;

    private final RegisterCache cache = new RegisterCache();
    private final RegisterQueries registerQueries;
    private final LongAdder damagedRows = new LongAdder();
    private final ReadWriteLock segmentsInUse = new ReentrantReadWriteLock();

    /** What the store closes, the newest first. */
    private final Deque<AutoCloseable> opened;

    private MetadataDatabase(
            DataDirectory directory,
            DiskOptions options,
            WatchedDisk disk,
            FailureLatch failure,
            Deque<AutoCloseable> opened)
            throws IOException, SQLException {
        this.root = directory.root();
        this.file = directory.database();
        this.options = options;
        this.opened = opened;
        this.segments = new OpenSegments(root.resolve(CommitLog.DIRECTORY));
        opened.push(segments);
        this.pages = disk.openInPlace(file);
        opened.push(pages);
        long reserve = Store.Usage.reserveBytes(disk.totalBytes(root));
        Tables tables = connect(WRITER_CACHE_KIB);
        SqliteLibrary.warnOfKnownBug(tables.sql());
        tables.sql().pragma("journal_size_limit = " + reserve);
        CommitLog commitLog = recover(tables, disk, failure);
        this.writing = new WriteConnection(root, disk, tables, commitLog, position(tables.sql(), root), failure);
        WriteAheadLog wal = new WriteAheadLog(
                new File(file + "-wal"),
                connect(READER_CACHE_KIB).sql(),
                connect(READER_CACHE_KIB).sql());
        this.readers = new ReadConnectionPool(
                connectReaders(), () -> wal.sizeBytes() + commitLog.appendedBytes(), LOG_GROWTH_PER_READ * reserve);
        this.registerQueries = new RegisterQueries(cache, writing, readers, segments);
        this.writer = new GroupCommit(writing, options, failure, directory, damagedRows);
        this.checkpointer = new Checkpointer(
                wal, writing, commitLog, 2 * reserve, disk, new FreePages(file, disk, readers, options.fsync()));
        this.cleaner = new LogCleaner(root, disk, this, commitLog);
        this.wiper = new Wiper(root, disk, this, commitLog, options.wallMillis());
    }

    /** @param opened gets what the caller must close, also after a failure. Closing finishes all submitted transactions */
    static MetadataDatabase open(
            DataDirectory directory,
            DiskOptions options,
            WatchedDisk disk,
            FailureLatch failure,
            Deque<AutoCloseable> opened)
            throws IOException {
        try {
            SqliteLibrary.load(directory.temporary(), new StartReserve(directory.root(), disk).isNeeded());
            // SQLite gives its log the same permissions as the database.
            PrivateFiles.create(directory.database());
            MetadataDatabase metadata = new MetadataDatabase(directory, options, disk, failure, opened);
            metadata.start();
            return metadata;
        } catch (SQLException | MetadataException | MalformedMessageException failed) {
            Exception cause = failed instanceof MetadataException wrapped ? wrapped.sqlCause() : failed;
            if (cause instanceof SQLException error && disk.isFull(error)) {
                throw new DiskFullException(
                        "disk full: " + directory.root()
                                + " has no room to open meta.db: free a few megabytes and inodes, and start again",
                        failed);
            }
            throw new IOException(
                    directory.database() + " cannot be opened: " + failed.getMessage()
                            + ". Check the disk and its free space. The file may be damaged for good. Then, "
                            + DataDirectory.rebuildAdvice(directory.root()),
                    failed);
        }
    }

    /**
     * The position up to which a meta.db has the log. 0 if it is new, or of a release without a log.
     *
     * @throws IOException if no node may start with it
     */
    static long position(SqlConnection sql, Path root) throws IOException {
        boolean isNew = Schema.refuseNewer(sql) == 0;
        SettingTable settings = new SettingTable(sql);
        if (!isNew && settings.find(BACKUP).isPresent()) {
            throw DataDirectory.lostPromises(root, "meta.db in " + root + " is a backup");
        }
        long position = isNew ? 0 : settings.number(CommitLog.POSITION);
        if (position == 0) {
            CommitLog.refuseUsed(root);
            new OldJournal(root).refuseOlder(isNew ? 0 : settings.number(OldJournal.SEQUENCE));
        }
        return position;
    }

    /** Replays the log. The transaction stays open unless the schema changes, so a start needs no free space. */
    private CommitLog recover(Tables tables, Disk disk, FailureLatch failure) throws IOException, SQLException {
        long position = position(tables.sql(), root);
        long end = position == 0
                ? CommitLog.create(root, disk, options.randomIds().get())
                : WriteConnection.replay(root, position, tables);
        CommitLog commitLog = new CommitLog(root, disk, failure, Schema.version(), end);
        opened.push(commitLog);
        // Also for the names of meta.db and its log. SQLite keeps both until the last connection closes.
        disk.forceDirectory(root);
        if (position == 0 || !SchemaSteps.isComplete(tables.sql())) {
            if (position > 0) {
                tables.commitAt(end, disk);
            }
            upgrade(tables, end, disk);
        } else if (end == position) {
            tables.rollBack();
        }
        return commitLog;
    }

    /** The new schema must be durable before the log gets a statement for it. */
    private static void upgrade(Tables tables, long position, Disk disk) throws IOException, SQLException {
        SqlConnection sql = tables.sql();
        long usual = sql.number("PRAGMA synchronous");
        sql.pragma("cache_spill = ON");
        sql.pragma("synchronous = " + (usual == 0 ? "OFF" : "FULL"));
        boolean isNew = Schema.refuseNewer(sql) == 0;
        SchemaSteps.bringUpTo(Schema.version(), sql);
        sql.run("BEGIN IMMEDIATE");
        if (isNew) {
            tables.wipes().create();
        }
        tables.commitAt(position, disk);
        sql.pragma("synchronous = " + usual);
    }

    private void start() throws IOException {
        writer.start();
        opened.push(writing::tryCommit);
        opened.push(writer::drainAndStop);
        if (read(UnloggedValues::remain)) {
            convert();
        } else {
            repair().restoreFastWrites();
        }
        new OldJournal(root).delete();
        findLostSegments();
        cleaner.count();
        try {
            checkpointer.shrink(Long.MAX_VALUE);
        } catch (DiskFullException full) {
            log.info("meta.db in {} keeps its size for now: {}", root, full.getMessage());
        }
        checkpointer.start(options, cleaner, wiper);
        opened.push(checkpointer::stop);
    }

    /** The digests count rows, so no other owner would notice that their values are gone. */
    private void findLostSegments() throws IOException {
        read(snapshot -> snapshot.tables().values().liveBytes()).forEach((segment, liveBytes) -> {
            Path path = LogFile.segment(root.resolve(CommitLog.DIRECTORY), segment);
            if (liveBytes > 0 && !LogFile.endsWithCommit(path)) {
                log.error("{} has lost values, which must come from the other owners. Check the disk", path);
                noteDamagedRow();
            }
        });
    }

    /** Moves the {@link UnloggedValues} into the log. */
    private void convert() throws IOException {
        log.info("converting {}: the values of its registers move into the commit log", root);
        damagedRows.add(repair().restoreAll().size());
        checkpoint();
        try (SqlConnection sql = connectToChange(file)) {
            UnloggedValues.returnTheirSpace(sql);
        } catch (SQLException failed) {
            log.warn("meta.db in {} keeps its size, and will reuse the space: {}", root, failed.getMessage());
        }
        change(UnloggedValues::markMoved);
    }

    private Tables connect(int cacheKib) throws IOException, SQLException {
        SqlConnection sql = connectToChange(file);
        opened.push(sql);

        if (Files.size(file) == 0) {
            sql.pragma(FreePages.MODE);
        }
        String mode = sql.text("PRAGMA journal_mode = WAL");
        if (!mode.equals("wal")) {
            throw new IOException(file + " cannot keep a write-ahead log (mode is '" + mode
                    + "'): put the data directory on a local disk");
        }
        // NORMAL syncs only at checkpoints. With OFF a power cut could damage the file.
        sql.pragma("synchronous = " + (options.fsync() ? "NORMAL" : "OFF"));
        sql.pragma("cache_size = -" + cacheKib);
        sql.pragma("temp_store = MEMORY");
        return Tables.over(sql, segments, cache);
    }

    private BlockingQueue<Tables> connectReaders() throws IOException, SQLException {
        BlockingQueue<Tables> connections = new ArrayBlockingQueue<>(READERS);
        for (int i = 0; i < READERS; i++) {
            Tables tables = connect(READER_CACHE_KIB);
            tables.sql().pragma("query_only = ON");
            connections.add(tables);
        }
        return connections;
    }

    /** Opens a read-only connection for long queries. It accepts a file in any journal mode. */
    static SqlConnection connectToRead(Path database) throws SQLException {
        SQLiteConfig readOnly = new SQLiteConfig();
        readOnly.setReadOnly(true);
        // Set as properties, because a PRAGMA statement that stays open would keep VACUUM from beginning.
        readOnly.setBusyTimeout(BUSY_MILLIS);
        readOnly.setCacheSize(-READER_CACHE_KIB);
        return new SqlConnection(SqliteLibrary.connect(SqlitePath.of(database), readOnly));
    }

    /** Opens a connection that may write. */
    static SqlConnection connectToChange(Path database) throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        config.setBusyTimeout(BUSY_MILLIS);
        // The driver would run a statement of its own after each INSERT, and another one for its auto-commit.
        config.setGetGeneratedKeys(false);
        SQLiteConnection connection = SqliteLibrary.connect(SqlitePath.of(database), config);
        connection.getConnectionConfig().setAutoCommit(false);
        SqlConnection sql = new SqlConnection(connection);
        // On macOS a plain fsync leaves the bytes in the cache of the drive. Other systems ignore both settings.
        sql.pragma("fullfsync = ON");
        sql.pragma("checkpoint_fullfsync = ON");
        return sql;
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
        String names = "SELECT name FROM sqlite_master WHERE type = 'table'";
        writing.tryCommit();
        for (String table : read(snapshot -> snapshot.sql().list(names, row -> row.text(1)))) {
            String found;
            try {
                found = readers.query(snapshot -> snapshot.sql().text("PRAGMA quick_check(" + table + ")"));
            } catch (SQLException failed) {
                throw unreadable(failed);
            }
            if (!found.equals("ok")) {
                return Optional.of(found);
            }
        }
        return Optional.empty();
    }

    void noteDamagedRow() {
        damagedRows.increment();
    }

    ValueRepair repair() {
        return new ValueRepair(root, this);
    }

    /** See {@link Checkpointer#checkpoint}. */
    public long checkpoint() throws IOException {
        return checkpointer.checkpoint();
    }

    /** See {@link CommitLog#allowPadding}. It gains nothing without syncs. */
    void allowPadding() {
        if (options.fsync()) {
            writing.allowPadding();
        }
    }

    LogCleaner cleaner() {
        return cleaner;
    }

    Wiper wiper() {
        return wiper;
    }

    /** See {@link Checkpointer#wipePages}. */
    int wipePages() throws IOException {
        return checkpointer.wipePages(pages);
    }

    OpenSegments segments() {
        return segments;
    }

    /** No segment is deleted or wiped while a thread holds the read lock. */
    ReadWriteLock segmentsInUse() {
        return segmentsInUse;
    }

    /** Like {@link #write}, but waits for the result. Not for the writer's thread. */
    <T> T writeNow(Function<SqlTransaction, T> function) throws IOException {
        return await(writer.submit(function));
    }

    /** Like {@link #writeNow}, without a result. */
    void change(Consumer<SqlTransaction> change) throws IOException {
        writeNow(transaction -> {
            change.accept(transaction);
            return true;
        });
    }

    /** Like {@link #query}, but waits for the result. Not for the writer's thread. */
    <T> T read(Function<SqlTransaction, T> function) throws IOException {
        return await(query(function));
    }

    /** Like {@link #read}, for a long function. It never runs on the writer's connection. */
    <T> T readCommitted(Function<SqlTransaction, T> function) throws IOException {
        writing.commit();
        try {
            return readers.query(function);
        } catch (SQLException failed) {
            throw unreadable(failed);
        }
    }

    private static <T> T await(CompletableFuture<T> future) throws IOException {
        try {
            return future.join();
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof IOException told ? told : new IOException(failed);
        }
    }

    /**
     * Runs the function on the calling thread. The future completes when all that it has seen is durable. A function that takes
     * long on the writer's connection runs again on one of its own.
     */
    <T> CompletableFuture<T> query(Function<SqlTransaction, T> function) throws IOException {
        try {
            Optional<CompletableFuture<T>> answer = Optional.empty();
            if (writing.isAhead()) {
                answer = writing.query(function, true);
                if (answer.isEmpty() && !writing.tryCommit()) {
                    // The disk is full, so no other connection can see the newest state.
                    answer = writing.query(function, false);
                }
            }
            return answer.isPresent() ? answer.get() : CompletableFuture.completedFuture(readers.query(function));
        } catch (SQLException failed) {
            throw unreadable(failed);
        } catch (UncheckedIOException failed) {
            throw failed.getCause();
        }
    }

    RegisterQueries registerQueries() {
        return registerQueries;
    }

    /** Like {@link #query}, for a function that looks at one register. */
    <T> CompletableFuture<T> queryRegister(
            RegisterKey key, RegisterQueries.Need need, Function<Store.Snapshot, T> function) throws IOException {
        try {
            Optional<CompletableFuture<T>> answer = registerQueries.fromDisk(key, need, function);
            return answer.isPresent() ? answer.get() : query(function::apply);
        } catch (UncheckedIOException failed) {
            throw failed.getCause();
        }
    }

    private IOException unreadable(SQLException failed) {
        if (SqliteErrors.concernsOneRow(failed)) {
            noteDamagedRow();
        }
        return new IOException("meta.db cannot be read: " + failed.getMessage(), failed);
    }
}
