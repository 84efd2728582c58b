package io.keplerfs.backend.disk;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Arrays;
import java.util.Random;

/** Makes content that compression shrinks to about a quarter. */
public final class CompressibleBytes {
    private CompressibleBytes() {}

    /** Lines of a log. A fixture depends on these very bytes. */
    public static byte[] text(int length, long seed) {
        Random random = new Random(seed);
        StringBuilder text = new StringBuilder();
        while (text.length() < length) {
            text.append("GET /reports/").append(random.nextInt(100_000)).append(" answered with status 200\n");
        }
        return Arrays.copyOf(text.toString().getBytes(US_ASCII), length);
    }
}
