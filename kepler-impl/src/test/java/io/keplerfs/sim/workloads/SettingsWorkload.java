package io.keplerfs.sim.workloads;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.Workload;
import io.keplerfs.sim.whole.World;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Changes the versioning, encryption and expiry of the bucket. Right after each change it puts files through every node, some of which
 * may have missed the news. Each put must follow the settings that were in force from its beginning to its end.
 */
public final class SettingsWorkload implements Workload {
    private static final long UNKNOWN = Long.MAX_VALUE;

    private final Simulation run;
    private final World world;
    private BucketSettings settings;
    private Optional<UUID> cluster = Optional.empty();
    private long changeBeganNanos;
    private long changedNanos = UNKNOWN;
    private int changes;

    public SettingsWorkload(Simulation run) {
        this.run = run;
        this.world = run.world;
        settings = run.files.firstSettings();
        run.files.onReceipt = (write, receipt) -> checkPut(write);
        run.pool.keepsVersions = (through, calledNanos) ->
                settings.versioning() == Versioning.ON && isInForce(Simulation.clusterOf(through), calledNanos);
    }

    @Override
    public CompletableFuture<?> step() {
        WholeNode node = world.someNode();
        BucketSettings next = switch (world.random.nextInt(5)) {
            case 0, 1 ->
                settings.withVersioning(settings.versioning() == Versioning.ON ? Versioning.SUSPENDED : Versioning.ON);
            case 2, 3 ->
                settings.encryptionKey().isPresent() ? settings.withoutEncryption() : settings.withEncryption();
            default ->
                settings.expiry().isEmpty() ? ExpiryWorkload.withRules(settings) : settings.withExpiryRules(List.of());
        };
        // The note makes each change a write, which ends the doubt about earlier ones.
        BucketSettings noted = next.withNote("change", Integer.toString(++changes));
        settings = next;
        cluster = Simulation.clusterOf(node);
        changedNanos = UNKNOWN;
        changeBeganNanos = run.now();
        return world.call(node, any -> any.changeBucketAsync(World.BUCKET, present -> noted))
                .handle((changed, failure) -> {
                    if (failure == null && !run.isOver()) {
                        world.note(
                                "settings", next.versioning() + " " + next.encryptionKey() + " through " + node.name());
                        changedNanos = run.now();
                        world.running(any -> true).forEach(run.files::putOnce);
                    }
                    return true;
                });
    }

    private boolean isInForce(Optional<UUID> itsCluster, long calledNanos) {
        return changedNanos <= calledNanos
                && itsCluster.equals(cluster)
                && !run.invariants.hasEnded(cluster.orElseThrow())
                && !run.losses.isBucketForgotten(World.BUCKET);
    }

    private void checkPut(KeyHistory.Call write) {
        // An owner that was paused or cut off makes fast writes under the settings that it knows.
        boolean mayBeLate = write.isFast && write.through.ownsData && !run.faults.isCalmSince(changeBeganNanos);
        boolean isInForce = isInForce(write.cluster, write.called) && !mayBeLate;
        write.isKept |= isInForce && !write.isFast && settings.versioning() == Versioning.ON;
        if (isInForce
                && settings.encryptionKey().isPresent()
                && !run.plan.has(Feature.OLD_RELEASE)
                && write.isUnique
                && !write.chunks.isEmpty()) {
            world.violation("an encrypted bucket has plain text: " + write.file);
        }
    }

    @Override
    public void check() {
        // The file workload reads the versions that must be kept.
    }
}
