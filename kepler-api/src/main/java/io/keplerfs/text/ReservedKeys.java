package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;

/** Names the files that a file system keeps in its bucket for itself. No directory lists them, and no folder transfers them. */
public final class ReservedKeys {
    /** The directory below the root that has them all. */
    public static final String DIRECTORY = ".kepler-nio";

    /** Large files that are not yet stored under their own key. */
    public static final String DRAFTS = DIRECTORY + "/drafts/";

    /** Names that a writer has opened with {@code CREATE_NEW}. */
    public static final String RESERVATIONS = DIRECTORY + "/reservations/";

    /** As long as an upload may pause. An older file was left by a crash. */
    public static final Duration ABANDONED_AFTER = Duration.ofDays(7);

    private static final String LOCKS = DIRECTORY + "/locks/";

    private ReservedKeys() {}

    /** Whether the key is that of a lock or of a reservation. */
    public static boolean isLease(String key) {
        return key.startsWith(LOCKS) || key.startsWith(RESERVATIONS);
    }

    public static boolean isDraft(String key) {
        return key.startsWith(DRAFTS);
    }

    public static boolean isReserved(String key) {
        return key.startsWith(DIRECTORY + "/");
    }

    /** The lock file of a key. */
    public static String lockOf(String key) {
        return LOCKS + hashOf(key);
    }

    /** The lock file that reserves a key for the writer that will create it. */
    public static String reservationOf(String key) {
        return RESERVATIONS + hashOf(key);
    }

    /** The key may have the greatest length already. */
    private static String hashOf(String key) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(key.getBytes(UTF_8));
            return HexFormat.of().formatHex(hash);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("every JVM has SHA-256", impossible);
        }
    }
}
