package io.keplerfs.files.expiry;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.expiry.Lifecycle;
import io.keplerfs.base.expiry.LifecycleXml;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import io.keplerfs.text.Xml;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One kind of rules that a bucket can have, with the pace of its rounds. Each kind has its own notes, so neither disturbs the other. */
public sealed interface RuleSource {
    /** The name of the job. */
    String name();

    /** How often a node looks for rounds that are due. */
    Duration pause();

    String rulesNote();

    String roundNote();

    /** @param round the value of the round note, empty if there is none */
    boolean isDue(String round, Instant now);

    /** What a round at this time applies, and what it writes into the round note. Empty if the note with the name of the rules is a user's own. */
    Optional<Round> round(BucketSettings settings, Instant now);

    record Round(Lifecycle rules, String note) {}

    /**
     * The lifecycle rules of S3 have four rounds a day. The round note has the milliseconds of the last one.
     *
     * @param day how long a day of the rules lasts
     */
    record OfS3(Duration day) implements RuleSource {
        private static final int ROUNDS_PER_DAY = 4;
        private static final Duration LONGEST_PAUSE = Duration.ofMinutes(5);

        @Override
        public String name() {
            return "lifecycle";
        }

        @Override
        public Duration pause() {
            return Times.min(day.dividedBy(ROUNDS_PER_DAY), LONGEST_PAUSE);
        }

        @Override
        public String rulesNote() {
            return S3Notes.LIFECYCLE;
        }

        @Override
        public String roundNote() {
            return S3Notes.LIFECYCLE_ROUND;
        }

        /** A round in the far future was claimed with a wrong clock. */
        @Override
        public boolean isDue(String round, Instant now) {
            Long last = Longs.tryParse(round);
            return last == null
                    || Math.abs(now.toEpochMilli() - last)
                            >= day.dividedBy(ROUNDS_PER_DAY).toMillis();
        }

        @Override
        public Optional<Round> round(BucketSettings settings, Instant now) {
            Xml document =
                    Xml.parse(settings.notes().getOrDefault(rulesNote(), "").getBytes(UTF_8), LifecycleXml.ROOT);
            return Optional.of(new Round(LifecycleXml.read(document, day), Long.toString(now.toEpochMilli())));
        }
    }

    /**
     * Each expiry rule has a period of its own, and is applied when the clock has passed a multiple of it. So a short rule for one prefix does
     * not have the whole bucket listed for a long one. The round note has the milliseconds of the last round, a space, and those of the next.
     */
    record OfBucket() implements RuleSource {
        private static final int ROUNDS_PER_AGE = 4;
        private static final long SHORTEST_PERIOD_MILLIS = 30_000;
        private static final long LONGEST_PERIOD_MILLIS = 6 * 3_600_000;
        private static final Pattern NOTE = Pattern.compile("([0-9]{1,15}) ([0-9]{1,15})");

        @Override
        public String name() {
            return "expiry";
        }

        @Override
        public Duration pause() {
            return Duration.ofMillis(SHORTEST_PERIOD_MILLIS / 2);
        }

        @Override
        public String rulesNote() {
            return ExpiryNote.RULES;
        }

        @Override
        public String roundNote() {
            return ExpiryNote.ROUND;
        }

        /** A round in the far future was planned with a wrong clock. */
        @Override
        public boolean isDue(String round, Instant now) {
            Matcher times = NOTE.matcher(round);
            long left = times.matches() ? Long.parseLong(times.group(2)) - now.toEpochMilli() : 0;
            return left <= 0 || left > 2 * LONGEST_PERIOD_MILLIS;
        }

        @Override
        public Optional<Round> round(BucketSettings settings, Instant now) {
            Matcher times = NOTE.matcher(settings.notes().getOrDefault(roundNote(), ""));
            long last = times.matches() ? Long.parseLong(times.group(1)) : 0;
            long millis = now.toEpochMilli();
            List<ExpiryRule> rules = settings.expiry();
            List<ExpiryRule> due = rules.stream()
                    .filter(rule -> next(rule, last) != next(rule, millis))
                    .toList();
            return rules.stream()
                    .map(rule -> next(rule, millis))
                    .min(Comparator.naturalOrder())
                    .map(next -> new Round(Lifecycle.of(due), millis + " " + next));
        }

        private static long next(ExpiryRule rule, long afterMillis) {
            long period = Math.max(
                    SHORTEST_PERIOD_MILLIS,
                    Math.min(LONGEST_PERIOD_MILLIS, rule.age().toMillis() / ROUNDS_PER_AGE));
            return (afterMillis / period + 1) * period;
        }
    }
}
