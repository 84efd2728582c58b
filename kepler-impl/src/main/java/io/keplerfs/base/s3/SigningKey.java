package io.keplerfs.base.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import java.security.MessageDigest;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * The key of Signature V4 that follows from a secret for one day and one region. Thread-safe.
 *
 * @param scope {@code yyyymmdd/region/s3/aws4_request}
 */
public record SigningKey(String scope, HashFunction hmac) {
    public static final String ALGORITHM = "AWS4-HMAC-SHA256";

    /** The form of {@code x-amz-date}. */
    public static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    public static SigningKey derive(String secret, String scope) {
        HashFunction hmac = Hashing.hmacSha256(("AWS4" + secret).getBytes(UTF_8));
        for (String part : Splitter.on('/').split(scope)) {
            hmac = Hashing.hmacSha256(hmac.hashBytes(part.getBytes(UTF_8)).asBytes());
        }
        return new SigningKey(scope, hmac);
    }

    /** @param canonicalRequest each character is one byte */
    public static String stringToSign(String time, String scope, String canonicalRequest) {
        String hash = Hashing.sha256()
                .hashBytes(canonicalRequest.getBytes(ISO_8859_1))
                .toString();
        return String.join("\n", ALGORITHM, time, scope, hash);
    }

    /** Returns the signature in hexadecimal digits. */
    public String sign(String text) {
        return hmac.hashBytes(text.getBytes(UTF_8)).toString();
    }

    /** Whether this key has made the signature of the text. Compares in constant time. */
    public boolean signed(String text, String signature) {
        return MessageDigest.isEqual(sign(text).getBytes(UTF_8), signature.getBytes(UTF_8));
    }

    /** Omits the key. */
    @Override
    public String toString() {
        return scope;
    }
}
