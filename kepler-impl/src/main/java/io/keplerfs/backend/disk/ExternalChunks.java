package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.tables.PieceChecksums.PIECE_BYTES;

import com.google.common.collect.Sets;
import com.google.common.math.LongMath;
import io.keplerfs.backend.disk.directory.DataDirectory;
import io.keplerfs.backend.disk.directory.Disk;
import io.keplerfs.backend.disk.directory.FailureLatch;
import io.keplerfs.backend.disk.tables.ChunkTable.StoredChunk;
import io.keplerfs.backend.disk.tables.PieceChecksums;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import io.keplerfs.spi.UnreadableChunkException;
import io.keplerfs.spi.WrongHashException;
import io.keplerfs.values.ChunkId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the bytes of chunks in the application's {@link ChunkStorage}, and checks all that comes back. Trash and quarantine are only
 * states of rows here. It checks its {@link StorageClaim} before it acknowledges a chunk, deletes one, or reports one as lost.
 */
final class ExternalChunks implements ChunkBytes {
    private static final Logger log = LoggerFactory.getLogger(ExternalChunks.class);

    /** The reserves are shares of the size, so a storage that is full of trash must not have the size 0. */
    private static final long MIN_TOTAL_BYTES = 16 << 20;

    /** One read for a copy of unknown length. A chunk of the usual size ends within it. */
    private static final int WINDOW_BYTES = (4 << 20) + 1;

    private final DataDirectory directory;
    private final WatchedStorage storage;
    private final StorageClaim claim;
    private final FailureLatch failure;

    /** Keeps the reasons in {@code quarantine/}. */
    private final ChunkFiles local;

    ExternalChunks(DataDirectory directory, Disk disk, WatchedStorage storage, FailureLatch failure)
            throws IOException {
        this.directory = directory;
        this.storage = storage;
        this.claim = new StorageClaim(directory, storage, disk);
        this.failure = failure;
        this.local = new ChunkFiles(directory, disk);
    }

    @Override
    public boolean open(long expected) throws IOException {
        boolean lost = claim.take(expected);
        claim.check(failure);
        if (local.open(0) && !lost) {
            // If it stayed, it would apply on a later day when the node gets a wrong storage.
            log.warn("the chunk storage has lost nothing, so {} is ignored and removed", directory.lossFile());
            directory.removeLossFile();
        }
        moveFilesToStorage();
        removeEmptyFolders();
        storage.measure();
        return lost;
    }

    /** A release that knows no storage opens the directory while it has no chunks, and then writes them as files. */
    private void moveFilesToStorage() throws IOException {
        for (int slice = 0; slice < Store.SLICES; slice++) {
            Path folder = directory.chunks().resolve(prefix(slice));
            if (Files.isDirectory(folder)) {
                try (Stream<Path> files = Files.walk(folder)) {
                    for (Path file : files.filter(Files::isRegularFile).toList()) {
                        moveIfSound(file);
                    }
                }
            }
        }
    }

    private void moveIfSound(Path file) throws IOException {
        String name = String.valueOf(file.getFileName());
        if (name.matches("[0-9a-f]{64}")) {
            ChunkId id = ChunkId.parse(name);
            ByteBuffer bytes = CompressedChunk.plainBytes(id, ByteBuffer.wrap(Files.readAllBytes(file)));
            if (ChunkId.of(bytes.duplicate()).equals(id)) {
                store(id, bytes);
                Files.delete(file);
            }
        }
    }

    /** A release that knows no storage then refuses the directory, instead of counting each chunk as lost. */
    private void removeEmptyFolders() throws IOException {
        for (int slice = 0; slice < Store.SLICES; slice++) {
            try {
                Files.deleteIfExists(directory.chunks().resolve(prefix(slice)));
            } catch (DirectoryNotEmptyException used) {
                log.debug("{} stays, because it has files", used.getFile());
            }
        }
    }

    private static String prefix(int firstByte) {
        return HexFormat.of().toHexDigits((byte) firstByte);
    }

    @Override
    public boolean isExternal() {
        return true;
    }

    @Override
    public Store.Usage usage(Store.Usage ofDisk) {
        long free = storage.freeBytes();
        long total = Math.max(MIN_TOTAL_BYTES, LongMath.saturatedAdd(free, ofDisk.chunkBytes()));
        return total == Long.MAX_VALUE ? ofDisk : new Store.Usage(ofDisk.chunks(), ofDisk.chunkBytes(), free, total);
    }

    @Override
    public void store(ChunkId id, ByteBuffer bytes) throws IOException {
        storage.put(id, bytes);
        claim.check(failure);
    }

    @Override
    public boolean seemsComplete(ChunkId id, int sizeBytes) throws IOException {
        int last = Math.max(0, sizeBytes - 1);
        ByteBuffer end = ByteBuffer.allocate(2);
        return fetch(id, last, end) && last + end.position() == sizeBytes;
    }

    /** Reads from the storage. A failure is that of one copy only if the claim can be read. Otherwise it is an outage. */
    private boolean fetch(ChunkId id, int offset, ByteBuffer into) throws IOException {
        try {
            if (storage.read(id, offset, into)) {
                return true;
            }
        } catch (IOException error) {
            claim.check(failure);
            throw new UnreadableChunkException(id, error);
        }
        claim.check(failure);
        return false;
    }

    @Override
    public void read(StoredChunk chunk, int offset, ByteBuffer into, boolean verifyHash) throws IOException {
        int size = chunk.row().sizeBytes();
        if (size == 0 || !(verifyHash || into.hasRemaining())) {
            if (!seemsComplete(chunk.row().id(), size)) {
                throw damaged("the storage has no copy of " + size + " bytes");
            }
            return;
        }
        int start = verifyHash ? 0 : offset - offset % PIECE_BYTES;
        int end = verifyHash ? size : Math.min(size, PieceChecksums.pieces(offset + into.remaining()) * PIECE_BYTES);
        if (into.remaining() == end - start) {
            readPieces(chunk, start, into.slice(), verifyHash);
            return;
        }
        try (LentBuffer pieces = BufferPool.SHARED.take(end - start)) {
            readPieces(chunk, start, pieces.bytes(), verifyHash);
            into.put(into.position(), pieces.bytes(), offset - start, into.remaining());
        }
    }

    /** Reads whole pieces with one call, because each call may be a round trip. */
    private void readPieces(StoredChunk chunk, int start, ByteBuffer bytes, boolean verifyHash) throws IOException {
        ByteBuffer filled = bytes.slice();
        if (!fetch(chunk.row().id(), start, filled)) {
            throw new DamagedCopyException("the storage does not have it");
        }
        if (filled.hasRemaining()) {
            throw damaged("the storage has fewer than " + chunk.row().sizeBytes() + " bytes");
        }
        for (int at = 0; at < bytes.limit(); at += PIECE_BYTES) {
            if (!chunk.checksums()
                    .match((start + at) / PIECE_BYTES, bytes.slice(at, Math.min(PIECE_BYTES, bytes.limit() - at)))) {
                throw damaged("CRC-32C of the piece at byte " + (start + at) + " does not match");
            }
        }
        if (verifyHash && !ChunkId.of(bytes).equals(chunk.row().id())) {
            throw new WrongHashException(chunk.row().id());
        }
    }

    /** A storage that garbles the claim too says nothing about this copy. */
    private DamagedCopyException damaged(String reason) throws IOException {
        claim.check(failure);
        return new DamagedCopyException(reason);
    }

    @Override
    public ByteBuffer readWhole(ChunkId id) throws IOException {
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        ByteBuffer window = ByteBuffer.allocate(WINDOW_BYTES);
        do {
            if (!fetch(id, whole.size(), window.clear())) {
                throw new UnreadableChunkException(id, new IOException("the storage no longer has it"));
            }
            whole.write(window.array(), window.arrayOffset(), window.position());
        } while (!window.hasRemaining() && whole.size() <= Transport.MAX_BODY_BYTES);
        return ByteBuffer.wrap(whole.toByteArray());
    }

    /** A put that never returned may be visible without being durable, so it is repeated. */
    @Override
    public void makeDurable(ChunkId id, ByteBuffer bytes) throws IOException {
        store(id, bytes);
    }

    @Override
    public boolean isInPlace(ChunkId id) throws IOException {
        try {
            return fetch(id, 0, ByteBuffer.allocate(1));
        } catch (UnreadableChunkException notKnownToBeMissing) {
            return true;
        }
    }

    @Override
    public Set<ChunkId> slice(int firstByte) throws IOException {
        return Sets.difference(storage.list(prefix(firstByte)), Set.of(StorageClaim.ID));
    }

    /** The bytes may be those of the trash, so they stay. Without a row, a reconciliation adopts them for the collector. */
    @Override
    public void discard(ChunkId id) {}

    @Override
    public void trash(ChunkId id, long nowMillis) {}

    @Override
    public boolean untrash(ChunkId id, int sizeBytes) throws IOException {
        try {
            return seemsComplete(id, sizeBytes);
        } catch (UnreadableChunkException toBeWrittenAgain) {
            return false;
        }
    }

    @Override
    public void deleteTrashed(ChunkId id) throws IOException {
        claim.check(failure);
        storage.delete(id);
    }

    @Override
    public void quarantine(ChunkId id, String reason, long nowMillis) throws IOException {
        local.quarantine(id, reason, nowMillis);
    }

    @Override
    public boolean hasReason(ChunkId id) {
        return local.hasReason(id);
    }

    @Override
    public List<ChunkId> quarantinedUntil(long millis) throws IOException {
        return local.quarantinedUntil(millis);
    }

    @Override
    public boolean deleteQuarantined(ChunkId id, boolean replaced) throws IOException {
        if (!replaced) {
            deleteTrashed(id);
        }
        return local.deleteQuarantined(id, replaced);
    }
}
