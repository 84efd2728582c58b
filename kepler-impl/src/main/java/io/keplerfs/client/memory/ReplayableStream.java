package io.keplerfs.client.memory;

import io.keplerfs.base.wire.BlockStream;
import io.keplerfs.work.RangeStream;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Reads a stream of the caller, and can begin again once. A proxy may take the whole body of a request before an older node says that it
 * lacks the route. Asking first would not help, because the next request may reach another node. For one thread at a time.
 */
public final class ReplayableStream extends BlockStream {
    /** Bounds what each append pays for the rare case of an older node. */
    private static final long MOST_KEPT_BYTES = 64 << 20;

    /** A stream keeps this much in the heap, and the rest in a temporary file. */
    private static final int MEMORY_BYTES = 256 << 10;

    /** Without a temporary file, the copies must not take the heap that the application needs. */
    private static final long MOST_HEAP_BYTES = Runtime.getRuntime().maxMemory() / 4;

    private final InputStream source;
    private final long mostKeptBytes;

    /** What an array had left at the start, or -1 for another source. The mark of an array belongs to the caller. */
    private final int arrayBytes;

    /** Whether the source can go back at no cost. Others that support a mark would buffer all their bytes. */
    private final boolean rewinds;

    private final KeptBytes kept = new KeptBytes(MEMORY_BYTES);
    private boolean isWhole = true;
    private boolean hasEnded;

    /** @param mayMeetOldNode if not, only the start of the stream is kept */
    public ReplayableStream(InputStream source, boolean mayMeetOldNode) throws IOException {
        this.mostKeptBytes = mayMeetOldNode ? MOST_KEPT_BYTES : MEMORY_BYTES;
        this.arrayBytes = source.getClass() == ByteArrayInputStream.class ? source.available() : -1;
        this.source = source;
        this.rewinds = source instanceof RangeStream || arrayBytes >= 0;
        if (source instanceof RangeStream) {
            source.mark(Integer.MAX_VALUE);
        }
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int count = source.read(target, offset, length);
        hasEnded = count < 0;
        if (count > 0 && isWhole && !rewinds) {
            isWhole = kept.sizeBytes() + count <= mostKeptBytes
                    && KeptBytes.heapBytes() < MOST_HEAP_BYTES
                    && kept.tryAdd(ByteBuffer.wrap(target, offset, count));
            if (!isWhole) {
                kept.close();
            }
        }
        return count;
    }

    /** All bytes from the start, which can be read until this stream is closed. Empty if they were too many to keep. */
    public Optional<InputStream> replay() throws IOException {
        if (rewinds) {
            source.reset();
            source.skipNBytes(arrayBytes < 0 ? 0 : source.available() - arrayBytes);
            return Optional.of(source);
        }
        InputStream rest = new FilterInputStream(hasEnded ? nullInputStream() : source) {
            @Override
            public void close() {
                // A sequence closes its streams, but the source belongs to the caller.
            }
        };
        return isWhole
                ? Optional.of(new SequenceInputStream(kept.stream(0, kept.sizeBytes()), rest))
                : Optional.empty();
    }

    /** Leaves the source open. */
    @Override
    public void close() {
        kept.close();
    }
}
