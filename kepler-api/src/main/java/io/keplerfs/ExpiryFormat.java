package io.keplerfs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.text.Excerpt;
import io.keplerfs.text.ExpiryNote;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads and writes the note with the expiry rules of a bucket.
 *
 * <pre>
 * "expiry/1" | for each rule: " " kind ":" seconds ":" the prefix, URL-encoded
 * </pre>
 */
final class ExpiryFormat {
    private static final Comparator<ExpiryRule> ORDER =
            Comparator.comparing(ExpiryRule::prefix).thenComparing(ExpiryRule::kind);

    private ExpiryFormat() {}

    /** A note with any part that is not understood has no rules, so that it deletes nothing. */
    static List<ExpiryRule> read(BucketSettings settings) {
        String note = ExpiryNote.in(settings.notes());
        try {
            List<ExpiryRule> rules =
                    Stream.of(note.split(" ")).skip(1).map(ExpiryFormat::rule).toList();
            return text(rules).equals(note) ? rules : List.of();
        } catch (IllegalArgumentException damaged) {
            return List.of();
        }
    }

    private static ExpiryRule rule(String text) {
        String[] fields = text.split(":", -1);
        if (fields.length != 3) {
            throw new IllegalArgumentException("a rule has three fields");
        }
        return new ExpiryRule(
                URLDecoder.decode(fields[2], UTF_8),
                ExpiryRule.Kind.parse(fields[0]),
                Duration.ofSeconds(Long.parseLong(fields[1])));
    }

    static BucketSettings write(BucketSettings settings, List<ExpiryRule> rules) {
        String before = ExpiryNote.in(settings.notes());
        String note = rules.isEmpty() ? "" : text(rules);
        if (note.equals(before)) {
            return settings;
        } else if (note.isEmpty()) {
            return settings.withoutNote(ExpiryNote.RULES).withoutNote(ExpiryNote.ROUND);
        } else if (before.isEmpty() && settings.notes().containsKey(ExpiryNote.RULES)) {
            throw new IllegalArgumentException("the bucket has a note " + ExpiryNote.RULES
                    + " of its own. Expiry rules need that name, so remove it first");
        }
        return settings.withNote(ExpiryNote.RULES, note).withNote(ExpiryNote.ROUND, "");
    }

    private static String text(List<ExpiryRule> rules) {
        Set<ExpiryRule> sorted = new TreeSet<>(ORDER);
        for (ExpiryRule rule : rules) {
            if (!sorted.add(rule)) {
                throw new IllegalArgumentException("two expiry rules are for the "
                        + rule.kind().word() + " with the prefix '" + Excerpt.of(rule.prefix()) + "'");
            }
        }
        if (sorted.size() > ExpiryRule.MAX_RULES) {
            throw new IllegalArgumentException(
                    "there are " + sorted.size() + " expiry rules, allowed are " + ExpiryRule.MAX_RULES);
        }
        return sorted.stream()
                .map(rule -> " " + rule.kind().word() + ":" + rule.age().toSeconds() + ":"
                        + URLEncoder.encode(rule.prefix(), UTF_8))
                .collect(Collectors.joining("", ExpiryNote.HEAD, ""));
    }
}
