package io.keplerfs.node.salvage;

import io.keplerfs.backend.disk.OfflineDirectory;
import io.keplerfs.cluster.register.ChangeCursor;
import io.keplerfs.cluster.register.value.HybridClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Finds the sources of a rebuild that may have files whose deletes the other sources have forgotten. */
final class SourceAges {
    /** Tombstones stay as long as a cursor lives. The day is for deletes that a source had missed before its time. */
    static final Duration OUTDATED_AFTER = ChangeCursor.LIFE.minusDays(1);

    private final Map<OfflineDirectory, Long> latestMillis = new HashMap<>();

    /** The ballots of a quiet node are old too, so only a source with its clock can count as outdated. */
    private final Set<OfflineDirectory> withClock = new HashSet<>();

    /** @param latestBallotTime 0 if the source has no value */
    void add(OfflineDirectory source, long latestBallotTime) {
        Optional<Long> clock = source.fromSettings(HybridClock::storedTime).flatMap(stored -> stored);
        clock.ifPresent(known -> withClock.add(source));
        latestMillis.put(source, HybridClock.upperBoundMillis(Math.max(latestBallotTime, clock.orElse(0L))));
    }

    boolean isOutdated(OfflineDirectory source) {
        long limit = latestMillis.getOrDefault(source, 0L) + OUTDATED_AFTER.toMillis();
        return withClock.contains(source) && latestMillis.values().stream().anyMatch(other -> other > limit);
    }
}
