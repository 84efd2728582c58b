package io.keplerfs.follow.feed;

import io.keplerfs.KeplerException;
import io.keplerfs.UnavailableException;
import io.keplerfs.follow.targets.FollowClock;
import java.io.IOException;
import java.time.Duration;

/**
 * Lets a follower send only for a moment after it has read its rule. So a pause also ends a batch or a large file that has begun, and a
 * node that was frozen looks at the rule before it sends again. Thread-safe.
 */
final class SendPermit {
    private static final Duration VALID_FOR = Duration.ofSeconds(1);

    /** The cache of a node may miss a change. This is well below the ttl of a lease, after which operators are told that it sends nothing. */
    private static final Duration CACHE_TRUSTED_FOR = Duration.ofSeconds(5);

    /** Reads the rule. */
    interface Check {
        boolean stillHolds(boolean mayUseCache) throws KeplerException;
    }

    private final FollowClock clock;
    private volatile Check check = mayUseCache -> false;
    private volatile long untilNanos;
    private volatile long cacheUntilNanos;
    private volatile boolean isRevoked;

    SendPermit(FollowClock clock) {
        this.clock = clock;
        this.cacheUntilNanos = clock.nanoTime();
    }

    /** @param readNanos when the step began to read its rule */
    void beginStep(long readNanos, Check ofRule) {
        check = ofRule;
        untilNanos = readNanos + VALID_FOR.toNanos();
        isRevoked = false;
    }

    /** Makes the next {@link #require} read the newest rule. */
    void expire() {
        cacheUntilNanos = clock.nanoTime();
    }

    void require() throws IOException {
        boolean mayUseCache = !clock.isDue(cacheUntilNanos);
        if (!isRevoked && (!mayUseCache || clock.isDue(untilNanos))) {
            long readNanos = clock.nanoTime();
            if (!check.stillHolds(mayUseCache)) {
                isRevoked = true;
            } else if (clock.isDue(readNanos + CACHE_TRUSTED_FOR.toNanos())) {
                throw new UnavailableException("the cluster has not told in time whether to go on");
            } else {
                untilNanos = readNanos + VALID_FOR.toNanos();
                if (!mayUseCache) {
                    cacheUntilNanos = readNanos + CACHE_TRUSTED_FOR.toNanos();
                }
            }
        }
        if (isRevoked) {
            throw new IOException("an operator has paused, changed or removed the rule");
        }
    }

    boolean isRevoked() {
        return isRevoked;
    }
}
