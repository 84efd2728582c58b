package io.keplerfs.gateway.s3.signature;

import io.keplerfs.base.wire.PushedStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Finds the content between the frames of another stream. It hands out slices of that stream's buffers, and copies nothing. */
public abstract class FramedStream extends PushedStream {
    private final PushedStream source;

    /** What was taken from the source and has not been looked at. */
    public ByteBuffer input = ByteBuffer.allocate(0);

    public FramedStream(PushedStream source) {
        this.source = source;
    }

    /** Asks the source if {@link #input} is empty, which it may still be afterwards. Returns false at the end of the source. */
    public final boolean refill() throws IOException {
        ByteBuffer next = input.hasRemaining() ? input : source.poll(Integer.MAX_VALUE);
        if (next != null) {
            input = next;
        }
        return next != null;
    }

    public static ByteBuffer take(ByteBuffer from, long mostBytes) {
        ByteBuffer taken = from.slice(from.position(), (int) Math.min(mostBytes, from.remaining()));
        from.position(from.position() + taken.remaining());
        return taken;
    }

    /** The reader may wait although {@link #input} has bytes. That ends with the next bytes of the source, or with its end. */
    @Override
    public final void whenReadable(Runnable reader) {
        source.whenReadable(reader);
    }
}
