package io.keplerfs.nio.content;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.FleetingSnapshot;
import io.keplerfs.nio.memory.BlockCache;
import io.keplerfs.nio.memory.ChannelMemory;
import io.keplerfs.nio.memory.LocalBlocks;
import io.keplerfs.work.Interrupts;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/**
 * Reads one version of a file at any position, either from a local copy or block by block. Thread-safe.
 *
 * <p>A block comes from the {@link BlockCache}, or else from a {@link BlockCursor}. Each read has a cursor to itself, so reads run in
 * parallel.
 */
public final class VersionReader implements Closeable {
    private static final int BLOCK_BYTES = LocalBlocks.BLOCK_BYTES;

    /** A program may read hundreds of files at a time. */
    private static final int MEMORY_OF_COPY_BYTES = 4 * BLOCK_BYTES;

    /** So many threads can each read their own part of the file in order. */
    private static final int MOST_IDLE_CURSORS = 16;

    private final FileInfo info;
    private final boolean mayBeEncrypted;
    private final Source source;

    /** Each read holds the read lock, so that {@link #close} waits for it. */
    private final ReadWriteLock closing = new ReentrantReadWriteLock();

    private boolean isClosed;

    private interface Source {
        void read(ByteBuffer target, long from, long to) throws IOException;

        void close();
    }

    /** Fetches nothing before the first read. */
    public VersionReader(FileSnapshot version, ChannelMemory memory) {
        this(version, new Fetched(version, memory));
    }

    private VersionReader(FileSnapshot version, Source source) {
        this.info = version.info();
        this.mayBeEncrypted = FleetingSnapshot.isEncrypted(version);
        this.source = source;
    }

    /** Whether a read has failed because its version no longer exists. A remote client reports that as unavailable. */
    public static boolean isGone(IOException failure) {
        Throwable reason = failure instanceof UnavailableException ? failure.getCause() : failure;
        return reason instanceof NotFoundException;
    }

    /** Whether the bytes of a version can no longer be requested once its file is replaced. */
    public static boolean isFleeting(FileSnapshot version) {
        return version instanceof FleetingSnapshot remote
                && remote.endsWithVersion()
                && !version.info().versioned();
    }

    /** @param mostCopiedBytes a file of up to this size is fetched at once */
    public static VersionReader open(FileSnapshot version, long mostCopiedBytes, ChannelMemory memory)
            throws IOException {
        // The snapshot of a file of one block may hold its content, outside the budget.
        return version.info().sizeBytes() <= Math.max(mostCopiedBytes, BLOCK_BYTES)
                ? new VersionReader(version, Interrupts.repeated(IOException.class, () -> Copy.of(version, memory)))
                : new VersionReader(version, memory);
    }

    public FileInfo info() {
        return info;
    }

    /** False if the version is known to be stored without encryption. */
    boolean mayBeEncrypted() {
        return mayBeEncrypted;
    }

    /** Copies bytes that the version has. */
    public void read(ByteBuffer target, long position, int length) throws IOException {
        if (!readIfOpen(target, position, length)) {
            throw new ClosedChannelException();
        }
    }

    /** As {@link #read}. Returns false, and copies nothing, if the reader is closed. */
    public boolean readIfOpen(ByteBuffer target, long position, int length) throws IOException {
        closing.readLock().lock();
        try {
            if (!isClosed) {
                source.read(target, position, position + length);
            }
            return !isClosed;
        } finally {
            closing.readLock().unlock();
        }
    }

    @Override
    public void close() {
        closing.writeLock().lock();
        try {
            isClosed = true;
            source.close();
        } finally {
            closing.writeLock().unlock();
        }
    }

    private static int bytesInBlock(long from, long to) {
        return (int) Math.min(BLOCK_BYTES - from % BLOCK_BYTES, to - from);
    }

    private record Copy(LocalBlocks blocks) implements Source {
        static Copy of(FileSnapshot version, ChannelMemory memory) throws IOException {
            LocalBlocks blocks = new LocalBlocks(memory, MEMORY_OF_COPY_BYTES);
            try (InputStream content = version.stream()) {
                blocks.fill(content, version.info().sizeBytes());
            } catch (IOException | RuntimeException failure) {
                blocks.close();
                throw failure;
            }
            return new Copy(blocks);
        }

        @Override
        public void read(ByteBuffer target, long from, long to) throws IOException {
            for (long at = from; at < to; at += bytesInBlock(at, to)) {
                blocks.read(at / BLOCK_BYTES, (int) (at % BLOCK_BYTES), target, bytesInBlock(at, to));
            }
        }

        @Override
        public void close() {
            blocks.close();
        }
    }

    private static final class Fetched implements Source {
        private final FileSnapshot version;
        private final ChannelMemory memory;
        private final BlockCache.View cache;

        /** The longest idle one comes first. Guarded by this. */
        private final List<BlockCursor> idle = new ArrayList<>();

        Fetched(FileSnapshot version, ChannelMemory memory) {
            this.version = version;
            this.memory = memory;
            FileInfo file = version.info();
            // A writer may choose its version id, and use it again in another cluster or after a delete.
            this.cache = memory.cache()
                    .open(List.of(file.bucket(), file.key(), file.version(), file.sizeBytes(), file.modifiedAt()));
        }

        @Override
        public void read(ByteBuffer target, long from, long to) throws IOException {
            BlockCursor cursor = null;
            try {
                for (long at = from; at < to; at += bytesInBlock(at, to)) {
                    if (!cache.read(at / BLOCK_BYTES, (int) (at % BLOCK_BYTES), target, bytesInBlock(at, to))) {
                        cursor = cursor == null ? takeCursor(at) : cursor;
                        cursor.read(target, at, bytesInBlock(at, to), to);
                    }
                }
            } finally {
                BlockCursor surplus = cursor == null ? null : giveBack(cursor);
                if (surplus != null) {
                    surplus.close();
                }
            }
        }

        private synchronized BlockCursor takeCursor(long position) {
            for (int at = idle.size() - 1; at >= 0; at--) {
                if (at == 0 || idle.get(at).isNear(position)) {
                    return idle.remove(at);
                }
            }
            return new BlockCursor(version, cache, memory);
        }

        /** Returns the cursor that is one too many. */
        private synchronized @Nullable BlockCursor giveBack(BlockCursor cursor) {
            idle.add(cursor);
            return idle.size() > MOST_IDLE_CURSORS ? idle.remove(0) : null;
        }

        @Override
        public synchronized void close() {
            idle.forEach(BlockCursor::close);
            idle.clear();
            cache.close();
        }
    }
}
