package io.keplerfs.base.expiry;

import io.keplerfs.base.async.Times;
import java.time.Instant;

/**
 * The moment of one round of lifecycle rules. A wall clock that is years ahead must not expire everything, and neither must a writer's
 * that is years behind. So a version or an upload is only as old as the time of the cluster confirms.
 *
 * @param wall a date that most members have reached
 */
public record LifecycleTime(Instant wall, long clusterMillis) {
    /** The present, to be compared with the date of something that was written at this time of the cluster. */
    public Instant since(Instant date, long writtenMillis) {
        return Times.min(wall, date.plusMillis(clusterMillis - writtenMillis));
    }
}
