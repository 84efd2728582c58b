package io.keplerfs.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Hashes;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * When a user wrote the state that a file has. The tools compare these dates, because the modification time of a restored file is that
 * of its restore. The id of the version tells the date:
 *
 * <ul>
 *   <li>A rebuild keeps the id, which has the time at which the write began. Such an id is older than its new bucket. Where
 *       that fails, the file also gets a note. See {@link #notesOfRebuilt}.
 *   <li>A restore from a mirror makes an id with {@link #idOfRestored}.
 *   <li>A restore of an older version makes an id that names that version. See {@link #idOfCopy}.
 * </ul>
 *
 * <p>A note on every file would change its description, so a mirror would send the whole bucket again.
 */
public record StateDate(Instant time, Writer writer) {
    /** Has the id of its version, a blank, and the date in milliseconds since 1970. On another version it means nothing. */
    static final String NOTE = "kepler.rebuilt";

    /** Most writes end so soon after they began. */
    public static final Duration USUAL_WRITE = Duration.ofSeconds(5);

    private static final Pattern NOTE_TEXT = Pattern.compile("([0-9a-f]{32}) ([0-9]{1,15})");
    private static final int CHECK_BITS = 33;
    private static final int AGE_BITS = 24;
    private static final int SHIFT_BITS = 5;
    private static final int MOST_SHIFT = 17;
    private static final int SALT_BITS = 14;
    private static final int ORIGINAL_BITS = 48;

    /** Who has written the file into its present bucket. */
    public enum Writer {
        USER,
        REBUILD,
        MIRROR_RESTORE,
        /** A restore from a mirror, to a time that the user has chosen. */
        MIRROR_RESTORE_TO_A_TIME
    }

    /** An id before this time is older than its bucket. Ids have the time of the cluster, which may be behind the wall clocks. */
    public static Instant rebuiltBefore(BucketInfo bucket, Instant clusterTime, Instant wallTime) {
        return clusterTime.isBefore(wallTime)
                ? bucket.createdAt().minus(Duration.between(clusterTime, wallTime))
                : bucket.createdAt();
    }

    /** Adds the date to the notes that a rebuild writes if the id has no time or a wrong one, or is not older than the new bucket. */
    public static Notes notesOfRebuilt(FileInfo salvaged, Notes notes, Instant createdAt) {
        StateDate known = of(salvaged, Instant.MIN);

        StateDate byId = of(salvaged.withNotes(notes), createdAt);
        boolean idTells = byId.writer != Writer.USER
                && Duration.between(byId.time, known.time).abs().compareTo(USUAL_WRITE) <= 0;
        Notes dated = notes.with(NOTE, salvaged.etag() + " " + known.time.toEpochMilli());
        return idTells || (dated.tag() + dated.pairs()).getBytes(UTF_8).length > Notes.MAX_BYTES ? notes : dated;
    }

    /** Judges a file by its own id and notes. */
    public static StateDate of(FileInfo file, Instant rebuiltBefore) {
        Matcher note = NOTE_TEXT.matcher(file.notes().pairs().getOrDefault(NOTE, ""));
        if (note.matches() && note.group(1).equals(file.etag())) {
            return new StateDate(Instant.ofEpochMilli(Long.parseLong(note.group(2))), Writer.REBUILD);
        } else if (file.version().notBeforeMillis().isEmpty()) {
            return new StateDate(file.modifiedAt(), Writer.USER);
        }
        Instant began = beginningOf(file);
        long millis = began.toEpochMilli();
        long age = ageIn(file.version());
        long shift = age >>> AGE_BITS;
        long mark = markIn(file.version(), file.bucket(), file.key(), millis);
        if (shift <= MOST_SHIFT && mark <= 1) {
            return new StateDate(
                    began.minusMillis(low(age, AGE_BITS) << shift),
                    mark == 0 ? Writer.MIRROR_RESTORE : Writer.MIRROR_RESTORE_TO_A_TIME);
        }
        return began.isBefore(rebuiltBefore)
                ? new StateDate(began, Writer.REBUILD)
                : new StateDate(file.modifiedAt(), Writer.USER);
    }

    /**
     * Whether a file was written after another one. The times of the cluster tell that. A restored file has none or that of its restore, so
     * its date counts too.
     *
     * @param laterMillis the time of the cluster at which that file was written, if it has one
     */
    public static boolean isWrittenAfter(
            FileInfo later, Optional<Long> laterMillis, FileInfo earlier, Optional<Long> earlierMillis) {
        StateDate earlierDate = of(earlier, Instant.MIN);
        boolean isRestored = earlierMillis.isEmpty() || earlierDate.writer != Writer.USER;
        return laterMillis.orElse(0L) > earlierMillis.orElse(Long.MAX_VALUE)
                || (isRestored && of(later, Instant.MIN).time.isAfter(earlierDate.time));
    }

    /** Whether {@link #idOfRestored} has made this id. */
    public static boolean isOfRestored(String bucket, String key, VersionId id) {
        return id.notBeforeMillis().stream().anyMatch(millis -> markIn(id, bucket, key, millis) <= 1);
    }

    private static long ageIn(VersionId id) {
        return low(id.uuid().getLeastSignificantBits() >>> CHECK_BITS, SHIFT_BITS + AGE_BITS);
    }

    private static long markIn(VersionId id, String bucket, String key, long millis) {
        return low(id.uuid().getLeastSignificantBits(), CHECK_BITS) ^ checkOf(bucket, key, millis, ageIn(id));
    }

    /**
     * As {@link #of}, and the copy of a version that a tool has written has the date of that version. Any other copy is a decision of
     * the user. It reads one page of the versions of the file.
     */
    public static StateDate in(Bucket bucket, FileInfo file, Instant rebuiltBefore) throws KeplerException {
        StateDate own = of(file, rebuiltBefore);
        if (own.writer != Writer.USER || !file.versioned()) {
            return own;
        }
        FileInfo original = file;
        for (FileVersion older : bucket.versions()
                .listPage(ListOptions.prefix(file.key()), Optional.empty())
                .versions()) {
            original = isCopyOf(original.version(), older.file().version()) ? older.file() : original;
        }
        StateDate inherited = of(original, rebuiltBefore);
        return inherited.writer == Writer.USER ? own : inherited;
    }

    /** When the write of this version began, as far as its id tells. */
    public static Instant beginningOf(FileInfo file) {
        return Instant.ofEpochMilli(
                file.version().notBeforeMillis().orElse(file.modifiedAt().toEpochMilli()));
    }

    /**
     * Makes the id of a file that is restored from a mirror. The age of the original is exact up to four hours, and two seconds too
     * short at most after a year.
     *
     * <pre>
     * the 62 random bits = shift:5  age in milliseconds, shifted right:24  first 33 bits of a SHA-256 of the name, the time and the age
     * </pre>
     *
     * @param isToATime flips the last bit
     */
    public static VersionId idOfRestored(
            String bucket, String key, Instant writtenAt, long nowMillis, boolean isToATime) {
        long millis = Math.max(0, nowMillis - Math.max(0, writtenAt.toEpochMilli()));
        long shift = Math.max(0, Long.SIZE - Long.numberOfLeadingZeros(millis) - AGE_BITS);
        long age = (shift << AGE_BITS) | (millis >>> shift);
        return VersionId.notBefore(
                nowMillis, (age << CHECK_BITS) | (checkOf(bucket, key, nowMillis, age) ^ (isToATime ? 1 : 0)));
    }

    private static long checkOf(String bucket, String key, long millis, long age) {
        return hash(bucket + "/" + key + " " + millis + " " + age, CHECK_BITS);
    }

    /**
     * Makes the id of a version that is restored within its cluster.
     *
     * <pre>
     * the 62 random bits = salt:14  first 48 bits of SHA-256(original id " " milliseconds of the id " " salt)
     * </pre>
     */
    public static VersionId idOfCopy(VersionId original, long nowMillis, long random) {
        long salt = low(random, SALT_BITS);
        return VersionId.notBefore(
                nowMillis, (salt << ORIGINAL_BITS) | hash(original + " " + nowMillis + " " + salt, ORIGINAL_BITS));
    }

    /** Whether {@link #idOfCopy} has made this id. */
    public static boolean isCopyOf(VersionId id, VersionId original) {
        long salt = id.uuid().getLeastSignificantBits() >>> ORIGINAL_BITS;
        return id.notBeforeMillis().stream().anyMatch(millis -> id.equals(idOfCopy(original, millis, salt)));
    }

    private static long low(long value, int bits) {
        return value & ((1L << bits) - 1);
    }

    private static long hash(String text, int bits) {
        return ByteBuffer.wrap(Hashes.sha256().digest(text.getBytes(UTF_8))).getLong() >>> (Long.SIZE - bits);
    }
}
