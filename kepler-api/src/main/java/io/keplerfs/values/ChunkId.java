package io.keplerfs.values;

import io.keplerfs.work.Hashes;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;

/** Names a chunk by the SHA-256 of its bytes. Equal chunks have the same id and are stored once. */
public final class ChunkId implements Comparable<ChunkId> {
    /** Length of the hash in bytes. */
    public static final int BYTES = 32;

    private final byte[] hash;

    private ChunkId(byte[] hash) {
        this.hash = hash;
    }

    /** Hashes the bytes between position and limit. The position does not move. */
    public static ChunkId of(ByteBuffer bytes) {
        MessageDigest sha256 = Hashes.sha256();
        sha256.update(bytes.duplicate());
        return new ChunkId(sha256.digest());
    }

    /**
     * Makes an id of a hash that was computed before.
     *
     * @param hash 32 bytes, which are copied
     * @throws IllegalArgumentException for any other length
     */
    public static ChunkId ofHash(byte[] hash) {
        if (hash.length != BYTES) {
            throw new IllegalArgumentException("a chunk id has " + BYTES + " bytes, not " + hash.length);
        }
        return new ChunkId(hash.clone());
    }

    /** Parses 64 hexadecimal digits. */
    public static ChunkId parse(String hex) {
        return ofHash(HexFormat.of().parseHex(hex));
    }

    /** A copy of the 32 bytes. */
    public byte[] bytes() {
        return hash.clone();
    }

    /** The first eight bytes as a big-endian number. This is the position of the chunk on the hash ring. */
    public long prefix() {
        return ByteBuffer.wrap(hash).getLong();
    }

    @Override
    public int compareTo(ChunkId other) {
        return Arrays.compareUnsigned(hash, other.hash);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ChunkId that && Arrays.equals(hash, that.hash);
    }

    @Override
    public int hashCode() {
        return ByteBuffer.wrap(hash).getInt();
    }

    /** 64 lower-case hexadecimal digits. */
    @Override
    public String toString() {
        return HexFormat.of().formatHex(hash);
    }
}
