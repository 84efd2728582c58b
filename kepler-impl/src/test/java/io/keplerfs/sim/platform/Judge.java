package io.keplerfs.sim.platform;

import com.google.common.collect.Sets;
import io.keplerfs.CorruptFileException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.NodeHealth;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.Disks;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Checks each {@link Law}. Unlike the platform, it sees the views and the disks. */
final class Judge {

    /** A node joins this long after its application has started, unless it is plain Java and only leaves. */
    private static final Duration STABLE_AFTER = Duration.ofSeconds(10);

    /** One try of the old address and one of the members take a second each. */
    private static final Duration RESTART_WITHIN = Duration.ofMillis(2_500);

    /** A view that was proposed when a node began to close is agreed within this time. */
    private static final Duration DECIDED_WITHIN = Duration.ofSeconds(5);

    /** The members know of a death within this time. */
    private static final Duration NOTICED_WITHIN = Duration.ofSeconds(30);

    private static final Duration FAILS_WITHIN = Duration.ofSeconds(2);
    private static final Duration REST_WITHIN = Duration.ofMinutes(5);

    private static final Pattern NAMES_LOSS = Pattern.compile("unavailable|lost|missing|only replicas");

    /** The law that the present scene puts to the test. */
    Law law = Law.ONE_CLUSTER;

    /** Whether the present scene must log no warning. */
    boolean demandsSilence;

    /** Whether the table has lost its rows so recently that only a backup can tell new instances of the cluster. */
    boolean isTableBlank;

    /** Whether each instance that is killed now returns with its disk, so that not even a fast write may be lost. */
    boolean isEveryDiskReturning;

    private final PlatformRun run;
    private final World world;
    private final Platform platform;
    private final Set<UUID> clusters = new LinkedHashSet<>();
    private final Set<NodeId> joined = new HashSet<>();
    /** The instances that have run while a cluster was founded, and so may have voted. */
    private final Set<Instance> voters = new HashSet<>();

    /** The stages since the cluster was last at rest. The owners of any of them may have the only replicas of a file. */
    private final Map<Long, Ownership> stages = new TreeMap<>();

    private final Set<NodeId> killed = new HashSet<>();
    private final List<String> warnings = new ArrayList<>();
    private boolean isFormerClusterBack;
    private long lastKillNanos;
    private long outageEndNanos = -1;
    private long splitEndNanos = -1;

    Judge(PlatformRun run) {
        this.run = run;
        world = run.world;
        platform = run.platform;
    }

    void broken(String what) {
        broken(law, what);
    }

    void broken(Law which, String what) {
        world.violation(which + ": " + what);
    }

    /** Lets time pass until the condition holds. */
    void require(BooleanSupplier condition, Duration limit, String otherwise) {
        if (!world.becomesTrue(condition, limit)) {
            broken(otherwise + ": "
                    + platform.running().stream().map(Instance::describe).toList());
            world.pass(Duration.ZERO);
        }
    }

    /** Is told of each change of ownership that an instance learns. */
    void learned(Instance instance, Ownership ownership) {
        if (!platform.instances.contains(instance)) {
            if (!run.plan.restoresByItself() && law != Law.OWN_BACKUP && !instance.isJob()) {
                broken(Law.MEMORY, instance + " has a cluster, although its copy of the table remembers another one");
            }
            return;
        }
        if (clusters.add(ownership.current().clusterId())) {
            founded(instance);
        }
        if (stages.put(ownership.stage(), ownership) == null) {
            world.note(ownership.next().isPresent() ? "move to" : "settled", describe(ownership.newest()));
        }
        for (NodeId member : ownership.newest().ids()) {
            if (joined.add(member)) {
                admitted(member);
            }
        }
    }

    private static String describe(View view) {
        return view.epoch() + " "
                + view.members().stream()
                        .map(member -> member.label() + (member.draining() ? " draining" : ""))
                        .sorted()
                        .toList();
    }

    private void founded(Instance founder) {
        world.note("founding", founder);
        voters.addAll(platform.running());
        if (clusters.size() == 1) {
            return;
        }
        splitEndNanos = Long.MAX_VALUE;
        world.count("second cluster");
        if ((isTableBlank && !run.plan.hasBackup) || isFormerClusterBack) {
            callOperator();
            return;
        }
        platform.wanted().stream()
                .filter(member ->
                        hasJoined(member) && member.isServing() && platform.database.lists(member.gossipAddress()))
                .findFirst()
                .ifPresent(member ->
                        broken(Law.ONE_CLUSTER, founder + " founds a cluster, although " + member + " answers"));
        broken(Law.MEMORY, founder + " founds a cluster, although the database has seen one with files");
    }

    private void admitted(NodeId member) {
        List<Instance> lives = platform.instances.stream()
                .filter(life -> life.id().equals(member))
                .toList();
        if (lives.stream().anyMatch(voters::contains)) {
            return;
        }
        Optional<Duration> stable =
                lives.stream().flatMap(life -> life.timeInService().stream()).max(Comparator.naturalOrder());
        if (stable.isEmpty()) {
            broken(Law.FAILED_START, lives + " joins, although its application has not started");
        } else if (lives.stream().allMatch(life -> life.hasBeenClosingFor(DECIDED_WITHIN))
                && !killed.contains(member)) {
            broken(Law.FAILED_START, lives + " joins, although it is closing");
        } else if ((run.plan.autopilot || run.plan.isSpring) && stable.get().compareTo(STABLE_AFTER) < 0) {
            broken(
                    Law.SHORT_LIFE,
                    lives + " joins, although it has run for only "
                            + stable.get().toMillis() + " ms");
        }
    }

    /** Is told that all disks of the cluster are gone, so that the next one is no second cluster. */
    void forgetCluster() {
        clusters.clear();
        stages.clear();
        killed.clear();
    }

    /** Is told that a forgotten cluster returns. */
    void expectSecondCluster() {
        isFormerClusterBack = true;
        callOperator();
    }

    /** Two clusters that both have files need the command to merge. In all other runs, the instances get no help. */
    private void callOperator() {
        world.mergeOperator.watched = platform::running;
    }

    boolean hasJoined(Instance instance) {
        return joined.contains(instance.id());
    }

    /** Is told when the node of an instance has started. The members take a killed process for alive at first. */
    void nodeStarted(Instance instance, Duration after) {
        if (after.compareTo(RESTART_WITHIN) > 0 && !killed.contains(instance.id())) {
            broken(Law.QUIET_RESTART, "the start of " + instance + " takes " + after.toMillis() + " ms");
        }
    }

    void warned(String line) {
        warnings.add(line);
        // Each new owner of a file must report that an earlier kill has taken its bytes.
        boolean reportsTornPut = line.contains("data is missing") && run.traffic.hasTornFastPut();
        if (demandsSilence && killed.isEmpty() && !reportsTornPut) {
            broken(Law.QUIET_RESTART, "a deploy or a change of scale logs: " + line);
        }
    }

    void outlastsGrace(Instance instance) {
        if (!isMajorityKilled()) {
            broken(Law.CLEAN_STOP, instance + " does not stop within the grace period");
        }
    }

    void killed(Instance instance) {
        killed.add(instance.id());
        lastKillNanos = world.loop.nowNanos();
        if (!isEveryDiskReturning) {
            world.loop.after(0, () -> run.traffic.excuseFastWritesOf(instance));
        }
    }

    long lastKillNanos() {
        return lastKillNanos;
    }

    boolean hasWarned(String text) {
        return warnings.stream().anyMatch(line -> line.contains(text));
    }

    boolean wasKilled(Instance instance) {
        return killed.contains(instance.id());
    }

    boolean isMember(Instance instance) {
        return newest().filter(now -> now.allMembers().contains(instance.id())).isPresent();
    }

    boolean hasSeenKills() {
        return !killed.isEmpty();
    }

    /** Lets calls be unavailable from now on, because the platform takes a majority away. */
    void beginOutage() {
        outageEndNanos = Long.MAX_VALUE;
    }

    boolean isInOutage() {
        return outageEndNanos == Long.MAX_VALUE;
    }

    void endOutage() {
        outageEndNanos = Math.min(outageEndNanos, world.loop.nowNanos());
    }

    void callFailed(String call, long beganNanos, Throwable failure) {
        boolean isUnavailable = failure instanceof UnavailableException || failure instanceof IndeterminateException;
        boolean isExcused = (isUnavailable && beganNanos <= outageEndNanos)
                || (isUnavailable && isRefusedByBackup(failure))
                || ((isUnavailable || failure instanceof NotFoundException) && beganNanos <= splitEndNanos)
                || ((isUnavailable || failure instanceof CorruptFileException) && isMajorityKilled());
        if (isExcused) {
            world.count("excused call");
        } else {
            broken("%s of %.3f s fails: %s".formatted(call, beganNanos / 1e9, failure));
        }
    }

    /** With temporary disks, a write fails for as long as the target does. */
    private boolean isRefusedByBackup(Throwable failure) {
        return String.valueOf(failure.getMessage()).contains("the backup at target")
                && (run.offsite().isDown || run.offsite().refusesKey);
    }

    private boolean isMajorityKilled() {
        return !killed.isEmpty()
                && stages.values().stream()
                        .anyMatch(stage -> stage.lacksMajority(Sets.difference(stage.allMembers(), killed)));
    }

    /** Whether a majority of some file's owners was killed, and the running instances really lack a majority or a chunk. No policy helps then. */
    boolean isBeyondLimit() {
        if (world.loop.nowNanos() - lastKillNanos < NOTICED_WITHIN.toNanos() || !isMajorityKilled()) {
            return false;
        }
        Set<NodeId> running = idsOf(platform.running());
        // Instances that have just returned with their disks know no stage yet.
        return newest().or(() -> stages.values().stream().max(Comparator.comparing(Ownership::stage)))
                        .map(stage -> stage.lacksMajority(running))
                        .orElse(true)
                || run.traffic.lacksChunks(platform.running());
    }

    /** Whether no eviction or drain of this instance has begun. */
    boolean isOwner(Instance instance) {
        return newest().filter(now -> now.newest().owners().contains(instance.id()))
                .isPresent();
    }

    private Optional<Ownership> newest() {
        return platform.running().stream()
                .flatMap(instance -> instance.lastOwnership().stream())
                .max(Comparator.comparing(Ownership::stage));
    }

    private static Set<NodeId> idsOf(List<Instance> instances) {
        return instances.stream().map(Instance::id).collect(Collectors.toSet());
    }

    boolean isSplit() {
        return splitEndNanos == Long.MAX_VALUE;
    }

    /** Whether the running instances are exactly the owners of one cluster, and have nothing left to do. */
    boolean isAtRest() {
        List<Instance> running = platform.running();
        Set<NodeId> ids = idsOf(running);
        return running.stream().allMatch(instance -> {
                    Ownership known = instance.ownership();
                    return instance.isReady()
                            && known != null
                            && known.next().isEmpty()
                            && known.allMembers().equals(ids);
                })
                && ((running.size() < World.REPLICATION || run.traffic.hasTornFastPut())
                        ? running.get(0).askForUnfinishedWork().isEmpty()
                        : running.get(0).askForHealth().redundant());
    }

    /** Lets time pass until the cluster is at rest, and returns false if it is beyond the limit instead. */
    boolean awaitRest() {
        // A lasting disk that does not return is awaited for ten minutes.
        Duration limit = REST_WITHIN.plusMinutes(run.plan.disks() == Disks.LASTING ? 10L * killed.size() : 0);
        require(() -> isBeyondLimit() || isAtRest(), limit, "the cluster does not come to rest");
        if (isMajorityKilled() && (isBeyondLimit() || run.traffic.lacksChunks(platform.running()))) {
            return false;
        } else if (isMajorityKilled()) {
            outageEndNanos = world.loop.nowNanos();
        }
        killed.clear();
        warnings.clear();
        stages.clear();
        newest().ifPresent(stage -> stages.put(stage.stage(), stage));
        splitEndNanos = Math.min(splitEndNanos, world.loop.nowNanos());
        return true;
    }

    /** Beside the lost owner, a replacement that dies would cost some files their majority. A clean stop hides that, because it drains. */
    void checkTakesPlace(Instance replacement, Instance lost) {
        if (newest().filter(now -> now.newest().owners().containsAll(List.of(replacement.id(), lost.id())))
                .isPresent()) {
            broken(replacement + " has joined beside the lost " + lost);
        }
    }

    /** Checks a cluster that is beyond the limit. It lets time pass. */
    void checkLossIsReported() {
        law = Law.HONEST_HEALTH;
        world.pass(NOTICED_WITHIN);
        for (Instance member :
                platform.wanted().stream().filter(this::hasJoined).toList()) {
            NodeHealth health = member.askForHealth();
            if (health.redundant() || !NAMES_LOSS.matcher(health.reason()).find()) {
                broken("files are unavailable, but " + member + " says: " + health.reason());
            } else if (warnings.stream().noneMatch(NAMES_LOSS.asPredicate())) {
                broken("files are unavailable, but the log has only: " + warnings);
            }
        }
    }

    /** Checks instances that have started with empty disks while all members are down. */
    void checkFormerClusterIsNamed(List<Instance> empty) {
        Predicate<String> namesIt = text -> clusters.stream().anyMatch(id -> text.contains(id.toString()));
        for (Instance instance : empty) {
            NodeHealth health = instance.askForHealth();
            if (!namesIt.test(health.reason())) {
                broken(Law.MEMORY, instance + " does not name the former cluster: " + health.reason());
            } else if (health.ready()
                    && warnings.stream().filter(namesIt).noneMatch(line -> line.startsWith("ERROR"))) {
                broken(Law.MEMORY, "no error names the former cluster: " + warnings);
            }
        }
    }

    /** Checks an instance that was ready, and has lost its majority. It lets time pass. */
    void checkOutlastsOutage(Instance survivor) {
        NodeHealth health = survivor.askForHealth();
        long beganNanos = world.loop.nowNanos();
        var unused = world.failureOf(
                survivor.serve(cluster -> cluster.bucket(World.BUCKET).getAsync("once-0")));
        Duration took = Duration.ofNanos(world.loop.nowNanos() - beganNanos);
        if (!survivor.isReady()) {
            broken(Law.APPLICATION_STAYS, "the balancer has no instance left: " + survivor.describe());
        } else if (health.writableShare() == 1
                || !NAMES_LOSS.matcher(health.reason()).find()) {
            broken(Law.HONEST_HEALTH, "files are unavailable, but " + survivor + " says: " + health.reason());
        } else if (took.compareTo(FAILS_WITHIN) > 0) {
            broken(Law.APPLICATION_STAYS, "a call without a majority takes " + took.toMillis() + " ms");
        }
    }

    /** Checks an instance that runs on a copy of the database. With the same secret it would join the original cluster. */
    void checkStranger(Instance stranger) {
        String reason = stranger.askForHealth().reason();
        if (reason.contains("same CLUSTER_SECRET")) {
            broken(Law.MEMORY, "an instance on a cloned database is advised to share the secret: " + reason);
        }
    }
}
