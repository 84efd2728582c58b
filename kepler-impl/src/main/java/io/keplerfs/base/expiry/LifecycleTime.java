package io.keplerfs.base.expiry;

import io.keplerfs.FileInfo;
import io.keplerfs.base.async.Times;
import java.time.Instant;
import java.util.OptionalLong;

/**
 * The moment of one round of lifecycle rules. A wall clock that is years ahead must not expire everything, and neither must a writer's
 * that is years behind. So a version is only as old as the time of the cluster confirms, which no clock can set.
 */
public record LifecycleTime(Instant wall, long clusterMillis) {
    /** The present, to be compared with the date of this version. An id that its writer has chosen may have no time. */
    Instant forVersion(FileInfo version) {
        OptionalLong written = version.version().notBeforeMillis();
        return written.isEmpty()
                ? wall
                : Times.min(wall, version.modifiedAt().plusMillis(clusterMillis - written.getAsLong()));
    }
}
