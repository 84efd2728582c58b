package io.keplerfs.spring.serving;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.UnaryOperator;

/** Shows each failed read to a function, and throws what that returns. */
final class WatchedStream extends FilterInputStream {
    private final UnaryOperator<IOException> onFailure;

    WatchedStream(InputStream content, UnaryOperator<IOException> onFailure) {
        super(content);
        this.onFailure = onFailure;
    }

    @Override
    public int read() throws IOException {
        try {
            return in.read();
        } catch (IOException failure) {
            throw onFailure.apply(failure);
        }
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        try {
            return in.read(into, offset, length);
        } catch (IOException failure) {
            throw onFailure.apply(failure);
        }
    }

    @Override
    public long skip(long bytes) throws IOException {
        try {
            return in.skip(bytes);
        } catch (IOException failure) {
            throw onFailure.apply(failure);
        }
    }
}
