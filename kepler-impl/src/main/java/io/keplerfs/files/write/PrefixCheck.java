package io.keplerfs.files.write;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.replication.ChunkRef;
import io.keplerfs.files.content.ChunkOffsets;
import io.keplerfs.files.content.FileEncryption;
import io.keplerfs.files.format.StoredVersion;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** Finds out whether a version begins with the content of another one, as a log does after appends. Thread-safe. */
public final class PrefixCheck {
    private final PieceReader reader;

    public PrefixCheck(FileJoiner joiner) {
        this.reader = joiner.reader();
    }

    /**
     * Reads only the chunks that the two do not share, and needs memory for two of them. It needs the chunks of the prefix only if a
     * version is encrypted. Fails like a read.
     */
    public CompletableFuture<Boolean> beginsWith(RegisterKey key, StoredVersion whole, StoredVersion prefix) {
        long size = prefix.manifest().sizeBytes();
        if (size == 0 || size > whole.manifest().sizeBytes()) {
            return completedFuture(size == 0);
        } else if (!prefix.manifest().hasChunks()) {
            return haveSameContent(range(key, whole, 0, size), range(key, prefix, 0, size));
        }
        long tailOffset = prefix.manifest().tailOffset();
        AtomicBoolean fits = new AtomicBoolean(true);
        return chunksByOffset(key, whole)
                .thenCompose(own -> chunksByOffset(key, prefix)
                        .thenApply(wanted -> wanted.entrySet().stream()
                                .filter(chunk -> !chunk.getValue().equals(own.get(chunk.getKey())))
                                .toList()))
                .thenCompose(others -> reader.node()
                        .loop()
                        .forEach(
                                others,
                                chunk -> fits.get()
                                        ? hasChunk(key, whole, prefix, chunk.getKey(), chunk.getValue())
                                                .thenAccept(fits::set)
                                        : completedFuture(null)))
                .thenCompose(done -> fits.get() && tailOffset < size
                        ? haveSameContent(
                                range(key, whole, tailOffset, size - tailOffset),
                                range(key, prefix, tailOffset, size - tailOffset))
                        : completedFuture(fits.get()));
    }

    /** Appends merge short chunks, and encrypt them anew when they do. */
    private CompletableFuture<Boolean> hasChunk(
            RegisterKey key, StoredVersion whole, StoredVersion prefix, long offset, ChunkRef chunk) {
        StoredRange range = range(key, whole, offset, chunk.sizeBytes());
        if (FileEncryption.hasKey(whole.manifest().notes())
                || FileEncryption.hasKey(prefix.manifest().notes())) {
            return haveSameContent(range, range(key, prefix, offset, chunk.sizeBytes()));
        }
        return reader.stored(range, PutOptions.DEFAULT_TIMEOUT)
                .thenApplyAsync(
                        bytes -> ChunkId.of(ByteBuffer.wrap(bytes)).equals(chunk.id()),
                        reader.node().workers().hashing());
    }

    private CompletableFuture<Boolean> haveSameContent(StoredRange one, StoredRange other) {
        return reader.content(one, PutOptions.defaults())
                .thenCompose(bytes ->
                        reader.content(other, PutOptions.defaults()).thenApply(same -> Arrays.equals(bytes, same)));
    }

    private CompletableFuture<Map<Long, ChunkRef>> chunksByOffset(RegisterKey key, StoredVersion version) {
        ChunkOffsets offsets = new ChunkOffsets(
                reader.node().chunkReader(),
                version.manifest(),
                range(key, version, 0, 0).pin(),
                GetOptions.defaults());
        Map<Long, ChunkRef> found = new LinkedHashMap<>();
        AtomicLong end = new AtomicLong();
        return reader.node()
                .loop()
                .forEach(offsets.pages(), page -> offsets.chunksOf(page).thenAccept(chunks -> add(chunks, end, found)))
                .thenApply(done -> found);
    }

    private static void add(List<ChunkRef> chunks, AtomicLong end, Map<Long, ChunkRef> byOffset) {
        chunks.forEach(chunk -> byOffset.put(end.getAndAdd(chunk.sizeBytes()), chunk));
    }

    private static StoredRange range(RegisterKey key, StoredVersion version, long offset, long length) {
        return new StoredRange(key, version.id(), version.manifest(), offset, offset + length);
    }
}
