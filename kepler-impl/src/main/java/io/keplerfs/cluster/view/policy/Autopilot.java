package io.keplerfs.cluster.view.policy;

import io.keplerfs.KeplerOptions;
import io.keplerfs.values.Disks;
import io.keplerfs.values.OnShutdown;
import java.time.Duration;
import java.util.Optional;

/**
 * Says when an owner may go without an operator: only if enough others remain, by a drain if it lives, and by an early eviction if it
 * is dead. {@code ViewPolicy} applies the {@link DiskRules} to a view, and {@link Candidacy} delays the join. See
 * docs/internals/protocol.md#autopilot.
 *
 * @param onShutdown empty if the kind of disks decides
 * @param expectedNodes how many nodes must meet to bootstrap a cluster, or 0 if it is not set
 */
public record Autopilot(Disks disks, Optional<OnShutdown> onShutdown, int expectedNodes) {
    /** The rules of the standalone server: disks return, so a stop moves no data. */
    public static final Autopilot LEAVING = new Autopilot(Disks.LASTING, Optional.of(OnShutdown.LEAVE), 0);

    /** Longer than a crash loop or a short job runs. */
    static final Duration STABLE_AFTER = Duration.ofSeconds(10);
    /** Longer than most restarts take. */
    static final Duration EVICT_AFTER = Duration.ofSeconds(60);

    /** How far the living owners are with their replicas. It decides how long they wait for a member that has died during its drain. */
    public enum Replicas {
        /** Every owner has compared with the others, and lacks nothing. */
        COMPLETE,
        /** No owner knows of a chunk that it lacks, but some cannot finish their comparisons while a dead member is in the view. */
        NONE_AWAITED,
        /** An owner waits for chunks, which only a dead member may have, or has not answered. */
        AWAITED
    }

    /** A node without data has nothing to hand over, whatever it shares with the configuration of the owners. */
    public static Autopilot of(KeplerOptions options, Optional<OnShutdown> onShutdown) {
        return new Autopilot(
                options.disks().orElseThrow(),
                options.ownsData() ? onShutdown : Optional.of(OnShutdown.LEAVE),
                options.expectedNodes());
    }

    public Autopilot with(OnShutdown choice) {
        return new Autopilot(disks, Optional.of(choice), expectedNodes);
    }

    /** Whether an owner drains when it is closed, if enough others remain. */
    public boolean handsOver() {
        return !onShutdown.equals(Optional.of(OnShutdown.LEAVE));
    }

    /** Whether an owner that is closed drains as on the order of an operator, and waits for a new node if too few would remain. */
    public boolean insistsOnDrain() {
        return onShutdown.equals(Optional.of(OnShutdown.DRAIN));
    }

    /** Whether dead members go before the usual time. If nodes only leave, their disks return, so none does. */
    public boolean evictsEarly() {
        return handsOver();
    }

    /** For how long a member that has died during its drain stays in the view. */
    public static Duration waitForDraining(Replicas replicas, Duration evictAfter) {
        return switch (replicas) {
            case COMPLETE -> Duration.ofSeconds(5);
            case NONE_AWAITED -> early(evictAfter);
            case AWAITED -> evictAfter;
        };
    }

    public static Duration early(Duration evictAfter) {
        return EVICT_AFTER.compareTo(evictAfter) < 0 ? EVICT_AFTER : evictAfter;
    }
}
