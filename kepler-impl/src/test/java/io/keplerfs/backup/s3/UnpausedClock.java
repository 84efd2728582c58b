package io.keplerfs.backup.s3;

import io.keplerfs.follow.targets.FollowClock;
import java.time.Duration;
import java.time.Instant;

/** Has the time of the machine, and skips the pauses between attempts. */
public final class UnpausedClock implements FollowClock {
    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long clusterMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public Instant wall() {
        return Instant.now();
    }

    @Override
    public void pause(Duration time) {}
}
