package io.keplerfs.gateway.web;

import io.keplerfs.base.wire.LendingStream;
import io.netty.channel.FileRegion;
import io.netty.util.AbstractReferenceCounted;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;

/**
 * A piece of a body that the event loop writes to the socket straight from the memory of a {@link LendingStream}. If the client is so
 * slow that the stream takes its memory back, the piece ends early. Confined to the event loop until its write has ended.
 */
final class LentPiece extends AbstractReferenceCounted implements FileRegion {
    private final LendingStream source;
    private IntConsumer meter = bytes -> {};
    private UnaryOperator<WritableByteChannel> framing = UnaryOperator.identity();
    private int count;
    private int transferred;

    LentPiece(LendingStream source, int count) {
        this.source = source;
        this.count = count;
    }

    /** Reports the bytes as they leave, because their number is not known before. */
    void reportTo(IntConsumer sentBytes) {
        meter = sentBytes;
    }

    /** Lets the bytes pass a channel that is put around the socket. */
    void passThrough(UnaryOperator<WritableByteChannel> frames) {
        framing = frames;
    }

    @Override
    public long transferTo(WritableByteChannel socket, long position) throws IOException {
        int written = source.writeTo(framing.apply(socket), count - transferred);
        if (written < 0) {
            count = transferred;
            return 0;
        }
        transferred += written;
        meter.accept(written);
        return written;
    }

    @Override
    public long position() {
        return 0;
    }

    @Override
    public long count() {
        return count;
    }

    @Override
    public long transferred() {
        return transferred;
    }

    @Override
    @SuppressWarnings("deprecation")
    public long transfered() {
        return transferred;
    }

    @Override
    public FileRegion retain() {
        return retain(1);
    }

    @Override
    public FileRegion retain(int increment) {
        super.retain(increment);
        return this;
    }

    @Override
    public FileRegion touch() {
        return this;
    }

    @Override
    public FileRegion touch(Object hint) {
        return this;
    }

    /** The stream owns the memory. */
    @Override
    protected void deallocate() {}
}
