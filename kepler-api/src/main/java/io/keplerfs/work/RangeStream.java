package io.keplerfs.work;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** Reads a range of bytes that can be read at any position. It holds nothing, so it needs no closing. For one thread at a time. */
public final class RangeStream extends InputStream {
    private final Source source;
    private final long end;
    private long position;
    private long marked;

    /** Has the bytes. */
    public interface Source {
        /** Copies at least one byte to a target that has room, and returns how many. */
        int read(ByteBuffer target, long position) throws IOException;
    }

    public RangeStream(long from, long to, Source source) {
        this.source = source;
        this.position = from;
        this.marked = from;
        this.end = to;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (length == 0 || position == end) {
            return length == 0 ? 0 : -1;
        }
        int count = source.read(ByteBuffer.wrap(into, offset, (int) Math.min(length, end - position)), position);
        position += count;
        return count;
    }

    @Override
    public int available() {
        return (int) Math.min(Integer.MAX_VALUE, end - position);
    }

    @Override
    public boolean markSupported() {
        return true;
    }

    @Override
    public synchronized void mark(int unlimited) {
        marked = position;
    }

    @Override
    public synchronized void reset() {
        position = marked;
    }

    @Override
    public String toString() {
        return "InputStream[" + (end - position) + " bytes left]";
    }
}
