package io.keplerfs.gateway.s3.checksum;

import com.google.common.primitives.Longs;
import io.keplerfs.base.wire.Crc;
import io.keplerfs.base.wire.RunningHash;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Computes CRC-64/NVME, which neither the JDK nor Guava has. For one thread at a time.
 *
 * <p>A step takes a word of eight bytes ("slicing by 8"), and must wait for the step before it. So four lanes take the words in turn,
 * and the processor runs them side by side, as in zlib's braided CRC (Kadatch and Jenkins, "Everything we know about CRC but afraid
 * to forget", 2010).
 */
final class Crc64Nvme implements RunningHash {
    private static final int ROUND_BYTES = 4 * Long.BYTES;

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    /** Carries a word to the next one. */
    private static final long[] NEXT_WORD = table(0);

    /** Carries a word to the next one of its lane. */
    private static final long[] NEXT_ROUND = table(ROUND_BYTES - Long.BYTES);

    private long crc = -1;

    /** Entry 256 * n + b is the CRC of the byte b followed by n + gapBytes zero bytes. */
    private static long[] table(int gapBytes) {
        long[] table = new long[Long.BYTES * 256];
        for (int i = 0; i < table.length; i++) {
            table[i] = i < 256 ? i : table[i - 256];
            for (int bit = 0; bit < Byte.SIZE * (i < 256 ? 1 + gapBytes : 1); bit++) {
                table[i] = Crc.CRC64NVME.timesX(table[i]);
            }
        }
        return table;
    }

    @Override
    public void update(ByteBuffer bytes) {
        bytes.order(ByteOrder.LITTLE_ENDIAN);
        if (bytes.hasArray() && bytes.remaining() >= ROUND_BYTES) {
            addRounds(bytes);
        }
        while (bytes.remaining() >= Long.BYTES) {
            crc = step(NEXT_WORD, crc ^ bytes.getLong());
        }
        while (bytes.hasRemaining()) {
            crc = (crc >>> Byte.SIZE) ^ NEXT_WORD[((int) crc ^ bytes.get()) & 0xff];
        }
    }

    /** The last round joins the lanes. */
    private void addRounds(ByteBuffer bytes) {
        long first = crc;
        long second = 0;
        long third = 0;
        long fourth = 0;
        byte[] array = bytes.array();
        int start = bytes.arrayOffset() + bytes.position();
        int last = start + (bytes.remaining() / ROUND_BYTES - 1) * ROUND_BYTES;
        for (int at = start; at < last; at += ROUND_BYTES) {
            first = step(NEXT_ROUND, first ^ (long) WORDS.get(array, at));
            second = step(NEXT_ROUND, second ^ (long) WORDS.get(array, at + 8));
            third = step(NEXT_ROUND, third ^ (long) WORDS.get(array, at + 16));
            fourth = step(NEXT_ROUND, fourth ^ (long) WORDS.get(array, at + 24));
        }
        bytes.position(last - bytes.arrayOffset());
        crc = step(NEXT_WORD, first ^ bytes.getLong());
        crc = step(NEXT_WORD, crc ^ second ^ bytes.getLong());
        crc = step(NEXT_WORD, crc ^ third ^ bytes.getLong());
        crc = step(NEXT_WORD, crc ^ fourth ^ bytes.getLong());
    }

    private static long step(long[] table, long word) {
        int low = (int) word;
        int high = (int) (word >>> Integer.SIZE);
        return table[7 * 256 + (low & 0xff)]
                ^ table[6 * 256 + ((low >>> 8) & 0xff)]
                ^ table[5 * 256 + ((low >>> 16) & 0xff)]
                ^ table[4 * 256 + (low >>> 24)]
                ^ table[3 * 256 + (high & 0xff)]
                ^ table[2 * 256 + ((high >>> 8) & 0xff)]
                ^ table[256 + ((high >>> 16) & 0xff)]
                ^ table[high >>> 24];
    }

    @Override
    public byte[] finish() {
        return Longs.toByteArray(~crc);
    }
}
