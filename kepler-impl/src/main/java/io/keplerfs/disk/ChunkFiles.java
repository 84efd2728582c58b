package io.keplerfs.disk;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.disk.ChunkTable.StoredChunk;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the files of chunks: stores them durably, reads and checks them, and moves them to the trash or the quarantine. It
 * knows no rows.
 */
final class ChunkFiles {
    private static final Logger log = LoggerFactory.getLogger(ChunkFiles.class);

    /** Suffix of the file that says why a chunk is in quarantine. */
    private static final String REASON = ".reason";

    private final DataDirectory directory;
    private final Disk disk;

    /**
     * Directories whose names are durable. That a directory exists proves nothing, because a process may have died between
     * creating it and the fsync.
     */
    private final Set<String> durableDirectories = ConcurrentHashMap.newKeySet();

    ChunkFiles(DataDirectory directory, Disk disk) {
        this.directory = directory;
        this.disk = disk;
    }

    /**
     * Returns when bytes and name are durable. After a failure no file of this name is left in tmp. The caller holds the
     * chunk's lock.
     */
    void store(ChunkId id, ByteBuffer bytes) throws IOException {
        Path temporary = directory.temporaryChunks().resolve(id.toString());
        boolean moved = false;
        try {
            try (Disk.Output out = disk.create(temporary)) {
                out.write(bytes);
                out.force();
            }
            Path topFolder = topFolder(id);
            Path folder = folder(id);
            createDurably(topFolder, directory.chunks());
            createDurably(folder, topFolder);
            disk.rename(temporary, fileOf(id));
            moved = true;
            disk.forceDirectory(folder);
        } finally {
            if (!moved) {
                Files.deleteIfExists(temporary);
            }
        }
    }

    private void createDurably(Path child, Path parent) throws IOException {
        // An operator may have deleted a directory of the running node.
        if (!durableDirectories.contains(child.toString()) || !Files.isDirectory(child)) {
            disk.createDirectory(child);
            disk.forceDirectory(parent);
            durableDirectories.add(child.toString());
        }
    }

    private Path topFolder(ChunkId id) {
        return directory.chunks().resolve(id.toString().substring(0, 2));
    }

    private Path folder(ChunkId id) {
        return topFolder(id).resolve(id.toString().substring(2, 4));
    }

    private Path fileOf(ChunkId id) {
        return fileOf(directory.chunks(), id);
    }

    /** The path of a chunk below a directory of chunks. */
    static Path fileOf(Path chunks, ChunkId id) {
        String name = id.toString();
        return chunks.resolve(name.substring(0, 2))
                .resolve(name.substring(2, 4))
                .resolve(name);
    }

    /** Whether there is a file of that length. Its bytes are not checked. */
    boolean seemsComplete(ChunkId id, int sizeBytes) throws IOException {
        try {
            return Files.size(fileOf(id)) == sizeBytes;
        } catch (NoSuchFileException missing) {
            return false;
        }
    }

    /**
     * Fills the buffer with the bytes from the offset on, and checks every piece that it touches. With {@code verifyHash} it
     * checks every piece of the chunk and its hash.
     *
     * @throws DamagedCopyException if the copy is lost
     * @throws UnreadableCopyException if the disk reports an error. The bytes may still be good
     */
    void read(StoredChunk chunk, int offset, ByteBuffer into, boolean verifyHash) throws IOException {
        int size = chunk.row().sizeBytes();
        ChunkId id = chunk.row().id();
        try (FileChannel channel = disk.open(fileOf(id))) {
            if (channel.size() != size) {
                throw new DamagedCopyException("file has " + channel.size() + " bytes instead of " + size);
            }
            Hasher hasher = Hashing.sha256().newHasher();
            PieceReader pieces = new PieceReader(channel, chunk, offset, into);
            int end = offset + into.remaining();
            int first = verifyHash ? 0 : offset / PieceChecksums.PIECE_BYTES;
            int last = verifyHash || into.hasRemaining() ? PieceChecksums.pieces(verifyHash ? size : end) : first;
            for (int piece = first; piece < last; piece++) {
                ByteBuffer bytes = pieces.read(piece);
                if (verifyHash) {
                    hasher.putBytes(bytes);
                }
            }
            if (verifyHash && !ChunkId.ofHash(hasher.hash().asBytes()).equals(id)) {
                throw new DamagedCopyException("SHA-256 does not match although every CRC-32C does");
            }
        } catch (NoSuchFileException missing) {
            throw DamagedCopyException.missing();
        } catch (DamagedCopyException lost) {
            throw lost;
        } catch (IOException error) {
            throw new UnreadableCopyException(id, error);
        }
    }

    /** Reads pieces. A piece that the caller wants completely goes straight into the caller's buffer. */
    private static final class PieceReader {
        private final FileChannel channel;
        private final StoredChunk chunk;
        private final int offset;
        private final ByteBuffer into;
        private final ByteBuffer edge = ByteBuffer.allocate(PieceChecksums.PIECE_BYTES);

        PieceReader(FileChannel channel, StoredChunk chunk, int offset, ByteBuffer into) {
            this.channel = channel;
            this.chunk = chunk;
            this.offset = offset;
            this.into = into;
        }

        ByteBuffer read(int piece) throws IOException {
            int start = piece * PieceChecksums.PIECE_BYTES;
            int end = Math.min(start + PieceChecksums.PIECE_BYTES, chunk.row().sizeBytes());
            int wantedStart = Math.max(start, offset);
            int wantedEnd = Math.min(end, offset + into.remaining());
            boolean whole = wantedStart == start && wantedEnd == end;
            ByteBuffer bytes = whole
                    ? into.slice(into.position() + start - offset, end - start)
                    : edge.duplicate().limit(end - start);
            fill(bytes, start);
            if (!chunk.checksums().match(piece, bytes)) {
                throw new DamagedCopyException("CRC-32C of bytes " + start + " to " + end + " does not match");
            }
            if (!whole && wantedStart < wantedEnd) {
                into.duplicate()
                        .position(into.position() + wantedStart - offset)
                        .put(bytes.slice(wantedStart - start, wantedEnd - wantedStart));
            }
            return bytes;
        }

        private void fill(ByteBuffer bytes, int from) throws IOException {
            while (bytes.hasRemaining()) {
                if (channel.read(bytes, from + (long) bytes.position()) < 0) {
                    throw new DamagedCopyException("file became shorter while it was read");
                }
            }
            bytes.flip();
        }
    }

    /** Deletes a file whose row could not be written. If that fails, the file stays and readers never see it. */
    void discard(ChunkId id) {
        try {
            Files.deleteIfExists(fileOf(id));
        } catch (IOException kept) {
            log.warn("chunk {} was not stored but its file remains: {}", id, kept.toString());
        }
    }

    /** Moves the file to the trash, if it is there. */
    void trash(ChunkId id, long nowMillis) throws IOException {
        Path file = fileOf(id);
        try {
            Files.setLastModifiedTime(file, FileTime.fromMillis(nowMillis));
            disk.rename(file, directory.trash().resolve(id.toString()));
        } catch (NoSuchFileException gone) {
            log.debug("chunk {} had no file to collect", id);
        }
    }

    /** Moves the file back from the trash. True when a file of that length is durably in place. */
    boolean untrash(ChunkId id, int sizeBytes) throws IOException {
        createDurably(topFolder(id), directory.chunks());
        createDurably(folder(id), topFolder(id));
        try {
            disk.rename(directory.trash().resolve(id.toString()), fileOf(id));
        } catch (NoSuchFileException gone) {
            log.debug("chunk {} is not in the trash", id);
        }
        if (!seemsComplete(id, sizeBytes)) {
            return false;
        }
        disk.forceDirectory(folder(id));
        return true;
    }

    /** The chunks whose hash begins with this byte and that have a file in place. */
    Set<ChunkId> slice(int firstByte) throws IOException {
        Path top = directory.chunks().resolve(HexFormat.of().toHexDigits((byte) firstByte));
        if (!Files.isDirectory(top)) {
            return Set.of();
        }
        try (Stream<Path> files = Files.walk(top, 2)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.length() == 2 * ChunkId.BYTES)
                    .map(ChunkId::parse)
                    .collect(Collectors.toSet());
        }
    }

    /** The bytes of a file without a row. Empty if it is too large for a chunk. */
    Optional<ByteBuffer> readWhole(ChunkId id) throws UnreadableCopyException {
        try (FileChannel channel = disk.open(fileOf(id))) {
            if (channel.size() > Transport.MAX_BODY_BYTES) {
                return Optional.empty();
            }
            return Optional.of(ByteBuffer.wrap(Channels.newInputStream(channel).readNBytes((int) channel.size())));
        } catch (IOException error) {
            throw new UnreadableCopyException(id, error);
        }
    }

    boolean isInTrash(ChunkId id) {
        return Files.exists(directory.trash().resolve(id.toString()));
    }

    boolean isInPlace(ChunkId id) {
        return Files.exists(fileOf(id));
    }

    /** Moves the file to the quarantine, if there is one, and writes the reason beside it. */
    void quarantine(ChunkId id, String reason, long nowMillis) throws IOException {
        Path aside = directory.quarantine().resolve(id.toString());
        Path why = Path.of(aside + REASON);
        try {
            PrivateFiles.write(why, reason + "\n");
            Files.setLastModifiedTime(why, FileTime.fromMillis(nowMillis));
        } catch (IOException unwritten) {
            log.warn("the reason ({}) could not be written to {}: {}", reason, why, unwritten.toString());
        }
        try {
            disk.rename(fileOf(id), aside);
        } catch (NoSuchFileException gone) {
            log.debug("chunk {} had no file to quarantine", id);
        }
    }

    /** Chunks that went to the quarantine at this time or before. */
    List<ChunkId> quarantinedUntil(long millis) throws IOException {
        List<ChunkId> old = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory.quarantine(), "*" + REASON)) {
            for (Path entry : entries) {
                String name = String.valueOf(entry.getFileName());
                boolean isReason = name.length() == 2 * ChunkId.BYTES + REASON.length();
                if (isReason && Files.getLastModifiedTime(entry).toMillis() <= millis) {
                    old.add(ChunkId.parse(name.substring(0, 2 * ChunkId.BYTES)));
                }
            }
        }
        return old;
    }

    /** Deletes the damaged file and its reason. */
    void deleteQuarantined(ChunkId id) throws IOException {
        Path aside = directory.quarantine().resolve(id.toString());
        Files.deleteIfExists(aside);
        Files.deleteIfExists(Path.of(aside + REASON));
    }
}
