package io.keplerfs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.text.Excerpt;
import io.keplerfs.text.Words;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;

/**
 * Says that a bucket deletes things by itself when they reach an age: a time to live (TTL) for a prefix. See {@link
 * BucketSettings#withExpiry(ExpiryRule)}.
 *
 * <p>Nothing goes early, and nothing that has a {@link Hold}. What has expired stays readable until the next round deletes it. Rounds come
 * every quarter of the age, but 30 seconds to six hours apart. If several rules match, the shortest age counts.
 *
 * @param prefix the start of the keys, taken literally. Empty for the whole bucket
 * @param kind what expires
 * @param age from one minute, in whole seconds
 */
public record ExpiryRule(String prefix, Kind kind, Duration age) {
    /** The most rules of one bucket. */
    public static final int MAX_RULES = 100;

    private static final int MAX_PREFIX_BYTES = 1024;
    private static final Duration SHORTEST = Duration.ofMinutes(1);
    private static final Duration LONGEST = Duration.ofDays(1_000_000);

    /** What expires, and from when its age counts. */
    public enum Kind {
        /** Files, from their last write. A bucket that keeps versions adds a delete marker, and keeps the content as an old version. */
        FILES,
        /** Old versions, from when they were replaced or deleted. A delete marker goes when no version is left behind it. */
        OLD_VERSIONS,
        /** Unfinished {@link PartUploads}, from their beginning. Those of an outbox stay. */
        UPLOADS;

        /** Reads a {@link #word}. */
        public static Kind parse(String text) {
            return Words.constant(Kind.class, text)
                    .orElseThrow(() -> new IllegalArgumentException(
                            "'" + Excerpt.of(text) + "' is none of files, old-versions and uploads"));
        }

        /** The name in HTTP and on the command line, such as {@code old-versions}. */
        public String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    public ExpiryRule {
        Objects.requireNonNull(kind, "kind");
        if (age.compareTo(SHORTEST) < 0 || age.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException("the age of an expiry rule is " + age.toSeconds()
                    + " s, allowed are 1 minute to " + LONGEST.toDays() + " days");
        } else if (!UTF_8.newEncoder().canEncode(prefix) || prefix.getBytes(UTF_8).length > MAX_PREFIX_BYTES) {
            throw new IllegalArgumentException(
                    "the prefix of an expiry rule needs valid Unicode of at most " + MAX_PREFIX_BYTES + " bytes");
        }
        age = Duration.ofSeconds(age.plusNanos(999_999_999).toSeconds());
    }

    /** A rule for {@link Kind#FILES}. */
    public static ExpiryRule files(String prefix, Duration age) {
        return new ExpiryRule(prefix, Kind.FILES, age);
    }

    /** A rule for {@link Kind#OLD_VERSIONS}. */
    public static ExpiryRule oldVersions(String prefix, Duration age) {
        return new ExpiryRule(prefix, Kind.OLD_VERSIONS, age);
    }

    /** A rule for {@link Kind#UPLOADS}. */
    public static ExpiryRule uploads(String prefix, Duration age) {
        return new ExpiryRule(prefix, Kind.UPLOADS, age);
    }

    /** The age as people write it, such as {@code 1h30m}. */
    public String ageText() {
        return part(age.toDays(), "d")
                + part(age.toHoursPart(), "h")
                + part(age.toMinutesPart(), "m")
                + part(age.toSecondsPart(), "s");
    }

    private static String part(long count, String unit) {
        return count == 0 ? "" : count + unit;
    }
}
