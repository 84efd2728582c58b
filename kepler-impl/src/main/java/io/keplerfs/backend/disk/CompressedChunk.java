package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.tables.PieceChecksums.PIECE_BYTES;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.backend.disk.tables.PieceChecksums;
import io.keplerfs.base.wire.Deflate;
import io.keplerfs.spi.Transport;
import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Reads and writes the file of a compressed chunk. An instance is a header that was checked.
 *
 * <pre>
 * byte 0    32         33               37                           37 + 4n
 *      | id | u8 codec | u32 plain size | u32 length of each block | CRC-32C of all before | n blocks |
 * </pre>
 *
 * <p>A block holds one piece of {@link PieceChecksums}, so a range reads only the blocks that it touches. It is a raw Deflate
 * stream, or the piece itself if it has the length of the piece. No chunk begins with its own hash, so the id tells this file
 * from a plain one. It is also always shorter than the plain one.
 *
 * <p>A node decompresses and hashes such a file before it replaces the plain one.
 */
final class CompressedChunk {
    private static final byte DEFLATE = 1;

    /** Deflate shrinks nothing by more than 1,032 to 1. So a short file cannot make a reader allocate much. */
    private static final int MAX_RATIO = 1_100;

    private static final int SIZE_AT = ChunkId.BYTES + 1;
    private static final int LENGTHS_AT = SIZE_AT + Integer.BYTES;

    private final int sizeBytes;
    /** Where each block begins in the file, and where the last one ends. */
    private final int[] offsets;

    private CompressedChunk(int sizeBytes, int[] offsets) {
        this.sizeBytes = sizeBytes;
        this.offsets = offsets;
    }

    static int headerBytes(int sizeBytes) {
        return LENGTHS_AT + (PieceChecksums.pieces(sizeBytes) + 1) * Integer.BYTES;
    }

    /** Whether a file with these first bytes is the compressed form of this chunk. */
    static boolean begins(ByteBuffer start, ChunkId id) {
        return start.remaining() >= ChunkId.BYTES
                && start.slice(start.position(), ChunkId.BYTES).equals(ByteBuffer.wrap(id.bytes()));
    }

    /**
     * @param start the first bytes of the file, at least its header
     * @throws DamagedCopyException if the header is damaged, or if the file is not as long as the header says
     */
    static CompressedChunk readHeader(ChunkId id, ByteBuffer start, long fileBytes) throws DamagedCopyException {
        ByteBuffer header = start.slice();
        int size = begins(header, id) && header.limit() >= LENGTHS_AT ? header.getInt(SIZE_AT) : 0;
        if (size <= 0 || size > Transport.MAX_BODY_BYTES || header.limit() < headerBytes(size)) {
            throw new DamagedCopyException("header of the compressed file is damaged or cut short");
        }
        int sumAt = headerBytes(size) - Integer.BYTES;
        if (header.getInt(sumAt) != sum(header.slice(0, sumAt))) {
            throw new DamagedCopyException("CRC-32C of the header of the compressed file does not match");
        }
        if (header.get(ChunkId.BYTES) != DEFLATE) {
            throw new DamagedCopyException("compressed file has the unknown codec " + header.get(ChunkId.BYTES));
        }
        int[] offsets = new int[PieceChecksums.pieces(size) + 1];
        offsets[0] = headerBytes(size);
        for (int block = 0; block < offsets.length - 1; block++) {
            int length = header.getInt(LENGTHS_AT + block * Integer.BYTES);
            if (length <= pieceBytes(size, block) / MAX_RATIO || length > pieceBytes(size, block)) {
                throw new DamagedCopyException("compressed block " + block + " cannot have " + length + " bytes");
            }
            offsets[block + 1] = offsets[block] + length;
        }
        if (offsets[offsets.length - 1] != fileBytes) {
            throw new DamagedCopyException(
                    "compressed file has " + fileBytes + " bytes instead of " + offsets[offsets.length - 1]);
        }
        return new CompressedChunk(size, offsets);
    }

    /** The bytes that a whole file stands for, in either form. The caller checks their hash. A damaged file comes back as it is. */
    static ByteBuffer plainBytes(ChunkId id, ByteBuffer file) {
        if (!begins(file, id)) {
            return file;
        }
        try {
            CompressedChunk header = readHeader(id, file, file.remaining());
            ByteBuffer plain = ByteBuffer.allocate(header.sizeBytes);
            header.decompress(0, file.slice().position(header.offsetOf(0)), plain);
            return plain;
        } catch (DamagedCopyException failsTheHashToo) {
            return file;
        }
    }

    /** Whether a whole compressed file gives bytes with this hash. It needs memory for one piece. */
    static boolean matches(ChunkId id, ByteBuffer file) {
        try {
            CompressedChunk header = readHeader(id, file, file.remaining());
            Hasher hasher = Hashing.sha256().newHasher();
            ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
            for (int block = 0; block < header.offsets.length - 1; block++) {
                piece.clear().limit(pieceBytes(header.sizeBytes, block));
                header.decompress(block, file.slice().position(header.offsetOf(block)), piece);
                hasher.putBytes(piece);
            }
            return ChunkId.ofHash(hasher.hash().asBytes()).equals(id);
        } catch (DamagedCopyException unreadable) {
            return false;
        }
    }

    int sizeBytes() {
        return sizeBytes;
    }

    /** Where this block begins in the file. For the number of blocks, the end of the file. */
    int offsetOf(int block) {
        return offsets[block];
    }

    /**
     * Fills a buffer with whole pieces. No position moves.
     *
     * @param blocks the bytes of the file from the first block on
     */
    void decompress(int firstBlock, ByteBuffer blocks, ByteBuffer into) throws DamagedCopyException {
        for (int block = firstBlock, at = into.position(); at < into.limit(); block++, at += PIECE_BYTES) {
            int from = blocks.position() + offsets[block] - offsets[firstBlock];
            ByteBuffer stored = blocks.slice(from, offsets[block + 1] - offsets[block]);
            ByteBuffer piece = into.slice(at, pieceBytes(sizeBytes, block));
            if (stored.remaining() == piece.remaining()) {
                piece.put(stored);
            } else if (!Deflate.decompress(stored, piece)) {
                throw new DamagedCopyException("compressed block " + block + " is malformed or has a wrong length");
            }
        }
    }

    private static int pieceBytes(int sizeBytes, int block) {
        return Math.min(PIECE_BYTES, sizeBytes - block * PIECE_BYTES);
    }

    private static int sum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    /** Builds one file in memory. */
    static final class Writer {
        private final ByteBuffer file;
        private int lengthAt = LENGTHS_AT;

        /** @param room has space for the {@linkplain #headerBytes header} and all plain bytes */
        Writer(ChunkId id, int sizeBytes, ByteBuffer room) {
            this.file = room.slice().put(id.bytes()).put(DEFLATE).putInt(sizeBytes);
            file.position(headerBytes(sizeBytes));
        }

        /** Appends the next whole pieces of the chunk. */
        void add(ByteBuffer pieces) {
            for (int at = pieces.position(); at < pieces.limit(); at += PIECE_BYTES) {
                ByteBuffer piece = pieces.slice(at, Math.min(PIECE_BYTES, pieces.limit() - at));
                ByteBuffer block = file.slice(file.position(), piece.limit());
                if (!Deflate.DENSE.compress(piece, block) || !block.hasRemaining()) {
                    block.clear().put(piece);
                }
                file.putInt(lengthAt, block.position()).position(file.position() + block.position());
                lengthAt += Integer.BYTES;
            }
        }

        /** Returns the file, after the last piece. */
        ByteBuffer finish() {
            return file.putInt(lengthAt, sum(file.slice(0, lengthAt))).flip();
        }
    }
}
