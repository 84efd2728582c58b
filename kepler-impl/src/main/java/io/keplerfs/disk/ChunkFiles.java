package io.keplerfs.disk;

import static io.keplerfs.disk.PieceChecksums.PIECE_BYTES;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.disk.ChunkTable.StoredChunk;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.values.ChunkId;
import io.keplerfs.wire.BufferPool;
import io.keplerfs.wire.LentBuffer;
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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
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

    /** Most bytes in memory of a read that checks more than its caller wants. */
    private static final int WINDOW_BYTES = 1 << 20;

    private final DataDirectory directory;
    private final Disk disk;
    private final ChunkFolders folders;
    private final RecentReads recentReads = new RecentReads();

    ChunkFiles(DataDirectory directory, Disk disk) throws IOException {
        this.directory = directory;
        this.disk = disk;
        this.folders = new ChunkFolders(directory.chunks(), disk);
        if (!directory.hasNoChunkFiles()) {
            folders.convert();
        }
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
                out.writeUncached(bytes);
                out.force();
            }
            Path folder = folders.durableFolderOf(id);
            disk.rename(temporary, fileOf(id));
            moved = true;
            disk.forceDirectory(folder);
        } finally {
            if (!moved) {
                Files.deleteIfExists(temporary);
            }
        }
    }

    private Path fileOf(ChunkId id) {
        return ChunkFolders.fileOf(directory.chunks(), id);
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
     * @throws UnreadableChunkException if the disk reports an error. The bytes may still be good
     */
    void read(StoredChunk chunk, int offset, ByteBuffer into, boolean verifyHash) throws IOException {
        int size = chunk.row().sizeBytes();
        ChunkId id = chunk.row().id();
        try (FileChannel channel = disk.open(fileOf(id))) {
            if (channel.size() != size) {
                throw new DamagedCopyException("file has " + channel.size() + " bytes instead of " + size);
            }
            if (verifyHash) {
                Hasher hasher = Hashing.sha256().newHasher();
                new PieceReader(channel, chunk, 0, size, hasher::putBytes).read(offset, into);
                if (!ChunkId.ofHash(hasher.hash().asBytes()).equals(id)) {
                    throw new DamagedCopyException("SHA-256 does not match although every CRC-32C does");
                }
            } else if (into.hasRemaining()) {
                int end = Math.min(size, PieceChecksums.pieces(offset + into.remaining()) * PIECE_BYTES);
                new PieceReader(channel, chunk, offset - offset % PIECE_BYTES, end, bytes -> {}).read(offset, into);
            }
        } catch (NoSuchFileException missing) {
            throw DamagedCopyException.missing();
        } catch (DamagedCopyException lost) {
            throw lost;
        } catch (IOException error) {
            throw new UnreadableChunkException(id, error);
        }
    }

    /** Reads and checks the whole pieces from {@code start} up to {@code end}. */
    private final class PieceReader {
        private final FileChannel channel;
        private final StoredChunk chunk;
        private final int start;
        private final int end;
        private final Consumer<ByteBuffer> checked;

        PieceReader(FileChannel channel, StoredChunk chunk, int start, int end, Consumer<ByteBuffer> checked) {
            this.channel = channel;
            this.chunk = chunk;
            this.start = start;
            this.end = end;
            this.checked = checked;
        }

        /** Gives the caller its bytes. If it wants all of them, the disk writes straight into its buffer. */
        void read(int offset, ByteBuffer into) throws IOException {
            // A caller that wants no bytes checks the disk, so the page cache must not answer.
            boolean cached = end - start < DirectIo.MIN_BYTES
                    || (into.hasRemaining()
                            && recentReads.noteAndIsPopular(chunk.row().id(), start));
            if (into.remaining() == end - start) {
                fill(into.slice(), start, cached);
                return;
            }
            for (int at = start; at < end; at += WINDOW_BYTES) {
                try (LentBuffer window = BufferPool.SHARED.take(Math.min(WINDOW_BYTES, end - at))) {
                    fill(window.bytes(), at, cached);
                    int from = Math.max(at, offset);
                    int to = Math.min(at + WINDOW_BYTES, offset + into.remaining());
                    if (from < to) {
                        into.put(into.position() + from - offset, window.bytes(), from - at, to - from);
                    }
                }
            }
        }

        private void fill(ByteBuffer bytes, int from, boolean cached) throws IOException {
            int filled = cached ? 0 : DirectIo.read(fileOf(chunk.row().id()), from, bytes);
            for (int at = 0; at < bytes.limit(); at += PIECE_BYTES) {
                ByteBuffer piece = bytes.slice(at, Math.min(PIECE_BYTES, bytes.limit() - at));
                while (filled < at + piece.limit()) {
                    int read = channel.read(
                            bytes.slice(filled, Math.min(FileDisk.SLICE_BYTES, bytes.limit() - filled)),
                            (long) from + filled);
                    if (read < 0) {
                        throw new DamagedCopyException("file became shorter while it was read");
                    }
                    filled += read;
                }
                if (!chunk.checksums().match((from + at) / PIECE_BYTES, piece)) {
                    throw new DamagedCopyException("CRC-32C of bytes " + (from + at) + " to "
                            + (from + at + piece.limit()) + " does not match");
                }
                checked.accept(piece);
            }
        }
    }

    /** Whether the disk delivers the file, with the right bytes or with wrong ones. */
    boolean isReadable(StoredChunk chunk) {
        try {
            read(chunk, 0, ByteBuffer.allocate(0), true);
            return true;
        } catch (IOException failure) {
            return failure instanceof DamagedCopyException;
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
        Path folder = folders.durableFolderOf(id);
        try {
            disk.rename(directory.trash().resolve(id.toString()), fileOf(id));
        } catch (NoSuchFileException gone) {
            log.debug("chunk {} is not in the trash", id);
        }
        if (!seemsComplete(id, sizeBytes)) {
            return false;
        }
        disk.forceDirectory(folder);
        return true;
    }

    /** The chunks whose hash begins with this byte and that have a file in place. */
    Set<ChunkId> slice(int firstByte) throws IOException {
        Path folder = folders.folder(firstByte);
        if (!Files.isDirectory(folder)) {
            return Set.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.length() == 2 * ChunkId.BYTES)
                    .map(ChunkId::parse)
                    .collect(Collectors.toSet());
        }
    }

    /** The bytes of a file without a row. Empty if it is too large for a chunk. */
    Optional<ByteBuffer> readWhole(ChunkId id) throws UnreadableChunkException {
        try (FileChannel channel = disk.open(fileOf(id))) {
            if (channel.size() > Transport.MAX_BODY_BYTES) {
                return Optional.empty();
            }
            return Optional.of(ByteBuffer.wrap(Channels.newInputStream(channel).readNBytes((int) channel.size())));
        } catch (IOException error) {
            throw new UnreadableChunkException(id, error);
        }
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
