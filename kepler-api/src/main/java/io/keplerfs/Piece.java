package io.keplerfs;

import io.keplerfs.values.VersionId;
import java.util.Objects;
import java.util.Optional;

/**
 * Names stored bytes for {@link Bucket#join}: a file, or a range of it.
 *
 * @param bucket bucket of the file
 * @param key key of the file
 * @param version the current version or one of the older {@link Versions}. Empty for whichever is current
 * @param offset first byte, from 0
 * @param length number of bytes, or {@link #TO_END}
 */
public record Piece(String bucket, String key, Optional<VersionId> version, long offset, long length) {
    /** The length of a piece that ends where its file ends. */
    public static final long TO_END = -1;

    /** @throws IllegalArgumentException if offset or length is negative */
    public Piece {
        Objects.requireNonNull(bucket, "bucket");
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(version, "version");
        if (offset < 0 || length < TO_END) {
            throw new IllegalArgumentException("a piece cannot have " + length + " bytes from offset " + offset);
        }
    }

    /** The whole current version of a file. */
    public static Piece of(String bucket, String key) {
        return new Piece(bucket, key, Optional.empty(), 0, TO_END);
    }

    /** The whole of exactly this version. */
    public static Piece of(FileInfo file) {
        return new Piece(file.bucket(), file.key(), Optional.of(file.version()), 0, TO_END);
    }

    /** A range of the same file. */
    public Piece withRange(long firstByte, long bytes) {
        return new Piece(bucket, key, version, firstByte, bytes);
    }
}
