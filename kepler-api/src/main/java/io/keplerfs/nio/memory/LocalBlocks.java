package io.keplerfs.nio.memory;

import io.keplerfs.work.RangeStream;
import io.keplerfs.work.Spool;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Holds blocks of a file by their index: those that were written last in memory, and the others in an encrypted temporary file. The bytes
 * of a block that were never written are zeros.
 *
 * <p>Thread-safe, because a put reads on another thread, and because any channel may move these blocks out of memory.
 */
public final class LocalBlocks implements AutoCloseable {
    /** What a node reads and checks at least. */
    public static final int BLOCK_BYTES = Spool.BLOCK_BYTES;

    /** The array of the first block doubles from this size, so that a small file needs little memory. */
    private static final int LEAST_ARRAY_BYTES = 128;

    /** A thread holds this much outside the budget while it waits for a stream. */
    private static final int STEP_BYTES = 8 << 10;

    private static final byte[] ZEROS = new byte[BLOCK_BYTES];

    private final ChannelMemory memory;
    private final ChannelMemory.Account account;

    /** In the order of their last write. A block is either here or in the spool. */
    private final Map<Long, byte[]> inMemory = new LinkedHashMap<>();

    private long mostMemoryBytes;
    private boolean isClosed;

    /** @param mostMemoryBytes how much it keeps in memory while the budget has room */
    public LocalBlocks(ChannelMemory memory, long mostMemoryBytes) {
        this.memory = memory;
        this.account = memory.accountOf(this);
        this.mostMemoryBytes = mostMemoryBytes;
    }

    /** Adds up to a block of zeros to a buffer. */
    public static void putZeros(ByteBuffer target, int length) {
        target.put(ZEROS, 0, length);
    }

    public synchronized void keepInMemory(long mostBytes) {
        mostMemoryBytes = mostBytes;
    }

    public synchronized boolean has(long index) {
        return inMemory.containsKey(index) || account.spooled.has(index);
    }

    /** The number of blocks that it has from an index on. */
    public synchronized long countFrom(long first) {
        return inMemory.keySet().stream().filter(index -> index >= first).count() + account.spooled.countFrom(first);
    }

    /**
     * Copies bytes of one block.
     *
     * @throws ClosedChannelException if the block was removed
     */
    public synchronized void read(long index, int offset, ByteBuffer target, int length) throws IOException {
        byte[] block = inMemory.get(index);
        int arrayBytes = block == null ? account.spooled.length(index) : block.length;
        if (arrayBytes == 0) {
            throw new ClosedChannelException();
        }
        int held = Math.max(0, Math.min(length, arrayBytes - offset));
        if (held > 0 && block != null) {
            target.put(block, offset, held);
        } else if (held > 0) {
            account.spooled.read(index, offset, target, held);
        }
        putZeros(target, length - held);
    }

    /** Reads bytes of blocks that it has. The stream fails once they are removed, and needs no closing. */
    public InputStream stream(long from, long to) {
        return new RangeStream(from, to, (target, position) -> {
            int offset = (int) (position % BLOCK_BYTES);
            int length = Math.min(target.remaining(), BLOCK_BYTES - offset);
            read(position / BLOCK_BYTES, offset, target, length);
            return length;
        });
    }

    /** Changes bytes of one block, which it adds if necessary. */
    public void write(long index, int offset, ByteBuffer source, int length) throws IOException {
        int arrayBytes =
                index > 0 ? BLOCK_BYTES : Integer.highestOneBit(2 * Math.max(LEAST_ARRAY_BYTES, offset + length) - 1);
        if (!isInMemory(index, arrayBytes)) {
            memory.makeRoom(this, arrayBytes);
        }
        synchronized (this) {
            source.get(toChange(index, arrayBytes), offset, length);
        }
    }

    /** Writes so many bytes of a stream, from the start of block 0 on. */
    public void fill(InputStream source, long length) throws IOException {
        byte[] step = new byte[(int) Math.min(STEP_BYTES, length)];
        for (long at = 0; at < length; at += step.length) {
            int count = (int) Math.min(step.length, length - at);
            if (source.readNBytes(step, 0, count) < count) {
                throw new EOFException("the content of the file ended " + (length - at) + " bytes early");
            }
            write(at / BLOCK_BYTES, (int) (at % BLOCK_BYTES), ByteBuffer.wrap(step), count);
        }
    }

    /** Makes the rest of a block zeros, if it has the block. */
    public void clearFrom(long index, int offset) throws IOException {
        if (has(index)) {
            write(index, offset, ByteBuffer.wrap(ZEROS), BLOCK_BYTES - offset);
        }
    }

    private synchronized boolean isInMemory(long index, int arrayBytes) {
        byte[] block = inMemory.get(index);
        return block != null && block.length >= arrayBytes;
    }

    private byte[] toChange(long index, int arrayBytes) throws IOException {
        if (isClosed) {
            throw new ClosedChannelException();
        }
        byte[] old = inMemory.get(index);
        byte[] block = old;
        if (block == null) {
            int spooledBytes = account.spooled.length(index);
            block = new byte[Math.max(arrayBytes, spooledBytes)];
            if (spooledBytes > 0) {
                account.spooled.read(index, 0, ByteBuffer.wrap(block), spooledBytes);
                account.spooled.remove(index, index + 1);
            }
        } else if (block.length < arrayBytes) {
            block = Arrays.copyOf(block, arrayBytes);
        }
        inMemory.remove(index);
        inMemory.put(index, block);
        if (old == null || old.length < block.length) {
            account.add(block.length - (old == null ? 0 : old.length));
        }
        return block;
    }

    synchronized boolean isFull() {
        return (inMemory.size() + 1L) * BLOCK_BYTES > mostMemoryBytes && !inMemory.isEmpty();
    }

    /** Moves one block to the temporary file. If that fails, the block stays in memory. */
    synchronized void spillOldest() throws IOException {
        if (!inMemory.isEmpty()) {
            Map.Entry<Long, byte[]> oldest = inMemory.entrySet().iterator().next();
            account.spooled.put(oldest.getKey(), oldest.getValue());
            account.add(-oldest.getValue().length);
            inMemory.remove(oldest.getKey());
        }
    }

    /** Removes the blocks from the first index to below the second. */
    public synchronized void remove(long from, long to) {
        long freedBytes = 0;
        for (Iterator<Map.Entry<Long, byte[]>> all = inMemory.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Long, byte[]> block = all.next();
            if (block.getKey() >= from && block.getKey() < to) {
                freedBytes += block.getValue().length;
                all.remove();
            }
        }
        account.add(-freedBytes);
        account.spooled.remove(from, to);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        inMemory.clear();
        account.close();
    }
}
