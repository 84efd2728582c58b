package io.keplerfs.base.wire;

import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/**
 * Writes and reads raw Deflate streams (RFC 1951), for small files and for the blocks of chunks. Thread-safe. No method moves the
 * position of its source.
 *
 * <p>A deflater holds 256 KiB of native memory, and an inflater 40 KiB. Up to one for each processor is kept for reuse. Others are
 * freed at once, and never left to the garbage collector.
 */
public enum Deflate {
    /** For work that a call waits for. */
    FAST(Deflater.BEST_SPEED),

    /** Saves another eighth of C headers, and is faster to read. Level 6 adds little for half more time. */
    DENSE(4);

    private static final Queue<Inflater> INFLATERS = idleQueue();

    private final int level;

    @SuppressWarnings("ImmutableEnumChecker") // a thread-safe pool
    private final Queue<Deflater> deflaters = idleQueue();

    Deflate(int level) {
        this.level = level;
    }

    private static <T> Queue<T> idleQueue() {
        return new ArrayBlockingQueue<>(Runtime.getRuntime().availableProcessors());
    }

    /** Appends one whole stream to a buffer. Returns false if it does not fit. */
    public boolean compress(ByteBuffer plain, ByteBuffer room) {
        Deflater idle = deflaters.poll();
        Deflater deflater = idle == null ? new Deflater(level, true) : idle;
        try {
            deflater.setInput(plain.duplicate());
            deflater.finish();
            while (!deflater.finished() && room.hasRemaining()) {
                deflater.deflate(room);
            }
            return deflater.finished();
        } finally {
            deflater.reset();
            if (!deflaters.offer(deflater)) {
                deflater.end();
            }
        }
    }

    /** Fills a buffer. Returns false unless the bytes are one whole stream that yields exactly so much. */
    public static boolean decompress(ByteBuffer compressed, ByteBuffer into) {
        Inflater idle = INFLATERS.poll();
        Inflater inflater = idle == null ? new Inflater(true) : idle;
        try {
            inflater.setInput(compressed.duplicate());
            inflater.inflate(into);
            // A full buffer may stop zlib just before the end mark.
            boolean ends = inflater.finished() || (inflater.inflate(new byte[1]) == 0 && inflater.finished());
            return ends && inflater.getRemaining() == 0 && !into.hasRemaining();
        } catch (DataFormatException malformed) {
            return false;
        } finally {
            inflater.reset();
            if (!INFLATERS.offer(inflater)) {
                inflater.end();
            }
        }
    }
}
