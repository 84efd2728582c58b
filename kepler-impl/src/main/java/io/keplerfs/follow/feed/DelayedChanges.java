package io.keplerfs.follow.feed;

import io.keplerfs.Change;
import io.keplerfs.follow.targets.FollowClock;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Holds the changes that a follower has read and delivers later, the newest of each key. They are only in memory. So the stored cursor
 * stays before the oldest of them: the lag includes their wait, and the next holder of the lease reads them again. Used by one thread at a time.
 */
final class DelayedChanges {
    /** A place in the feed, as in {@link FollowerState}. */
    record Place(Optional<String> cursor, Optional<Long> complete) {}

    /** @param before lies before the first change of this key that is not delivered */
    private record Delayed(Change change, long dueNanos, Place before) {}

    private final FollowClock clock;

    /** In the order of their places. */
    private final Map<String, Delayed> byKey = new LinkedHashMap<>();

    private Place read;

    DelayedChanges(FollowClock clock, FollowerState stored) {
        this.clock = clock;
        this.read = new Place(stored.cursor, stored.complete);
    }

    /** The cursor for the next page. */
    Optional<String> cursor() {
        return read.cursor;
    }

    /** Delays a change of the page at {@link #cursor}. */
    void add(Change change, Duration delay) {
        Delayed earlier = byKey.get(change.key());
        byKey.put(change.key(), new Delayed(change, clock.after(delay), earlier == null ? read : earlier.before));
    }

    /** @param isUrgent whether all changes count as due */
    List<Change> due(boolean isUrgent) {
        return byKey.values().stream()
                .filter(delayed -> isUrgent || clock.isDue(delayed.dueNanos))
                .map(Delayed::change)
                .toList();
    }

    void remove(List<Change> delivered) {
        delivered.forEach(change -> byKey.remove(change.key()));
    }

    /** Moves behind a page, and returns the place that may be stored. */
    Place advance(Place behindPage) {
        read = behindPage;
        return byKey.isEmpty() ? read : byKey.values().iterator().next().before;
    }
}
