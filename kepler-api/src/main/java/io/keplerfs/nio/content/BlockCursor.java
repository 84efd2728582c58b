package io.keplerfs.nio.content;

import io.keplerfs.FileSnapshot;
import io.keplerfs.inner.FleetingSnapshot;
import io.keplerfs.nio.memory.BlockCache;
import io.keplerfs.nio.memory.ChannelMemory;
import io.keplerfs.nio.memory.LocalBlocks;
import io.keplerfs.work.Interrupts;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Fetches the blocks of a version, and holds the last one. For one thread at a time.
 *
 * <p>After a seek it asks only for the blocks that the read touches. When the caller reads on, it asks for as many bytes as the
 * caller has read in a row. So small reads of a whole file need few requests, and at most half of the fetched blocks go unused.
 */
final class BlockCursor implements Closeable {
    private static final int BLOCK_BYTES = LocalBlocks.BLOCK_BYTES;

    /** What most networks send in the time of one more request. */
    private static final int LONGEST_SKIP_BYTES = 4 * BLOCK_BYTES;

    /** So many bytes after a seek are cached. A longer scan would only push the blocks of other readers out. */
    static final int CACHED_AFTER_SEEK_BYTES = 1 << 20;

    /** Each holds a connection, and up to half a megabyte of its node. */
    static final int MOST_IDLE_RESPONSES = 64;

    /** The cursors of this process that have the rest of an HTTP response, the longest idle first. Guarded by itself. */
    private static final Set<BlockCursor> IDLE = new LinkedHashSet<>();

    private final FileSnapshot file;
    private final long sizeBytes;
    private final BlockCache.View cache;

    /** Its block 0 has the bytes from {@code blockStart} to {@code blockEnd}. */
    private final LocalBlocks block;

    private long blockStart;
    private long blockEnd;

    /** Where the caller began to read in a row. */
    private long runStart;

    /** Guards the fields below, because another cursor may end an idle response. */
    private final ReentrantLock lock = new ReentrantLock();

    /** Delivers the bytes from {@code blockEnd} to {@code rangeEnd}. */
    private InputStream range = InputStream.nullInputStream();

    private long rangeEnd;

    /** The bytes since this offset decide how far the next request reads ahead. */
    private long aheadSince;

    BlockCursor(FileSnapshot file, BlockCache.View cache, ChannelMemory memory) {
        this.file = file;
        this.sizeBytes = file.info().sizeBytes();
        this.cache = cache;
        this.block = new LocalBlocks(memory, 2L * BLOCK_BYTES);
    }

    /** Whether a read at this position goes on where the last one has ended. */
    boolean isNear(long position) {
        return position >= blockStart && position <= blockEnd + LONGEST_SKIP_BYTES;
    }

    /** Copies bytes of one block, for a read that goes up to {@code end}. */
    void read(ByteBuffer target, long position, int length, long end) throws IOException {
        int offset = (int) (position % BLOCK_BYTES);
        if (position < blockStart || position >= blockEnd) {
            load(position - offset, end);
            // Most readers that begin at the start never come back.
            if (blockStart - runStart < (runStart == 0 ? BLOCK_BYTES : CACHED_AFTER_SEEK_BYTES)) {
                cache.offer(blockStart / BLOCK_BYTES, block, (int) (blockEnd - blockStart));
            }
        }
        block.read(0, offset, target, length);
    }

    private void load(long start, long end) throws IOException {
        lock.lock();
        try {
            leaveIdle();
            Interrupts.repeated(IOException.class, () -> {
                fetch(start, end);
                return true;
            });
            if (blockEnd == rangeEnd) {
                endRange();
                return;
            }
        } finally {
            lock.unlock();
        }
        if (file instanceof FleetingSnapshot) {
            enterIdle();
        }
    }

    private void fetch(long start, long end) throws IOException {
        long gapBytes = start - blockEnd;
        if (gapBytes != 0) {
            runStart = start;
            aheadSince = start;
        }
        blockStart = start;
        blockEnd = start;
        try {
            if (gapBytes >= 0 && gapBytes <= LONGEST_SKIP_BYTES && start < rangeEnd) {
                range.skipNBytes(gapBytes);
            } else {
                endRange();
                long wanted = Math.max(end - start, start - aheadSince);
                rangeEnd = Math.min(sizeBytes, start + (wanted + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES);
                range = file.stream(start, rangeEnd - start);
            }
            long length = Math.min(BLOCK_BYTES, sizeBytes - start);
            block.fill(range, length);
            blockEnd += length;
        } catch (IOException | RuntimeException failure) {
            dropRange(); // The next read opens another stream.
            throw failure;
        }
    }

    private void enterIdle() {
        BlockCursor oldest = null;
        synchronized (IDLE) {
            IDLE.add(this);
            if (IDLE.size() > MOST_IDLE_RESPONSES) {
                oldest = IDLE.iterator().next();
                IDLE.remove(oldest);
            }
        }
        if (oldest != null) {
            oldest.endIdleResponse();
        }
    }

    private void leaveIdle() {
        if (file instanceof FleetingSnapshot) {
            synchronized (IDLE) {
                IDLE.remove(this);
            }
        }
    }

    /** A cursor that is busy again keeps its response. Any other begins anew with one block, or it would lose each response half unread. */
    private void endIdleResponse() {
        if (lock.tryLock()) {
            try {
                aheadSince = blockEnd;
                dropRange();
            } finally {
                lock.unlock();
            }
        }
    }

    private void dropRange() {
        try {
            endRange();
        } catch (IOException harmless) {
            // Nobody needs the rest of that stream.
        }
    }

    private void endRange() throws IOException {
        InputStream ended = range;
        range = InputStream.nullInputStream();
        rangeEnd = 0;
        ended.close();
    }

    @Override
    public void close() {
        lock.lock();
        try (block) {
            leaveIdle();
            dropRange();
        } finally {
            lock.unlock();
        }
    }
}
