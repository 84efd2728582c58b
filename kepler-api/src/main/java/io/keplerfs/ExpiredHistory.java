package io.keplerfs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Tells how far lifecycle rules may have removed the older versions of a bucket. A removed version leaves no trace, so each round of
 * the rules records this in a note of the bucket before it removes anything. The note outlasts the rules:
 *
 * <pre>
 * 1 | 1 if whole keys may be gone, else 0 | 1 if rules have filtered, else 0 | for each prefix: milliseconds ":" the prefix, URL-encoded
 * </pre>
 *
 * <p>Internal: it is public only for the other parts of KeplerFS, and is not for applications.
 *
 * @param horizons for each prefix of keys, the time up to which a replaced version may be gone
 * @param removesKeys whether a rule has removed delete markers, so that a file may be gone without any trace
 * @param leavesGaps whether a rule has chosen by tags or size, so that an older version may have outlasted a newer one
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public record ExpiredHistory(Map<String, Instant> horizons, boolean removesKeys, boolean leavesGaps) {
    /** The name of the note. */
    public static final String NOTE = "kepler.expired";

    /** That of a bucket in which no rule has removed older versions. */
    public static final ExpiredHistory NONE = new ExpiredHistory(Map.of(), false, false);

    /** Leaves the room in the notes to the rules. Beyond it, the latest horizon counts for all keys. */
    static final int MAX_LENGTH = 4096;

    private static final Pattern HEAD = Pattern.compile("1 ([01]) ([01])(?= |$)");
    private static final Pattern HORIZON = Pattern.compile(" (-?[0-9]{1,18}):([^ ]*)");

    public ExpiredHistory {
        horizons = Map.copyOf(horizons);
    }

    /** Reads the note. A user's own note with that name counts as none. */
    public static ExpiredHistory of(BucketSettings settings) {
        return parse(settings.notes().getOrDefault(NOTE, ""));
    }

    /**
     * A bucket that was restored from a backup has versions from before its creation. It lacks the note of its rules until their first
     * round, so until then they may have removed any of those. Empty if no rules wait for that round.
     */
    public static Optional<ExpiredHistory> beforeFirstRound(BucketInfo bucket) {
        Map<String, String> notes = bucket.settings().notes();
        boolean awaitsRound = (notes.containsKey(ExpiryNote.RULES)
                        && notes.getOrDefault(ExpiryNote.ROUND, "").isEmpty())
                || (notes.containsKey(S3Notes.LIFECYCLE)
                        && notes.getOrDefault(S3Notes.LIFECYCLE_ROUND, "").isEmpty());
        return awaitsRound
                ? Optional.of(new ExpiredHistory(
                        Map.of("", bucket.createdAt()), /* removesKeys= */ true, /* leavesGaps= */ true))
                : Optional.empty();
    }

    static ExpiredHistory parse(String note) {
        Matcher head = HEAD.matcher(note);
        if (!head.lookingAt()) {
            return NONE;
        }
        Map<String, Instant> horizons = new TreeMap<>();
        HORIZON.matcher(note)
                .results()
                .forEach(found ->
                        horizons.put(decode(found.group(2)), Instant.ofEpochMilli(Long.parseLong(found.group(1)))));
        return new ExpiredHistory(
                horizons, head.group(1).equals("1"), head.group(2).equals("1"));
    }

    /** A damaged prefix stands for all keys. */
    private static String decode(String prefix) {
        try {
            return URLDecoder.decode(prefix, UTF_8);
        } catch (IllegalArgumentException damaged) {
            return "";
        }
    }

    /** The settings with this as their note. */
    public BucketSettings addTo(BucketSettings settings) {
        return horizons.isEmpty() ? settings : settings.withNote(NOTE, toNote());
    }

    /** Whatever this or the other one may have lost. */
    public ExpiredHistory and(ExpiredHistory other) {
        Map<String, Instant> latest = new TreeMap<>(horizons);
        other.horizons.forEach(
                (prefix, horizon) -> latest.merge(prefix, horizon, BinaryOperator.maxBy(Comparator.naturalOrder())));
        return new ExpiredHistory(latest, removesKeys || other.removesKeys, leavesGaps || other.leavesGaps);
    }

    /** A horizon in the future stems from a wrong clock. */
    ExpiredHistory notAfter(Instant now) {
        Map<String, Instant> possible = new TreeMap<>(horizons);
        possible.replaceAll((prefix, horizon) -> horizon.isAfter(now) ? now : horizon);
        return new ExpiredHistory(possible, removesKeys, leavesGaps);
    }

    String toNote() {
        String note = toNote(horizons);
        return note.length() <= MAX_LENGTH
                ? note
                : toNote(Map.of("", horizonBelow("").orElseThrow()));
    }

    private String toNote(Map<String, Instant> written) {
        return new TreeMap<>(written)
                .entrySet().stream()
                        .map(one -> " " + one.getValue().toEpochMilli() + ":" + URLEncoder.encode(one.getKey(), UTF_8))
                        .collect(Collectors.joining("", "1 " + (removesKeys ? 1 : 0) + " " + (leavesGaps ? 1 : 0), ""));
    }

    /** A version of this key that was replaced up to this time may be gone. Empty if no rule has covered the key. */
    public Optional<Instant> horizonOf(String key) {
        return horizons.entrySet().stream()
                .filter(one -> key.startsWith(one.getKey()))
                .map(Map.Entry::getValue)
                .max(Comparator.naturalOrder());
    }

    /** The latest horizon of any key with this prefix. */
    public Optional<Instant> horizonBelow(String prefix) {
        return horizons.entrySet().stream()
                .filter(one -> prefix.startsWith(one.getKey()) || one.getKey().startsWith(prefix))
                .map(Map.Entry::getValue)
                .max(Comparator.naturalOrder());
    }
}
