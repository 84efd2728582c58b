package io.keplerfs.files.format;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/**
 * Compresses the content of a small file as one raw Deflate stream (RFC 1951). Thread-safe. No method moves the position of a buffer.
 *
 * <p>A deflater holds 256 KiB of native memory, and an inflater 40 KiB. One of each for each processor is kept for reuse. Others are
 * freed at once, and never left to the garbage collector.
 */
final class InlineCodec {
    /** Part of the format. A reader refuses a larger size before it allocates anything. */
    static final int MOST_BYTES = 64 * 1024;

    private static final int SAMPLES = 512;
    /** Two random bytes are equal once in 256 times. Those of text are more than twice as often, even in Base64. */
    private static final int PAIRS_PER_EQUAL_PAIR = 128;

    private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();
    private static final Queue<Deflater> DEFLATERS = new ArrayBlockingQueue<>(PROCESSORS);
    private static final Queue<Inflater> INFLATERS = new ArrayBlockingQueue<>(PROCESSORS);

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
        Deflater idle = DEFLATERS.poll();
        Deflater deflater = idle == null ? new Deflater(Deflater.BEST_SPEED, true) : idle;
        ByteBuffer compressed = ByteBuffer.allocate(plain.remaining() * 4 / 5);
        try {
            deflater.setInput(plain.duplicate());
            deflater.finish();
            deflater.deflate(compressed);
            if (!deflater.finished()) {
                return Optional.empty();
            }
        } finally {
            deflater.reset();
            if (!DEFLATERS.offer(deflater)) {
                deflater.end();
            }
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
        Inflater idle = INFLATERS.poll();
        Inflater inflater = idle == null ? new Inflater(true) : idle;
        try {
            ByteBuffer plain = ByteBuffer.allocate(sizeBytes);
            inflater.setInput(compressed.duplicate());
            inflater.inflate(plain);
            boolean isWhole = inflater.finished() && inflater.getRemaining() == 0 && !plain.hasRemaining();
            return isWhole ? Optional.of(plain.flip()) : Optional.empty();
        } catch (DataFormatException damaged) {
            return Optional.empty();
        } finally {
            inflater.reset();
            if (!INFLATERS.offer(inflater)) {
                inflater.end();
            }
        }
    }
}
