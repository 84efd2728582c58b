package io.keplerfs.cluster.view.policy;

import io.keplerfs.KeplerOptions;
import io.keplerfs.values.Disks;
import io.keplerfs.values.OnShutdown;
import java.time.Duration;
import java.util.Optional;

/**
 * Says when an owner may go without an operator: only if enough others remain, by a drain if it lives, and by an early eviction if it
 * is dead. {@code ViewPolicy} applies these limits to a view, and {@link Candidacy} delays the join. See
 * docs/internals/protocol.md#autopilot.
 *
 * @param floor the expected nodes, which must remain as owners. 0 if the autopilot is off, or only the disks decide
 * @param handsOver whether an owner drains when it is closed
 * @param evictsEarly whether dead members go before the usual time
 * @param disks if present, {@link DiskRules} replace the floor
 */
public record Autopilot(int floor, boolean handsOver, boolean evictsEarly, Optional<Disks> disks) {
    public static final Autopilot OFF = new Autopilot(0, false, false);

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

    public Autopilot(int floor, boolean handsOver, boolean evictsEarly) {
        this(floor, handsOver, evictsEarly, Optional.empty());
    }

    /** An explicit choice of what a stop does overrules the hand-over. If nodes only leave, their disks return, so none is evicted early. */
    public static Autopilot of(KeplerOptions options, Optional<OnShutdown> onShutdown) {
        return options.autopilot() && options.ownsData()
                ? new Autopilot(
                        options.expectedNodes(),
                        onShutdown.isEmpty(),
                        !onShutdown.equals(Optional.of(OnShutdown.LEAVE)),
                        options.disks())
                : OFF;
    }

    public static Autopilot keeping(int floor) {
        return new Autopilot(floor, true, true);
    }

    public boolean isOn() {
        return floor > 0 || disks.isPresent();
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
