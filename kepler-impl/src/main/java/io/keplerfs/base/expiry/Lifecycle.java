package io.keplerfs.base.expiry;

import com.google.common.collect.Iterables;
import io.keplerfs.ExpiredHistory;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.Hold;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.base.async.Times;
import io.keplerfs.inner.OutboxNote;
import io.keplerfs.text.ReservedKeys;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Rules of a bucket: when its objects, versions and uploads expire.
 *
 * @param roundsToMidnight whether each expiry is put off until the next midnight UTC, as S3 does
 */
public record Lifecycle(List<LifecycleRule> rules, boolean roundsToMidnight) {
    /** When a current version or an upload expires, and by which rule. */
    public record Expiry(Instant time, String rule) {}

    /** Those of {@link BucketSettings#expiry()}. */
    public static Lifecycle of(List<ExpiryRule> rules) {
        return new Lifecycle(rules.stream().map(LifecycleRule::of).toList(), false);
    }

    /**
     * The earliest expiry of a current version. Rules are about files, so the marker of a directory never expires. Locks and drafts of a
     * file system expire only after they were abandoned.
     */
    public Optional<Expiry> expiry(FileInfo file) {
        if (file.key().endsWith("/") && file.sizeBytes() == 0) {
            return Optional.empty();
        } else if (ReservedKeys.isReserved(file.key())) {
            Instant abandoned = after(file.modifiedAt(), ReservedKeys.ABANDONED_AFTER);
            return byRules(file).map(expiry -> new Expiry(Times.max(expiry.time(), abandoned), expiry.rule()));
        }
        return byRules(file);
    }

    private Optional<Expiry> byRules(FileInfo file) {
        return matching(file)
                .flatMap(rule -> rule
                        .date()
                        .or(() -> rule.age().map(age -> after(file.modifiedAt(), age)))
                        .map(time -> rule.waitsForHold()
                                ? Times.max(time, file.notes().hold().until())
                                : time)
                        .filter(time ->
                                !rule.waitsForHold() || !file.notes().hold().legal())
                        .map(time -> new Expiry(time, rule.id()))
                        .stream())
                .min(Comparator.comparing(Expiry::time));
    }

    boolean hasExpired(FileInfo current, Instant now) {
        return isDue(expiry(current), now);
    }

    private static boolean isDue(Optional<Expiry> expiry, Instant now) {
        return expiry.filter(found -> !found.time().isAfter(now)).isPresent();
    }

    /** For a marker whose key has no other version. */
    boolean hasLoneMarkerExpired(FileInfo marker, Instant now) {
        return isDue(byRules(marker), now) || matching(marker).anyMatch(LifecycleRule::removesLoneMarkers);
    }

    /** @param newer how many newer versions of the key are noncurrent too */
    boolean hasNoncurrentExpired(FileInfo version, Instant replacedAt, long newer, Instant now) {
        Hold hold = version.notes().hold();
        return !hold.legal()
                && !hold.until().isAfter(now)
                && matching(version)
                        .anyMatch(rule ->
                                newer >= rule.keptNoncurrent() && havePassed(rule.noncurrentAge(), replacedAt, now));
    }

    /** Adds what a round at this time may remove. A horizon in the future stems from a wrong clock, and is taken back to the present. */
    public ExpiredHistory afterRound(ExpiredHistory before, Instant now) {
        Map<String, Instant> horizons = new HashMap<>();
        before.horizons().forEach((prefix, horizon) -> horizons.put(prefix, Times.min(horizon, now)));
        boolean removesKeys = before.removesKeys();
        boolean leavesGaps = before.leavesGaps();
        for (LifecycleRule rule : rules) {
            if (rule.noncurrentAge().isPresent()) {
                Instant horizon = now.minus(rule.noncurrentAge().get());
                horizons.merge(rule.filter().prefix(), horizon, Times::max);
                leavesGaps |= !rule.filter().needsOnlyTheKey();
            }
            removesKeys |= rule.removesLoneMarkers()
                    || rule.age().isPresent()
                    || rule.date().isPresent();
        }
        return new ExpiredHistory(horizons, removesKeys, leavesGaps);
    }

    /** The earliest time at which an unfinished upload is aborted. */
    public Optional<Expiry> uploadExpiry(String key, Instant begunAt) {
        return rules.stream()
                .filter(rule -> rule.filter().matchesKey(key))
                .flatMap(rule -> rule.uploadAge().map(age -> new Expiry(after(begunAt, age), rule.id())).stream())
                .min(Comparator.comparing(Expiry::time));
    }

    public boolean hasUploadExpired(PartUploadInfo upload, Instant now) {
        return uploadExpiry(upload.key(), upload.begunAt())
                .filter(expiry -> !expiry.time().isAfter(now)
                        && OutboxNote.tableOf(upload).isEmpty())
                .isPresent();
    }

    /** The fewest prefixes under which all keys lie that these rules may match. */
    public List<String> prefixes(Predicate<LifecycleRule> chosen) {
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

    private boolean havePassed(Optional<Duration> age, Instant since, Instant now) {
        return age.isPresent() && !after(since, age.get()).isAfter(now);
    }

    private Instant after(Instant start, Duration age) {
        Instant exact = start.plus(age);
        return roundsToMidnight
                ? exact.minusNanos(1).truncatedTo(ChronoUnit.DAYS).plus(Duration.ofDays(1))
                : exact;
    }
}
