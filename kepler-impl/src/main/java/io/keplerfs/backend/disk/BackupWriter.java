package io.keplerfs.backend.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.admin.MetadataBackup;
import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.backend.disk.directory.PrivateFiles;
import io.keplerfs.backend.disk.directory.SqlitePath;
import io.keplerfs.backend.disk.tables.LoggedValues;
import io.keplerfs.backend.disk.tables.MetadataException;
import io.keplerfs.backend.disk.tables.Schema;
import io.keplerfs.backend.disk.tables.SettingTable;
import io.keplerfs.backend.disk.tables.SqlConnection;
import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes consistent copies of {@code meta.db} while the store keeps writing. It makes one at a time, because the log of meta.db grows
 * until a copy is done, and on a thread of its own, because a copy may take minutes. Thread-safe.
 */
final class BackupWriter {
    private static final Logger log = LoggerFactory.getLogger(BackupWriter.class);

    private static final String UNFINISHED = ".unfinished";

    /** The name of a setting with the id of the node that has made a backup. */
    private static final String NODE = "backup of";

    private final DataDirectory directory;
    private final MetadataDatabase metadata;
    private final Disk disk;
    private final DiskOptions options;

    @GuardedBy("this")
    private @Nullable Thread running;

    private volatile boolean closed;

    BackupWriter(DataDirectory directory, MetadataDatabase metadata, Disk disk, DiskOptions options) {
        this.metadata = metadata;
        this.directory = directory;
        this.disk = disk;
        this.options = options;
    }

    /** Fails with an IllegalArgumentException if the file exists or cannot be created. */
    synchronized CompletableFuture<MetadataBackup> start(Path to) {
        if (closed) {
            return CompletableFuture.failedFuture(new IOException("the store of " + directory.root() + " is closed"));
        }
        if (running != null) {
            return CompletableFuture.failedFuture(
                    new IOException("another backup of " + directory.root() + " is running: wait until it is done"));
        }
        CompletableFuture<MetadataBackup> future = new CompletableFuture<>();
        Thread thread = options.thread("store-backup", () -> run(to, future));
        running = thread;
        thread.start();
        return future;
    }

    private void run(Path to, CompletableFuture<MetadataBackup> future) {
        try {
            MetadataBackup backup = write(to.toAbsolutePath().normalize());
            // First, because the caller may ask for the next backup as soon as the future completes.
            ended();
            future.complete(backup);
        } catch (Throwable failed) {
            OutOfMemory.reportIfCauseOf(failed);
            ended();
            future.completeExceptionally(failed);
        }
    }

    private synchronized void ended() {
        running = null;
    }

    private MetadataBackup write(Path file) throws IOException {
        refuse(file);
        Path unfinished = Path.of(file + UNFINISHED);
        SqlitePath.refuseTooLong(unfinished);
        if (Files.exists(unfinished)) {
            throw new IOException(unfinished
                    + " belongs to a backup that is running or was interrupted: delete it if none is running");
        }
        try {
            // Private before it has content, because it will hold the cluster secrets.
            PrivateFiles.create(unfinished);
            Copy copy = copyWithValues(unfinished, file);
            try (FileChannel channel = FileChannel.open(unfinished, StandardOpenOption.WRITE)) {
                channel.force(true);
            }

            disk.rename(unfinished, file);
            disk.forceDirectory(parent(file));
            if (copy.damagedRegisters() > 0) {
                throw new IOException(file + " was written, but lacks " + copy.damagedRegisters()
                        + " records that are damaged on this node. Keep the older backups, and make another one on another node, "
                        + "or here after the repair");
            }
            return copy.backup();
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    private void refuse(Path file) throws IOException {
        if (Files.exists(file)) {
            throw new IllegalArgumentException(file + " exists: choose another name, a backup replaces no file");
        }
        if (!Files.isDirectory(parent(file))) {
            throw new IllegalArgumentException("there is no directory " + parent(file) + " on the node's machine");
        }
        if (parent(file).toRealPath().startsWith(directory.root().toRealPath())) {
            throw new IllegalArgumentException(
                    file
                            + " is in the data directory and would be lost with it: choose another place, best on another disk");
        }
        Store.Usage usage = new Store.Usage(0, 0, disk.freeBytes(directory.root()), disk.totalBytes(directory.root()));
        if (usage.isNearlyFull()) {
            throw new IOException("only " + usage.freeBytes() + " bytes are free at " + directory.root()
                    + ", and the log of meta.db grows there during a backup: make room first");
        }
        long free = disk.freeBytes(parent(file));
        Map<Long, Long> values =
                metadata.read(snapshot -> snapshot.tables().values().liveBytes());
        long needed = Files.size(directory.database())
                + values.values().stream().mapToLong(bytes -> bytes).sum();
        if (free < needed + Store.Usage.reserveBytes(disk.totalBytes(parent(file)))) {
            throw new IOException(
                    "only " + free + " bytes are free at " + parent(file) + ", up to " + needed + " are needed");
        }
    }

    /** Only the root has none, and that is refused because it exists. */
    private static Path parent(Path file) {
        return Objects.requireNonNull(file.getParent());
    }

    private record Copy(MetadataBackup backup, int damagedRegisters) {}

    private Copy copyWithValues(Path unfinished, Path file) throws IOException {
        if (closed) {
            throw new IOException("the store of " + directory.root() + " is closing");
        }
        metadata.segmentsInUse().readLock().lock();
        try {
            metadata.checkpoint();
            try (SqlConnection sql = MetadataDatabase.connectToRead(directory.database())) {

                sql.stopWhen(steps -> closed);
                sql.update("VACUUM INTO ?", SqlitePath.of(unfinished));
            }
            return complete(unfinished, file);
        } catch (SQLException | MetadataException | UncheckedIOException failed) {
            throw new IOException("no backup of meta.db in " + directory.root() + ": " + failed.getMessage(), failed);
        } finally {
            metadata.segmentsInUse().readLock().unlock();
        }
    }

    /** Makes every node refuse to start with the copy, and gives its rows the values that only the log has. */
    private Copy complete(Path unfinished, Path file) throws IOException, SQLException {
        try (SqlConnection sql = MetadataDatabase.connectToChange(unfinished)) {
            sql.pragma("journal_mode = OFF");
            sql.run("BEGIN");
            sql.stopWhen(steps -> closed);
            new SettingTable(sql).put(MetadataDatabase.BACKUP, new byte[] {1});
            new SettingTable(sql)
                    .put(NODE, new WireWriter().node(directory.nodeId()).toBytes());
            // The directory has the mark of a level before any of its formats, so it is asked after the copy.
            Schema.markBackup(sql, directory.formatLevel());
            int damaged = addValues(sql);
            sql.run("COMMIT");
            long registers = sql.number("SELECT count(*) FROM files");
            long chunks = sql.number("SELECT count(*) FROM chunks");
            return new Copy(new MetadataBackup(file, Files.size(unfinished), registers, chunks), damaged);
        }
    }

    static Optional<NodeId> nodeIn(Function<String, Optional<byte[]>> settings) {
        return settings.apply(NODE).map(bytes -> new WireReader(bytes).node());
    }

    /** Returns the number of damaged values. The scan may change its current row, because the id stays. */
    private int addValues(SqlConnection sql) {
        AtomicInteger missing = new AtomicInteger();
        LoggedValues values = new LoggedValues(sql, metadata.segments());
        String query = "SELECT id, log_position, log_bytes FROM files WHERE log_position <> 0 AND length(value) = 0";
        sql.forEach(query, row -> {
            try {
                byte[] value = values.read(row.span(2)).value();
                sql.update("UPDATE files SET value = ? WHERE id = ?", value, row.int64(1));
            } catch (SQLException damaged) {
                log.warn("a register is damaged here, and so in the backup: {}", damaged.getMessage());
                metadata.noteDamagedRow();
                missing.incrementAndGet();
            }
        });
        return missing.get();
    }

    /** Cancels the running backup and returns when its thread has ended. */
    void close() {
        Thread left;
        synchronized (this) {
            closed = true;
            left = running;
        }
        if (left != null) {
            Uninterruptibles.joinUninterruptibly(left);
        }
    }
}
