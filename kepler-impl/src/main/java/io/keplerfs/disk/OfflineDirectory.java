package io.keplerfs.disk;

import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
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
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the data directory of a stopped node, or a backup of its {@code meta.db}, as far as it is undamaged. It finds the
 * values of registers in {@code meta.db} and in the {@link CommitLog}, and the bytes of chunks. It writes nothing but the
 * lock. Not thread-safe.
 */
public final class OfflineDirectory implements Closeable {
    private static final String DATABASE = "meta.db";

    /** The trash counts too, because a chunk there is as good as any. */
    private static final List<String> CHUNK_PLACES = List.of("chunks", "trash", "chunks/trash");

    private final Path source;
    private final @Nullable DirectoryLock lock;
    private final @Nullable ReadOnlyDatabase database;
    private final List<String> notes = new ArrayList<>();

    /**
     * A place where a value is stored.
     *
     * @param ballot ballot of the value, higher for a newer one
     * @param file file of the log, null for {@code meta.db}
     * @param at position in that file
     */
    public record Place(Ballot ballot, @Nullable Path file, long at) {}

    /** Identifies a fast write. */
    public record FastWrite(RegisterKey key, VersionId id) {}

    /**
     * The newest values that this source has. Each list has at least one place, the best first.
     *
     * @param registers accepted values
     * @param fastWrites acknowledged fast writes that were not delivered
     */
    public record Contents(Map<RegisterKey, List<Place>> registers, Map<FastWrite, List<Place>> fastWrites) {}

    /** The newest values in the log or in {@code meta.db}. */
    record NewestPlaces(Map<RegisterKey, Place> registers, Map<FastWrite, Place> fastWrites) {
        boolean isIn(NewestPlaces other) {
            return other.registers.keySet().containsAll(registers.keySet())
                    && other.fastWrites.keySet().containsAll(fastWrites.keySet());
        }

        void retain(NewestPlaces other) {
            registers.keySet().retainAll(other.registers.keySet());
            fastWrites.keySet().retainAll(other.fastWrites.keySet());
        }
    }

    private OfflineDirectory(Path source, @Nullable DirectoryLock lock, @Nullable ReadOnlyDatabase database) {
        this.source = source;
        this.lock = lock;
        this.database = database;
    }

    /**
     * Opens a data directory or a copy of a {@code meta.db}.
     *
     * @throws IOException if a node uses the directory, or if the path is neither
     */
    public static OfflineDirectory open(Path source, long nowMillis) throws IOException {
        if (Files.isRegularFile(source)) {
            return new OfflineDirectory(source, null, ReadOnlyDatabase.open(source));
        }
        if (Stream.of("chunks", CommitLog.DIRECTORY, OldJournal.DIRECTORY)
                .map(source::resolve)
                .noneMatch(Files::isDirectory)) {
            throw new IOException(source + " is neither a data directory nor a backup of meta.db");
        }
        // A directory without write permission has no running node, so it needs no lock.
        DirectoryLock lock = Files.isWritable(source) ? DirectoryLock.take(source, "rebuild", nowMillis) : null;
        List<String> notes = new ArrayList<>();
        OfflineDirectory directory = new OfflineDirectory(source, lock, openDatabase(source.resolve(DATABASE), notes));
        directory.notes.addAll(notes);
        return directory;
    }

    private static @Nullable ReadOnlyDatabase openDatabase(Path file, List<String> notes) {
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

    /** Messages for the operator about missing and damaged parts. Complete after {@link #contents}. */
    public List<String> notes() {
        return List.copyOf(notes);
    }

    /** Adds a message about damage that a reader of the contents has found. */
    public void note(String note) {
        notes.add(note);
    }

    /** Reads the whole source. To be called once. */
    public Contents contents() throws IOException {
        LogContents logged = new LogContents(source, notes);
        NewestPlaces log = logged.places();
        NewestPlaces metadata = new NewestPlaces(new HashMap<>(), new HashMap<>());

        boolean toItsEnd = readDatabase(metadata);
        if (database != null && !logged.isEmpty()) {
            removeDeleted(logged, metadata, toItsEnd ? database : null);
        }
        return new Contents(merged(log.registers, metadata.registers), merged(log.fastWrites, metadata.fastWrites));
    }

    /**
     * Removes entries that were deleted since: if one of the two sources ends earlier and the other one is complete, entries
     * that only the earlier one has are gone. If neither is complete, all entries stay.
     */
    private void removeDeleted(LogContents logged, NewestPlaces metadata, @Nullable ReadOnlyDatabase readable)
            throws IOException {
        NewestPlaces log = logged.places();
        boolean behind = readable == null || logged.isAheadOf(readable);
        if (readable != null && !behind && (log.isIn(metadata) || readable.isWhole())) {
            log.retain(metadata);
        } else if (readable != null
                && behind
                && logged.isComplete()
                && readable.number(MetadataDatabase.UNCONVERTED) == 0) {
            notes.add("meta.db is behind the commit log");
            metadata.retain(log);
        } else {
            notes.add("neither the log nor meta.db is complete: deleted files may come back");
        }
    }

    /** @return whether all rows were read, as far as that can be known */
    private boolean readDatabase(NewestPlaces known) {
        ReadOnlyDatabase readable = database;
        if (readable == null) {
            return false;
        }
        int before = notes.size();
        try {
            readable.registers((key, ballot) -> known.registers.put(key, new Place(ballot, null, 0)));
        } catch (IOException | MetadataException damaged) {
            notes.add("registers: " + damaged.getMessage());
        }
        try {
            readable.fastWrites((write, ballot) -> known.fastWrites.put(write, new Place(ballot, null, 0)));
        } catch (IOException | MetadataException damaged) {
            notes.add("fast writes: " + damaged.getMessage());
        }
        return notes.size() == before;
    }

    private static <K> Map<K, List<Place>> merged(Map<K, Place> log, Map<K, Place> metadata) {
        Map<K, List<Place>> merged = new HashMap<>();
        log.forEach((key, where) -> merged.put(key, List.of(where)));
        metadata.forEach((key, where) ->
                merged.merge(key, List.of(where), (known, other) -> bestFirst(known.get(0), other.get(0))));
        return merged;
    }

    /** The copy in the log comes first, because it has a checksum. */
    private static List<Place> bestFirst(Place log, Place metadata) {
        return metadata.ballot().compareTo(log.ballot()) > 0 ? List.of(metadata, log) : List.of(log, metadata);
    }

    /** The encoded value at this place. */
    public byte[] value(RegisterKey key, Place where) throws IOException {
        return where.file() == null
                ? metadata().value(key)
                : LogFile.valueAt(where.file(), where.at()).value();
    }

    /** The encoded value of a fast write at this place. */
    public byte[] value(FastWrite write, Place where) throws IOException {
        return where.file() == null
                ? metadata().value(write)
                : LogFile.valueAt(where.file(), where.at()).value();
    }

    private ReadOnlyDatabase metadata() {
        ReadOnlyDatabase readable = database;
        if (readable == null) {
            throw new IllegalArgumentException("nothing was located in " + source + "/meta.db");
        }
        return readable;
    }

    /**
     * The bytes of a chunk, whose hash was checked just now. Empty if this directory has no good copy.
     *
     * @param mostBytes size limit. A longer file is no chunk
     */
    public Optional<ByteBuffer> chunk(ChunkId id, int mostBytes) {
        for (String place : CHUNK_PLACES) {
            Path file = place.endsWith("trash")
                    ? source.resolve(place).resolve(id.toString())
                    : ChunkFolders.find(source.resolve(place), id);
            try {
                if (Files.isRegularFile(file) && Files.size(file) <= mostBytes) {
                    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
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
        try {
            if (database != null) {
                database.close();
            }
        } finally {
            if (lock != null) {
                lock.close();
            }
        }
    }
}
