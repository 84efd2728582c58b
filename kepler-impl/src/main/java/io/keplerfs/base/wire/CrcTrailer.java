package io.keplerfs.base.wire;

/**
 * The end of a request body whose sender cannot know its digest before it has sent it. It is the CRC-32C of all bytes before it.
 *
 * <pre>
 * trailer  32 bytes, one for each bit of the CRC from the highest on: a space for 0, and a tab for 1
 * </pre>
 *
 * <p>It follows the JSON of the notes, where a gateway that knows no trailer takes it for white space. That matters because a stream can
 * be sent only once, and a client cannot know which release a proxy will pass it to.
 */
public final class CrcTrailer {
    /** Announces the trailer, with one of the next two values. */
    public static final String HEADER = "X-Kepler-Trailer";

    public static final String AFTER_NOTES = "crc32c";

    /** The notes will be empty, so the write need not wait for them. */
    public static final String WITHOUT_NOTES = "crc32c-without-notes";

    public static final int BYTES = Integer.SIZE;

    private CrcTrailer() {}

    public static byte[] of(long crc) {
        byte[] trailer = new byte[BYTES];
        for (int at = 0; at < BYTES; at++) {
            trailer[at] = (byte) (((crc >>> (BYTES - 1 - at)) & 1) == 0 ? ' ' : '\t');
        }
        return trailer;
    }
}
