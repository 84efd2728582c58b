package io.keplerfs.sim.workloads;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.sim.backups.MirrorWorkload;
import io.keplerfs.sim.plans.Feature;
import io.keplerfs.sim.plans.Losses;
import io.keplerfs.sim.plans.Plan;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.pool.Kind;
import io.keplerfs.sim.pool.Pool;
import io.keplerfs.sim.pool.Surroundings;
import io.keplerfs.sim.whole.ContentGenerator;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/** Runs the {@link Pool} in a {@link Plan}, and tells it what only the simulation knows: the features, the clusters and the disks. */
public final class PlannedPool implements Surroundings {
    public final Pool files;

    /** Whether a write through this node that began at this time must have seen that the bucket of the world keeps versions. */
    BiPredicate<WholeNode, Long> keepsVersions = (through, calledNanos) -> false;

    private final Simulation run;
    private final World world;
    private final List<Kind> kinds;
    private final ContentGenerator contents = new ContentGenerator();
    private boolean isChecking;

    public PlannedPool(Simulation run) {
        this.run = run;
        world = run.world;
        kinds = kindsOf(run.plan);
        files = new Pool(world, this);
    }

    /** A bucket that keeps versions refuses fast writes. */
    public static List<Kind> kindsOf(Plan plan) {
        return Kind.CHANGES.stream()
                .filter(kind ->
                        featureOf(kind).map(plan::has).orElse(true) && !(kind.isFast() && plan.has(Feature.VERSIONS)))
                .toList();
    }

    /** Empty for the kinds that every plan has. */
    private static Optional<Feature> featureOf(Kind kind) {
        return Optional.ofNullable(
                switch (kind) {
                    case CONDITIONAL_PUT, FENCED_PUT -> Feature.CONDITIONS;
                    case FAST_PUT, FAST_DELETE -> Feature.FAST_WRITES;
                    case APPEND, CONDITIONAL_APPEND -> Feature.APPENDS;
                    case COPY, JOIN -> Feature.COPIES;
                    case MULTIPART -> Feature.PARTS;
                    case HOLD -> Feature.VERSIONS;
                    case EXPIRY -> Feature.EXPIRY;
                    case PUT, PATCH, TRUNCATE, DELETE, MOVE, NOTES, REMOVAL, RESTORE, BACKUP_RESTORE, READ -> null;
                });
    }

    void meet(WholeNode node) {
        checkUploads();
        files.meet(node);
    }

    public void check() {
        isChecking = true;
        checkUploads();
        world.taskDelay = run.plan.taskDelay;
        files.check();
        world.taskDelay = Duration.ZERO;
    }

    /** The next append would hide such a release, because it then pins all chunks anew. */
    private void checkUploads() {
        if (!run.plan.has(Feature.APPENDS)
                || run.plan.clusters.size() > 1
                || run.losses.anyHarmSince(0)
                || run.invariants.hasEvicted()) {
            return;
        }
        Map<RegisterKey, RegisterRow> newest = new HashMap<>();
        run.owners().stream()
                .flatMap(node -> Losses.rowsOf(node).stream())
                .filter(row ->
                        Pool.isFile(row.key().key()) && !row.key().bucket().startsWith("$"))
                .forEach(row -> newest.merge(
                        row.key(), row, (one, other) -> one.accepted().compareTo(other.accepted()) >= 0 ? one : other));
        newest.values().stream()
                .filter(RegisterRow::live)
                .forEach(row -> Manifest.ifChunked(RegisterValue.decode(row.value()))
                        .filter(file -> run.owners().stream()
                                .anyMatch(node -> node.onDisk(
                                        tables -> tables.hasReference(file.upload(), Reference.State.DROPPED))))
                        .ifPresent(file -> world.violation(
                                "the upload of a file is released: " + row.key().key())));
    }

    @Override
    public List<Kind> kinds() {
        return kinds;
    }

    @Override
    public boolean choice(String purpose) {
        return run.plan.dice("pool: " + purpose).nextBoolean();
    }

    @Override
    public boolean hasLateTasks() {
        return !run.plan.taskDelay.isZero();
    }

    @Override
    public boolean repeatsOldWrites() {
        return run.plan.repeatsOldWrites;
    }

    @Override
    public long newFilesMillis() {
        return run.plan.newFilesMillis;
    }

    @Override
    public boolean hasLedger(WholeNode node) {
        return node.isServing() && node.level().has(FormatLevel.SEVEN);
    }

    @Override
    public boolean isMerging() {
        return !isChecking
                && run.owners().stream()
                        .anyMatch(node -> !node.isServing()
                                || node.isHandingOver()
                                || Simulation.clusterOf(node)
                                        .filter(run.invariants::hasEnded)
                                        .isPresent()
                                || (node.formerCluster().isPresent()
                                        && !Losses.pendingOf(node).isEmpty()));
    }

    @Override
    public List<WholeNode> nodesBeside(WholeNode node) {
        return world.running(other -> Simulation.clusterOf(other).isPresent()
                && Simulation.clusterOf(other).equals(Simulation.clusterOf(node)));
    }

    @Override
    public int meetingsPerCrowd() {
        return run.plan.meetingsPerCrowd;
    }

    @Override
    public BucketSettings settings() {
        BucketSettings settings = BucketSettings.DEFAULTS;
        settings = run.plan.has(Feature.VERSIONS)
                ? settings.withVersioning(Versioning.ON).withHolds()
                : settings;
        return run.plan.has(Feature.ENCRYPTION) ? settings.withEncryption() : settings;
    }

    @Override
    public List<String> sharedBuckets() {
        return run.plan.has(Feature.MIRRORS) ? List.of(World.BUCKET, MirrorWorkload.BUCKET) : List.of(World.BUCKET);
    }

    @Override
    public List<UUID> clusters() {
        return run.owners().stream()
                .flatMap(node -> Simulation.clusterOf(node).stream())
                .distinct()
                .filter(this::lasts)
                .toList();
    }

    private boolean lasts(UUID cluster) {
        return run.plan.clusters.size() == 1 || isChecking || !run.invariants.hasEnded(cluster);
    }

    @Override
    public List<WholeNode> nodesOf(UUID cluster) {
        return lasts(cluster)
                ? world.running(node -> Simulation.clusterOf(node).equals(Optional.of(cluster)))
                : List.of();
    }

    @Override
    public boolean isOver() {
        return run.isOver();
    }

    @Override
    public boolean isForgotten(String bucket, String partOfKey) {
        return run.losses.isBucketForgotten(bucket) || run.losses.isForgotten(partOfKey);
    }

    @Override
    public boolean isUnreadable(String bucket, String partOfKey) {
        return run.losses.isBucketForgotten(bucket) || run.losses.isUnreadable(partOfKey);
    }

    @Override
    public boolean isUnharmed(Predicate<String> keys, boolean lists) {
        return !run.losses.anyHarmTo(keys, lists)
                && run.faults.isCalmSince(run.now() - Duration.ofSeconds(10).toNanos());
    }

    @Override
    public boolean mayBeAway() {
        return !isChecking && run.losses.mayBeAway();
    }

    @Override
    public boolean isPending(WholeNode node, VersionId write) {
        return !node.destroyed
                && Losses.pendingOf(node).stream()
                        .anyMatch(pending -> pending.id().equals(write));
    }

    @Override
    public boolean mustKeepVersion(String bucket, WholeNode through, long calledNanos) {
        return bucket.equals(World.BUCKET) && keepsVersions.test(through, calledNanos);
    }

    @Override
    public byte[] commonBytes() {
        return contents.draw(world.random);
    }

    @Override
    public void began(Kind kind, CompletableFuture<?> end) {
        featureOf(kind).filter(feature -> !run.isOver()).ifPresent(feature -> run.during(feature, end));
    }

    @Override
    public void acknowledged(WholeNode by) {
        world.loop.after(0, () -> run.faults.acknowledged(by));
    }

    @Override
    public void checkDestroyed(String bucket, String key) {
        if (run.owners().size() >= World.REPLICATION && failsToRead(bucket, key)) {
            world.pass(Duration.ofSeconds(5));
            if (failsToRead(bucket, key)) {
                run.invariants.isNotCalledRedundant(key);
            }
        }
    }

    private boolean failsToRead(String bucket, String key) {
        return world.failureOf(world.call(
                        world.someNode(), cluster -> cluster.bucket(bucket).getAsync(key)))
                .filter(failure -> !(failure instanceof NotFoundException))
                .isPresent();
    }

    @Override
    public void erase(String bucket, String key) {
        run.files.erase(bucket, key);
    }
}
