package io.keplerfs.work;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.util.Arrays;

/** Reads a stream of a known length into an array. {@link InputStream#readNBytes(int)} would allocate and copy every byte twice. */
public final class WholeContent {
    private WholeContent() {}

    /** Allocates the whole array when a third of the bytes has arrived. Until then memory grows with them, so a caller that waits holds little. */
    public static byte[] read(InputStream content, int sizeBytes) throws IOException {
        PushbackInputStream in = new PushbackInputStream(content);
        int first = in.read();
        if (first < 0) {
            return new byte[0];
        }
        in.unread(first);
        int third = sizeBytes / 3;
        byte[] start = in.available() < third ? in.readNBytes(third) : new byte[0];
        byte[] bytes = Arrays.copyOf(start, sizeBytes);
        new DataInputStream(in).readFully(bytes, start.length, sizeBytes - start.length);
        return bytes;
    }
}
