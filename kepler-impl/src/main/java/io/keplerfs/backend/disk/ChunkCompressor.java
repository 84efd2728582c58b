package io.keplerfs.backend.disk;

import io.keplerfs.backend.disk.tables.CompressionTable;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.Deflate;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.MissingChunkException;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.WrongHashException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the file of a chunk by a {@link CompressedChunk}, if that pays. It blocks, so it runs on a worker.
 *
 * <p>The replacement is a rename of a synced file, and the row is written last. Readers go by the file alone. So a crash at any
 * step leaves a good copy, which is at worst examined again.
 */
final class ChunkCompressor {
    /** A file takes whole blocks of the file system, so a smaller gain may be none. */
    private static final int MIN_SAVED_BYTES = 4096;

    private static final int SAMPLE_BYTES = 2048;
    private static final int MIN_SAMPLES = 2;
    private static final int MAX_SAMPLES = 8;
    private static final int BYTES_PER_SAMPLE = 128 << 10;

    /** Most plain bytes in memory. */
    private static final int WINDOW_BYTES = 1 << 20;

    private static final Logger log = LoggerFactory.getLogger(ChunkCompressor.class);

    private final Chunks chunks;
    private final ChunkFiles files;
    private final MetadataDatabase metadata;

    ChunkCompressor(Chunks chunks, ChunkFiles files, MetadataDatabase metadata) {
        this.chunks = chunks;
        this.files = files;
        this.metadata = metadata;
    }

    /** See {@link Store#chunksToCompress}. */
    List<ChunkId> pending(long storedUntilMillis, int limit) throws IOException {
        return metadata.read(snapshot -> new CompressionTable(snapshot.sql()).pending(storedUntilMillis, limit));
    }

    /** See {@link Store#compress}. */
    int compress(ChunkId id) throws IOException {
        Optional<Integer> size = metadata.read(snapshot -> new CompressionTable(snapshot.sql()).sizeIfPending(id));
        if (size.isEmpty()) {
            return 0;
        }
        requireRoom(0);
        try {
            if (looksCompressible(id, size.get())) {
                rewrite(id, size.get());
            } else {
                chunks.noteExamined(id, Optional.empty());
            }
            return size.get();
        } catch (MissingChunkException collectedOrQuarantined) {
            return 0;
        } catch (WrongHashException cannotBeChecked) {
            chunks.noteExamined(id, Optional.empty());
            return size.get();
        }
    }

    /**
     * Half of the reserve may be used, because the file frees more than it takes. Otherwise a node that repair has filled with
     * plain copies could never make room for the rest.
     */
    private void requireRoom(int fileBytes) throws DiskFullException {
        Store.Usage usage = chunks.usage();
        if (usage.freeBytes() - fileBytes < usage.reserveBytes() / 2) {
            throw new DiskFullException("disk full: " + usage.freeBytes() + " bytes are free, and compression leaves "
                    + usage.reserveBytes() / 2 + "; delete files or add disk");
        }
    }

    /** Whether samples shrink by a fifth. Also true for a file that is not as its row says, because a whole read then decides. */
    private boolean looksCompressible(ChunkId id, int size) throws IOException {
        if (size <= MIN_SAVED_BYTES) {
            return false;
        }
        int count = Math.max(MIN_SAMPLES, Math.min(MAX_SAMPLES, size / BYTES_PER_SAMPLE));
        ByteBuffer samples = ByteBuffer.allocate(count * SAMPLE_BYTES);
        try {
            return !files.sample(id, size, count, samples)
                    || Deflate.FAST.compress(samples, ByteBuffer.allocate(samples.remaining() * 4 / 5));
        } catch (NoSuchFileException missing) {
            return true;
        }
    }

    private void rewrite(ChunkId id, int size) throws IOException {
        files.beginRewrite(id);
        try (LentBuffer room = BufferPool.SHARED.take(CompressedChunk.headerBytes(size) + size)) {
            CompressedChunk.Writer writer = new CompressedChunk.Writer(id, size, room.bytes());
            for (int at = 0; at < size; at += WINDOW_BYTES) {
                try (LentBuffer window = BufferPool.SHARED.take(Math.min(WINDOW_BYTES, size - at))) {
                    writer.add(chunks.read(id, at, window.bytes(), false));
                }
            }
            ByteBuffer file = writer.finish();
            boolean pays = size - file.remaining() >= Math.max(MIN_SAVED_BYTES, size / 10);
            if (pays && isFaithful(id, file)) {
                requireRoom(file.remaining());
                chunks.noteExamined(id, Optional.of(file));
            } else {
                chunks.noteExamined(id, Optional.empty());
            }
        }
    }

    /** All owners run the same code on the same bytes, so a fault of the codec would otherwise destroy every copy. */
    private boolean isFaithful(ChunkId id, ByteBuffer file) throws IOException {
        if (CompressedChunk.matches(id, file)) {
            return true;
        }
        // Throws if the fault is in the plain bytes or in the id.
        chunks.read(id, 0, ByteBuffer.allocate(0), true);
        log.error("chunk {} stays uncompressed, because it did not decompress to the same bytes; check the memory", id);
        return false;
    }
}
