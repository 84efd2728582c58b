package io.keplerfs.backup.config;

import io.keplerfs.KeplerCluster;
import io.keplerfs.backup.recovery.RecoveryMarks;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.follow.targets.FollowClock;
import java.io.IOException;
import java.time.Duration;

/** Tells a dry run by the leases which targets the nodes have. One thread uses it. */
final class NodeTargets {
    /** A node that has just started takes its leases after a pause of up to five seconds. */
    private static final int MOST_WAITED_SECONDS = 7;

    private final KeplerCluster cluster;
    private final FollowClock clock;
    private int waitedSeconds;

    NodeTargets(KeplerCluster cluster, FollowClock clock) {
        this.cluster = cluster;
        this.clock = clock;
    }

    boolean has(String target) throws IOException {
        String lease = SystemBucket.lease(target);
        while (!RecoveryMarks.keysBelow(cluster, lease).contains(lease)) {
            if (++waitedSeconds > MOST_WAITED_SECONDS) {
                return false;
            }
            clock.pauseCall(Duration.ofSeconds(1));
        }
        return true;
    }
}
