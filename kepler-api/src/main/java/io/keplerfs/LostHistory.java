package io.keplerfs;

import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import java.time.Instant;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Tells which versions a bucket may have lost under its former settings. The node that changes the versioning or the rules of a bucket
 * records this in a note, in the same commit. Unlike the note of {@link ExpiredHistory}, it changes only with the settings, so backups
 * keep it.
 *
 * <pre>
 * "lost/1" | versioned since | first suspended at | the note of {@link ExpiredHistory}
 * </pre>
 *
 * <p>Spaces separate the fields. A time is in milliseconds since 1970, or "-".
 *
 * <p>Internal: it is public only for the other parts of KeplerFS, and is not for applications.
 *
 * @param versionedSince from when on every node has kept versions. Empty if no file was written before, or if nobody has recorded it
 * @param firstSuspendedAt when its versioning was first suspended. Empty if it never was, or if an earlier release has done that
 * @param expired what the rules had removed when they were last changed
 * @hidden
 */
@NullMarked
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public record LostHistory(
        Optional<Instant> versionedSince, Optional<Instant> firstSuspendedAt, ExpiredHistory expired) {
    /** The name of the note. It is no setting, and counts in no comparison of settings. */
    public static final String NOTE = "kepler.lost-history";

    /** That of a bucket which has kept every version. */
    public static final LostHistory NONE = new LostHistory(Optional.empty(), Optional.empty(), ExpiredHistory.NONE);

    /** Stands for the start of versioning until a node has seen that all follow it. A commit in doubt can take effect at any time. */
    public static final Instant UNCONFIRMED_START = Instant.ofEpochMilli(999_999_999_999_999L);

    /** The head and two times take less than this besides the note of the rules. */
    private static final int MAX_LENGTH = 64 + ExpiredHistory.MAX_LENGTH;

    private static final String HEAD = "lost/1";
    private static final String NO_TIME = "-";
    private static final Pattern FORMAT = Pattern.compile(HEAD + " (-|[0-9]{1,18}) (-|[0-9]{1,18}) (.*)");

    /** Reads the note. A user's own note with that name counts as none. */
    public static LostHistory of(BucketSettings settings) {
        Matcher note = FORMAT.matcher(settings.notes().getOrDefault(NOTE, ""));
        return note.matches()
                ? new LostHistory(timeOf(note.group(1)), timeOf(note.group(2)), ExpiredHistory.parse(note.group(3)))
                : NONE;
    }

    /** The settings as far as they are the user's. A note with this name is the user's if no node can have written it. */
    public static BucketSettings without(BucketSettings settings) {
        String note = settings.notes().getOrDefault(NOTE, "");
        return note.length() <= MAX_LENGTH && FORMAT.matcher(note).matches() ? settings.withoutNote(NOTE) : settings;
    }

    private static Optional<Instant> timeOf(String field) {
        return field.equals(NO_TIME) ? Optional.empty() : Optional.of(Instant.ofEpochMilli(Long.parseLong(field)));
    }

    private static String textOf(Optional<Instant> time) {
        return time.map(known -> Long.toString(Math.max(0, known.toEpochMilli())))
                .orElse(NO_TIME);
    }

    /**
     * The settings that a bucket gets if a caller asks for a change. The caller can add to the note, as a restore does, but cannot
     * take anything from it.
     */
    public static BucketSettings recordedIn(BucketSettings asked, BucketInfo bucket, Instant now) {
        BucketSettings before = bucket.settings();
        LostHistory known = of(before).and(of(asked));
        Optional<Instant> versionedSince = Optional.of(UNCONFIRMED_START).filter(time -> beginsVersions(before, asked));
        Optional<Instant> suspendedAt = Optional.empty();
        if (before.versioning() == Versioning.ON && asked.versioning() == Versioning.SUSPENDED) {
            suspendedAt = Optional.of(now);
        } else if (before.versioning() == Versioning.SUSPENDED
                && asked.versioning() == Versioning.ON
                && known.firstSuspendedAt.isEmpty()) {
            // Nobody has recorded when this suspension began, and a later one must not pass for the first.
            suspendedAt = Optional.of(Instant.EPOCH);
        }
        ExpiredHistory expired =
                changesRules(before, asked) ? ExpiredHistory.of(before).notAfter(now) : ExpiredHistory.NONE;
        if (expired.horizons().isEmpty() && before.versioning() != Versioning.OFF && endsRule(before, asked)) {
            expired = ExpiredHistory.beforeFirstRound(bucket).orElse(expired);
        }
        return known.and(new LostHistory(versionedSince, suspendedAt, expired)).addTo(asked);
    }

    /**
     * Replaces the unconfirmed start that {@link #recordedIn} has noted by the true one. Later changes of the settings stay.
     *
     * @param start when every node followed the change. Empty if the bucket had had no file by then
     */
    public static BucketSettings startedIn(
            BucketSettings present, BucketSettings before, BucketSettings asked, Optional<Instant> start) {
        LostHistory noted = of(present);
        LostHistory started =
                of(before).and(of(asked)).and(new LostHistory(start, Optional.empty(), ExpiredHistory.NONE));
        String ofUser = without(asked).notes().get(NOTE);
        return new LostHistory(started.versionedSince, noted.firstSuspendedAt, noted.expired)
                .addTo(ofUser == null ? present.withoutNote(NOTE) : present.withNote(NOTE, ofUser));
    }

    /** Whether deletes leave markers after this change, and did not before. */
    public static boolean beginsVersions(BucketSettings before, BucketSettings after) {
        return before.versioning() == Versioning.OFF && after.versioning() != Versioning.OFF;
    }

    private static boolean changesRules(BucketSettings before, BucketSettings after) {
        return Stream.of(ExpiryNote.RULES, S3Notes.LIFECYCLE)
                .anyMatch(rules ->
                        !Objects.equals(before.notes().get(rules), after.notes().get(rules)));
    }

    private static boolean endsRule(BucketSettings before, BucketSettings after) {
        String lifecycle = before.notes().get(S3Notes.LIFECYCLE);
        return !after.expiry().containsAll(before.expiry())
                || (lifecycle != null && !lifecycle.equals(after.notes().get(S3Notes.LIFECYCLE)));
    }

    private LostHistory and(LostHistory other) {
        return new LostHistory(
                Stream.concat(versionedSince.stream(), other.versionedSince.stream())
                        .max(Comparator.naturalOrder()),
                Stream.concat(firstSuspendedAt.stream(), other.firstSuspendedAt.stream())
                        .min(Comparator.naturalOrder()),
                expired.and(other.expired));
    }

    private BucketSettings addTo(BucketSettings settings) {
        return equals(NONE)
                ? settings
                : settings.withNote(
                        NOTE,
                        String.join(" ", HEAD, textOf(versionedSince), textOf(firstSuspendedAt), expired.toNote()));
    }
}
