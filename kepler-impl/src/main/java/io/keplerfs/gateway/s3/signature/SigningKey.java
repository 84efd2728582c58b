package io.keplerfs.gateway.s3.signature;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import java.security.MessageDigest;

/**
 * The key of Signature V4 that follows from a secret for one day and one region. Thread-safe.
 *
 * @param scope {@code yyyymmdd/region/s3/aws4_request}
 */
public record SigningKey(String scope, HashFunction hmac) {
    public static SigningKey derive(String secret, String scope) {
        HashFunction hmac = Hashing.hmacSha256(("AWS4" + secret).getBytes(UTF_8));
        for (String part : Splitter.on('/').split(scope)) {
            hmac = Hashing.hmacSha256(hmac.hashBytes(part.getBytes(UTF_8)).asBytes());
        }
        return new SigningKey(scope, hmac);
    }

    /** Whether this key has made the signature of the text. Compares in constant time. */
    boolean signed(String text, String signature) {
        return MessageDigest.isEqual(
                hmac.hashBytes(text.getBytes(UTF_8)).toString().getBytes(UTF_8), signature.getBytes(UTF_8));
    }

    /** Omits the key. */
    @Override
    public String toString() {
        return scope;
    }
}
