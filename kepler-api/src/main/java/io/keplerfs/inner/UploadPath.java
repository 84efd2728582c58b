package io.keplerfs.inner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.Words;
import io.keplerfs.work.Hashes;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Names the files that one sweep decides about, and the bucket that is their trash.
 *
 * @param prefix empty, or a folder with its closing slash
 */
public record UploadPath(String bucket, String prefix) {
    /** Below this prefix, a trash has one empty file for each path, whose notes are the state of its sweeps, and a folder with its ledger. */
    public static final String STATES = ".kepler-sweeps/";

    /** This note of a trash has the name of its bucket. A bucket without it may belong to anybody. */
    public static final String TRASH_MARK = "kepler.trash";

    /** It stands first, so that a permission such as {@code files*} does not cover the trash of {@code files}. */
    public static final String TRASH = "kepler-trash.";

    /** File systems, mirrors and sweeps keep their own files under keys with this start. No row names those. */
    private static final String OWN_KEYS = ".kepler";

    /** Up to 0.1.0-M8, a key of {@code store} ended with a UUID, a hyphen and the name of the upload. */
    private static final Pattern NAME_IN_KEY =
            Pattern.compile("(?s)(\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12})-.*");

    private static final int LONGEST_BUCKET_NAME = 63;
    private static final int LONGEST_KEY_BYTES = 1024;
    private static final int HASH_CHARS = 16;

    /** @throws IllegalArgumentException if the text is no {@code BUCKET/FOLDER/} or {@code BUCKET} */
    public static UploadPath parse(String text) {
        BucketAndKey place = BucketAndKey.parse(Words.clean(text));
        if (!BucketAndKey.isBucketName(place.bucket())) {
            throw new IllegalArgumentException("'" + Excerpt.of(place.bucket()) + "'" + BucketAndKey.NO_BUCKET_NAME);
        } else if (place.bucket().startsWith(TRASH)
                || place.bucket().equals("kepler-system")
                || place.key().startsWith(OWN_KEYS)) {
            throw new IllegalArgumentException(
                    "KeplerFS keeps its own files in '" + Excerpt.of(text) + "'. Name the folder of your uploads");
        } else if (place.key().endsWith("*") || place.key().contains("*/")) {
            throw new IllegalArgumentException("the path '" + Excerpt.of(text)
                    + "' takes no wildcard. Name a folder, such as files/documents/, which includes its subfolders");
        } else if (!place.key().isEmpty() && !place.key().endsWith("/")) {
            throw new IllegalArgumentException("the path '" + Excerpt.of(text)
                    + "' would also cover each folder whose name begins like that. End it with a slash");
        }
        return new UploadPath(place.bucket(), place.key());
    }

    public boolean covers(String fileBucket, String key) {
        return bucket.equals(fileBucket) && covers(key);
    }

    public boolean covers(String key) {
        return key.startsWith(prefix) && !key.startsWith(OWN_KEYS);
    }

    /** Whether a lookup would accept this text. A row or a request may hold any. */
    public static boolean isPossibleKey(String key) {
        return !key.isEmpty() && UTF_8.newEncoder().canEncode(key) && key.getBytes(UTF_8).length <= LONGEST_KEY_BYTES;
    }

    /** Ends a key, or a text that has one, before the user's file name. So the name does not outlast its file in a log or a report. */
    public static String withoutName(String text) {
        return NAME_IN_KEY.matcher(text).replaceFirst("$1...");
    }

    public boolean overlaps(UploadPath other) {
        return bucket.equals(other.bucket) && (prefix.startsWith(other.prefix) || other.prefix.startsWith(prefix));
    }

    /** @throws IllegalArgumentException if a file can be below both paths */
    public void requireApartFrom(UploadPath other) {
        if (overlaps(other)) {
            throw new IllegalArgumentException(describeOverlap(other));
        }
    }

    public String describeOverlap(UploadPath other) {
        return "the paths " + other + " and " + this + " overlap, so the sweep of one would remove files of the other."
                + " Give each its own folder, or name all keys in one query with UNION ALL";
    }

    public static boolean isTrash(String bucket) {
        return bucket.startsWith(TRASH);
    }

    /** A name that would be too long ends with a hash instead. */
    public String trash() {
        String name = TRASH + bucket;
        return name.length() <= LONGEST_BUCKET_NAME
                ? name
                : name.substring(0, LONGEST_BUCKET_NAME - HASH_CHARS) + hash(bucket);
    }

    /** The prefix may have the greatest length already. */
    public String stateKey() {
        return STATES + hash(prefix);
    }

    private static String hash(String text) {
        return HexFormat.of().formatHex(Hashes.sha256().digest(text.getBytes(UTF_8)), 0, HASH_CHARS / 2);
    }

    @Override
    public String toString() {
        return bucket + "/" + prefix;
    }
}
