package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.work.Hashes;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.UUID;

/**
 * Names the files that a file system keeps in its bucket for itself. No directory lists them, and no folder transfers them.
 *
 * <ul>
 *   <li>{@code .kepler-nio/locks/<SHA-256 of the key, in hex>}: the lock file of a {@code FileLock}. Its token is a
 *       multiple of 65,536 while it is held, and one more after its release. Older releases count in steps of 1
 *   <li>{@code .kepler-nio/reservations/<SHA-256 of the key, in hex>}: the lock file of a name that was opened with
 *       {@code CREATE_NEW}, with the token 0. {@code lease-owner} is {@code creator} if the holder creates the file at
 *       once, {@code process 0} for a copy that replaces, and otherwise {@code writer}
 *   <li>{@code .kepler-nio/drafts/<UUID>/<key>}: a large file that is not yet stored under its own key. Older releases leave the
 *       key out, with its slash, and so does a file with a long key
 * </ul>
 */
public final class ReservedKeys {
    /** The directory below the root that has them all. */
    public static final String DIRECTORY = ".kepler-nio";

    /** Large files that are not yet stored under their own key. */
    public static final String DRAFTS = DIRECTORY + "/drafts/";

    /** Names that a writer has opened with {@code CREATE_NEW}. */
    public static final String RESERVATIONS = DIRECTORY + "/reservations/";

    /** As long as an upload may pause. An older file was left by a crash. */
    public static final Duration ABANDONED_AFTER = Duration.ofDays(7);

    /** Nodes remove a lease that was not renewed for so long. A writer that is cut off for a shorter time finds its reservation again. */
    public static final Duration LEASE_REMOVED_AFTER = Duration.ofHours(1);

    /** The fencing token of a held lock is a multiple of this, and that of a released lock is one more. A reservation has the token 0. */
    public static final long LOCK_TOKEN_STEP = 1 << 16;

    /** The content type of a directory marker. */
    public static final String MARKER_TYPE = "application/x-directory";

    /** The notes of a marker that nobody has asked for. It only keeps a directory that existed by its keys. */
    public static final Map<String, String> IMPLICIT_MARKER_NOTES = Map.of("nio-implicit", "true");

    private static final String LOCKS = DIRECTORY + "/locks/";

    private static final int HASH_CHARS = 64;

    /** Leaves room in the key of a draft for its start, and for the prefix of a wrapper. */
    private static final int MOST_NAMED_KEY_BYTES = 512;

    private ReservedKeys() {}

    /** Whether a lock or a reservation can have this key. A wrapper of the bucket may have put any prefix before it. */
    public static boolean hasLeaseName(String key) {
        int hash = key.length() - HASH_CHARS;
        return (key.startsWith(LOCKS, hash - LOCKS.length())
                        || key.startsWith(RESERVATIONS, hash - RESERVATIONS.length()))
                && key.chars().skip(hash).allMatch(HexFormat::isHexDigit);
    }

    public static boolean isLeaseToken(long token) {
        return token == 0 || (token >= LOCK_TOKEN_STEP && token % LOCK_TOKEN_STEP <= 1);
    }

    public static boolean isDraft(String key) {
        return key.startsWith(DRAFTS);
    }

    public static boolean isReserved(String key) {
        return key.startsWith(DIRECTORY + "/");
    }

    /** A draft names its file, so that a policy can deny for the draft what it denies for the file. */
    public static String draftOf(String key, UUID id) {
        return DRAFTS + id + (key.getBytes(UTF_8).length <= MOST_NAMED_KEY_BYTES ? "/" + key : "");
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
        byte[] hash = Hashes.sha256().digest(key.getBytes(UTF_8));
        return HexFormat.of().formatHex(hash);
    }
}
