package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.tables.PieceChecksums.PIECE_BYTES;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.backend.disk.directory.DirectIo;
import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.directory.FileDisk;
import io.keplerfs.backend.disk.directory.PrivateFiles;
import io.keplerfs.backend.disk.tables.ChunkTable.StoredChunk;
import io.keplerfs.backend.disk.tables.PieceChecksums;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.spi.WrongHashException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.io.InputStream;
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
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the files of chunks: stores them durably, reads and checks them, and moves them to the trash or the quarantine. It
 * knows no rows.
 */
final class ChunkFiles implements ChunkBytes {
    private static final Logger log = LoggerFactory.getLogger(ChunkFiles.class);

    /** Suffix of the file that says why a chunk is in quarantine. */
    private static final String REASON = ".reason";

    /** Most bytes in memory of a read that checks more than its caller wants. */
    private static final int WINDOW_BYTES = 1 << 20;

    private final DataDirectory directory;
    private final Disk disk;
    private final ChunkFolders folders;
    private final RecentReads recentReads = new RecentReads();
    private final RecentWrites recentWrites = new RecentWrites();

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
    @Override
    public void store(ChunkId id, ByteBuffer bytes) throws IOException {
        store(id, bytes, false);
    }

    private void store(ChunkId id, ByteBuffer bytes, boolean cached) throws IOException {
        Path temporary = directory.temporaryChunks().resolve(id.toString());

        try {
            try (Disk.Output out = disk.create(temporary)) {
                if (cached) {
                    out.write(bytes);
                } else {
                    out.writeUncached(bytes);
                }
                out.force();
            }
            Path folder = folders.durableFolderOf(id);
            disk.rename(temporary, fileOf(id));

            disk.forceDirectory(folder);
        } catch (IOException | RuntimeException failed) {
            Files.deleteIfExists(temporary);
            throw failed;
        }
    }

    @Override
    public void storeNew(ChunkId id, ByteBuffer bytes) throws IOException {
        store(id, bytes, recentWrites.noteWrite(id, bytes.remaining()));
    }

    /** Keeps the reads of compression from counting as a client's interest in new chunks. */
    void beginRewrite(ChunkId id) {
        recentWrites.forget(id);
    }

    private Path fileOf(ChunkId id) {
        return ChunkFolders.fileOf(directory.chunks(), id);
    }

    /** Whether there is a file of that length, or a compressed one of the length in its header. Its bytes are not checked. */
    @Override
    public boolean seemsComplete(ChunkId id, int sizeBytes) throws IOException {
        try {
            return Files.size(fileOf(id)) == sizeBytes || hasSoundHeader(id, sizeBytes);
        } catch (NoSuchFileException missing) {
            return false;
        }
    }

    private boolean hasSoundHeader(ChunkId id, int sizeBytes) {
        try (FileChannel channel = disk.open(fileOf(id))) {
            readHeader(channel, id, sizeBytes);
            return true;
        } catch (IOException damagedOrUnreadable) {
            log.debug("the file of chunk {} is not complete: {}", id, damagedOrUnreadable.toString());
            return false;
        }
    }

    /** A file of another length than its chunk is compressed or damaged. */
    private static CompressedChunk readHeader(FileChannel channel, ChunkId id, int sizeBytes) throws IOException {
        long fileBytes = channel.size();
        ByteBuffer start = ByteBuffer.allocate((int) Math.min(fileBytes, CompressedChunk.headerBytes(sizeBytes)));
        readFully(channel, 0, start);
        if (!CompressedChunk.begins(start, id)) {
            throw new DamagedCopyException("file has " + fileBytes + " bytes instead of " + sizeBytes);
        }
        CompressedChunk header = CompressedChunk.readHeader(id, start, fileBytes);
        if (header.sizeBytes() != sizeBytes) {
            throw new DamagedCopyException("file holds " + header.sizeBytes() + " bytes instead of " + sizeBytes);
        }
        return header;
    }

    /** The position of the buffer does not move. */
    private static void readFully(FileChannel channel, long from, ByteBuffer into) throws IOException {
        for (int filled = 0; filled < into.remaining(); ) {
            int length = Math.min(FileDisk.SLICE_BYTES, into.remaining() - filled);
            int read = channel.read(into.slice(into.position() + filled, length), from + filled);
            if (read < 0) {
                throw new DamagedCopyException("file became shorter while it was read");
            }
            filled += read;
        }
    }

    /** Fills the buffer with unchecked bytes from the middle of so many equal parts. False unless the file is a plain one. */
    boolean sample(ChunkId id, int sizeBytes, int parts, ByteBuffer into) throws IOException {
        try (FileChannel channel = disk.open(fileOf(id))) {
            if (channel.size() != sizeBytes) {
                return false;
            }
            int length = into.remaining() / parts;
            int step = sizeBytes / parts;
            for (int part = 0; part < parts; part++) {
                readFully(channel, (long) part * step + (step - length) / 2, into.slice(part * length, length));
            }
            return true;
        }
    }

    @Override
    public int savedBytes(ChunkId id, int sizeBytes) throws IOException {
        return (int) Math.max(0, sizeBytes - Files.size(fileOf(id)));
    }

    /**
     * Fills the buffer with the bytes from the offset on, and checks every piece that it touches. With {@code verifyHash} it
     * checks every piece of the chunk and its hash.
     *
     * @throws DamagedCopyException if the copy is lost
     * @throws WrongHashException if only the hash does not match
     * @throws UnreadableChunkException if the disk reports an error. The bytes may still be good
     */
    @Override
    public void read(StoredChunk chunk, int offset, ByteBuffer into, boolean verifyHash) throws IOException {
        int size = chunk.row().sizeBytes();
        ChunkId id = chunk.row().id();
        try (FileChannel channel = disk.open(fileOf(id))) {
            CompressedChunk compressed = channel.size() == size ? null : readHeader(channel, id, size);
            Hasher hasher = verifyHash ? Hashing.sha256().newHasher() : null;
            if (verifyHash || into.hasRemaining()) {
                readPieces(new OpenChunk(fileOf(id), channel, chunk, compressed, hasher), offset, into);
            }
            if (hasher != null && !ChunkId.ofHash(hasher.hash().asBytes()).equals(id)) {
                throw new WrongHashException(id);
            }
        } catch (NoSuchFileException missing) {
            throw new DamagedCopyException("file is missing");
        } catch (DamagedCopyException | WrongHashException failedCheck) {
            throw failedCheck;
        } catch (IOException error) {
            throw new UnreadableChunkException(id, error);
        }
    }

    /** Reads whole pieces. If the caller wants all their bytes, the disk writes straight into its buffer. */
    private void readPieces(OpenChunk open, int offset, ByteBuffer into) throws IOException {
        ChunkRow row = open.chunk.row();
        int wantedEnd = offset + into.remaining();
        int start = open.hasher != null ? 0 : offset - offset % PIECE_BYTES;
        int pieces = PieceChecksums.pieces(open.hasher != null ? row.sizeBytes() : wantedEnd);
        int end = Math.min(row.sizeBytes(), pieces * PIECE_BYTES);
        // A caller that wants no bytes checks the disk, so the page cache must not answer.
        boolean cached = end - start < DirectIo.MIN_BYTES
                || (open.hasher == null && recentWrites.noteRead(row.id()))
                || (into.hasRemaining() && recentReads.noteAndIsPopular(row.id(), start));
        if (into.remaining() == end - start) {
            open.fill(into.slice(), start, cached);
            return;
        }
        for (int at = start; at < end; at += windowBytes(end - at)) {
            try (LentBuffer window = BufferPool.SHARED.take(windowBytes(end - at))) {
                open.fill(window.bytes(), at, cached);
                int from = Math.max(at, offset);
                int to = Math.min(at + window.bytes().limit(), wantedEnd);
                if (from < to) {
                    into.put(into.position() + from - offset, window.bytes(), from - at, to - from);
                }
            }
        }
    }

    /** Leaves no last window that is too small for direct I/O, because the page cache would answer for it. */
    private static int windowBytes(int leftBytes) {
        if (leftBytes <= WINDOW_BYTES) {
            return leftBytes;
        }
        return leftBytes - WINDOW_BYTES < DirectIo.MIN_BYTES ? WINDOW_BYTES - DirectIo.MIN_BYTES : WINDOW_BYTES;
    }

    private record OpenChunk(
            Path file,
            FileChannel channel,
            StoredChunk chunk,
            @Nullable CompressedChunk compressed,
            @Nullable Hasher hasher) {
        /** Checks each piece as soon as it is read, while it is still in the processor's cache. */
        void fill(ByteBuffer bytes, int from, boolean cached) throws IOException {
            int filled;
            if (compressed == null) {
                filled = cached ? 0 : DirectIo.read(file, from, bytes);
            } else {
                decompress(compressed, bytes, from, cached);
                filled = bytes.limit();
            }
            for (int at = 0; at < bytes.limit(); at += PIECE_BYTES) {
                ByteBuffer piece = bytes.slice(at, Math.min(PIECE_BYTES, bytes.limit() - at));
                while (filled < at + piece.limit()) {
                    ByteBuffer slice = bytes.slice(filled, Math.min(FileDisk.SLICE_BYTES, bytes.limit() - filled));
                    if (channel.read(slice, (long) from + filled) < 0) {
                        throw new DamagedCopyException("file became shorter while it was read");
                    }
                    filled += slice.position();
                }
                if (!chunk.checksums().match((from + at) / PIECE_BYTES, piece)) {
                    throw new DamagedCopyException("CRC-32C of bytes " + (from + at) + " to "
                            + (from + at + piece.limit()) + " does not match");
                }
                if (hasher != null) {
                    hasher.putBytes(piece);
                }
            }
        }

        /** Reads the blocks of these pieces in one go. Direct I/O needs an aligned start and a buffer of some size. */
        private void decompress(CompressedChunk header, ByteBuffer bytes, int from, boolean cached) throws IOException {
            int first = from / PIECE_BYTES;
            int skipped = cached ? 0 : header.offsetOf(first) % BufferPool.ALIGNMENT;
            int start = header.offsetOf(first) - skipped;
            int length = header.offsetOf(PieceChecksums.pieces(from + bytes.limit())) - start;
            int aligned = Math.max(DirectIo.MIN_BYTES, length + Math.floorMod(-length, BufferPool.ALIGNMENT));
            try (LentBuffer lent = BufferPool.SHARED.take(cached ? length : aligned)) {
                int filled = cached ? 0 : Math.min(length, DirectIo.read(file, start, lent.bytes()));
                readFully(channel, (long) start + filled, lent.bytes().slice(filled, length - filled));
                header.decompress(first, lent.bytes().slice(skipped, length - skipped), bytes);
            }
        }
    }

    @Override
    public boolean open(long expected) throws IOException {
        return directory.openChunks(expected);
    }

    @Override
    public boolean isExternal() {
        return false;
    }

    @Override
    public Store.Usage usage(Store.Usage ofDisk) {
        return ofDisk;
    }

    /** After a power cut the file may still be among the live ones. */
    @Override
    public void deleteTrashed(ChunkId id) throws IOException {
        if (!Files.deleteIfExists(directory.trash().resolve(id.toString()))) {
            discard(id);
        }
    }

    /** Deletes a file whose row could not be written. If that fails, the file stays and readers never see it. */
    @Override
    public void discard(ChunkId id) {
        try {
            Files.deleteIfExists(fileOf(id));
        } catch (IOException kept) {
            log.warn("chunk {} was not stored but its file remains: {}", id, kept.toString());
        }
    }

    /** Moves the file to the trash, if it is there. */
    @Override
    public void trash(ChunkId id, long nowMillis) throws IOException {
        Path file = fileOf(id);
        try {
            date(file, nowMillis);
            disk.rename(file, directory.trash().resolve(id.toString()));
        } catch (NoSuchFileException gone) {
            log.debug("chunk {} had no file to collect", id);
        }
    }

    /** Only its owner may date a file. A wrong age does no harm in the {@link Trash}. */
    private static void date(Path file, long millis) {
        try {
            Files.setLastModifiedTime(file, FileTime.fromMillis(millis));
        } catch (IOException refused) {
            log.debug("{} keeps its date: {}", file, refused.toString());
        }
    }

    /** Moves the file back from the trash. True when a file of that length is durably in place. */
    @Override
    public boolean untrash(ChunkId id, int sizeBytes) throws IOException {
        Path folder = folders.durableFolderOf(id);
        moveIfThere(directory.trash().resolve(id.toString()), fileOf(id));
        if (!seemsComplete(id, sizeBytes)) {
            return false;
        }
        disk.forceDirectory(folder);
        return true;
    }

    /** The chunks whose hash begins with this byte and that have a file in place. */
    @Override
    public Set<ChunkId> slice(int firstByte) throws IOException {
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

    /** The bytes of a file without a row. Of a file that is too large for a chunk, one byte too many. */
    @Override
    public ByteBuffer readWhole(ChunkId id) throws UnreadableChunkException {
        try (InputStream in = Channels.newInputStream(disk.open(fileOf(id)))) {
            return CompressedChunk.plainBytes(id, ByteBuffer.wrap(in.readNBytes(Transport.MAX_BODY_BYTES + 1)));
        } catch (IOException error) {
            throw new UnreadableChunkException(id, error);
        }
    }

    /** A killed process may have left the file without syncing its folder. */
    @Override
    public void makeDurable(ChunkId id, ByteBuffer bytes) throws IOException {
        disk.forceDirectory(folders.durableFolderOf(id));
    }

    @Override
    public boolean isInPlace(ChunkId id) {
        return Files.exists(fileOf(id));
    }

    /** Moves the file to the quarantine, if there is one, and writes the reason beside it. */
    @Override
    public void quarantine(ChunkId id, String reason, long nowMillis) throws IOException {
        Path aside = directory.quarantine().resolve(id.toString());
        Path why = Path.of(aside + REASON);
        try {
            PrivateFiles.write(why, reason + "\n");
            Files.setLastModifiedTime(why, FileTime.fromMillis(nowMillis));
        } catch (IOException unwritten) {
            log.warn("the reason ({}) could not be written to {}: {}", reason, why, unwritten.toString());
        }
        moveIfThere(fileOf(id), aside);
    }

    private void moveIfThere(Path from, Path to) throws IOException {
        try {
            disk.rename(from, to);
        } catch (NoSuchFileException gone) {
            log.debug("there is no {} to move to {}", from, to);
        }
    }

    @Override
    public boolean hasReason(ChunkId id) {
        return Files.exists(directory.quarantine().resolve(id + REASON));
    }

    /** Chunks that went to the quarantine at this time or before. */
    @Override
    public List<ChunkId> quarantinedUntil(long millis) throws IOException {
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
    @Override
    public boolean deleteQuarantined(ChunkId id, boolean replaced) throws IOException {
        Path aside = directory.quarantine().resolve(id.toString());
        Files.deleteIfExists(aside);
        return Files.deleteIfExists(Path.of(aside + REASON));
    }
}
