package io.keplerfs.sim.workloads;

import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryRule;
import io.keplerfs.files.expiry.RuleSource;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.SimExpiry;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.ExpiryNote;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Runs rounds of expiry, with rules under which no file of a run gets old enough. So each file that expires is a loss. */
public record ExpiryWorkload(Simulation run) implements Workload {
    /** No file gets so old, although each restart with a wrong clock moves the time of the cluster by six hours. */
    private static final Duration EXPIRES_AFTER = Duration.ofDays(300);

    static BucketSettings withRules(BucketSettings before) {
        return before.withExpiryRules(Stream.of(ExpiryRule.Kind.values())
                .map(kind -> new ExpiryRule("", kind, EXPIRES_AFTER))
                .toList());
    }

    /** Makes a round due, and runs it. It stands still for ever if its node dies. */
    @Override
    public CompletableFuture<?> step() {
        World world = run.world;
        WholeNode node = world.someNode();
        return world.call(
                        node,
                        cluster -> cluster.changeBucketAsync(World.BUCKET, now -> now.withoutNote(ExpiryNote.ROUND))
                                .thenCompose(due ->
                                        SimExpiry.round(world.threads, node, World.BUCKET, new RuleSource.OfBucket())))
                .handle((walked, failure) -> failure == null);
    }

    @Override
    public void check() {
        // The file workload misses a file that has expired.
    }
}
