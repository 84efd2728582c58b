package io.keplerfs.jdbc;

import io.keplerfs.FileInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;

/**
 * The moment by which a sweep judges the ages of files. A date comes from the wall clock of one machine, so a file is old only if the time
 * of the cluster agrees. The nodes measure that time with monotonic clocks, and put it into version ids.
 *
 * @param clusterMillis empty if it is unknown
 */
record SweepTime(Instant date, OptionalLong clusterMillis) {
    /** A remote client only estimates the time of the cluster for its ids. */
    private static final Duration TOLERANCE = Duration.ofSeconds(5);

    /** @param written a file that the sweep has just written */
    static SweepTime of(FileInfo written, Instant ownClock) {
        Instant byNode = written.modifiedAt();
        return new SweepTime(
                byNode.isBefore(ownClock) ? byNode : ownClock, written.version().notBeforeMillis());
    }

    /** A caller can give a file an id without a time. Then only the date counts, until a sweep copies the file to the trash. */
    boolean isOlder(FileInfo file, Duration age) {
        OptionalLong written = file.version().notBeforeMillis();
        boolean isYoungInCluster = clusterMillis.isPresent()
                && written.isPresent()
                && Duration.ofMillis(clusterMillis.getAsLong() - written.getAsLong())
                                .plus(TOLERANCE)
                                .compareTo(age)
                        < 0;
        return file.modifiedAt().isBefore(date.minus(age)) && !isYoungInCluster;
    }
}
