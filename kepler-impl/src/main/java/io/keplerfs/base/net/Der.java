package io.keplerfs.base.net;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Writes and reads the few ASN.1 values that the JDK has no public API for. Each is tag, length, content (X.690). */
final class Der {
    static final int INTEGER = 0x02;
    static final int BIT_STRING = 0x03;
    static final int OCTET_STRING = 0x04;
    static final int OBJECT_ID = 0x06;
    static final int UTC_TIME = 0x17;
    static final int GENERALIZED_TIME = 0x18;
    static final int SEQUENCE = 0x30;

    /** In the first byte of a length: the other bits count the bytes of the length. */
    private static final int LONG_FORM = 0x80;

    private Der() {}

    static byte[] value(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length < LONG_FORM) {
            out.write(length);
        } else {
            int count = Integer.BYTES - Integer.numberOfLeadingZeros(length) / Byte.SIZE;
            out.write(LONG_FORM | count);
            out.write(ByteBuffer.allocate(Integer.BYTES).putInt(length).array(), Integer.BYTES - count, count);
        }
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }

    /** Returns the first value of a well-formed sequence, with its tag and length. */
    static byte[] firstOf(byte[] sequence) {
        ByteBuffer in = ByteBuffer.wrap(sequence);
        readHeader(in);
        int start = in.position();
        int length = readHeader(in);
        return Arrays.copyOfRange(sequence, start, in.position() + length);
    }

    /** Returns the length of the content. */
    private static int readHeader(ByteBuffer in) {
        in.get();
        int first = in.get() & 0xff;
        int length = first < LONG_FORM ? first : 0;
        for (int i = LONG_FORM; i < first; i++) {
            length = (length << Byte.SIZE) | (in.get() & 0xff);
        }
        return length;
    }
}
