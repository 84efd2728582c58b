package io.keplerfs.gateway.s3.checksum;

import java.io.IOException;
import java.io.InputStream;

/** Shows every byte of a stream to {@link #tap} before the reader gets it, also a byte that is skipped. */
public abstract class TappedStream extends InputStream {
    private final InputStream source;

    public TappedStream(InputStream source) {
        this.source = source;
    }

    /** May change the bytes. */
    public abstract void tap(byte[] bytes, int from, int length);

    @Override
    public final int read() throws IOException {
        byte[] one = readNBytes(1);
        return one.length == 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public final int read(byte[] target, int from, int most) throws IOException {
        int count = source.read(target, from, most);
        if (count > 0) {
            tap(target, from, count);
        }
        return count;
    }

    @Override
    public final void close() throws IOException {
        source.close();
    }
}
