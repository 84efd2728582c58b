package io.keplerfs.base.expiry;

import io.keplerfs.ExpiryRule;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * One rule of a {@link Lifecycle}.
 *
 * @param age at which a current version expires
 * @param date time at which every current version expires
 * @param waitsForHold whether a current version that is held stays current. A rule of S3 hides it behind a marker
 * @param removesLoneMarkers whether a marker goes as soon as its key has no other version
 * @param noncurrentAge how long a version stays after it was replaced
 * @param keptNoncurrent how many replaced versions of a key stay, however old they are
 * @param uploadAge at which an unfinished upload is aborted
 */
public record LifecycleRule(
        String id,
        LifecycleFilter filter,
        Optional<Duration> age,
        Optional<Instant> date,
        boolean waitsForHold,
        boolean removesLoneMarkers,
        Optional<Duration> noncurrentAge,
        long keptNoncurrent,
        Optional<Duration> uploadAge) {
    static LifecycleRule of(ExpiryRule rule) {
        return new LifecycleRule(
                "expiry:" + rule.prefix(),
                new LifecycleFilter(List.of(rule.prefix()), List.of(), -1, Long.MAX_VALUE),
                ageOf(rule, ExpiryRule.Kind.FILES),
                Optional.empty(),
                true,
                rule.kind() == ExpiryRule.Kind.OLD_VERSIONS,
                ageOf(rule, ExpiryRule.Kind.OLD_VERSIONS),
                0,
                ageOf(rule, ExpiryRule.Kind.UPLOADS));
    }

    private static Optional<Duration> ageOf(ExpiryRule rule, ExpiryRule.Kind kind) {
        return rule.kind() == kind ? Optional.of(rule.age()) : Optional.empty();
    }

    public boolean removesVersions() {
        return age.isPresent() || date.isPresent() || removesLoneMarkers || noncurrentAge.isPresent();
    }
}
