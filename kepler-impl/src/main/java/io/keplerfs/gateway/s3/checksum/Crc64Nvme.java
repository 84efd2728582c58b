package io.keplerfs.gateway.s3.checksum;

import com.google.common.primitives.Longs;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Computes CRC-64/NVME, which neither the JDK nor Guava has, eight bytes a step ("slicing by 8"). For one thread at a time. */
final class Crc64Nvme implements RunningHash {
    /** Entry 256 * n + b is the CRC of the byte b followed by n zero bytes. */
    private static final long[] TABLE = table();

    private long crc = -1;

    private static long[] table() {
        long[] table = new long[Long.BYTES * 256];
        for (int i = 0; i < table.length; i++) {
            table[i] = i < 256 ? i : table[i - 256];
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                table[i] = Crc.CRC64NVME.timesX(table[i]);
            }
        }
        return table;
    }

    @Override
    public void update(ByteBuffer bytes) {
        long value = crc;
        bytes.order(ByteOrder.LITTLE_ENDIAN);
        while (bytes.remaining() >= Long.BYTES) {
            long word = value ^ bytes.getLong();
            value = 0;
            for (int i = 0; i < Long.BYTES; i++) {
                value ^= TABLE[256 * (7 - i) + ((int) (word >>> (Byte.SIZE * i)) & 0xff)];
            }
        }
        while (bytes.hasRemaining()) {
            value = (value >>> Byte.SIZE) ^ TABLE[((int) value ^ bytes.get()) & 0xff];
        }
        crc = value;
    }

    @Override
    public byte[] finish() {
        return Longs.toByteArray(~crc);
    }
}
