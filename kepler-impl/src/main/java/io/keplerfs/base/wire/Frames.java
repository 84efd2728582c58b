package io.keplerfs.base.wire;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Computes the checksums of the frames of one response, for its sender or its receiver. For one thread at a time.
 *
 * <p>A client asks for frames with the name of a {@link Check} in the header {@value #HEADER}. A gateway repeats that header in its
 * response. If the response has a body, the gateway also adds {@value #ENCODING} to {@code Content-Encoding}, so that no proxy compresses
 * it. {@code Content-Length} then counts the frames, while {@code Content-Range} still names the content.
 *
 * <pre>
 * body      i64 length of the content, or -1 if unknown | any number of full frames | last frame
 * frame     65,536 bytes of the content, or fewer in the last frame, which may have none | checksum
 * checksum  of: i64 length of the content | i64 number of the frame, from 0 | the content of the frame
 * </pre>
 *
 * <p>Numbers are big-endian. A frame is valid only in its place, and a body that was cut short lacks a valid last frame.
 */
public final class Frames {
    public static final String HEADER = "X-Kepler-Frames";
    public static final String ENCODING = "kepler-frames";

    /** The content of a full frame. The receiver holds as much before it can use a byte. */
    public static final int CONTENT_BYTES = 64 << 10;

    /** The kind of checksum. */
    public enum Check {
        CRC_32C("crc32c", 4),
        SHA_256("sha-256", 32);

        public final String word;
        public final int lengthBytes;

        Check(String word, int lengthBytes) {
            this.word = word;
            this.lengthBytes = lengthBytes;
        }

        /** Empty for a missing header, and for a word of a newer release. */
        public static Optional<Check> named(@Nullable String header) {
            return header == null
                    ? Optional.empty()
                    : Stream.of(values())
                            .filter(check -> check.word.equals(header))
                            .findFirst();
        }
    }

    private final Check check;
    private final long contentLength;

    private long number;
    private int filledBytes;
    private RunningHash hash;

    /** @param contentLength -1 if unknown */
    public Frames(Check check, long contentLength) {
        this.check = check;
        this.contentLength = contentLength;
        this.hash = beginFrame(0);
    }

    private RunningHash beginFrame(long frame) {
        RunningHash next = check == Check.CRC_32C ? RunningHash.of32Bits(new CRC32C()) : RunningHash.named(check.word);
        next.update(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(contentLength)
                .putLong(frame)
                .flip());
        return next;
    }

    /** What precedes the first frame. */
    public ByteBuffer start() {
        return ByteBuffer.allocate(Long.BYTES).putLong(0, contentLength);
    }

    /** The length of the whole body, if that of the content is known. */
    public long bodyLength() {
        return Long.BYTES + contentLength + (contentLength / CONTENT_BYTES + 1) * check.lengthBytes;
    }

    /** How much more content fits into the current frame. */
    public int roomBytes() {
        return CONTENT_BYTES - filledBytes;
    }

    /** Adds content that fits into the current frame, and uses up the buffer. */
    public void add(ByteBuffer content) {
        filledBytes += content.remaining();
        hash.update(content);
    }

    /** Returns the checksum of the current frame, and begins the next one. */
    public byte[] endFrame() {
        byte[] checksum = hash.finish();
        skipFrame();
        return checksum;
    }

    /** Returns the checksum of the frame that is so many after the current one. It uses up the buffer, and changes nothing else. */
    public byte[] checksumAhead(int distance, ByteBuffer content) {
        RunningHash ahead = beginFrame(number + distance);
        ahead.update(content);
        return ahead.finish();
    }

    /** Begins the next frame, for a caller that has the checksum of the current one. */
    public void skipFrame() {
        filledBytes = 0;
        hash = beginFrame(++number);
    }
}
