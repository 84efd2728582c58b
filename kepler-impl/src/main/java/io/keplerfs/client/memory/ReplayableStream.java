package io.keplerfs.client.memory;

import io.keplerfs.base.wire.BlockStream;
import io.keplerfs.nio.memory.RangeStream;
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

    private final InputStream source;

    /** Whether the source can go back at no cost. Others that support a mark would buffer all their bytes. */
    private final boolean rewinds;

    private final KeptBytes kept = new KeptBytes();
    private boolean isWhole = true;
    private boolean hasEnded;

    public ReplayableStream(InputStream source) {
        this.source = source;
        this.rewinds = source instanceof RangeStream;
        if (rewinds) {
            source.mark(Integer.MAX_VALUE);
        }
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int count = source.read(target, offset, length);
        hasEnded = count < 0;
        if (count > 0 && isWhole && !rewinds) {
            isWhole = kept.sizeBytes() < MOST_KEPT_BYTES && kept.tryAdd(ByteBuffer.wrap(target, offset, count));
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
