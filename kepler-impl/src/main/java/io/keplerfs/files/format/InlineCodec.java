package io.keplerfs.files.format;

import io.keplerfs.base.wire.Deflate;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Compresses the content of a small file as one {@link Deflate} stream. Thread-safe. No method moves the position of a buffer. */
final class InlineCodec {
    /** Part of the format. A reader refuses a larger size before it allocates anything. */
    static final int MOST_BYTES = 64 * 1024;

    private static final int SAMPLES = 512;
    /** Two random bytes are equal once in 256 times. Those of text are more than twice as often, even in Base64. */
    private static final int PAIRS_PER_EQUAL_PAIR = 128;

    private InlineCodec() {}

    /** Tells media, archives and cipher text from other content in about a microsecond, by bytes from all over it. */
    static boolean looksRandom(ByteBuffer plain) {
        int samples = Math.min(SAMPLES, plain.remaining());
        int[] counts = new int[256];
        int equalPairs = 0;
        for (int i = 0; i < samples; i++) {
            equalPairs += counts[plain.get((int) ((long) i * plain.remaining() / samples)) & 0xFF]++;
        }
        return equalPairs * PAIRS_PER_EQUAL_PAIR <= samples * (samples - 1) / 2;
    }

    /** Empty unless the result is smaller by a fifth, and gives the same bytes back. */
    static Optional<ByteBuffer> compress(ByteBuffer plain) {
        ByteBuffer compressed = ByteBuffer.allocate(plain.remaining() * 4 / 5);
        if (!Deflate.FAST.compress(plain, compressed)) {
            return Optional.empty();
        }
        // All owners get this result, so no replica could repair a fault of the codec.
        return decompress(compressed.flip(), plain.remaining())
                .filter(plain::equals)
                .map(same -> compressed);
    }

    /** Empty unless the bytes are one whole stream that yields exactly this size. It never yields more. */
    static Optional<ByteBuffer> decompress(ByteBuffer compressed, int sizeBytes) {
        if (sizeBytes > MOST_BYTES) {
            return Optional.empty();
        }
        ByteBuffer plain = ByteBuffer.allocate(sizeBytes);
        return Deflate.decompress(compressed, plain) ? Optional.of(plain.flip()) : Optional.empty();
    }
}
