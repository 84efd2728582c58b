package io.keplerfs.jdbc;

import io.keplerfs.FileInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The moment by which a sweep judges the ages of files. A date comes from the wall clock of one machine, so a file is old only if the time
 * of the cluster agrees. The nodes measure that time with monotonic clocks, and put it into version ids. A restart with a wrong clock can
 * advance it by hours, so most members must have reached the date too.
 *
 * @param clusterMillis empty if it is unknown
 * @param agreed the date of most members. Empty if it is unknown
 */
record SweepTime(Instant date, OptionalLong clusterMillis, Optional<Instant> agreed) {
    /** A remote client only estimates the time of the cluster for its ids, and members tell their clocks with a delay. */
    private static final Duration TOLERANCE = Duration.ofSeconds(5);

    /** @param written a file that the sweep has just written */
    static SweepTime of(FileInfo written, Instant ownClock) {
        Instant byNode = written.modifiedAt();
        return new SweepTime(
                byNode.isBefore(ownClock) ? byNode : ownClock, written.version().notBeforeMillis(), Optional.empty());
    }

    SweepTime agreeingWith(Instant ofMostMembers) {
        Instant latest = ofMostMembers.plus(TOLERANCE);
        return new SweepTime(latest.isBefore(date) ? latest : date, clusterMillis, Optional.of(ofMostMembers));
    }

    /** Whether a clock that is behind has dated this file, which was written after this moment. */
    boolean isDatedTooEarly(FileInfo written) {
        return agreed.filter(most -> written.modifiedAt().isBefore(most.minus(SweepState.MINUTE)))
                .isPresent();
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
