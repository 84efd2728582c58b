package io.keplerfs.base.wire;

/**
 * The arithmetic of a reflected CRC that starts and ends with all ones, as those of S3 do. A value is a polynomial over GF(2), whose
 * highest bit stands for x^0.
 *
 * @param polynomial reflected, without its leading term
 * @param bits 32 or 64
 */
public record Crc(long polynomial, int bits) {
    public static final Crc CRC32 = new Crc(0xEDB88320L, 32);
    public static final Crc CRC32C = new Crc(0x82F63B78L, 32);
    public static final Crc CRC64NVME = new Crc(0x9A6C9329AC4BC9B5L, 64);

    /** Returns the CRC of two contents in a row, without their bytes: first * x^(8 * length) + second, as in zlib's crc32_combine. */
    public long combine(long first, long second, long secondLength) {
        long shifted = first;
        long power = one() >>> Byte.SIZE;
        for (long rest = secondLength; rest != 0; rest >>>= 1) {
            if ((rest & 1) != 0) {
                shifted = multiply(shifted, power);
            }
            power = multiply(power, power);
        }
        return shifted ^ second;
    }

    public long timesX(long value) {
        return (value >>> 1) ^ ((value & 1) == 0 ? 0 : polynomial);
    }

    private long multiply(long left, long right) {
        long product = 0;
        long term = left;
        for (long bit = one(); bit != 0; bit >>>= 1) {
            if ((right & bit) != 0) {
                product ^= term;
            }
            term = timesX(term);
        }
        return product;
    }

    private long one() {
        return 1L << (bits - 1);
    }
}
