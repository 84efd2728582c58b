package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.backend.disk.directory.Directories;
import io.keplerfs.backend.disk.directory.DirectoryLock;
import io.keplerfs.backend.disk.directory.NodeFile;
import io.keplerfs.backend.disk.log.CommitLog;
import io.keplerfs.backend.disk.log.LogFile;
import io.keplerfs.backend.disk.migration.OldJournal;
import io.keplerfs.backend.disk.migration.UnloggedValues;
import io.keplerfs.backend.disk.tables.MetadataException;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.text.FileKinds;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the data directory of a stopped node, a backup of its {@code meta.db} or a copy of its chunks, as far as it is undamaged. It finds the
 * values of registers in {@code meta.db} and in the {@link CommitLog}, and the bytes of chunks. It writes nothing but the
 * lock. Not thread-safe.
 */
public final class OfflineDirectory implements Closeable {
    /** The trash counts too, because a chunk there is as good as any. */
    private static final List<String> CHUNK_PLACES = List.of("chunks", "trash", "chunks/trash");

    /** The same, if the source is the folder of the chunks itself. */
    private static final List<String> PLACES_IN_CHUNKS = List.of(".", "trash");

    private static final List<String> METADATA =
            List.of(NodeFile.FILE, "meta.db", CommitLog.DIRECTORY, OldJournal.DIRECTORY);

    private final Path source;
    private final boolean hasOnlyChunks;
    private final List<String> chunkPlaces;
    private final @Nullable DirectoryLock lock;
    private final @Nullable ReadOnlyDatabase database;
    private final List<String> notes = new ArrayList<>();
    private boolean hasGaps;

    /**
     * A place where a value is stored.
     *
     * @param ballot ballot of the value, higher for a newer one
     * @param file file of the log, null for {@code meta.db}
     * @param at position in that file
     */
    public record Place(Ballot ballot, @Nullable Path file, long at) {}

    /**
     * Identifies a value.
     *
     * @param fastWrite id of a fast write that was acknowledged and not delivered, null for the accepted value of the register
     */
    public record ValueId(RegisterKey key, @Nullable VersionId fastWrite) {}

    /** Gets the registers that are set aside. */
    public interface AsideVisitor {
        /** @param mark see {@link io.keplerfs.spi.Store.Transaction#markSetAside} */
        void visit(RegisterKey key, Place place, byte[] mark);
    }

    private OfflineDirectory(Path source, boolean hasOnlyChunks, @Nullable DirectoryLock lock) throws IOException {
        this.source = source;
        this.hasOnlyChunks = hasOnlyChunks;
        this.chunkPlaces = Files.isDirectory(source.resolve(DataDirectory.CHUNKS)) || !hasOnlyChunks
                ? CHUNK_PLACES
                : PLACES_IN_CHUNKS;
        this.lock = lock;
        if (StorageClaim.isIn(source)) {
            notes.add(
                    "its chunks are in the application's ChunkStorage, which a rebuild cannot read. Copy each of them to "
                            + source.resolve(DataDirectory.CHUNKS) + " first, as <first two digits of its id>/<id>");
        }
        if (isBackup()) {
            this.database = ReadOnlyDatabase.open(source);
        } else {
            this.database = hasOnlyChunks ? null : openIfReadable(source.resolve("meta.db"));
        }
    }

    /**
     * Opens a data directory, a copy of a {@code meta.db}, or a copy of {@code chunks/} or the directory around that.
     *
     * @throws IOException if a node uses the directory, or if the path is none of these
     */
    public static OfflineDirectory open(Path source, long nowMillis) throws IOException {
        if (FileKinds.isFile(source)) {
            return new OfflineDirectory(source, false, null);
        }
        if (METADATA.stream().map(source::resolve).noneMatch(Files::exists) && hasChunks(source)) {
            return new OfflineDirectory(source, true, null);
        }
        if (Stream.of("chunks", CommitLog.DIRECTORY, OldJournal.DIRECTORY)
                .map(source::resolve)
                .noneMatch(Files::isDirectory)) {
            throw new IOException(
                    source
                            + " is neither a data directory nor a backup of meta.db or chunks/. Leave out a disk that is empty");
        }
        NodeFile.refuseNewer(source);
        ReadOnlyDatabase.checkUsable(source.resolve("meta.db"));
        // A directory without write permission has no running node, so it needs no lock.
        DirectoryLock lock = Files.isWritable(source) ? DirectoryLock.take(source, "rebuild", nowMillis) : null;
        return new OfflineDirectory(source, false, lock);
    }

    /** As {@link #open}, but takes an empty directory for the copy of {@code chunks/} of a node that has only small files. */
    public static OfflineDirectory openBesideBackup(Path source, long nowMillis) throws IOException {
        if (!Files.isDirectory(source) || !Directories.list(source).isEmpty()) {
            return open(source, nowMillis);
        }
        OfflineDirectory empty = new OfflineDirectory(source, true, null);
        empty.note("it is empty, which is right for the chunks of a node that had only small files");
        return empty;
    }

    private static boolean hasChunks(Path source) throws IOException {
        return Files.isDirectory(source)
                && (source.endsWith(DataDirectory.CHUNKS)
                        || Directories.list(source).stream()
                                .filter(Files::isDirectory)
                                .anyMatch(folder ->
                                        String.valueOf(folder.getFileName()).matches("chunks|[0-9a-f]{2}")));
    }

    public boolean isBackup() {
        return FileKinds.isFile(source);
    }

    /** Whether this is the folder in which a {@link DirectoryReset} has left the old metadata. */
    public boolean hasOnlyMetadata() {
        return String.valueOf(source.toAbsolutePath().normalize().getFileName()).startsWith(DirectoryReset.LOST);
    }

    /** Whether this is a copy of chunks, without any metadata. */
    public boolean hasOnlyChunks() {
        return hasOnlyChunks;
    }

    private @Nullable ReadOnlyDatabase openIfReadable(Path file) {
        if (!Files.exists(file)) {
            notes.add("meta.db is missing");
            return null;
        }
        try {
            return ReadOnlyDatabase.open(file);
        } catch (IOException damaged) {
            notes.add(String.valueOf(damaged.getMessage()));
            return null;
        }
    }

    public Path source() {
        return source;
    }

    /** Reads something from the settings of the store. Empty if they are missing or damaged. */
    public <T> Optional<T> fromSettings(Function<Function<String, Optional<byte[]>>, T> reader) {
        try {
            return Optional.ofNullable(database).map(readable -> reader.apply(readable::setting));
        } catch (MetadataException | MalformedMessageException damaged) {
            return Optional.empty();
        }
    }

    /** The node whose data this is. Empty if the source does not tell, as a backup of 0.1.0-M8. */
    public Optional<NodeId> nodeId() {
        try {
            return isBackup()
                    ? fromSettings(BackupWriter::nodeIn).flatMap(node -> node)
                    : Optional.of(NodeFile.read(source).nodeId());
        } catch (IOException lost) {
            return Optional.empty();
        }
    }

    /** Messages for the operator about missing and damaged parts. Complete after {@link #contents}. */
    public List<String> notes() {
        return List.copyOf(notes);
    }

    /** Whether the log has lost writes that meta.db cannot name. Known after {@link #contents}. */
    public boolean hasGaps() {
        return hasGaps;
    }

    /** Adds a message about damage that a reader of the contents has found. */
    public void note(String note) {
        notes.add(note);
    }

    /** Reads the whole source, and returns the places of its newest values, the best first. To be called once. */
    public Map<ValueId, List<Place>> contents() throws IOException {
        if (hasOnlyChunks) {
            return Map.of();
        }
        LogContents log = new LogContents(source, notes);
        Map<ValueId, Place> rows = new HashMap<>();
        hasGaps = log.hasGaps();
        if (database != null) {
            List<String> damage = database.visit((id, ballot) -> rows.put(id, new Place(ballot, null, 0)));
            notes.addAll(damage);
            boolean isKnown = log.isEmpty() || (damage.isEmpty() && removeDeleted(log, rows.keySet(), database));
            hasGaps &= !isKnown;
            if (!isKnown) {
                notes.add("neither the log nor meta.db is complete: deleted files may come back");
            }
        }
        Map<ValueId, List<Place>> merged = new HashMap<>();
        log.places().forEach((id, place) -> merged.put(id, List.of(place)));
        rows.forEach((id, row) -> merged.merge(id, List.of(row), (logged, same) -> bestFirst(logged.get(0), row)));
        return merged;
    }

    /**
     * Removes entries that were deleted since: if one of the two sources ends earlier and the other one is complete, entries
     * that only the earlier one has are gone. If neither is complete, all entries stay, and the result is false.
     */
    private boolean removeDeleted(LogContents log, Set<ValueId> rows, ReadOnlyDatabase readable) {
        Set<ValueId> logged = log.places().keySet();
        try {
            boolean behind = log.isAheadOf(readable);
            if (!behind && (rows.containsAll(logged) || readable.isWhole())) {
                logged.retainAll(rows);
                return true;
            }
            if (behind && log.isComplete() && readable.number(UnloggedValues.SETTING) == 0) {
                notes.add("meta.db is behind the commit log");
                rows.retainAll(logged);
                return true;
            }
        } catch (MetadataException | MalformedMessageException damaged) {
            notes.add("meta.db is damaged: " + damaged.getMessage());
        }
        return false;
    }

    /**
     * Finds the registers that the node has set aside. Only {@code meta.db} has them.
     *
     * @return why some may be missing
     */
    public Optional<String> visitSetAside(AsideVisitor visitor) {
        if (database == null) {
            return hasOnlyChunks ? Optional.empty() : Optional.of("its meta.db cannot be read");
        }
        return database.visitSetAside(visitor);
    }

    /** The encoded value of a register that {@link #visitSetAside} has found. */
    public byte[] setAsideValue(RegisterKey key) throws IOException {
        return Objects.requireNonNull(database).setAsideValue(key);
    }

    /** The copy in the log comes first, because it has a checksum. */
    private static List<Place> bestFirst(Place log, Place metadata) {
        return metadata.ballot().compareTo(log.ballot()) > 0 ? List.of(metadata, log) : List.of(log, metadata);
    }

    /** The encoded value at this place. */
    public byte[] value(ValueId id, Place where) throws IOException {
        return where.file() == null
                ? Objects.requireNonNull(database).value(id)
                : LogFile.valueAt(where.file(), where.at()).value();
    }

    /**
     * The bytes of a chunk, whose hash was checked just now. Empty if this directory has no good copy.
     *
     * @param mostBytes size limit. A longer file is no chunk
     */
    public Optional<ByteBuffer> chunk(ChunkId id, int mostBytes) {
        for (String place : chunkPlaces) {
            Path file = place.endsWith("trash")
                    ? source.resolve(place).resolve(id.toString())
                    : ChunkFolders.find(source.resolve(place), id);
            try {
                if (FileKinds.isFile(file) && Files.size(file) <= mostBytes) {
                    ByteBuffer bytes = CompressedChunk.plainBytes(id, ByteBuffer.wrap(Files.readAllBytes(file)));
                    if (ChunkId.of(bytes).equals(id)) {
                        return Optional.of(bytes);
                    }
                    notes.add(new MissingChunkException(id, "its copy in " + place + " has another hash").getMessage());
                }
            } catch (IOException unreadable) {
                notes.add("chunk " + id + ": its copy in " + place + " cannot be read: " + unreadable);
            }
        }
        return Optional.empty();
    }

    @Override
    public void close() throws IOException {
        try (lock) {
            if (database != null) {
                database.close();
            }
        }
    }
}
