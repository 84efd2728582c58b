package io.keplerfs.sim.plans;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Maps;
import com.google.common.reflect.Reflection;
import io.keplerfs.Bucket;
import io.keplerfs.ClusterStatus;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NodeHealth;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.whole.DiskContent;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.VersionId;
import java.lang.reflect.InvocationHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives the {@link Order}s of a plan, whatever else is going on, and believes the product. It reads only what the public API reports. It
 * wipes a node in the step in which a report lets it go, and runs the commands that messages advise.
 *
 * <p>Like a real operator it also knows which processes run, which disks are gone for good, and which orders it has given itself. It tells
 * {@link Losses} and {@link Invariants} what it does, and those may look into the nodes. {@link OperatorTest} keeps it from doing that itself.
 */
public final class Operator {
    private static final int MOST_OWNERS = 7;
    private static final int MISSING_PAGE = 500;
    private static final Duration POLL = Duration.ofMillis(500);
    /** The failure detector declares a silent node dead within this time. */
    static final Duration DEAD_AFTER = Duration.ofSeconds(9);

    private static final Pattern EVICT = Pattern.compile("kepler evict ([0-9a-f-]{36})");
    private static final Pattern KEEP = Pattern.compile("kepler shrink --keep ([\\w,]+)");
    /** A forced view that is offered as an alternative is not for an operator who has the newer directories. */
    private static final Pattern ALTERNATIVE = Pattern.compile("or go on with [^:]*: kepler force-view");

    private final Simulation run;
    private final World world;
    /** The nodes that were told to leave and not told to stay since, with the time of the first such order. */
    private final Map<WholeNode, Long> leaving = new LinkedHashMap<>();

    /** The last status of each node that has answered the watch. */
    private final Map<WholeNode, ClusterStatus> statuses = new HashMap<>();
    /** The situations in which a node has listed no lost member, and those in which it had the newest format level. */
    private final Set<Situation> withoutLostMembers = new HashSet<>();

    private final Set<Situation> atNewestLevel = new HashSet<>();
    private final Set<WholeNode> replacedTwice = new HashSet<>();
    private long lastStopNanos = -1;
    private long lastCommandNanos = Long.MIN_VALUE / 2;
    private boolean isForcing;
    private boolean watches = true;

    /** Ends one round of {@link ClusterViews#awaitShrinkTo}, which would sleep in real time. */
    private static final class NotYet extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** While this stays the same, the operator need not ask a node again about its view. */
    private record Situation(WholeNode node, Optional<UUID> cluster, long epoch, long lostDisks) {}

    private interface Handover {
        boolean hasEnded(ViewStatus status) throws KeplerException;
    }

    Operator(Simulation run) {
        this.run = run;
        this.world = run.world;
    }

    void give(Order order, Duration time) {
        WholeNode node = world.someNode();
        switch (order) {
            case JOIN -> join(node, Order.JOIN, world.random.nextInt(1, 3));
            case DRAIN -> withStatus(node, status -> drain(node, world.anyOf(membersOf(status))));
            case SHRINK -> withStatus(node, status -> shrink(node, status, someOf(status), order));
            case MIGRATE -> migrate(node, join(node, order, world.random.nextInt(1, 4)));
            case CANCEL -> cancel(node);
            case EVICT -> withStatus(node, status -> evict(world.anyOf(membersOf(status)), time));
            case STOP, SCRAP -> whenRedundant(order, time);
            case FORCE -> force(node);
            case MERGE -> merge();
            case UPDATE -> update(run.now() + time.toNanos() * 3);
            case REPAIR -> repair(node, time);
        }
    }

    /** Lets the clusters meet, and brings all nodes to the present release. The watch goes on until {@link #rest}. */
    void finish() {
        merge();
        run.owners().forEach(node -> restart(node, Release.THIS));
    }

    /** The time after which no command that was given can take effect any more. */
    Duration doubtEndsIn() {
        return Duration.ofSeconds(35).minusNanos(run.now() - lastCommandNanos);
    }

    void rest() {
        watches = false;
    }

    public void watchAgain() {
        watches = true;
        watch();
    }

    /** Looks at the health of some node again and again, as a monitor does. */
    void watch() {
        world.nodes(WholeNode::hasFailedDisk).stream().filter(WholeNode::isUp).forEach(failed -> {
            failed.crash();
            failed.start();
        });
        List<WholeNode> up = world.nodes(WholeNode::isServing);
        if (!up.isEmpty()) {
            WholeNode node = world.anyOf(up);
            int lives = node.lives();
            world.when(world.call(node, KeplerCluster::statusAsync), (status, failure) -> {
                if (watches && node.isUp() && node.lives() == lives) {
                    read(node, failure == null ? status.health() : null, failure);
                    if (failure == null) {
                        statuses.put(node, status);
                        lookAfter(node, status);
                    }
                }
            });
        }
        if (watches) {
            world.loop.after(world.upTo(1_000), this::watch);
        }
    }

    /** Replaces lost members, and finishes the update when the plan is over. */
    private void lookAfter(WholeNode node, ClusterStatus status) {
        Situation now = new Situation(
                node,
                status.clusterId(),
                status.epoch(),
                world.nodes.stream()
                        .filter(lost -> lost.ownsData && lost.destroyed)
                        .count());
        if (now.lostDisks() > 0 && !withoutLostMembers.contains(now)) {
            withStatus(node, view -> {
                if (membersOf(view).stream().noneMatch(member -> member.destroyed)) {
                    withoutLostMembers.add(now);
                }
                replaceLost(node, view);
            });
        }
        if (run.isOver() && run.plan.has(Feature.OLD_RELEASE) && !atNewestLevel.contains(now)) {
            world.when(world.call(node, cluster -> cluster.admin().upgrade().finishAsync()), (upgrade, failure) -> {
                if (failure == null && upgrade.level() == Release.THIS.newestLevel()) {
                    atNewestLevel.add(now);
                }
            });
        }
    }

    private void read(WholeNode node, @Nullable NodeHealth health, @Nullable Throwable failure) {
        String reason = health != null ? health.reason() : String.valueOf(failure);
        DiskContent newer = run.faults.newerDirectories.get(node);
        if (newer != null && health != null && health.ready() && !reason.contains("put back")) {
            withStatus(node, status -> {
                if (membersOf(status).contains(node) && !joiningIn(status).contains(node)) {
                    run.faults.newerDirectories.remove(node, newer);
                }
            });
        }
        run.faults.newerDirectories.keySet().removeIf(gone -> gone.destroyed);
        if (!reason.contains("drained and removed from the cluster. Stop it")) {
            follow(node, reason);
        } else if (leaving.containsKey(node) || world.oneIn(2)) {
            wipeDrained(node, "its health check");
        } else {
            takeBack(node, node);
        }
    }

    /** Runs the command that a message of this node advises. */
    private void follow(WholeNode node, String message) {
        Matcher evict = EVICT.matcher(message);
        Matcher keep = KEEP.matcher(message);
        if (message.contains("newer copies of their data directories")) {
            boolean hadNewer = restartWithNewerDirectories();
            if (!hadNewer && !(ALTERNATIVE.matcher(message).find() && world.counts.containsKey("newer directories"))) {
                force(node);
            }
        } else if (message.contains("kepler force-view")) {
            if (message.contains("new nodes have joined another cluster")
                    || world.nodes.stream().anyMatch(lost -> lost.ownsData && lost.destroyed)) {
                force(node);
            }
        } else if (message.contains("This cluster needs a majority too")) {
            startEmptyIfMajorityIsLost(node);
        } else if (evict.find()) {
            NodeId dead = new NodeId(UUID.fromString(evict.group(1)));
            command(node, Order.EVICT, "as advised " + dead, views -> views.evictAsync(dead), () -> {});
        } else if (keep.find()) {
            List<String> labels = List.of(keep.group(1).split(",", -1));
            withStatus(node, status -> {
                List<WholeNode> kept = membersOf(status).stream()
                        .filter(member -> labels.contains(member.labelOf.name()))
                        .toList();
                shrink(node, status, kept, Order.CANCEL);
            });
        } else if (message.contains("kepler upgrade finish") && run.plan.has(Order.UPDATE)) {
            world.call(node, cluster -> cluster.admin().upgrade().finishAsync());
        }
    }

    /** This operator leaves out the rebuild that the message advises, so the old directory counts as lost. */
    private void startEmptyIfMajorityIsLost(WholeNode node) {
        withStatus(node, status -> {
            long lost = membersOf(status).stream()
                    .filter(member -> member.destroyed)
                    .count();
            if (watches && !node.destroyed && 2 * lost >= membersOf(status).size()) {
                run.losses.lose(List.of(node));
                wipe(node);
                run.startBeside(world.someNode(), fresh -> fresh.labelOf = node.labelOf);
            }
        });
    }

    /** Passes on the new nodes of this view that report to be in another cluster. A move would wait for them for ever. */
    private void withStrayNodes(WholeNode node, ViewStatus view, Consumer<List<WholeNode>> then) {
        if (joiningIn(view).isEmpty()) {
            then.accept(List.of());
            return;
        }
        CompletableFuture<Optional<UUID>> ours = askForCluster(node);
        Map<WholeNode, CompletableFuture<Optional<UUID>>> theirs = Maps.toMap(joiningIn(view), this::askForCluster);
        world.when(
                ours.thenCompose(
                        known -> CompletableFuture.allOf(theirs.values().toArray(CompletableFuture<?>[]::new))),
                (all, never) -> then.accept(theirs.keySet().stream()
                        .filter(other -> ours.join().isPresent()
                                && theirs.get(other).join().isPresent()
                                && !theirs.get(other).join().equals(ours.join()))
                        .toList()));
    }

    /** Empty if the node does not answer, or has no view. */
    private CompletableFuture<Optional<UUID>> askForCluster(WholeNode node) {
        return world.call(node, KeplerCluster::statusAsync)
                .handle((status, failure) -> clusterIn(failure == null ? status : null));
    }

    private static Optional<UUID> clusterIn(@Nullable ClusterStatus status) {
        return status == null || status.epoch() == 0 ? Optional.empty() : status.clusterId();
    }

    private boolean restartWithNewerDirectories() {
        Map<WholeNode, DiskContent> newer = new LinkedHashMap<>(run.faults.newerDirectories);
        run.faults.newerDirectories.clear();
        newer.forEach((node, directory) -> {
            world.note("newer directories", node.name());
            node.crash();
            // What the node has stored since the rollback is in neither directory.
            run.losses.lose(List.of(node));
            node.diskContent.restore(directory);
            node.start();
        });
        return !newer.isEmpty();
    }

    /** Starts an empty node with the name of each member whose disk is gone, or evicts that member. */
    private void replaceLost(WholeNode node, ViewStatus status) {
        for (WholeNode lost : membersOf(status)) {
            boolean isReplaced = run.owners().stream().anyMatch(other -> other.labelOf == lost.labelOf);
            // After a cancelled move, the replacement drains and the lost member is an owner again.
            boolean isListedTwice = membersOf(status).stream()
                            .filter(other -> other.labelOf == lost.labelOf)
                            .count()
                    > 1;
            if (lost.destroyed && !isReplaced && world.oneIn(3)) {
                if (world.oneIn(2)) {
                    run.startBeside(node, fresh -> fresh.labelOf = lost.labelOf);
                } else {
                    command(node, Order.EVICT, lost.name(), views -> views.evictAsync(lost.id()), () -> {});
                }
            } else if (lost.destroyed && run.isOver() && isListedTwice && status.settled()) {
                evictOrAddNode(node, lost);
            } else if (lost.destroyed && run.isOver() && !isListedTwice && run.plan.has(Feature.OLD_RELEASE)) {
                world.running(other -> other.ownsData && other.labelOf == lost.labelOf)
                        .forEach(replacement -> replaceAgainIfAstray(node, status, lost, replacement));
            }
        }
    }

    /** A replacement that drains is no owner, so the eviction may be refused with the advice to add a node. */
    private void evictOrAddNode(WholeNode node, WholeNode lost) {
        world.when(
                command(node, Order.EVICT, lost.name(), views -> views.evictAsync(lost.id()), () -> {}),
                (agreed, failure) -> {
                    if (watches && String.valueOf(failure).contains("Add a node first") && replacedTwice.add(lost)) {
                        run.startBeside(node, fresh -> {});
                    }
                });
    }

    /**
     * Follows "When replacements have started first" of the manual, if the replacement has joined a cluster of a higher level. The cluster of
     * this node cannot rise to that level while it lists the lost member.
     */
    private void replaceAgainIfAstray(WholeNode node, ViewStatus status, WholeNode lost, WholeNode replacement) {
        Function<KeplerCluster, CompletableFuture<UpgradeStatus>> upgrade =
                cluster -> cluster.admin().upgrade().statusAsync();
        CompletableFuture<Boolean> isAstray = world.call(node, upgrade)
                .thenCombine(
                        world.call(replacement, upgrade),
                        (here, there) -> there.level() > here.level()
                                && there.members().stream()
                                        .anyMatch(member -> member.id().equals(replacement.id())));
        world.when(isAstray, (astray, failure) -> {
            if (failure == null && astray && watches) {
                if (replacedTwice.add(lost)) {
                    startWithSeedsOf(node, status);
                }
                command(node, Order.EVICT, lost.name(), views -> views.evictAsync(lost.id()), () -> {});
            }
        });
    }

    /** Starts a node that meets the members of this view before any other node. */
    private void startWithSeedsOf(WholeNode node, ViewStatus status) {
        List<WholeNode> strangers = world.nodes(other -> !membersOf(status).contains(other));
        run.startBeside(
                node,
                fresh -> strangers.forEach(other -> {
                    world.network().cut(other.machine(), fresh.machine());
                    world.network().cut(fresh.machine(), other.machine());
                    world.loop.after(Duration.ofSeconds(5), () -> {
                        world.network().mend(other.machine(), fresh.machine());
                        world.network().mend(fresh.machine(), other.machine());
                    });
                }));
    }

    private List<WholeNode> join(WholeNode node, Order order, int count) {
        List<WholeNode> fresh = Stream.generate(() -> run.startBeside(node, any -> {}))
                .limit(Math.max(0, Math.min(count, MOST_OWNERS - run.owners().size())))
                .toList();
        if (!fresh.isEmpty()) {
            world.note(order.name(), World.names(fresh));
            run.overlaps.begin(order, () -> fresh.stream().anyMatch(Invariants::isJoining));
        }
        return fresh;
    }

    private void migrate(WholeNode node, List<WholeNode> fresh) {
        if (!fresh.isEmpty() && !run.isOver()) {
            withStatus(node, status -> {
                if (membersOf(status).containsAll(fresh)) {
                    shrink(node, status, fresh, Order.MIGRATE);
                } else {
                    world.loop.after(POLL, () -> migrate(node, fresh));
                }
            });
        }
    }

    private void drain(WholeNode node, WholeNode member) {
        leaving.putIfAbsent(member, run.now());
        long ordered = leaving.get(member);
        command(
                node,
                Order.DRAIN,
                member.name(),
                views -> views.drainAsync(member.id()),
                () -> awaitHandover(
                        node, Map.of(member, ordered), status -> status.hasHandedOver(member.id(), member.name())));
    }

    /** Follows the advice of the limitation L27. */
    void repeatDrain(WholeNode member) {
        drain(world.someNode(), member);
    }

    private void shrink(WholeNode node, ViewStatus before, List<WholeNode> kept, Order order) {
        Map<WholeNode, Long> others = new LinkedHashMap<>();
        kept.forEach(leaving::remove);
        membersOf(before).stream()
                .filter(member -> !kept.contains(member))
                .forEach(member -> others.put(member, leaving.computeIfAbsent(member, first -> run.now())));
        List<NodeId> ids = kept.stream().map(WholeNode::id).toList();
        BooleanSupplier isHopeless = run.invariants.cannotFit(node, kept);
        command(node, order, "to " + World.names(kept), views -> views.drainAllButAsync(ids), () -> {
            if (isHopeless.getAsBoolean()) {
                world.violation("an order that cannot fit is not refused: a shrink to " + World.names(kept));
            }
            awaitHandover(node, others, status -> hasShrunk(ids, before, status));
        });
    }

    /** Runs the loop of the API once, on a status that has just arrived. */
    private static boolean hasShrunk(List<NodeId> kept, ViewStatus before, ViewStatus now) throws KeplerException {
        ClusterViews views = Reflection.newProxy(
                ClusterViews.class,
                (self, method, arguments) -> method.getName().equals("status")
                        ? now
                        : InvocationHandler.invokeDefault(self, method, arguments));
        try {
            views.awaitShrinkTo(kept, before, left -> {
                throw new NotYet();
            });
            return true;
        } catch (NotYet running) {
            return false;
        } catch (InterruptedException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Asks the node that took the order, or another one if that is down. A later order to stay ends the wait. */
    private void awaitHandover(WholeNode node, Map<WholeNode, Long> nodes, Handover handover) {
        BooleanSupplier waits = () -> watches
                && nodes.keySet().stream().anyMatch(member -> !member.destroyed)
                && nodes.keySet().stream()
                        .allMatch(
                                member -> member.destroyed || nodes.get(member).equals(leaving.get(member)));
        if (!waits.getAsBoolean()) {
            return;
        }
        WholeNode asked = node.isServing() ? node : world.someNode();
        world.when(ask(asked, ClusterViews::statusAsync), (status, failure) -> {
            try {
                if (failure == null && waits.getAsBoolean() && handover.hasEnded(status)) {
                    nodes.keySet().forEach(member -> wipeDrained(member, "a wait on " + asked.name()));
                } else {
                    world.loop.after(POLL, () -> awaitHandover(node, nodes, handover));
                }
            } catch (KeplerException keepTheDisk) {
                world.note("no handover", keepTheDisk.getMessage());
            }
        });
    }

    private void wipeDrained(WholeNode node, String source) {
        if (!node.destroyed && (run.isOver() || !run.plan.wipesLate)) {
            world.note("all-clear", "for " + node.name() + " from " + source);
            run.invariants.isCalledDrained(node);
            run.losses.believeDrain(node, leaving.getOrDefault(node, 0L));
            wipe(node);
        }
    }

    private void wipe(WholeNode node) {
        lastStopNanos = run.now();
        leaving.remove(node);
        world.wipe(node);
        run.invariants.always();
    }

    private void cancel(WholeNode node) {
        if (leaving.isEmpty()) {
            withStatus(node, status -> shrink(node, status, someOf(status), Order.SHRINK));
        }
        world.loop.after(
                world.upTo(2_000),
                () -> List.copyOf(leaving.keySet()).stream()
                        .filter(member -> !member.destroyed)
                        .forEach(member -> takeBack(world.someNode(), member)));
    }

    private void takeBack(WholeNode node, WholeNode member) {
        leaving.remove(member);
        Runnable isTakenBack = run.invariants.cancelOf(node, member);
        command(node, Order.CANCEL, member.name(), views -> views.cancelDrainAsync(member.id()), isTakenBack);
    }

    private void evict(WholeNode member, Duration time) {
        if (member.isUp() && !run.isOver()) {
            world.note("stop for an eviction", member.name());
            run.faults.crash(member, DEAD_AFTER.plus(time));
            run.overlaps.begin(Fault.CRASH, () -> !member.isUp() && !member.destroyed);
            if (run.plan.has(Order.DRAIN) && world.oneIn(2)) {
                // The operator tries a drain first, which cannot end while the node is down.
                drain(world.someNode(), member);
            }
        }
        world.loop.after(
                DEAD_AFTER,
                () -> command(
                        world.someNode(),
                        Order.EVICT,
                        member.name(),
                        views -> views.evictAsync(member.id()),
                        () -> {}));
    }

    private void whenRedundant(Order order, Duration time) {
        WholeNode node = world.someNode();
        world.when(
                order == Order.SCRAP ? askForCluster(node) : completedFuture(Optional.<UUID>empty()),
                (cluster, never) -> ifRedundant(order, time, node, cluster));
    }

    /** @param cluster the cluster whose evicted nodes may be wiped too */
    private void ifRedundant(Order order, Duration time, WholeNode node, Optional<UUID> cluster) {
        long asked = run.now();
        Losses.RedundancyReport report = run.losses.awaitReportOf(node);
        world.when(ask(node, ClusterViews::statusAsync), (status, failure) -> {
            if (run.isOver()) {
                return;
            } else if (failure != null || !status.obstacle().isEmpty() || lastStopNanos >= asked) {
                world.loop.after(POLL, () -> whenRedundant(order, time));
                return;
            }
            List<WholeNode> members = membersOf(status);
            List<WholeNode> evicted = world.nodes(other -> !other.isUp()
                    && !members.contains(other)
                    && cluster.isPresent()
                    && clusterIn(statuses.get(other)).equals(cluster));
            WholeNode chosen = world.anyOf(order == Order.SCRAP && !evicted.isEmpty() ? evicted : members);
            world.note(order.name(), chosen.name() + ", since " + node.name() + " says that the cluster is redundant");
            if (order == Order.STOP) {
                lastStopNanos = run.now();
                run.overlaps.begin(order, () -> !chosen.isUp() && !chosen.destroyed);
                run.faults.crash(chosen, time);
                return;
            }
            report.believe(chosen, evicted.contains(chosen));
            run.overlaps.begin(order, () -> run.invariants.isListed(chosen));
            wipe(chosen);
        });
    }

    /** Names every member that the node knows and whose disk exists, and never has two such commands running. */
    private void force(WholeNode node) {
        withStatus(
                node,
                status -> withStrayNodes(node, status, stray -> {
                    List<WholeNode> survivors = membersOf(status).stream()
                            .filter(member -> !member.destroyed && !stray.contains(member))
                            .toList();
                    if (watches && !isForcing && survivors.contains(node)) {
                        isForcing = true;
                        List<NodeId> ids = survivors.stream().map(WholeNode::id).toList();
                        // A forced view ends the orders that it meets, and may be settled before its answer.
                        List<Enum<?>> met = run.overlaps.inEffect();
                        Runnable isForced = run.losses.forceOn(node, membersOf(status));
                        CompletableFuture<?> forced = command(
                                node, Order.FORCE, World.names(survivors), views -> views.forceAsync(ids), () -> {
                                    survivors.forEach(leaving::remove);
                                    isForced.run();
                                    run.overlaps.met(Order.FORCE, met);
                                });
                        world.when(forced, (done, failure) -> isForcing = false);
                    }
                }));
    }

    private void merge() {
        if (run.areApart()) {
            world.note(Order.MERGE.name(), "");
            run.overlaps.begin(Order.MERGE, () -> !run.invariants.isOneCluster());
            run.meet();
        }
    }

    private void update(long untilNanos) {
        if (run.isOver() || run.now() > untilNanos || run.owners().isEmpty()) {
            return;
        }
        run.overlaps.begin(Order.UPDATE, () -> run.now() <= untilNanos && !run.isOver());
        List<WholeNode> old = world.nodes(node -> !node.release.equals(Release.THIS));
        List<WholeNode> updated = world.running(node -> !old.contains(node));
        Runnable downgrade = () -> restart(world.anyOf(world.nodes), OldFormats.LAST_RELEASE);
        int choice = world.random.nextInt(10);
        if (choice < 6 && !old.isEmpty()) {
            restart(world.anyOf(old), Release.THIS);
        } else if (choice == 6 || updated.isEmpty()) {
            downgrade.run();
        } else if (choice == 7) {
            world.call(
                    world.anyOf(updated), cluster -> cluster.admin().upgrade().holdAsync());
        } else {
            world.call(
                    world.anyOf(updated), cluster -> cluster.admin().upgrade().finishAsync());
            if (!world.oneIn(3)) {
                world.loop.after(world.upTo(8), downgrade);
            }
        }
        world.loop.after(world.upTo(1_200), () -> update(untilNanos));
    }

    /** If the old release refuses the disk, the operator starts the new one again. */
    private void restart(WholeNode node, Release release) {
        boolean isTooLate = run.isOver() && !release.equals(Release.THIS);
        if (!node.release.equals(release) && node.ownsData && !node.destroyed && !isTooLate) {
            node.crash();
            boolean opens = node.opensWith(release);
            world.note(opens ? "release" : "release refused", release + " on " + node.name());
            node.release = opens ? release : node.release;
            node.start();
        }
    }

    private void repair(WholeNode node, Duration time) {
        RepairJob job = world.anyOf(List.of(RepairJob.values()));
        boolean pauses = world.oneIn(2);
        long until = run.now() + time.toNanos();
        world.note(Order.REPAIR.name(), pauses ? "pause for " + time.toMillis() + " ms" : "start " + job);
        run.overlaps.begin(Order.REPAIR, () -> run.now() < until);
        if (!pauses) {
            world.call(node, cluster -> cluster.admin().repair().startAsync(job, List.of()));
            return;
        }
        // Each node gets both commands itself, so that no late request pauses it again.
        for (WholeNode each : world.running(other -> other.ownsData)) {
            List<NodeId> self = List.of(each.id());
            world.when(
                    world.call(each, cluster -> cluster.admin().repair().pauseAsync(RepairJob.QUEUE, self)),
                    (paused, failure) -> world.loop.after(time, () -> resume(each)));
        }
    }

    private void resume(WholeNode node) {
        List<NodeId> self = List.of(node.id());
        world.when(
                world.call(node, cluster -> cluster.admin().repair().resumeAsync(RepairJob.QUEUE, self)),
                (resumed, failure) -> {
                    if (failure != null && node.isUp()) {
                        world.loop.after(POLL, () -> resume(node));
                    }
                });
    }

    /**
     * Follows "Missing data" of the manual: deletes the files of these buckets that the cluster lists, and their listed versions and conflicts.
     *
     * @param mayBeLost the buckets that it creates again first. The loss of any other one must not be mended unseen
     */
    CompletableFuture<?> deleteMissingFiles(Predicate<String> buckets, Predicate<String> mayBeLost) {
        return world.call(world.someNode(), cluster -> deleteMissingFiles(cluster, buckets, mayBeLost, ""));
    }

    private CompletableFuture<?> deleteMissingFiles(
            KeplerCluster cluster, Predicate<String> buckets, Predicate<String> mayBeLost, String after) {
        return cluster.admin().repair().missingFilesAsync(after, MISSING_PAGE).thenCompose(missing -> {
            Stream<CompletableFuture<?>> deletes = missing.files().stream()
                    .filter(file -> buckets.test(file.bucket()))
                    .map(file -> mayBeLost.test(file.bucket()) && !file.bucket().equals(ReservedNotes.SYSTEM_BUCKET)
                            ? cluster.createBucketAsync(file.bucket()).thenCompose(bucket -> delete(bucket, file))
                            : delete(cluster.bucket(file.bucket()), file));
            Stream<CompletableFuture<?>> rest =
                    missing.next().stream().map(next -> deleteMissingFiles(cluster, buckets, mayBeLost, next));
            return CompletableFuture.allOf(Stream.concat(deletes, rest).toArray(CompletableFuture<?>[]::new));
        });
    }

    private CompletableFuture<?> delete(Bucket bucket, MissingFiles.File file) {
        world.note("missing file", file.bucket() + "/" + file.key() + ": " + file.problem());
        if (file.problem().endsWith("the losing version of a conflict")) {
            return CompletableFuture.allOf(file.versions().stream()
                    .map(loser -> bucket.conflicts().dropAsync(file.key(), loser))
                    .toArray(CompletableFuture<?>[]::new));
        }
        DeleteOptions options = DeleteOptions.defaults().withHoldOverridden();
        CompletableFuture<?> deleted = bucket.deleteAsync(file.key(), options);
        for (VersionId version : file.versions()) {
            deleted = deleted.thenCompose(before -> bucket.versions()
                    .deleteAsync(file.key(), version, options)
                    .exceptionallyCompose(refused -> String.valueOf(refused.getMessage())
                                    .contains("has a legal hold")
                            ? clearLegalHold(bucket, file.key(), version)
                                    .thenCompose(cleared -> bucket.versions().deleteAsync(file.key(), version, options))
                            : CompletableFuture.failedFuture(refused)));
        }
        return deleted;
    }

    public static CompletableFuture<FileInfo> clearLegalHold(Bucket bucket, String key, VersionId version) {
        return bucket.annotateAsync(
                key, Optional.of(version), notes -> notes.withHold(notes.hold().withLegal(false)));
    }

    /** Gives a command about the view. It must be agreed, refused or unavailable, and the advice in a refusal is followed. */
    private CompletableFuture<?> command(
            WholeNode node,
            Order order,
            Object details,
            Function<ClusterViews, CompletableFuture<Void>> call,
            Runnable then) {
        String what = details + " through " + node.name();
        world.trace().note(order + " is given: " + what);
        CompletableFuture<Void> answer = ask(node, call);
        lastCommandNanos = run.now();
        world.when(answer, (agreed, failure) -> {
            if (failure == null) {
                world.note(order.name(), what);
                run.overlaps.begin(order, () -> !run.invariants.isSettled(node));
                then.run();
            } else if (failure instanceof PreconditionFailedException) {
                world.note("refused", order + " " + what + ": " + failure.getMessage());
                world.loop.after(POLL, () -> {
                    if (watches && !run.isOver()) {
                        follow(node, String.valueOf(failure.getMessage()).replace("kepler force-view", ""));
                    }
                });
            } else if (failure instanceof UnavailableException || failure instanceof IndeterminateException) {
                world.note("no agreement", order + " " + what + ": " + failure.getMessage());
            } else {
                world.violation("an order is neither agreed nor refused: " + order + " " + what + ": " + failure);
            }
        });
        return answer;
    }

    private <T> CompletableFuture<T> ask(WholeNode node, Function<ClusterViews, CompletableFuture<T>> call) {
        return world.call(node, cluster -> call.apply(cluster.admin().views()));
    }

    private void withStatus(WholeNode node, Consumer<ViewStatus> then) {
        world.when(ask(node, ClusterViews::statusAsync), (status, failure) -> {
            if (failure == null && watches && !status.members().isEmpty()) {
                then.accept(status);
            }
        });
    }

    private List<WholeNode> membersOf(ViewStatus status) {
        return world.nodes.stream()
                .filter(node ->
                        status.members().stream().anyMatch(member -> member.id().equals(node.id())))
                .toList();
    }

    private List<WholeNode> joiningIn(ViewStatus status) {
        return membersOf(status).stream()
                .filter(node -> status.members().stream()
                        .anyMatch(
                                member -> member.id().equals(node.id()) && member.state() == ViewStatus.State.JOINING))
                .toList();
    }

    /** At least one of the members, and in half of the cases just one. */
    private List<WholeNode> someOf(ViewStatus status) {
        List<WholeNode> some = new ArrayList<>(membersOf(status));
        for (int size = world.oneIn(2) ? 1 : world.random.nextInt(1, some.size() + 1); some.size() > size; ) {
            some.remove(world.anyOf(some));
        }
        return some;
    }
}
