package io.keplerfs.sim.plans;

import io.keplerfs.admin.ViewStatus;
import io.keplerfs.base.async.Thresholds;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.wire.FormatLevel;
import io.keplerfs.cluster.register.TombstoneRemovalRpc;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.sim.whole.ClusterDescription;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.sim.workloads.KeyHistory;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks what must hold of the cluster in every plan: views agree, reports are true, and everything ends. {@code FileWorkload} checks
 * the files against {@link Losses}.
 */
public final class Invariants {
    /** The event that a plan counts if it meets this row of docs/reference/known-limitations.md. */
    static final String UNANSWERED_DRAIN = "known limitation L27";

    /** Time for two rounds of anti-entropy, because a row may be too young for the first one. */
    private static final Duration AGREED_WITHIN = Duration.ofMinutes(25);
    /** Undecided references are skipped for ten minutes, and one round over all files takes nine. */
    private static final Duration CLEAN_WITHIN = Duration.ofMinutes(60);
    /** Each node looks for old tombstones once an hour. */
    private static final Duration SWEPT_WITHIN = Duration.ofHours(4);

    private static final int MOST_QUEUED = 20_000;

    private final Simulation run;
    private final World world;
    private final Map<String, View> decided = new HashMap<>();
    private final Set<String> forgottenEpochs = new HashSet<>();
    private final Map<WholeNode, View> newestViews = new HashMap<>();
    private final Set<UUID> ended = new HashSet<>();
    private final Set<NodeId> everDrained = new HashSet<>();
    private final @Nullable MixedLevels levels;
    private int fewestOwners = World.REPLICATION;
    private boolean hasEvicted;
    private long repeatedDrainNanos = Long.MIN_VALUE;

    Invariants(Simulation run) {
        this.run = run;
        this.world = run.world;
        levels = run.plan.has(Feature.OLD_RELEASE) ? new MixedLevels(world) : null;
    }

    /** Runs twice a second, and after each wipe that a report has allowed. */
    void always() {
        observeViews();
        run.losses.excuseDamageBeyondRepair();
        run.files.checkChunksExist();
        if (levels != null) {
            levels.check();
        }
        world.nodes(node -> node.onDisk(tables -> tables.queued()) > MOST_QUEUED)
                .forEach(node -> world.violation("the queue of " + node.name() + " grows without a bound"));
    }

    private void observeViews() {
        // An owner has no view while it leaves, so a node without data may be the first to show the end.
        world.nodes.forEach(node -> node.formerCluster().ifPresent(ended::add));
        for (WholeNode node : run.owners()) {
            node.lastOwnership().ifPresent(known -> {
                View before = newestViews.put(node, known.newest());
                Stream.concat(Stream.ofNullable(before), Stream.of(known.current()))
                        .map(View::clusterId)
                        .filter(cluster -> !cluster.equals(known.newest().clusterId()))
                        .forEach(ended::add);
                fewestOwners = Math.min(fewestOwners, known.current().owners().size());
                fewestOwners = Math.min(fewestOwners, known.newest().owners().size());
                hasEvicted |= known.current().ids().stream()
                        .anyMatch(id ->
                                !known.newest().has(id) && !known.current().isDraining(id));
                hasEvicted |= lacksDrainingMemberOf(before, known.newest());
                everDrained.addAll(known.current().departed());
                everDrained.addAll(known.newest().departed());
                agree(node, known.current());
                agree(node, known.newest());
            });
        }
    }

    /** The eviction of a draining node moves nothing, so no node is ever seen between the two views. */
    private boolean lacksDrainingMemberOf(@Nullable View before, View now) {
        return before != null
                && run.plan.has(Order.EVICT)
                && before.ids().stream()
                        .anyMatch(id -> before.isDraining(id)
                                && !now.has(id)
                                && !now.departed().contains(id));
    }

    private void agree(WholeNode node, View view) {
        String epoch = nameOfEpoch(view, view.epoch());
        View same = decided.putIfAbsent(epoch, view);
        if (same != null && view.epoch() > 1 && !same.equals(view) && !forgottenEpochs.contains(epoch)) {
            world.violation("two views of one epoch: " + node.name() + " knows " + view + ", others " + same);
        }
    }

    private static String nameOfEpoch(View ofLineage, long epoch) {
        return ofLineage.clusterId() + " " + ofLineage.lineage() + " " + epoch;
    }

    /**
     * Call it when a sole owner is put back. It is also the only voter, so it can decide the views since its snapshot anew. That is
     * a case of docs/operating/recovery.md#restores-that-go-unnoticed.
     */
    void excuseViewsIfCutOff(WholeNode owner, View ofSnapshot, View newest) {
        if (world.nodes.stream()
                .noneMatch(other -> other != owner && ofSnapshot.has(other.id()) && reaches(owner, other))) {
            for (long epoch = ofSnapshot.epoch() + 1; epoch <= newest.epoch(); epoch++) {
                forgottenEpochs.add(nameOfEpoch(ofSnapshot, epoch));
            }
        }
    }

    private boolean reaches(WholeNode node, WholeNode other) {
        return other.isUp()
                && !other.isPaused()
                && world.network().isOpen(node.machine(), other.machine())
                && world.network().isOpen(other.machine(), node.machine());
    }

    /** Whether a member has left a view without a drain. Its disk may have replicas that no member has. */
    public boolean hasEvicted() {
        observeViews();
        return hasEvicted;
    }

    /** Checks the report that a drain has ended. Without a view that says so it is untrue, even if the node has nothing that others lack. */
    void isCalledDrained(WholeNode node) {
        observeViews();
        if (!everDrained.contains(node.id())) {
            world.violation("a drain is reported as finished, but no view has ended it: " + node.name());
        }
    }

    /** Whether this cluster has agreed to join another one. */
    public boolean hasEnded(UUID cluster) {
        observeViews();
        return ended.contains(cluster);
    }

    /** Whether any cluster has agreed to join another one. */
    public boolean hasAnyEnded() {
        observeViews();
        return !ended.isEmpty();
    }

    /** Checks that a majority of the owners had made these chunks durable when a write was acknowledged. A drained node does not count. */
    public void acknowledged(KeyHistory.Call call, List<ChunkId> chunks) {
        observeViews();
        Collection<NodeId> drained = run.newestAround(call.through)
                .map(known -> known.current().departed())
                .orElse(List.of());
        for (ChunkId id : run.losses.anyHarmSince(call.called) ? List.<ChunkId>of() : chunks) {
            long copies = world.nodes.stream()
                    .filter(node -> !drained.contains(node.id()))
                    .filter(node -> node.onDisk(tables -> tables.chunk(id)).isPresent()
                            || node.diskContent.collectedNanos.getOrDefault(id, 0L) > call.called)
                    .count();
            if (copies < Ring.majority(fewestOwners)) {
                world.violation("acknowledged with " + copies + " copies of chunk " + id + ": " + call);
            }
        }
    }

    /** Returns the check for the moment at which the cancel of a drain is agreed. A node with an old view must not just say yes. */
    Runnable cancelOf(WholeNode through, WholeNode member) {
        Optional<View> before = run.newestAround(through)
                .map(Ownership::newest)
                .filter(view -> view.isDraining(member.id()) || view.departed().contains(member.id()));
        return () -> before.filter(
                        view -> run.newestAround(through).map(Ownership::newest).equals(before))
                .filter(view -> !mayEndMoveForLackOfRoom(view, through))
                .ifPresent(view -> world.violation("a cancel is agreed, but " + member.name() + " leaves " + view));
    }

    /** Whether this view undoes the move that the node is still in. That takes no vote, so even a majority may not know of it. */
    private boolean mayEndMoveForLackOfRoom(View view, WholeNode node) {
        return run.plan.has(Fault.SMALL_DISK)
                && world.nodes.stream().anyMatch(any -> any.isAfterCancel(view))
                && node.lastOwnership()
                        .filter(known ->
                                known.next().isPresent() && known.newest().epoch() + 1 == view.epoch())
                        .filter(known -> known.current().owners().equals(view.owners()))
                        .isPresent();
    }

    /** Returns the check whether a shrink was hopeless from its command to its agreement, while all nodes could tell their room. */
    BooleanSupplier cannotFit(WholeNode through, List<WholeNode> kept) {
        Optional<Ownership> before = run.newestAround(through);
        List<WholeNode> owners =
                world.nodes(node -> before.filter(known -> known.next().isEmpty())
                        .filter(known -> known.current().owners().contains(node.id()))
                        .isPresent());
        BooleanSupplier isHopeless = () -> {
            List<Store.Usage> all = owners.stream()
                    .flatMap(node -> run.storeOf(node).stream())
                    .map(Store::usage)
                    .toList();
            long share =
                    all.stream().mapToLong(Store.Usage::usedBytes).sum() / Math.max(World.REPLICATION, kept.size());
            return kept.stream()
                    .flatMap(node -> run.storeOf(node).stream())
                    .anyMatch(store -> share > store.totalBytes * 1.2);
        };
        boolean was = owners.size() > World.REPLICATION && kept.size() < owners.size() && isHopeless.getAsBoolean();
        return () ->
                was && isHopeless.getAsBoolean() && run.overlaps.wereOnly(Fault.SMALL_DISK, Order.SHRINK, Order.JOIN);
    }

    public boolean isOneCluster() {
        return run.owners().stream().map(Simulation::clusterOf).distinct().count() <= 1
                && world.running(WholeNode::isHandingOver).isEmpty();
    }

    /** Whether no node joins or leaves the cluster of this node. */
    boolean isSettled(WholeNode node) {
        return run.newestAround(node).filter(Invariants::isSettled).isPresent();
    }

    private static boolean isSettled(Ownership known) {
        return known.next().isEmpty() && known.current().members().stream().noneMatch(ViewMember::draining);
    }

    static boolean isJoining(WholeNode node) {
        return !node.destroyed && FaultInjector.memberSince(node) == 0;
    }

    /** Whether the newest view of its cluster has this node. */
    boolean isListed(WholeNode node) {
        return run.newestAround(node)
                .filter(known -> known.newest().has(node.id()))
                .isPresent();
    }

    private boolean isAtRest() {
        run.losses.excuseDamageBeyondRepair();
        return isAtRestIn(run::newestAround);
    }

    /** @param newest the stage that an owner must have reached */
    private boolean isAtRestIn(Function<WholeNode, Optional<Ownership>> newest) {
        Set<NodeId> living = run.owners().stream().map(WholeNode::id).collect(Collectors.toSet());
        return isOneCluster()
                && run.owners().stream()
                        .allMatch(node -> node.ownership() != null
                                && !node.isPaused()
                                && living.stream().noneMatch(node::knowsToHaveForgotten)
                                && newest.apply(node)
                                        .filter(Invariants::isSettled)
                                        .isPresent()
                                && newest.apply(node).orElseThrow().stage()
                                        == node.ownership().stage()
                                && node.ownership().allMembers().equals(living)
                                && node.level() == FormatLevel.NEWEST);
    }

    /** Once the faults have stopped, each order finishes or is cancelled. That needs no larger disk, unless it cannot be cancelled. */
    void everyOrderEnds() {
        if (run.faults.hasSmallDisks() && !run.losses.anyHarmSince(0) && run.plan.clusters.size() == 1) {
            world.require(
                    () -> world.running(node ->
                                    node.ownsData && node.ownership().next().isPresent())
                            .isEmpty(),
                    timeLeftForOrders(),
                    "an order neither ends nor is cancelled");
        }
        run.faults.enlargeDisks();
        for (boolean hasEnded = false; !hasEnded; ) {
            if (!world.becomesTrue(this::isAtRest, timeLeftForOrders())) {
                unansweredDrain().ifPresent(this::reportAndRepeatDrain);
                world.require(this::isAtRest, timeLeftForOrders(), "an order does not end");
            }
            long stage = stage();
            // The garbage collector has had a turn by then, and a command that has timed out can no longer take effect.
            world.pass(Times.max(Duration.ofSeconds(run.plan.orders.isEmpty() ? 1 : 15), run.operator.doubtEndsIn()));
            hasEnded = stage == stage() && isAtRest();
            if (!hasEnded && timeLeftForOrders().isZero()) {
                world.require(() -> false, Duration.ZERO, "an order does not end");
            }
        }
        run.operator.rest();
        world.nodes(node -> !node.ownsData).forEach(world::wipe);
        always();
    }

    /**
     * Recognizes the limitation L27, and returns the node that should drain. The owners are at rest in one view. Only destroyed members
     * without data know the next view, and it differs by the drain of one owner.
     */
    private Optional<WholeNode> unansweredDrain() {
        Optional<Ownership> agreed = run.owners().stream().findFirst().flatMap(WholeNode::lastOwnership);
        if (agreed.isEmpty() || !isAtRestIn(any -> agreed)) {
            return Optional.empty();
        }
        View view = agreed.get().current();
        View next = run.newestAround(run.owners().get(0)).orElseThrow().newest();
        boolean isUnheard = world.nodes.stream()
                .filter(node -> node.lastOwnership()
                        .filter(known -> known.current().clusterId().equals(view.clusterId()))
                        .filter(known -> known.stage() > agreed.get().stage())
                        .isPresent())
                .allMatch(node -> node.destroyed && !node.ownsData);
        List<WholeNode> draining = world.nodes(node -> next.isDraining(node.id()));
        return isUnheard && next.epoch() == view.epoch() + 1 && next.ids().equals(view.ids()) && draining.size() == 1
                ? Optional.of(draining.get(0))
                : Optional.empty();
    }

    /** The plan goes on with the advice of that limitation, which must end the drain. */
    private void reportAndRepeatDrain(WholeNode member) {
        world.note(UNANSWERED_DRAIN, "the drain of " + member.name() + " was decided, and nobody has heard of it");
        repeatedDrainNanos = run.now();
        run.operator.repeatDrain(member);
    }

    private Duration timeLeftForOrders() {
        long since = Math.max(run.faults.endNanos(), repeatedDrainNanos);
        return Times.max(Duration.ZERO, Simulation.ENDS_WITHIN.minusNanos(run.now() - since));
    }

    private long stage() {
        return run.owners().stream()
                .findFirst()
                .flatMap(run::newestAround)
                .map(Ownership::stage)
                .orElse(0L);
    }

    /** Checks that every owner gets its replica of these chunks, without a read that would repair it. */
    public void everyOwnerHas(Collection<ChunkId> chunks) {
        // Only a comparison of the owners finds the gaps whose hints were lost or dropped.
        boolean hasAllHints = !run.losses.anyHarmSince(0)
                && !hasEvicted
                && world.nodes.stream().noneMatch(node -> node.destroyed)
                && run.plan.limits.thresholds().equals(Thresholds.PRODUCTION)
                && run.overlaps.wereOnly(Fault.CRASH);
        requireNone(
                () -> chunks.stream()
                        .flatMap(id -> ownersOf(ring().partitionOf(id))
                                .filter(node -> !(run.plan.cleansUp
                                        ? node.diskContent.hasGood(id)
                                        : node.diskContent.files.containsKey(id)))
                                .map(node -> node.name() + " " + id)),
                hasAllHints ? Duration.ofMinutes(2) : AGREED_WITHIN,
                "an owner lacks a chunk");
    }

    /** A file that exists and cannot be read must keep every node from calling the cluster redundant. */
    public void isNotCalledRedundant(String key) {
        long end = run.now() + Duration.ofMinutes(2).toNanos();
        for (WholeNode node : run.owners()) {
            while (obstacle(node).isEmpty()) {
                if (run.now() > end) {
                    world.violation("the cluster is called redundant, although " + key + " cannot be read");
                }
                world.pass(Duration.ofSeconds(5));
            }
        }
    }

    private String obstacle(WholeNode node) {
        CompletableFuture<ViewStatus> status =
                world.call(node, cluster -> cluster.admin().views().statusAsync());
        return world.failureOf(status)
                .map(Throwable::toString)
                .orElseGet(() -> status.join().obstacle());
    }

    /**
     * The cluster must become redundant, and may then clean up. {@code FileWorkload} has deleted its destroyed files, and the operator
     * deletes those of the other buckets.
     */
    void everyRepairEnds() {
        long end = run.now() + AGREED_WITHIN.toNanos();
        for (long seconds = 1; run.owners().size() >= World.REPLICATION; seconds = Math.min(60, 2 * seconds)) {
            String obstacle = obstacle(world.someNode());
            if (obstacle.isEmpty()) {
                break;
            } else if (run.now() > end) {
                world.violation("the cluster does not become redundant: " + obstacle + "; "
                        + ClusterDescription.of(world.nodes));
            } else if (run.losses.any()) {
                world.failureOf(run.operator.deleteMissingFiles(
                                bucket -> !bucket.equals(World.BUCKET), run.losses::isBucketForgotten))
                        .ifPresent(failure -> world.note("missing files stay", failure));
            }
            world.pass(Duration.ofSeconds(seconds));
        }
        if (run.plan.cleansUp) {
            requireNone(this::disagreements, AGREED_WITHIN, "owners differ");
            run.files.eraseAll();
            // Conflicts and the references of a former cluster stay for a week, and tombstones for a day.
            age(Duration.ofDays(8));
            requireNone(this::garbage, CLEAN_WITHIN, "garbage is left");
            age(Duration.ofDays(2));
            requireNone(this::tombstones, SWEPT_WITHIN, "tombstones are left");
        }
    }

    private void age(Duration time) {
        world.note("time passes", time);
        run.owners().forEach(node -> node.life().age(time));
    }

    private void requireNone(Supplier<Stream<String>> found, Duration limit, String otherwise) {
        if (!world.becomesTrue(() -> found.get().findAny().isEmpty(), limit)) {
            world.require(
                    () -> false,
                    Duration.ZERO,
                    otherwise + " " + found.get().limit(5).toList());
        }
    }

    private Ring ring() {
        return run.owners().get(0).lastOwnership().orElseThrow().newest().ring();
    }

    private Stream<WholeNode> ownersOf(int partition) {
        return run.owners().stream().filter(node -> ring().owners(partition).contains(node.id()));
    }

    private Stream<WholeNode> ownersOf(RegisterKey key) {
        return ownersOf(ring().partitionOf(key.bucket(), key.shard()));
    }

    private Stream<String> disagreements() {
        return run.owners().stream()
                .flatMap(node -> Losses.rowsOf(node).stream())
                .filter(row -> row.live() && row.key().bucket().equals(World.BUCKET))
                .map(RegisterRow::key)
                .filter(key -> ownersOf(key)
                                .map(node -> node.onDisk(tables -> tables.register(key))
                                        .accepted())
                                .distinct()
                                .count()
                        > 1)
                .map(RegisterKey::toString);
    }

    /** What is left of the deleted files: references, chunks without one, and records of uploads. */
    private Stream<String> garbage() {
        return run.owners().stream().flatMap(node -> {
            Stream<?> references = node.onDisk(tables -> tables.referencesAfter(null, Integer.MAX_VALUE)).stream()
                    .filter(reference ->
                            reference.isLive() && reference.pin().bucket().endsWith(World.BUCKET));
            Stream<?> chunks = node.diskContent.files.keySet().stream()
                    .filter(id -> node.onDisk(tables -> tables.pins(id)).isEmpty());
            Stream<?> uploads = Losses.rowsOf(node).stream()
                    .filter(RegisterRow::live)
                    .map(RegisterRow::key)
                    .filter(key -> key.bucket().matches("\\$(uploads|parts)\\..*" + World.BUCKET + ".*"))
                    .filter(key -> ownersOf(key).anyMatch(node::equals));
            return Stream.of(references, chunks, uploads).flatMap(all -> all.map(one -> node.name() + " " + one));
        });
    }

    private Stream<String> tombstones() {
        return run.owners().stream()
                .flatMap(node -> node.onDisk(tables -> tables.tombstonesAfter(null, Integer.MAX_VALUE)).stream()
                        .filter(row -> row.key().bucket().equals(World.BUCKET))
                        .filter(row -> TombstoneRemovalRpc.isRemovable(row, Long.MAX_VALUE))
                        .map(row -> node.name() + " " + row.key()));
    }
}
