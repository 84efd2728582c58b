package io.keplerfs.node.salvage;

import io.keplerfs.backend.disk.OfflineDirectory;
import io.keplerfs.cluster.register.ChangeCursor;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.view.View;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the sources of a rebuild that may have files whose deletes the other sources have forgotten. */
final class SourceAges {
    /** Tombstones stay as long as a cursor lives. The day is for deletes that a source had missed before its time. */
    static final Duration OUTDATED_AFTER = ChangeCursor.LIFE.minusDays(1);

    private final Map<OfflineDirectory, Long> latestBallotTimes = new LinkedHashMap<>();

    /** @param latestBallotTime 0 if the source has no value */
    void add(OfflineDirectory source, long latestBallotTime) {
        if (latestBallotTime > 0) {
            latestBallotTimes.put(source, latestBallotTime);
        }
    }

    List<OfflineDirectory> outdated(Optional<View> newest) {
        Map<OfflineDirectory, Long> millis = new LinkedHashMap<>();
        latestBallotTimes.forEach((source, ballot) ->
                millis.put(source, HybridClock.upperBoundMillis(Math.max(ballot, clockOf(source, newest)))));
        return millis.entrySet().stream()
                .filter(time -> time.getValue() + OUTDATED_AFTER.toMillis() < Collections.max(millis.values()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The ballots of a quiet member are old too, so its clock counts. That of a node which was evicted may have run on without it. */
    private static long clockOf(OfflineDirectory source, Optional<View> newest) {
        boolean hasLeft = source.nodeId()
                .flatMap(node -> newest.filter(view -> !view.has(node)))
                .isPresent();
        return hasLeft
                ? 0
                : source.fromSettings(HybridClock::storedTime)
                        .flatMap(stored -> stored)
                        .orElse(0L);
    }
}
