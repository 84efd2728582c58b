package io.keplerfs.sim.plans;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.keplerfs.cluster.identity.StoredLedger;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.sim.whole.DiskContent;
import io.keplerfs.sim.whole.FaultyNetwork;
import io.keplerfs.sim.whole.SimDisk;
import io.keplerfs.sim.whole.TroubledStore;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes the {@link Fault}s of a plan happen. It spares no last replica, and tells {@link Losses} before it destroys anything. */
public final class FaultInjector {
    private static final long MOST_SKEW_MILLIS = Duration.ofDays(3_650).toMillis();
    /** Members know the state of a node only up to about then, so a younger snapshot looks like a power cut. */
    private static final Duration YOUNGEST_SNAPSHOT = Duration.ofSeconds(3);

    /** The directories that a rollback has replaced. The operator keeps them until their nodes have healed. */
    final Map<WholeNode, DiskContent> newerDirectories = new LinkedHashMap<>();

    private final Simulation run;
    private final World world;
    private final Set<Runnable> ends = new LinkedHashSet<>();
    private final Map<WholeNode, Long> sizesOfSmallDisks = new LinkedHashMap<>();
    private @Nullable Consumer<WholeNode> atNextAck;
    private final Queue<Consumer<WholeNode>> atNextMove = new ArrayDeque<>();
    private final Queue<Consumer<WholeNode>> atNextDrain = new ArrayDeque<>();
    private final ListMultimap<NodeId, Long> hiccupNanos = ArrayListMultimap.create();
    private long calmFromNanos;
    private long stoppedNanos;
    private int twins;

    FaultInjector(Simulation run) {
        this.run = run;
        this.world = run.world;
        world.network().gate = (from, to, kind) -> {
            if (kind == MessageKind.SYNC_PULL.code() && !atNextMove.isEmpty()) {
                world.nodes(node -> node.id().equals(from)).forEach(atNextMove.remove());
            } else if (!atNextDrain.isEmpty() && !run.isOver()) {
                world.nodes(node -> node.id().equals(from) && isAboutToLeave(node)).stream()
                        .findFirst()
                        .ifPresent(node -> atNextDrain.remove().accept(node));
            }
            return false;
        };
    }

    private static boolean isAboutToLeave(WholeNode node) {
        return node.lastOwnership()
                .filter(known -> known.next().isEmpty() && known.current().isDraining(node.id()))
                .isPresent();
    }

    void inject(Fault fault, Duration time) {
        List<WholeNode> up = world.nodes(WholeNode::isServing);
        if (up.isEmpty() || run.isOver()) {
            return;
        }
        if (run.plan.strikesMoves || run.plan.strikesDrains) {
            (run.plan.strikesMoves ? atNextMove : atNextDrain)
                    .add(node -> world.loop.after(0, () -> strike(fault, node, time)));
            return;
        }
        WholeNode node = world.anyOf(up);
        if (world.oneIn(2)) {
            // The fault strikes in the middle of some calls that this node coordinates.
            run.files.burst(node);
        }
        world.loop.after(world.upTo(8), () -> strike(fault, node, time));
    }

    private void strike(Fault fault, WholeNode node, Duration time) {
        if (node.isServing() && !run.isOver() && begin(fault, node, time)) {
            happens(fault, node.name(), fault == Fault.HICCUP ? Duration.ofSeconds(1) : time);
        }
    }

    private void happens(Fault fault, Object where, Duration time) {
        long until = run.now() + time.toNanos();
        calmFromNanos = Math.max(calmFromNanos, until);
        world.note(fault.name(), where + " for " + time.toMillis() + " ms");
        run.overlaps.begin(fault, () -> run.now() < until && !run.isOver());
    }

    /** Returns whether the fault is in effect now. One that waits for its moment reports that itself. */
    private boolean begin(Fault fault, WholeNode node, Duration time) {
        SimDisk.DiskFaults disk = node.diskFaults;
        FaultyNetwork.NetworkFaults network = world.network().networkFaults;
        SplittableRandom random = world.random;
        return switch (fault) {
            case CRASH -> mayStop() && crash(node, time);
            case FAILED_STARTS -> mayStop() && node.ownsData && crash(node.spoilStarts(random), time);
            case POWER_CUT -> atNextAck(fault, time, by -> world.nodes(WholeNode::isUp));
            case DEATH_AT_ACK -> atNextAck(fault, time, List::of);
            case PAUSE -> mayStop() && pause(node, time);
            case HICCUP -> hiccupNanos.put(node.id(), run.now()) && pause(node, Duration.ofSeconds(1));
            case PARTITION -> {
                List<WholeNode> few = List.of(node, world.oneIn(2) ? node : world.someNode());
                yield cut(few, world.nodes(other -> !few.contains(other)), time);
            }
            case CUT_LINK -> cut(List.of(node), List.of(world.someNode()), time);
            case RESETS -> vary(time, value -> network.reset = value, random.nextDouble(0.3), 0.0);
            case LATE_REQUESTS -> vary(time, value -> network.late = value, random.nextDouble(0.05), 0.0);
            case SLOW_NETWORK -> vary(time, value -> network.maxDelayMillis = value, random.nextDouble(5, 300), 1.0);
            case SLOW_PEER ->
                vary(time, value -> world.network().slow(node.id(), value), random.nextDouble(50, 3_000), 0.0);
            case MISJUDGED -> vary(time, value -> world.membership().mistakes = value, random.nextDouble(0.3), 0.0);
            case SLOW_DISK ->
                vary(time, value -> disk.maxSyncNanos = value, random.nextLong(20_000_000, 2_000_000_000), 2_000_000L);
            case HANGING_DISK -> node.ownsData && mayStop() && vary(time, value -> disk.hangs = value, true, false);
            case FULL_DISK -> node.ownsData && vary(time, value -> disk.full = value, true, false);
            case SMALL_DISK -> node.ownsData && shrinkDisk(node, time);
            case IO_ERRORS -> node.ownsData && vary(time, value -> disk.ioError = value, 0.2, 0.0);
            case COMMIT_ERROR -> node.ownsData && mayStop() && vary(time, value -> disk.commitError = value, 0.2, 0.0);
            case ROT -> rot(node);
            case MISDIRECTED_READS -> node.ownsData && vary(time, value -> disk.misdirected = value, 0.1, 0.0);
            case DAMAGED_ROW -> damageRows(node);
            case DISK_LOSS -> loseDisks(node);
            case ROLLBACK -> rollBackLater(node, time);
            case TWIN -> startTwin(node, time);
            case CLOCK_JUMP -> jumpClock(node, time);
        };
    }

    /** Ends all faults but small disks. Pauses run out by themselves. */
    void stop() {
        atNextAck = null;
        stoppedNanos = run.now();
        List.copyOf(ends).forEach(Runnable::run);
        ends.clear();
    }

    /** When the last fault has ended, or will have run out. Call it after {@link #stop}. */
    long endNanos() {
        return Math.max(stoppedNanos, calmFromNanos);
    }

    public boolean isCalmSince(long nanos) {
        return calmFromNanos < nanos;
    }

    /** Whether a member has had several hiccups in a row, and so has missed every probe of this node until it counted as dead. */
    public boolean hasTakenHiccupsForDeath(WholeNode node) {
        long since = run.now() - Operator.DEAD_AFTER.toNanos();
        return world.membership().members(node.id()).stream()
                .filter(member -> member.state() == MemberState.DEAD)
                .flatMap(member -> world.nodes(other -> other.id().equals(member.id()) && other.isUp()).stream())
                .anyMatch(other -> hiccupNanos.get(other.id()).stream()
                                .filter(began -> began > since)
                                .count()
                        > 1);
    }

    /** Runs the end of a fault after this time, or when all faults stop. */
    boolean lasting(Duration time, Runnable end) {
        calmFromNanos = Math.max(calmFromNanos, run.now() + time.toNanos());
        ends.add(end);
        world.loop.after(time, () -> {
            if (ends.remove(end)) {
                end.run();
            }
        });
        return true;
    }

    private <T> boolean vary(Duration time, Consumer<T> setter, T faulty, T normal) {
        setter.accept(faulty);
        return lasting(time, () -> setter.accept(normal));
    }

    /** Most of the time a majority must run, or nothing would happen. An aim has no second chance. */
    private boolean mayStop() {
        return world.nodes(other -> !other.isServing() || other.isPaused()).isEmpty()
                || run.plan.aim != null
                || world.oneIn(3);
    }

    /** A member without data has only one life, so another one follows it. */
    boolean crash(WholeNode node, Duration time) {
        hiccupNanos.removeAll(node.id());
        if (node.ownsData) {
            node.crash();
            return lasting(time, node::start);
        }
        world.wipe(node);
        return lasting(time, () -> run.startBeside(node, next -> next.ownsData = false));
    }

    private boolean pause(WholeNode node, Duration time) {
        node.life().pause(time);
        return true;
    }

    private boolean atNextAck(Fault fault, Duration time, Function<WholeNode, List<WholeNode>> dying) {
        atNextAck = by -> {
            happens(fault, "at an ack of " + by.name(), time);
            dying.apply(by).stream().filter(WholeNode::isUp).forEach(node -> crash(node, world.upTo(time.toMillis())));
        };
        return false;
    }

    /** Must be called when a node has acknowledged a write. */
    public void acknowledged(WholeNode by) {
        Consumer<WholeNode> due = atNextAck;
        atNextAck = null;
        if (due != null) {
            due.accept(by);
        }
    }

    private boolean cut(List<WholeNode> these, List<WholeNode> those, Duration time) {
        boolean isOneWay = world.oneIn(3);
        boolean any = false;
        for (WholeNode one : these) {
            for (WholeNode other : those) {
                if (one != other && run.sideOf(one) == run.sideOf(other)) {
                    any = cut(one, other, time) && (isOneWay || cut(other, one, time));
                }
            }
        }
        return any;
    }

    private boolean cut(WholeNode from, WholeNode to, Duration time) {
        world.network().cut(from.id(), to.id());
        return lasting(time, () -> world.network().mend(from.id(), to.id()));
    }

    /** Leaves room for a few more replicas, or mostly for none. */
    private boolean shrinkDisk(WholeNode node, Duration time) {
        TroubledStore store = run.storeOf(node).orElseThrow();
        long room = world.oneIn(3) ? world.random.nextInt(8 * WholeNode.CHUNK) : -1 - world.random.nextInt(100);
        long needed = Math.max(1, store.usage().usedBytes() + TroubledStore.BYTE * room);
        sizesOfSmallDisks.putIfAbsent(node, store.totalBytes);
        store.totalBytes = needed + Store.Usage.reserveBytes(needed);
        return world.oneIn(2) || lasting(time, () -> enlargeDisk(node));
    }

    private void enlargeDisk(WholeNode node) {
        Optional.ofNullable(sizesOfSmallDisks.remove(node))
                .ifPresent(bytes -> run.storeOf(node).orElseThrow().totalBytes = bytes);
    }

    boolean hasSmallDisks() {
        return !sizesOfSmallDisks.isEmpty();
    }

    void enlargeDisks() {
        stoppedNanos = hasSmallDisks() ? run.now() : stoppedNanos;
        List.copyOf(sizesOfSmallDisks.keySet()).forEach(this::enlargeDisk);
    }

    private <T> List<T> few(Collection<T> all) {
        List<T> some = List.copyOf(all);
        return Stream.generate(() -> world.anyOf(some))
                .limit(some.isEmpty() ? 0 : world.random.nextInt(1, 4))
                .distinct()
                .toList();
    }

    private boolean rot(WholeNode node) {
        List<ChunkId> chunks = few(node.diskContent.files.keySet().stream()
                .filter(node.diskContent::hasGood)
                .toList());
        for (ChunkId chunk : chunks) {
            run.losses.damage(node, chunk);
            node.diskContent.rot(chunk, world.random.nextInt(8 * WholeNode.CHUNK));
            world.note("flipped bit", chunk + " on " + node.name());
        }
        return !chunks.isEmpty();
    }

    private boolean damageRows(WholeNode node) {
        List<RegisterRow> rows = few(Losses.rowsOf(node).stream()
                .filter(row -> row.live() && row.key().bucket().equals(World.BUCKET))
                .toList());
        for (RegisterRow row : rows) {
            run.losses.damage(node, row);
            run.storeOf(node).orElseThrow().damage(row.key().key());
            world.note("damaged manifest", row.key().key() + " on " + node.name());
        }
        return !rows.isEmpty();
    }

    /** Some members of this node's cluster, in half of the cases just one. The node itself is not among them. */
    private List<WholeNode> othersAround(WholeNode node) {
        Ownership known = run.newestAround(node).orElse(null);
        if (known == null || !known.current().has(node.id()) || !known.newest().has(node.id())) {
            return List.of();
        }
        List<WholeNode> others = new ArrayList<>(
                world.nodes(other -> other != node && known.current().has(other.id())));
        int size = others.isEmpty() || world.oneIn(2) ? 1 : world.random.nextInt(1, others.size() + 1);
        while (others.size() > size) {
            others.remove(world.anyOf(others));
        }
        return others;
    }

    private boolean loseDisks(WholeNode survivor) {
        List<WholeNode> lost = othersAround(survivor);
        if (!lost.isEmpty()) {
            run.losses.lose(lost);
            lost.forEach(world::wipe);
        }
        return !lost.isEmpty();
    }

    /** The snapshots come back only if the other members would notice that. See docs/operating/recovery.md#restores-that-go-unnoticed. */
    private boolean rollBackLater(WholeNode witness, Duration time) {
        Map<WholeNode, DiskContent> snapshots = new LinkedHashMap<>();
        othersAround(witness).forEach(node -> snapshots.put(node, node.diskContent.copy()));
        Optional<Ownership> before = run.newestAround(witness);
        if (!snapshots.isEmpty()) {
            world.loop.after(YOUNGEST_SNAPSHOT, () -> rollBack(snapshots, witness, before.orElseThrow(), time));
        }
        return false;
    }

    private void rollBack(Map<WholeNode, DiskContent> snapshots, WholeNode witness, Ownership before, Duration time) {
        List<WholeNode> restored = List.copyOf(snapshots.keySet());
        if (witness.lastOwnership().isEmpty()) {
            return; // it is between two clusters, so it would notice nothing
        }
        Ownership now = run.newestAround(witness).orElseThrow();
        boolean isSameMembership = restored.size() > 1
                ? now.stage() == before.stage()
                : now.newest()
                                .member(restored.get(0).id())
                                .equals(before.newest().member(restored.get(0).id()))
                        && now.newest().lineage() == before.current().lineage()
                        && now.newest().clusterId().equals(before.current().clusterId());
        if (run.isOver()
                || !isSameMembership
                || witness.destroyed
                || !newerDirectories.isEmpty()
                || restored.stream().anyMatch(node -> node.destroyed)) {
            return;
        }
        List<WholeNode> others =
                world.nodes(node -> !restored.contains(node) && now.allMembers().contains(node.id()));
        if (!others.contains(witness)
                || !restored.stream().allMatch(node -> allKnowMore(others, node, snapshots.get(node)))) {
            world.loop.after(Duration.ofSeconds(1), () -> rollBack(snapshots, witness, before, time));
            return;
        }
        happens(Fault.ROLLBACK, World.names(restored), time);
        restored.forEach(WholeNode::crash);
        run.losses.lose(restored);
        snapshots.forEach((node, snapshot) -> {
            if (restored.size() > 1 || before.current().owners().size() == 1) {
                run.losses.undo(node, snapshot);
            }
            if (before.current().owners().equals(List.of(node.id()))) {
                run.invariants.excuseViewsIfCutOff(node, before.newest(), now.newest());
            }
            newerDirectories.put(node, node.diskContent.copy());
            node.diskContent.restore(snapshot);
            (world.oneIn(2) ? node.spoilStarts(world.random) : node).start();
        });
    }

    /** Whether all other members have stored a mark of the node that the snapshot lacks. */
    public static boolean allKnowMore(List<WholeNode> members, WholeNode node, DiskContent snapshot) {
        return members.stream()
                .filter(other -> other != node)
                .allMatch(other -> other.onDisk(
                        tables -> snapshot.tables.read(copy -> StoredLedger.knowsMore(tables, node.id(), copy))));
    }

    /** The epoch at which the node became a member, as far as it knows. 0 if it is none. */
    public static long memberSince(WholeNode node) {
        return Optional.ofNullable(node.ownership())
                .flatMap(known -> known.current().member(node.id()))
                .map(ViewMember::joinedEpoch)
                .orElse(0L);
    }

    /** The twin must find an original that answers. One that does not find it is stopped before it takes its place. */
    private boolean startTwin(WholeNode original, Duration time) {
        if (!answers(original)
                || memberSince(original) == 0
                || original.onDisk(tables -> tables.setting("ownership")).isEmpty()) {
            return false;
        }
        int lives = original.lives();
        long began = run.now();
        long stage = original.lastOwnership().orElseThrow().stage();
        WholeNode twin = original.copyTo(100 + twins++);
        run.placeOn(run.sideOf(original), twin);
        twin.goesOnAlone = () -> {
            if (answers(original)
                    && original.lives() == lives
                    && original.lastOwnership().orElseThrow().stage() == stage
                    && run.now() - began < Duration.ofSeconds(10).toNanos()) {
                world.violation("a twin of " + original.name() + " has not found it");
            }
            twin.crash();
            return false;
        };
        twin.start();
        return lasting(time, () -> {
            if (twin.isTwin() && !twin.cluster().bucketsAsync().isCompletedExceptionally()) {
                world.violation("a twin of " + original.name() + " serves");
            }
            twin.crash();
        });
    }

    private boolean answers(WholeNode node) {
        return node.isServing()
                && !node.isPaused()
                && !node.diskFaults.hangs
                && !node.hasFailedDisk()
                && world.network().isCalm(node.machine());
    }

    /**
     * Sets a wall clock wrong by up to ten years, and now and then all of them. Clusters whose times differ by hours do not merge, so a
     * plan with several has only minutes.
     */
    private boolean jumpClock(WholeNode node, Duration time) {
        long most = run.plan.clusters.size() > 1 ? Duration.ofMinutes(20).toMillis() : MOST_SKEW_MILLIS;
        List<WholeNode> wrong = world.oneIn(4) ? world.nodes(any -> true) : List.of(node);
        return vary(
                time,
                ahead -> wrong.forEach(each -> each.setSkew(ahead)),
                Duration.ofMillis(world.random.nextLong(-most, most)),
                Duration.ZERO);
    }
}
