package io.keplerfs.base.wire;

import java.io.Writer;
import java.util.Arrays;

/**
 * Collects text in memory. Not thread-safe. Gson writes a listing in 50,000 pieces, for each of which the writers of the JDK take a lock.
 * A {@link StringBuilder} copies such pieces one character at a time.
 */
final class TextWriter extends Writer {
    private char[] text = new char[512];
    private int length;

    @Override
    public void write(int character) {
        makeRoom(1);
        text[length++] = (char) character;
    }

    @Override
    public void write(String piece, int offset, int count) {
        makeRoom(count);
        piece.getChars(offset, offset + count, text, length);
        length += count;
    }

    @Override
    public void write(char[] piece, int offset, int count) {
        makeRoom(count);
        System.arraycopy(piece, offset, text, length, count);
        length += count;
    }

    private void makeRoom(int count) {
        if (count > text.length - length) {
            text = Arrays.copyOf(text, Math.max(2 * text.length, Math.addExact(length, count)));
        }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}

    @Override
    public String toString() {
        return new String(text, 0, length);
    }
}
