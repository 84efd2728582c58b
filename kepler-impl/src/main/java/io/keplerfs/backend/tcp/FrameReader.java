package io.keplerfs.backend.tcp;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.spi.Lane;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * Reads frames from a blocking channel, in the order header, head, body. Confined to one thread.
 *
 * <p>Small frames are read many at a time through a buffer, large bodies directly into their own. Every method throws {@link
 * EOFException} if the channel ends within a frame.
 */
final class FrameReader {
    /**
     * The JDK keeps one direct buffer per thread, as large as its largest read. This size is fast and still small enough to
     * keep.
     */
    static final int SLICE_BYTES = 256 << 10;

    private static final int BUFFER_BYTES = 64 << 10;

    private final ReadableByteChannel channel;
    private final Lane lane;
    private final Runnable received;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).flip();

    /**
     * @param received called after each read that returned bytes
     */
    FrameReader(ReadableByteChannel channel, Lane lane, Runnable received) {
        this.channel = channel;
        this.lane = lane;
        this.received = received;
    }

    /**
     * Waits for the next frame.
     *
     * @return null if the channel ended between two frames
     * @throws MalformedMessageException if the bytes are not a header of this lane
     */
    @Nullable
    FrameHeader next() throws IOException {
        if (!buffer.hasRemaining() && !fill()) {
            return null;
        }
        while (buffer.remaining() < FrameHeader.BYTES) {
            fillOrEnd();
        }
        return FrameHeader.read(buffer, lane);
    }

    /** How many bytes can be read without waiting for the channel. */
    int buffered() {
        return buffer.remaining();
    }

    /** @throws MalformedMessageException if the checksum is wrong */
    byte[] head(FrameHeader header) throws IOException {
        byte[] head = new byte[header.headBytes()];
        read(ByteBuffer.wrap(head));
        header.verify(head);
        return head;
    }

    /** Fills a buffer from its position to its limit. The position does not move. */
    void read(ByteBuffer into) throws IOException {
        int done = into.position();
        while (done < into.limit()) {
            int left = into.limit() - done;
            if (buffer.hasRemaining()) {
                int some = Math.min(left, buffer.remaining());
                into.put(done, buffer, buffer.position(), some);
                buffer.position(buffer.position() + some);
                done += some;
            } else if (left < BUFFER_BYTES) {
                fillOrEnd();
            } else {
                done += readSome(into.slice(done, into.isDirect() ? left : Math.min(left, SLICE_BYTES)));
            }
        }
    }

    /** Skips a body that no caller waits for. */
    void skip(int length) throws IOException {
        int left = length;
        while (left > 0) {
            if (!buffer.hasRemaining()) {
                fillOrEnd();
            }
            int some = Math.min(left, buffer.remaining());
            buffer.position(buffer.position() + some);
            left -= some;
        }
    }

    private void fillOrEnd() throws IOException {
        if (!fill()) {
            throw cutShort();
        }
    }

    private boolean fill() throws IOException {
        buffer.compact();
        try {
            int count = channel.read(buffer);
            if (count > 0) {
                received.run();
            }
            return count >= 0;
        } finally {
            buffer.flip();
        }
    }

    private int readSome(ByteBuffer into) throws IOException {
        int count = channel.read(into);
        if (count < 0) {
            throw cutShort();
        }
        received.run();
        return count;
    }

    private static EOFException cutShort() {
        return new EOFException("connection ended in the middle of a frame");
    }
}
