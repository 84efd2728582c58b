package io.keplerfs.model;

import io.keplerfs.files.format.SmallFiles;
import java.util.Arrays;
import java.util.Random;

/** The bytes of one file. Their text is short, for the messages of failures. */
record Content(byte[] bytes) {
    /** Empty, inline, of one chunk or of several. Two of three compress. */
    static Content random(Random random) {
        int[] limits = {1, 2_000, 8_000, 16_000, Deployment.CHUNK_BYTES, 5 * Deployment.CHUNK_BYTES};
        byte[] bytes = new byte[random.nextInt(limits[random.nextInt(limits.length)])];
        long seed = random.nextLong();
        new Random(seed).nextBytes(bytes);
        return new Content(seed % 3 == 0 ? bytes : SmallFiles.text(seed, bytes.length));
    }

    /** Other bytes of the same size. */
    Content changed() {
        byte[] other = bytes.clone();
        if (other.length > 0) {
            other[other.length / 2]++;
        }
        return new Content(other);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Content content && Arrays.equals(bytes, content.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return bytes.length + " bytes #" + Integer.toHexString(hashCode());
    }
}
