package io.keplerfs.base.wire;

import java.io.IOException;
import java.io.InputStream;

/** A stream that reads arrays, and takes a single byte as the shortest of them. */
public abstract class BlockStream extends InputStream {
    @Override
    public abstract int read(byte[] into, int offset, int length) throws IOException;

    @Override
    public final int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public String toString() {
        return "InputStream[content of a file]";
    }
}
