package io.keplerfs.spi;

import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Hashes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * A 128-bit checksum of an item. The digest of a set is the sum of its items' digests modulo 2^128. So two owners compare whole
 * sets at once, and a change costs one addition. Part of the wire format:
 *
 * <pre>
 * register   the first 16 bytes of SHA-256(UTF-8 bucket, one zero byte, 4 bytes shard,
 *            16 bytes node and 8 bytes time of the accepted ballot, UTF-8 key)
 * reference  the first 16 bytes of SHA-256(32 bytes chunk, 16 bytes upload), negated unless the chunk is LIVE
 * </pre>
 *
 * @param high upper 64 bits
 * @param low lower 64 bits
 */
public record Digest(long high, long low) implements Comparable<Digest> {
    /** Digest of the empty set. */
    public static final Digest ZERO = new Digest(0, 0);

    /** Size in bytes. */
    public static final int BYTES = 2 * Long.BYTES;

    private static final int BALLOT_BYTES = 3 * Long.BYTES;

    /** Digest of a register and the ballot of its value. */
    public static Digest of(RegisterKey key, Ballot accepted) {
        byte[] bucket = key.bucket().getBytes(StandardCharsets.UTF_8);
        byte[] name = key.key().getBytes(StandardCharsets.UTF_8);
        ByteBuffer item = ByteBuffer.allocate(bucket.length + 1 + Integer.BYTES + BALLOT_BYTES + name.length);
        item.put(bucket).put((byte) 0).putInt(key.shard());
        item.putLong(accepted.node().uuid().getMostSignificantBits())
                .putLong(accepted.node().uuid().getLeastSignificantBits())
                .putLong(accepted.time());
        return read(ByteBuffer.wrap(sha256(item.put(name).array())));
    }

    /** Digest of a live reference. It is negated unless the chunk is LIVE, so that owners also notice missing bytes. */
    public static Digest of(ChunkId chunk, VersionId upload, boolean chunkIsLive) {
        ByteBuffer item = ByteBuffer.allocate(ChunkId.BYTES + BYTES).put(chunk.bytes());
        item.putLong(upload.uuid().getMostSignificantBits())
                .putLong(upload.uuid().getLeastSignificantBits());
        Digest hash = read(ByteBuffer.wrap(sha256(item.array())));
        return chunkIsLive ? hash : ZERO.minus(hash);
    }

    /** Adds modulo 2^128. */
    public Digest plus(Digest other) {
        long sum = low + other.low;
        long carry = Long.compareUnsigned(sum, low) < 0 ? 1 : 0;
        return new Digest(high + other.high + carry, sum);
    }

    /** Subtracts modulo 2^128. */
    public Digest minus(Digest other) {
        long borrow = Long.compareUnsigned(low, other.low) < 0 ? 1 : 0;
        return new Digest(high - other.high - borrow, low - other.low);
    }

    /** True for {@link #ZERO}. */
    public boolean isZero() {
        return high == 0 && low == 0;
    }

    /** Writes {@value #BYTES} bytes, big-endian. */
    public void write(ByteBuffer into) {
        into.putLong(high).putLong(low);
    }

    /** Reads the next {@value #BYTES} bytes. */
    public static Digest read(ByteBuffer from) {
        return new Digest(from.getLong(), from.getLong());
    }

    /** Compares as unsigned numbers. */
    @Override
    public int compareTo(Digest other) {
        int byHigh = Long.compareUnsigned(high, other.high);
        return byHigh != 0 ? byHigh : Long.compareUnsigned(low, other.low);
    }

    static byte[] sha256(byte[] bytes) {
        return Hashes.sha256().digest(bytes);
    }
}
