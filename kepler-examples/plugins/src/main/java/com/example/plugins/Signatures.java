package com.example.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.spi.Keyring;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Proves with an HMAC that a text comes from a node with the cluster secret. It neither hides the text nor prevents a replay. */
record Signatures(Keyring keys) {
    private static final String UNSIGNED = "none";

    String sign(String text) {
        return keys.primary().map(secret -> hmac(secret, text)).orElse(UNSIGNED);
    }

    boolean accepts(String text, String signature) {
        return keys.isEmpty()
                ? signature.equals(UNSIGNED)
                : keys.secrets().stream()
                        .anyMatch(secret ->
                                MessageDigest.isEqual(hmac(secret, text).getBytes(UTF_8), signature.getBytes(UTF_8)));
    }

    private static String hmac(String secret, String text) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret.getBytes(UTF_8), "HmacSHA256"));
            return HexFormat.of().formatHex(mac.doFinal(text.getBytes(UTF_8)));
        } catch (GeneralSecurityException impossible) {
            throw new AssertionError("every Java platform has HmacSHA256", impossible);
        }
    }
}
