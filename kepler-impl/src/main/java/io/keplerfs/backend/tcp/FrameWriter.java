package io.keplerfs.backend.tcp;

import io.keplerfs.spi.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.GatheringByteChannel;
import java.nio.channels.WritableByteChannel;

/**
 * Writes frames to a blocking channel. Small frames are collected until {@link #flush}, large bodies are written in slices
 * directly from their buffer. Confined to one thread.
 */
final class FrameWriter {
    static final int BUFFER_BYTES = 64 << 10;

    private final WritableByteChannel channel;
    private final Runnable sent;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

    /**
     * @param sent called after each write that took bytes
     */
    FrameWriter(WritableByteChannel channel, Runnable sent) {
        this.channel = channel;
        this.sent = sent;
    }

    /** Adds a message, which is sent completely only after {@link #flush}. The positions of its buffers do not change. */
    void add(FrameHeader.Type type, long callId, Message message) throws IOException {
        if (buffer.remaining() < FrameHeader.BYTES) {
            flush();
        }
        FrameHeader.write(buffer, type, callId, message);
        put(message.head().duplicate());
        put(message.body().duplicate());
    }

    void flush() throws IOException {
        buffer.flip();
        write(buffer);
        buffer.clear();
    }

    private void put(ByteBuffer source) throws IOException {
        while (source.hasRemaining()) {
            if (source.remaining() >= BUFFER_BYTES
                    && (buffer.position() == 0 || channel instanceof GatheringByteChannel)) {
                int length = Math.min(source.remaining(), FrameReader.SLICE_BYTES);
                flushWith(source.slice(source.position(), length));
                source.position(source.position() + length);
            } else {
                int length = Math.min(source.remaining(), buffer.remaining());
                buffer.put(source.slice(source.position(), length));
                source.position(source.position() + length);
                if (!buffer.hasRemaining()) {
                    flush();
                }
            }
        }
    }

    /** One system call for both wakes the peer only once. */
    private void flushWith(ByteBuffer slice) throws IOException {
        if (buffer.position() > 0 && channel instanceof GatheringByteChannel socket) {
            if (socket.write(new ByteBuffer[] {buffer.flip(), slice}) > 0) {
                sent.run();
            }
            buffer.compact();
        }
        flush();
        write(slice);
    }

    private void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            if (channel.write(bytes) > 0) {
                sent.run();
            }
        }
    }
}
