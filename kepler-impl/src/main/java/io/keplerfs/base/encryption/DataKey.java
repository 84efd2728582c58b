package io.keplerfs.base.encryption;

import static com.google.common.base.Preconditions.checkState;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.MessageDigest;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/**
 * The random key of one object, which its copies, appends and patches keep. It encrypts nothing itself: each use derives a key from it with HMAC-SHA256. Immutable.
 *
 * <p>The data key has 32 random bytes, and is wrapped by RFC 3394. If the bucket's encryption was not set through S3, a
 * note that begins with {@code S3} may name any key of the key file. A node recognizes such a bucket because the XML of
 * its encryption rule lacks the {@code xmlns} that PutBucketEncryption stores. For {@code S3} without a name, the
 * wrapping key is 32 zero bytes. With {@code H(text)} for the HMAC-SHA256 of a text under the data key:
 *
 * <ul>
 *   <li>content of a put or a part: AES-256-CTR under {@code H("content " + salt)}, with a counter from 0. The salt of
 *       a put is empty
 *   <li>value of its checksum: the same under {@code H("content checksum " + salt)}. The salt of a completed object is
 *       empty
 *   <li>its ETag, for {@code KMS} and {@code CUSTOMER}: the first 16 bytes of
 *       {@code H("etag " + MD5 in hexadecimal digits)}
 * </ul>
 */
public final class DataKey {
    static final int BYTES = 32;

    /** RFC 3394. It needs no nonce, and it tells a wrong key from the right one. */
    private static final String KEY_WRAP = "AESWrap";

    private final Key key;

    DataKey(byte[] random) {
        this(new SecretKeySpec(random, "AES"));
    }

    private DataKey(Key key) {
        this.key = key;
    }

    /** Empty if another key has wrapped it, or if it was changed since. */
    static Optional<DataKey> unwrap(byte[] wrapped, SecretKey wrapping) {
        try {
            Cipher cipher = Cipher.getInstance(KEY_WRAP);
            cipher.init(Cipher.UNWRAP_MODE, wrapping);
            return Optional.of(new DataKey(cipher.unwrap(wrapped, "AES", Cipher.SECRET_KEY)));
        } catch (InvalidKeyException wrongKey) {
            return Optional.empty();
        } catch (GeneralSecurityException missing) {
            throw noAes(missing);
        }
    }

    byte[] wrap(SecretKey wrapping) {
        try {
            Cipher cipher = Cipher.getInstance(KEY_WRAP);
            cipher.init(Cipher.WRAP_MODE, wrapping);
            return cipher.wrap(key);
        } catch (GeneralSecurityException missing) {
            throw noAes(missing);
        }
    }

    /** Returns 32 bytes that only a holder of this key can compute. */
    public byte[] derive(String purpose) {
        byte[] bytes = key.getEncoded();
        checkState(
                bytes != null,
                "the provider of the wrapping key does not give out the data keys that it unwraps. Give the node a key in memory");
        return Hashing.hmacSha256(bytes).hashString(purpose, UTF_8).asBytes();
    }

    public boolean isSameAs(DataKey other) {
        return MessageDigest.isEqual(derive("identity"), other.derive("identity"));
    }

    /** Returns AES-256-CTR under the key for this purpose. */
    CounterMode cipher(String purpose) {
        return new CounterMode(new SecretKeySpec(derive(purpose), "AES"));
    }

    static IllegalStateException noAes(GeneralSecurityException cause) {
        return new IllegalStateException("this JVM lacks AES-256 with CTR and key wrap, which encryption needs", cause);
    }
}
