package io.keplerfs.backup.mirror;

import com.google.common.cache.CacheBuilder;
import io.keplerfs.follow.targets.FollowClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The keys for which a request has got no answer. The target may still apply such a request after a later change, and no condition prevents that
 * if the key is again as the request expects it. So the mirror looks at these keys again, after pauses that double. Thread-safe.
 */
final class UnansweredKeys {
    private static final Duration FIRST_PAUSE = Duration.ofMinutes(1);

    /** The pauses then add up to the 15 minutes for which S3 accepts a signed request, and as much again. */
    private static final Duration LAST_PAUSE = Duration.ofMinutes(16);

    /** An outage breaks off only the deliveries that are under way. */
    private static final int MOST_KEYS = 10_000;

    private record Doubt(long step, Duration pause, long lookAtNanos) {}

    private final FollowClock clock;
    private final Map<String, Doubt> byKey = CacheBuilder.newBuilder()
            .maximumSize(MOST_KEYS)
            .<String, Doubt>build()
            .asMap();

    UnansweredKeys(FollowClock clock) {
        this.clock = clock;
    }

    /** @param step is not below that of the request */
    void add(String key, long step) {
        byKey.put(key, new Doubt(step, FIRST_PAUSE, clock.after(FIRST_PAUSE)));
    }

    /** The last holder of the lease may have had a request for this key under way. It gets only one look, because each deploy has such keys. */
    void addInherited(String key, long step) {
        byKey.putIfAbsent(key, new Doubt(step, LAST_PAUSE, clock.after(FIRST_PAUSE)));
    }

    /** The highest step that a late copy of this key can have. */
    Optional<Long> stepOf(String key) {
        return Optional.ofNullable(byKey.get(key)).map(Doubt::step);
    }

    /** Returns the keys that are due for a look, and begins their next pauses. */
    List<String> takeDue() {
        List<String> due = byKey.entrySet().stream()
                .filter(entry -> clock.isDue(entry.getValue().lookAtNanos))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        for (String key : due) {
            byKey.computeIfPresent(key, (same, last) -> {
                Duration pause = last.pause.multipliedBy(2);
                return pause.compareTo(LAST_PAUSE) > 0 ? null : new Doubt(last.step, pause, clock.after(pause));
            });
        }
        return due;
    }
}
