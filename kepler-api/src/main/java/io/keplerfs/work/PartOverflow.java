package io.keplerfs.work;

import static io.keplerfs.work.Spool.BLOCK_BYTES;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds the bytes of one part that do not fit into the memory of a {@link PartBuffer}. All but the last block are in a {@link Spool}.
 * Thread-safe, because a put that has timed out may still read while its retry does.
 */
final class PartOverflow implements AutoCloseable {
    private final Spool spool = new Spool(null);
    private final List<Long> places = new ArrayList<>();
    private final byte[] lastBlock = new byte[BLOCK_BYTES];
    private int lastBytes;
    private boolean isClosed;

    /** Takes bytes up to the end of a block, and returns how many. */
    synchronized int append(ByteBuffer source) throws IOException {
        if (lastBytes == BLOCK_BYTES) {
            places.add(spool.write(lastBlock));
            lastBytes = 0;
        }
        int count = Math.min(source.remaining(), BLOCK_BYTES - lastBytes);
        source.get(lastBlock, lastBytes, count);
        lastBytes += count;
        return count;
    }

    /** Reads from the start. The stream needs no closing, and fails once this object is closed. */
    synchronized InputStream content() {
        return new RangeStream(0, (long) places.size() * BLOCK_BYTES + lastBytes, this::read);
    }

    private synchronized int read(ByteBuffer target, long position) throws IOException {
        if (isClosed) {
            throw new ClosedChannelException();
        }
        int index = (int) (position / BLOCK_BYTES);
        int offset = (int) (position % BLOCK_BYTES);
        int count = Math.min(target.remaining(), BLOCK_BYTES - offset);
        if (index < places.size()) {
            spool.read(places.get(index), offset, target, count);
        } else {
            target.put(lastBlock, offset, count);
        }
        return count;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        places.forEach(spool::free);
        places.clear();
    }
}
