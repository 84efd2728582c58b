package io.keplerfs.sim.platform;

import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Gives the disk of an instance a size. Each simulated chunk counts as a real one of 4 MiB, so that the product's reserves apply. */
final class Volume extends ForwardingStore {
    private static final long CHUNK_BYTES = 4 << 20;
    private static final long SCALE = CHUNK_BYTES / WholeNode.CHUNK;

    /** A node refuses new files when no more than so many chunks fit. */
    static final int RESERVED_CHUNKS = 32;

    private final Platform platform;
    private final Store disk;
    private boolean isFilledUp;
    private long sizeBytes = 100_000 * CHUNK_BYTES;

    Volume(Platform platform, Store disk) {
        super(disk);
        this.platform = platform;
        this.disk = disk;
    }

    /** Sets the size so that this many further chunks fit. It counts while the platform {@linkplain Platform#limitsDisks limits disks}. */
    void leaveRoomFor(int chunks) {
        sizeBytes = disk.usage().chunkBytes() * SCALE + chunks * CHUNK_BYTES;
    }

    /** Lets other data take all free space, also what the node frees later. */
    void fillUp() {
        isFilledUp = true;
    }

    void enlarge() {
        leaveRoomFor(100_000);
    }

    @Override
    public Usage usage() {
        Usage real = disk.usage();
        long usedBytes = real.chunkBytes() * SCALE;
        return platform.limitsDisks
                ? new Usage(real.chunks(), usedBytes, isFilledUp ? 0 : sizeBytes - usedBytes, sizeBytes)
                : real;
    }

    @Override
    public CompletableFuture<Void> writeChunk(ChunkId id, ByteBuffer bytes) {
        return ifRoom(bytes, () -> disk.writeChunk(id, bytes));
    }

    @Override
    public CompletableFuture<Void> writeHashedChunk(ChunkId id, ByteBuffer bytes) {
        return ifRoom(bytes, () -> disk.writeHashedChunk(id, bytes));
    }

    private CompletableFuture<Void> ifRoom(ByteBuffer bytes, Supplier<CompletableFuture<Void>> write) {
        return !platform.limitsDisks || usage().hasRoomForCopy(bytes.remaining() * SCALE)
                ? write.get()
                : CompletableFuture.failedFuture(new DiskFullException("disk full"));
    }
}
