package io.keplerfs.backup.restore;

import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.backup.mirror.Pacing;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.targets.FollowClock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/** Tells a verification which files may wait for their {@link Pacing}, and asks the mirror to send them. Thread-safe. */
final class WaitingFiles {
    private static final Duration BETWEEN_REQUESTS = Duration.ofSeconds(1);

    private final KeplerCluster cluster;
    private final String bucket;
    private final Optional<FollowRule> running;
    private final FollowClock clock;
    private final AtomicLong requestAtNanos;
    private volatile boolean mayRequest = true;

    WaitingFiles(KeplerCluster cluster, String bucket, Optional<FollowRule> rule, FollowClock clock) {
        this.cluster = cluster;
        this.bucket = bucket;
        this.running = rule.filter(found -> !found.paused());
        this.clock = clock;
        this.requestAtNanos = new AtomicLong(clock.nanoTime());
    }

    boolean mayInclude(FileInfo file) {
        return running.isPresent()
                && Pacing.appliesTo(file)
                && file.modifiedAt().plus(FollowerStatus.LONG_LAG).isAfter(clock.wall());
    }

    /** Does what {@code kepler mirror resume} does, but never ends a pause. */
    void requestSending() throws KeplerException {
        long dueNanos = requestAtNanos.get();
        if (!clock.isDue(dueNanos) || !requestAtNanos.compareAndSet(dueNanos, clock.after(BETWEEN_REQUESTS))) {
            return;
        }
        try {
            cluster.changeBucket(
                    bucket,
                    settings -> FollowRule.in(settings, running.orElseThrow().target())
                            .filter(rule -> !rule.paused())
                            .map(rule -> rule.resume().addTo(settings))
                            .orElse(settings));
        } catch (ForbiddenException noOperator) {
            mayRequest = false;
        }
    }

    /** Whether a file may still wait for a good reason: the caller may not ask for it, and the mirror reports no trouble. */
    boolean mayStillWait() throws KeplerException {
        try {
            return !mayRequest
                    && ClusterAdmin.of(cluster).mirrors().list().stream()
                            .anyMatch(status -> status.bucket().equals(bucket)
                                    && status.target()
                                            .equals(running.orElseThrow().target())
                                    && status.state() == FollowerStatus.State.FOLLOWING
                                    && status.warning().isEmpty());
        } catch (ForbiddenException unknown) {
            return false;
        }
    }

    boolean mayRequest() {
        return mayRequest;
    }
}
