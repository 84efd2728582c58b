package io.keplerfs.backend.disk.tables;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The CRC-32C of each 64 KiB piece of a chunk, as stored in the column {@code chunks.crc}: 4 bytes big-endian for each piece in
 * order. The last piece may be shorter, and an empty chunk has none.
 *
 * <pre>
 * byte 0        4        8             4 * ceil(size / 65536)
 *      | piece 0 | piece 1 | ... |
 * </pre>
 */
public record PieceChecksums(byte[] encoded) {
    public static final int PIECE_BYTES = 64 * 1024;

    /** Computes the checksums of the bytes between position and limit. The position does not move. */
    public static PieceChecksums of(ByteBuffer bytes) {
        int pieces = pieces(bytes.remaining());
        ByteBuffer encoded = ByteBuffer.allocate(pieces * Integer.BYTES);
        for (int piece = 0; piece < pieces; piece++) {
            int from = piece * PIECE_BYTES;
            encoded.putInt(sum(bytes.slice(bytes.position() + from, Math.min(PIECE_BYTES, bytes.remaining() - from))));
        }
        return new PieceChecksums(encoded.array());
    }

    public static int pieces(int sizeBytes) {
        return (int) (((long) sizeBytes + PIECE_BYTES - 1) / PIECE_BYTES);
    }

    /** Whether the bytes between position and limit are that piece. Also false if the column is damaged. */
    public boolean match(int piece, ByteBuffer bytes) {
        int at = piece * Integer.BYTES;
        return at + Integer.BYTES <= encoded.length && ByteBuffer.wrap(encoded).getInt(at) == sum(bytes.duplicate());
    }

    private static int sum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
