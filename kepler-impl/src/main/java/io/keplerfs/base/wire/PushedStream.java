package io.keplerfs.base.wire;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A stream that tells when its bytes have arrived, so that its reader needs no thread while it waits. A reader that knows only
 * {@link InputStream} blocks as usual. For one reader at a time.
 */
public abstract class PushedStream extends BlockStream {
    /** A stream whose bytes are all there. It runs a reader on the thread that asks. */
    public static PushedStream of(byte[] bytes) {
        return new PushedStream() {
            private int position;

            @Override
            public @Nullable ByteBuffer poll(int mostBytes) {
                if (position == bytes.length) {
                    return null;
                }
                ByteBuffer taken = ByteBuffer.wrap(bytes).slice(position, Math.min(mostBytes, bytes.length - position));
                position += taken.remaining();
                return taken;
            }

            @Override
            public void whenReadable(Runnable reader) {
                reader.run();
            }
        };
    }

    /** Takes up to so many bytes without waiting. The buffer has an array. It is empty if no byte is there, and null at the end. */
    public abstract @Nullable ByteBuffer poll(int mostBytes) throws IOException;

    /** Runs the reader once, when there are bytes or the stream has ended or failed. Its thread may wait for a disk. */
    public abstract void whenReadable(Runnable reader);

    /**
     * Offers arriving bytes to the taker until the reader is woken next. That saves a copy and a change of threads. The taker never
     * runs at the same time as the reader, and gets no bytes while earlier ones wait.
     *
     * @param taker copies all the bytes and returns true, or leaves them to the reader. It must not wait
     */
    public void offerTo(Predicate<ByteBuffer> taker) {}

    @Override
    public final int read(byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (length == 0) {
            return 0;
        }
        for (ByteBuffer bytes = poll(length); bytes != null; bytes = poll(length)) {
            int count = bytes.remaining();
            if (count > 0) {
                bytes.get(target, offset, count);
                return count;
            }
            awaitReadable();
        }
        return -1;
    }

    private void awaitReadable() throws InterruptedIOException {
        CountDownLatch readable = new CountDownLatch(1);
        whenReadable(readable::countDown);
        try {
            readable.await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the next bytes of a stream");
        }
    }
}
