package io.keplerfs.work;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;

/** Puts bytes that were read ahead back in front of their stream. */
public final class StreamPair {
    private StreamPair() {}

    /** Unlike a {@link SequenceInputStream} of the two, the result never closes the stream, which is the caller's. */
    public static InputStream of(byte[] first, InputStream rest) {
        return new SequenceInputStream(new ByteArrayInputStream(first), new FilterInputStream(rest) {
            @Override
            public void close() {}
        });
    }
}
