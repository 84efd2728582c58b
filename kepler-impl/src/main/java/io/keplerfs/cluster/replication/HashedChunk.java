package io.keplerfs.cluster.replication;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.work.Hashes;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;

/**
 * The id of a new chunk, with a CRC that ties the id to the bytes that were hashed. An owner that finds the same CRC has those
 * bytes, and need not hash them again.
 *
 * <pre>
 * crc   bool present | long, if present: CRC-32C of the chunk's bytes followed by the 32 bytes of its id
 * </pre>
 *
 * <p>The field ends the head of a request.
 *
 * @param crc empty if the sender has not hashed these bytes itself. Each owner then hashes them
 */
public record HashedChunk(ChunkId id, Optional<Long> crc) {
    /** Small enough to stay in the first cache of the processor between its two readers. */
    private static final int PIECE_BYTES = 16 << 10;

    /**
     * Hashes the bytes between position and limit. The position does not move. Hash and CRC read the same private copy of each
     * piece, so they describe the same bytes even if the buffer changes meanwhile.
     */
    public static HashedChunk of(ByteBuffer bytes) {
        MessageDigest sha256 = Hashes.sha256();
        CRC32C crc = new CRC32C();
        byte[] piece = new byte[Math.min(PIECE_BYTES, bytes.remaining())];
        for (int at = bytes.position(); at < bytes.limit(); at += piece.length) {
            int length = Math.min(piece.length, bytes.limit() - at);
            bytes.get(at, piece, 0, length);
            sha256.update(piece, 0, length);
            crc.update(piece, 0, length);
        }
        ChunkId id = ChunkId.ofHash(sha256.digest());
        return new HashedChunk(id, Optional.of(endWith(id, crc)));
    }

    /** For bytes that were read from a replica, and may have been damaged since. */
    public static HashedChunk withoutCrc(ChunkId id) {
        return new HashedChunk(id, Optional.empty());
    }

    /** For the bytes of a chunk whose id no replica matches. Owners check them by the CRC alone. */
    static HashedChunk withWrongHash(ChunkId id, ByteBuffer bytes) {
        return new HashedChunk(id, Optional.of(crcOf(id, bytes)));
    }

    /** Writes the bytes to the store, which hashes them unless they match the CRC. */
    public CompletableFuture<Void> writeTo(Store store, ByteBuffer bytes) {
        return matches(bytes) ? store.writeHashedChunk(id, bytes) : store.writeChunk(id, bytes);
    }

    /** Whether the bytes between position and limit are those that were hashed to this id. False without a CRC. */
    boolean matches(ByteBuffer bytes) {
        return crc.isPresent() && crcOf(id, bytes) == crc.get();
    }

    private static long crcOf(ChunkId id, ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return endWith(id, crc);
    }

    private static long endWith(ChunkId id, CRC32C ofBytes) {
        ofBytes.update(id.bytes());
        return ofBytes.getValue();
    }

    static HashedChunk readCrc(ChunkId id, WireReader in) {
        return new HashedChunk(id, in.remaining() > 0 ? in.optional(WireReader::int64) : Optional.empty());
    }

    void writeCrc(WireWriter out) {
        out.optional(crc, WireWriter::int64);
    }
}
