package io.keplerfs.base.encryption;

import javax.crypto.SecretKey;

/**
 * The key that wraps the {@link DataKey} of an object: one of the {@link WrappingKeys}, or the client's own.
 *
 * @param name in the key file. For a key of the client it is the key's MD5, which is answered and never stored
 */
public record WrappingKey(Kind kind, String name, SecretKey secret) {
    /** Who has chosen the key. */
    public enum Kind {
        /** The node, or the native rule of a bucket. */
        S3,
        /** The client, by its name in the key file. */
        KMS,
        /** The client, which sends it with every request. */
        CUSTOMER
    }

    /** The same key, as if somebody else had chosen it. */
    public WrappingKey as(Kind other) {
        return new WrappingKey(other, name, secret);
    }

    @Override
    public String toString() {
        return kind.name();
    }
}
