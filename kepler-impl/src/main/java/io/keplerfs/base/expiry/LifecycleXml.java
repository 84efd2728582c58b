package io.keplerfs.base.expiry;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Longs;
import io.keplerfs.base.expiry.RefusedRuleException.Reason;
import io.keplerfs.text.Xml;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Reads the lifecycle configuration of S3. It throws {@link RefusedRuleException} for anything that could be misread. */
public final class LifecycleXml {
    public static final String ROOT = "LifecycleConfiguration";
    public static final Duration REAL_DAY = Duration.ofDays(1);

    private static final int MAX_RULES = 1000;
    private static final int MAX_ID_LENGTH = 255;

    /** Keeps the year of an expiry at four digits. */
    private static final long MAX_DAYS = 1_000_000;

    /** Twice the tags that an object can have. */
    private static final int MAX_PREFIXES_AND_TAGS = 20;

    private static final String EXPIRATION = "Expiration";
    private static final String NONCURRENT = "NoncurrentVersionExpiration";
    private static final String ABORT = "AbortIncompleteMultipartUpload";

    private LifecycleXml() {}

    /** Checks the document of a client. Returns it as it is stored: in its own form, but with an ID in every rule. */
    public static Xml checked(Xml document) {
        List<Xml> given = document.children("Rule");
        if (given.isEmpty()) {
            throw Reason.MALFORMED_XML.because(document.name() + " needs a Rule");
        } else if (given.size() > MAX_RULES) {
            throw Reason.INVALID_REQUEST.because("there are " + given.size() + " rules. Allowed are " + MAX_RULES);
        }
        List<Xml> rules = given.stream().map(LifecycleXml::withId).toList();
        Set<String> ids = new HashSet<>();
        for (Xml rule : rules) {
            LifecycleRule parsed = rule(rule, REAL_DAY);
            checkSize(parsed.filter());
            String id = parsed.id();
            if (!ids.add(id)) {
                throw Reason.INVALID_ARGUMENT.because("two rules have the ID '" + id + "'");
            }
        }
        return Xml.of(document.name(), rules);
    }

    /** The ID follows from the rule, so a configuration that is put again stays the same. */
    private static Xml withId(Xml rule) {
        if (!rule.text("ID").orElse("").isEmpty()) {
            return rule;
        }
        String id = "rule-" + Hashing.farmHashFingerprint64().hashUnencodedChars(rule.toString());
        return Xml.of("Rule")
                .with("ID", id)
                .withAll(rule.children().stream()
                        .filter(child -> !child.name().equals("ID"))
                        .toList());
    }

    /**
     * Reads the enabled rules of a {@link #checked} document.
     *
     * @param day how long a day of the rules lasts. Tests shorten it
     */
    public static Lifecycle read(Xml document, Duration day) {
        List<LifecycleRule> rules = document.children().stream()
                .filter(LifecycleXml::isEnabled)
                .map(rule -> rule(rule, day))
                .toList();
        return new Lifecycle(rules, day.equals(REAL_DAY));
    }

    private static boolean isEnabled(Xml rule) {
        return choice(rule.required("Status"), "Enabled", "Disabled");
    }

    private static LifecycleRule rule(Xml rule, Duration day) {
        refuseTransitions(rule);
        if (Stream.of(EXPIRATION, NONCURRENT, ABORT)
                .allMatch(name -> rule.child(name).isEmpty())) {
            throw Reason.INVALID_REQUEST.because("a rule needs " + EXPIRATION + ", " + NONCURRENT + " or " + ABORT);
        }
        var unused = isEnabled(rule); // refuses any other status
        Optional<Xml> expiration = rule.child(EXPIRATION);
        Optional<Xml> noncurrent = rule.child(NONCURRENT);
        Function<Xml, Duration> days = element -> day.multipliedBy(number(element, 1, MAX_DAYS));
        return consistent(new LifecycleRule(
                rule.required("ID").text(),
                filter(rule),
                part(expiration, "Days").map(days),
                part(expiration, "Date").map(LifecycleXml::midnight),
                false,
                part(expiration, "ExpiredObjectDeleteMarker")
                        .filter(flag -> choice(flag, "true", "false"))
                        .isPresent(),
                noncurrent.map(action -> action.required("NoncurrentDays")).map(days),
                part(noncurrent, "NewerNoncurrentVersions")
                        .map(kept -> number(kept, 0, Integer.MAX_VALUE))
                        .orElse(0L),
                rule.child(ABORT)
                        .map(action -> action.required("DaysAfterInitiation"))
                        .map(days)));
    }

    private static LifecycleRule consistent(LifecycleRule rule) {
        boolean expires = rule.age().isPresent() || rule.date().isPresent();
        if (rule.id().length() > MAX_ID_LENGTH) {
            throw Reason.INVALID_ARGUMENT.because("the ID of a rule has more than " + MAX_ID_LENGTH + " characters");
        } else if ((rule.age().isPresent() && rule.date().isPresent()) || (expires && rule.removesLoneMarkers())) {
            throw Reason.MALFORMED_XML.because(
                    "an Expiration has only one of Days, Date and ExpiredObjectDeleteMarker");
        } else if ((rule.removesLoneMarkers() && !rule.filter().tags().isEmpty())
                || (rule.uploadAge().isPresent() && !rule.filter().needsOnlyTheKey())) {
            throw Reason.INVALID_REQUEST.because(
                    "the rule '" + rule.id() + "' must choose delete markers and uploads by their prefix alone");
        }
        return rule;
    }

    private static void refuseTransitions(Xml rule) {
        for (Xml child : rule.children()) {
            if (child.name().endsWith("Transition")) {
                child.children("Date").forEach(LifecycleXml::midnight); // a bad argument is reported first
                throw Reason.NOT_IMPLEMENTED.because(
                        "there is one class of storage, so a rule cannot have a " + child.name());
            }
        }
    }

    /** Reads the Filter of a rule, and the Prefix that older clients put beside it. */
    private static LifecycleFilter filter(Xml rule) {
        List<Xml> parts = new ArrayList<>(rule.children("Prefix"));
        for (Xml filter : rule.children("Filter")) {
            for (Xml part : filter.children()) {
                parts.addAll(part.name().equals("And") ? part.children() : List.of(part));
            }
        }
        Xml all = Xml.of("And", parts);
        LifecycleFilter filter = new LifecycleFilter(
                all.children("Prefix").stream().map(Xml::text).toList(),
                all.children("Tag").stream()
                        .map(tag -> Map.entry(
                                tag.required("Key").text(), tag.text("Value").orElse("")))
                        .toList(),
                sizes(all, "ObjectSizeGreaterThan").max().orElse(-1),
                sizes(all, "ObjectSizeLessThan").min().orElse(Long.MAX_VALUE));
        if (filter.largerThan() >= filter.smallerThan()) {
            throw Reason.INVALID_ARGUMENT.because("ObjectSizeGreaterThan must be below ObjectSizeLessThan");
        }
        return filter;
    }

    /** Only for a new rule, because a stored one must still be read. */
    private static void checkSize(LifecycleFilter filter) {
        int count = filter.prefixes().size() + filter.tags().size();
        if (count > MAX_PREFIXES_AND_TAGS) {
            throw Reason.INVALID_REQUEST.because(
                    "a filter has " + count + " prefixes and tags. Allowed are " + MAX_PREFIXES_AND_TAGS);
        }
    }

    private static LongStream sizes(Xml parts, String name) {
        return parts.children(name).stream().mapToLong(size -> number(size, 0, Long.MAX_VALUE));
    }

    private static Optional<Xml> part(Optional<Xml> action, String name) {
        return action.flatMap(element -> element.child(name));
    }

    private static boolean choice(Xml element, String yes, String no) {
        String word = element.text().strip();
        if (!word.equals(yes) && !word.equals(no)) {
            throw Reason.MALFORMED_XML.because(element.name() + " must be " + yes + " or " + no);
        }
        return word.equals(yes);
    }

    private static long number(Xml element, long least, long most) {
        Long number = Longs.tryParse(element.text().strip());
        if (number == null) {
            throw Reason.MALFORMED_XML.because(element.name() + " must be a whole number");
        } else if (number < least || number > most) {
            throw Reason.INVALID_ARGUMENT.because(
                    element.name() + " is " + number + ". Allowed are " + least + " to " + most);
        }
        return number;
    }

    private static Instant midnight(Xml element) {
        Instant time = time(element.text().strip())
                .orElseThrow(() -> Reason.INVALID_ARGUMENT.because(
                        element.name() + " must be a time such as 2030-01-31T00:00:00Z"));
        if (!time.equals(time.truncatedTo(ChronoUnit.DAYS))) {
            throw Reason.INVALID_ARGUMENT.because("a Date must be at midnight UTC, and " + time + " is not");
        }
        return time;
    }

    private static Optional<Instant> time(String text) {
        try {
            Instant time = Instant.parse(text);
            int year = time.atOffset(ZoneOffset.UTC).getYear();
            return year >= 0 && year <= 9999 ? Optional.of(time) : Optional.empty();
        } catch (DateTimeException malformed) {
            return Optional.empty();
        }
    }
}
