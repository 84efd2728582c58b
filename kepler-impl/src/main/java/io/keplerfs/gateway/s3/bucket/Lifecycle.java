package io.keplerfs.gateway.s3.bucket;

import com.google.common.collect.Iterables;
import com.google.common.hash.Hashing;
import io.keplerfs.ExpiredHistory;
import io.keplerfs.FileInfo;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.Xml;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The lifecycle configuration of a bucket: when its objects, versions and uploads expire.
 *
 * @param rules the enabled ones
 * @param day how long a day of the rules lasts. Tests shorten it
 */
record Lifecycle(List<LifecycleRule> rules, Duration day) {
    private static final int MAX_RULES = 1000;
    private static final Duration REAL_DAY = Duration.ofDays(1);

    /** When a current version or an upload expires, and by which rule. */
    record Expiry(Instant time, String rule) {}

    /** Checks the document of a client. Returns it as it is stored: in its own form, but with an ID in every rule. */
    static Xml checked(Xml document) {
        List<Xml> given = document.children("Rule");
        if (given.isEmpty()) {
            throw S3Error.MALFORMED_XML.because(document.name() + " needs a Rule");
        } else if (given.size() > MAX_RULES) {
            throw S3Error.INVALID_REQUEST.because("there are " + given.size() + " rules. Allowed are " + MAX_RULES);
        }
        List<Xml> rules = given.stream().map(Lifecycle::withId).toList();
        Set<String> ids = new HashSet<>();
        for (Xml rule : rules) {
            LifecycleRule parsed = LifecycleRule.of(rule);
            parsed.filter().checkSize();
            String id = parsed.id();
            if (!ids.add(id)) {
                throw S3Error.INVALID_ARGUMENT.because("two rules have the ID '" + id + "'");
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

    /** Reads a {@link #checked} document. */
    static Lifecycle of(Xml document) {
        return new Lifecycle(
                document.children().stream()
                        .map(LifecycleRule::of)
                        .filter(LifecycleRule::enabled)
                        .toList(),
                REAL_DAY);
    }

    Lifecycle withDay(Duration length) {
        return new Lifecycle(rules, length);
    }

    /** The earliest expiry of a current version. */
    Optional<Expiry> expiry(FileInfo file) {
        return matching(file)
                .flatMap(rule -> rule
                        .date()
                        .or(() -> rule.days().map(days -> after(file.modifiedAt(), days)))
                        .map(time -> new Expiry(time, rule.id()))
                        .stream())
                .min(Comparator.comparing(Expiry::time));
    }

    boolean hasExpired(FileInfo current, Instant now) {
        return expiry(current).filter(expiry -> !expiry.time().isAfter(now)).isPresent();
    }

    /** For a marker whose key has no other version. */
    boolean hasLoneMarkerExpired(FileInfo marker, Instant now) {
        return hasExpired(marker, now) || matching(marker).anyMatch(LifecycleRule::removesLoneMarkers);
    }

    /** @param newer how many newer versions of the key are noncurrent too */
    boolean hasNoncurrentExpired(FileInfo version, Instant replacedAt, long newer, Instant now) {
        return matching(version)
                .anyMatch(rule -> newer >= rule.keptNoncurrent() && havePassed(rule.noncurrentDays(), replacedAt, now));
    }

    /** Adds what a round at this time may remove. A horizon in the future stems from a wrong clock, and is taken back to the present. */
    ExpiredHistory afterRound(ExpiredHistory before, Instant now) {
        Map<String, Instant> horizons = new HashMap<>();
        before.horizons().forEach((prefix, horizon) -> horizons.put(prefix, Times.min(horizon, now)));
        boolean removesKeys = before.removesKeys();
        boolean leavesGaps = before.leavesGaps();
        for (LifecycleRule rule : rules) {
            if (rule.noncurrentDays().isPresent()) {
                Instant horizon =
                        now.minus(day.multipliedBy(rule.noncurrentDays().get()));
                horizons.merge(rule.filter().prefix(), horizon, Times::max);
                leavesGaps |= !rule.filter().needsOnlyTheKey();
            }
            removesKeys |= rule.removesLoneMarkers()
                    || rule.days().isPresent()
                    || rule.date().isPresent();
        }
        return new ExpiredHistory(horizons, removesKeys, leavesGaps);
    }

    /** The earliest time at which an unfinished upload is aborted. */
    Optional<Expiry> uploadExpiry(String key, Instant begunAt) {
        return rules.stream()
                .filter(rule -> rule.filter().matchesKey(key))
                .flatMap(rule -> rule.uploadDays().map(days -> new Expiry(after(begunAt, days), rule.id())).stream())
                .min(Comparator.comparing(Expiry::time));
    }

    boolean hasUploadExpired(PartUploadInfo upload, Instant now) {
        return uploadExpiry(upload.key(), upload.begunAt())
                .filter(expiry -> !expiry.time().isAfter(now))
                .isPresent();
    }

    /** The fewest prefixes under which all keys lie that these rules may match. */
    List<String> prefixes(Predicate<LifecycleRule> chosen) {
        List<String> fewest = new ArrayList<>();
        for (String prefix : rules.stream()
                .filter(chosen)
                .map(rule -> rule.filter().prefix())
                .sorted()
                .toList()) {
            if (fewest.isEmpty() || !prefix.startsWith(Iterables.getLast(fewest))) {
                fewest.add(prefix);
            }
        }
        return fewest;
    }

    private Stream<LifecycleRule> matching(FileInfo file) {
        return rules.stream().filter(rule -> rule.filter().matches(file));
    }

    private boolean havePassed(Optional<Long> days, Instant since, Instant now) {
        return days.isPresent() && !after(since, days.get()).isAfter(now);
    }

    /** S3 rounds up to the next midnight. */
    private Instant after(Instant start, long days) {
        Instant exact = start.plus(day.multipliedBy(days));
        return day.equals(REAL_DAY)
                ? exact.minusNanos(1).truncatedTo(ChronoUnit.DAYS).plus(REAL_DAY)
                : exact;
    }
}
