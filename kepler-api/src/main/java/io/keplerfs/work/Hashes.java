package io.keplerfs.work;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Looks up SHA-256 without a checked exception. */
public final class Hashes {
    private Hashes() {}

    /** Returns a new digest, which is not thread-safe. */
    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("every JVM has SHA-256", impossible);
        }
    }
}
