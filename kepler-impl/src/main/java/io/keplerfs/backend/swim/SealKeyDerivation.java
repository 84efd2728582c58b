package io.keplerfs.backend.swim;

import io.keplerfs.spi.Keyring;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.UUID;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/**
 * Derives the key of each run from one cluster secret, with HKDF-SHA256 (RFC 5869) and one output block per run.
 *
 * <p>The envelope names the secret by its fingerprint: the first four bytes of SHA-256 of the ASCII text
 * {@code keplerfs key fingerprint:} and the secret in UTF-8 (1 if they are all zero); operators see it as eight
 * hexadecimal digits.
 *
 * <pre>
 * prk            HMAC-SHA256(key "keplerfs gossip v2", secret)
 * key of a run   HMAC-SHA256(prk, "aes-256-gcm" | run | 0x01)
 * </pre>
 *
 * @param id the {@link Keyring#fingerprint} as a number, never 0
 * @param extracted the extracted key of HKDF
 */
record SealKeyDerivation(int id, SecretKeySpec extracted) {
    private static final String HMAC = "HmacSHA256";
    private static final byte[] SALT = "keplerfs gossip v2".getBytes(StandardCharsets.US_ASCII);

    static SealKeyDerivation of(String secret) {
        byte[] extracted = mac(new SecretKeySpec(SALT, HMAC)).doFinal(secret.getBytes(StandardCharsets.UTF_8));
        return new SealKeyDerivation(
                HexFormat.fromHexDigits(Keyring.fingerprint(secret)), new SecretKeySpec(extracted, HMAC));
    }

    /** Returns the key with which one run of one node seals. */
    SecretKey forRun(UUID run) {
        Mac mac = mac(extracted);
        mac.update("aes-256-gcm".getBytes(StandardCharsets.US_ASCII));
        mac.update(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(run.getMostSignificantBits())
                .putLong(run.getLeastSignificantBits())
                .flip());
        mac.update((byte) 1);
        return new SecretKeySpec(mac.doFinal(), "AES");
    }

    /** Returns the fingerprint that operators see. */
    static String text(int id) {
        return HexFormat.of().toHexDigits(id);
    }

    private static Mac mac(SecretKeySpec key) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(key);
            return mac;
        } catch (GeneralSecurityException notThisJvm) {
            throw new IllegalStateException("this JVM has no " + HMAC, notThisJvm);
        }
    }
}
