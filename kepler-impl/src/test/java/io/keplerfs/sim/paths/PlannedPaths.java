package io.keplerfs.sim.paths;

import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.text.ReservedKeys;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Runs the {@link PathsWorkload} in a {@code Plan}, beside faults of nodes and orders of the operator. */
public final class PlannedPaths extends PathsWorkload {
    private final Simulation run;

    public PlannedPaths(Simulation run) {
        super(run.world, "shared", Optional.empty());
        this.run = run;
        if (run.plan.has(Feature.OLD_RELEASE)) {
            keepBucketPlain();
        }
    }

    /** Clusters that are apart share no directory. */
    @Override
    public CompletableFuture<?> step() {
        return run.invariants.isOneCluster() && !run.losses.isBucketForgotten(bucket)
                ? super.step()
                : CompletableFuture.completedFuture(null);
    }

    @Override
    public boolean isFaulty() {
        return !run.plan.faults.isEmpty() || !run.plan.orders.isEmpty();
    }

    @Override
    boolean isDestroyed(Round round) {
        return run.losses.isBucketForgotten(bucket)
                || run.losses.isUnreadable(round.directory + "/")
                || run.losses.isUnreadable(ReservedKeys.DIRECTORY);
    }
}
