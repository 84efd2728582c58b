package io.keplerfs.sim.platform;

import com.google.common.collect.Lists;
import io.keplerfs.sim.platform.PlatformPlan.Step;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.Disks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Plays one {@link Scene}, and lets time pass. It follows the readiness of the instances, and gives no order. */
final class Pipeline {

    /** A replacement has 90 s. The rest is for the start of its application and for its copies. */
    private static final Duration READY_WITHIN = Duration.ofSeconds(100);

    private static final int MOST_INSTANCES = 7;

    private final PlatformRun run;
    private final World world;
    private final Platform platform;
    private final Judge judge;
    private final Step step;
    /** The instances at the beginning of the scene, in a random order. */
    private final List<Instance> old;

    private long rollbackNanos = Long.MAX_VALUE;

    Pipeline(PlatformRun run, Step step) {
        this.run = run;
        this.step = step;
        world = run.world;
        platform = run.platform;
        judge = run.judge;
        old = shuffled(platform.wanted());
    }

    /** Returns when the scene is over, or when the cluster is {@linkplain Judge#isBeyondLimit beyond the limit}. */
    void play() {
        switch (step.scene()) {
            case STOP_FIRST, START_FIRST, BLUE_GREEN, CANARY -> deploy();
            case SCALE_OUT -> start(Math.min(step.count(), MOST_INSTANCES - old.size()));
            case SCALE_IN -> scaleIn();
            case CRASH_LOOP -> crashLoop();
            case SHORT_JOB -> shortJobs();
            case LOST_MACHINE -> replaceMachines(1);
            case LOST_MAJORITY -> replaceMachines(2);
            case STOPPED_REPLACEMENT -> stopReplacement();
            case FULL_STOP -> fullStop();
            case FORGOTTEN_VOLUME -> forgetVolumes();
            case PAUSE_ON_FULL_DISKS -> pauseOnFullDisks();
            case LARGER_DISK -> {
                if (step.count() == 1) {
                    replaceFullDisk();
                } else {
                    replaceAllFullDisks(step.count() > 3);
                }
            }
            case STOP_BESIDE_THE_DEAD -> stopBesideTheDead();
            case STOP_TOGETHER -> stopTogether();
            case SCALE_TO_ONE -> scaleToOne();
            case RECREATE -> recreate();
            case TARGET_DOWN -> recreateWithoutTarget();
            case KILL_ALL -> new BackupScenes(run).killAll(old);
            case KILLED_RESTORE -> new BackupScenes(run).killRestorer(old);
            case STAGING_CLONE -> new BackupScenes(run).cloneBeside();
            case STAGING_WHILE_DOWN -> new CatalogScenes(run).stagingWhileDown();
            case CHANGED_BUCKETS -> new CatalogScenes(run).changeAndRecreate();
            case RESTORED_DATABASE -> new CatalogScenes(run).deployOntoRestoredDatabase();
            case REFUSING_TARGET -> new BackupScenes(run).startWhileRefused(step.count() == 1);
        }
        awaitExits();
        awaitReady();
    }

    private void deploy() {
        if (step.rollsBack()) {
            rollbackNanos = world.loop.nowNanos()
                    + world.upTo(12_000L << world.random.nextInt(4)).toNanos();
        }
        replace(old);
        if (step.rollsBack() && !judge.isBeyondLimit()) {
            rollbackNanos = Long.MAX_VALUE;
            rollBack();
        }
    }

    /** The new instances go at once as far as they are unready or surplus. The others are replaced as in a deploy. */
    private void rollBack() {
        world.note("rollback", "");
        List<Instance> updated = new ArrayList<>(platform.wanted());
        updated.removeAll(old);
        updated.sort(Comparator.comparing(Instance::isReady));
        for (Instance instance : updated) {
            if (!instance.isReady() || platform.wanted().size() > old.size()) {
                platform.stop(instance);
            }
        }
        makeRoom();
        start(old.size() - platform.wanted().size());
        if (awaitReady()) {
            replace(updated.stream().filter(instance -> !instance.isStopping()).toList());
        }
    }

    private void replace(List<Instance> outdated) {
        int atOnce = switch (step.scene()) {
            case BLUE_GREEN -> Math.max(1, outdated.size());
            case START_FIRST -> step.count() == 2 ? 2 : 1;
            default -> 1;
        };
        boolean isWatched = step.scene() == Scene.CANARY || step.scene() == Scene.BLUE_GREEN;
        for (List<Instance> batch : Lists.partition(outdated, atOnce)) {
            if (!(step.scene() == Scene.STOP_FIRST ? stopFirst(batch) : startFirst(batch, isWatched))) {
                return;
            }
            isWatched = false;
        }
    }

    private boolean stopFirst(List<Instance> batch) {
        if (old.size() < World.REPLICATION) {
            judge.beginOutage();
        }
        stop(batch);
        makeRoom();
        start(batch.size());
        return awaitReady();
    }

    private boolean startFirst(List<Instance> batch, boolean isWatched) {
        start(batch.size());
        if (awaitReady() && isWatched && world.oneIn(2)) {
            world.becomesTrue(this::isCalledOff, world.upTo(15_000));
        }
        if (!awaitReady()) {
            return false;
        }
        stop(batch);
        makeRoom();
        return true;
    }

    /** An instance that takes over a disk must wait for the end of its predecessor. */
    private void makeRoom() {
        if (!run.plan.isHasty || (run.plan.keepsDisks && step.scene() == Scene.STOP_FIRST)) {
            awaitExits();
        }
    }

    private void scaleIn() {
        start(run.plan.expectedNodes + step.count() - old.size());
        if (awaitReady()) {
            stop(shuffled(platform.wanted()).subList(0, step.count()));
        }
    }

    /** A broken release starts three times, beside the old instances or on the disk of one of them. */
    private void crashLoop() {
        boolean isInPlace = run.plan.keepsDisks && old.size() >= World.REPLICATION && world.oneIn(3);
        List<Instance> broken = isInPlace ? old.subList(0, 1) : List.of();
        stop(broken);
        for (int round = 0; round < 3; round++) {
            awaitExits();
            broken = run.plan.keepsDisks && !broken.isEmpty()
                    ? broken.stream().map(last -> platform.start(last, false)).toList()
                    : start(step.count(), () -> platform.start(null, false));
            world.pass(world.upTo(run.plan.isSpring ? 25_000 : 5_000));
            broken.forEach(world.oneIn(3) ? platform::kill : platform::stop);
        }
        awaitExits();
        start(old.size() - platform.wanted().size());
    }

    private void shortJobs() {
        for (int left = step.count(); left > 0; left--) {
            Instance job = platform.start(null, true);
            world.becomesTrue(() -> job.timeInService().isPresent(), READY_WITHIN);
            world.pass(world.upTo(9_000));
            platform.stop(job);
            awaitExits();
            platform.discardDisk(job);
        }
    }

    private List<Instance> replaceMachines(int count) {
        old.subList(0, count).forEach(run.traffic::burst);
        world.pass(world.upTo(30));
        old.subList(0, count).forEach(platform::loseMachine);
        world.pass(world.upTo(world.oneIn(4) ? 80_000 : 5_000));
        return start(count, () -> platform.start(null, true));
    }

    /** Half of the stops come just when the cluster takes the replacement in. */
    private void stopReplacement() {
        Instance replacement = replaceMachines(1).get(0);
        if (world.oneIn(2)) {
            world.loop.runUntil(() -> judge.hasJoined(replacement), READY_WITHIN);
            world.pass(world.upTo(2L << world.random.nextInt(11)));
        } else {
            world.pass(world.upTo(80_000));
        }
        judge.checkTakesPlace(replacement, old.get(0));
        platform.stop(replacement);
        makeRoom();
        start(1);
    }

    private void fullStop() {
        stopAll();
        bringDisksBack();
    }

    private void stopAll() {
        judge.beginOutage();
        stop(old);
        awaitExits();
        platform.database.age(world.anyOf(List.of(Duration.ZERO, Duration.ofMinutes(5), Duration.ofDays(3))));
    }

    /** If all return within seconds, the startup code of each must be able to read a file. */
    private void bringDisksBack() {
        judge.law = Law.RETURN;
        boolean isPrompt = !world.oneIn(3);
        boolean mustServe = isPrompt && step.database() == PlatformPlan.Database.FINE && !judge.hasSeenKills();

        for (Instance disk : shuffled(old)) {
            world.pass(world.upTo(isPrompt ? 1_500 : 40_000));
            platform.start(disk, true).readsAtStart = mustServe;
        }
    }

    /** All instances return without their disks, until somebody corrects the manifest. */
    private void forgetVolumes() {
        stopAll();
        run.traffic.pause();
        List<Instance> empty = start(old.size(), () -> platform.start(null, true));
        run.awaitDatabase();
        world.pass(Duration.ofSeconds(50));
        judge.checkFormerClusterIsNamed(empty);
        stop(empty);
        awaitExits();
        empty.forEach(platform::discardDisk);
        run.traffic.resume();
        bringDisksBack();
    }

    /** The other disks cannot take the share of an instance that freezes for longer than an eviction waits. */
    private void pauseOnFullDisks() {
        start(World.REPLICATION + 1 - old.size());
        if (!awaitReady() || !judge.awaitRest()) {
            return;
        }
        run.traffic.pause();
        run.traffic.fill(400);
        judge.awaitRest();
        List<Instance> all = shuffled(platform.wanted());
        all.forEach(instance -> instance.volume().leaveRoomFor(Volume.RESERVED_CHUNKS + 12));
        platform.limitsDisks = true;

        Duration pause = Duration.ofSeconds(run.plan.disks() == Disks.LASTING ? 640 : 100);
        platform.freeze(all.get(0), pause);
        world.pass(pause.minusSeconds(1));
        // The lease and the state of a mirror are inline files on a real disk. Here they are chunks, and fill a volume.
        boolean mirrorMayFill = run.plan.hasBackup && judge.isOwner(all.get(0));
        for (Instance other : all.subList(1, all.size())) {
            if (other.volume().usage().isFull() && !mirrorMayFill) {
                judge.broken("the disk of " + other + " is full after a pause of " + all.get(0));
            }
        }
        world.network().heal();
        world.pass(Duration.ofSeconds(15));
        platform.limitsDisks = false;
        judge.awaitRest();
        run.traffic.resume();
    }

    /** One disk has been full for a while, and a deploy replaces its instance. */
    private void replaceFullDisk() {
        Instance full = old.get(0);
        run.traffic.pause();
        run.traffic.fill(200);
        old.forEach(instance -> instance.volume().enlarge());
        full.volume().fillUp();
        platform.limitsDisks = true;
        run.traffic.fill(64);
        platform.start(null, true);
        if (awaitReady()) {
            platform.stop(full);
            awaitExits();
            platform.discardDisk(full);
        }
        platform.limitsDisks = false;
        run.traffic.resume();
    }

    /**
     * All disks are full, and a rolling deploy brings larger ones.
     *
     * @param ofOtherData whether the reserve and the space that a node frees are taken too. No plan draws that, because such
     *     disks can make a move fail. No drain begins then, so no instance may wait a minute for an eviction
     */
    private void replaceAllFullDisks(boolean ofOtherData) {
        run.traffic.pause();
        run.traffic.fill(200);
        if (!judge.awaitRest()) {
            return;
        }
        for (Instance full : old) {
            full.volume().leaveRoomFor(Volume.RESERVED_CHUNKS - 1);
            if (ofOtherData) {
                full.volume().fillUp();
            }
        }
        platform.limitsDisks = true;
        for (Instance full : old) {
            Instance larger = platform.start(null, true);
            run.awaitDatabase();
            judge.require(
                    () -> larger.isReady() || isCalledOff(),
                    ofOtherData ? Duration.ofSeconds(55) : READY_WITHIN,
                    "the deploy stands");
            platform.stop(full);
            awaitExits();
            platform.discardDisk(full);
        }
        platform.limitsDisks = false;
        run.traffic.resume();
    }

    /** The stop comes before or after the others have noticed the loss, and before the eviction. */
    private void stopBesideTheDead() {
        platform.loseMachine(old.get(0));
        world.pass(world.upTo(world.oneIn(2) ? 3_000 : 50_000));
        stop(old.subList(1, 2));
        makeRoom();
        start(2);
    }

    /** A machine with two instances is drained. */
    private void stopTogether() {
        if (run.plan.keepsDisks) {
            judge.law = Law.RETURN;
            judge.beginOutage();
        }
        stop(old.subList(0, 2));
        if (run.plan.keepsDisks || !run.plan.isHasty) {
            awaitExits();
        }
        start(2);
    }

    private void scaleToOne() {
        if (run.plan.keepsDisks) {
            judge.law = Law.APPLICATION_STAYS;
            judge.beginOutage();
        }
        for (List<Instance> batch :
                Lists.partition(old.subList(1, old.size()), step.count() == 1 ? 1 : MOST_INSTANCES)) {
            stop(batch);
            awaitExits();
        }
        world.pass(Duration.ofSeconds(40));
        if (run.plan.keepsDisks && old.size() > 1 && !judge.hasSeenKills()) {
            judge.checkOutlastsOutage(old.get(0));
        }
        startInTurn(old.size() - 1);
    }

    /** New disks make the cluster wait, until somebody runs the statement that its health prints. */
    private void recreate() {
        if (run.plan.restoresByItself()) {
            new BackupScenes(run).recreate(old);
            return;
        }
        stopAll();
        if (run.plan.keepsDisks) {
            startInTurn(old.size());
            return;
        }
        run.traffic.pause();
        List<Instance> empty = start(old.size(), platform::start);
        run.awaitDatabase();
        world.pass(Duration.ofSeconds(50));
        judge.checkFormerClusterIsNamed(empty);
        judge.forgetCluster();
        platform.database.follow(empty.get(0).askForHealth().reason());
        if (awaitReady()) {
            run.traffic.beginAgain();
        }
    }

    private void recreateWithoutTarget() {
        if (run.plan.keepsDisks) {
            new BackupScenes(run).restartWithoutTarget(this::fullStop);
        } else {
            new BackupScenes(run).recreateWithoutTarget(old, step.count() > 1);
        }
    }

    /** Starts each instance when the one before is ready, as a StatefulSet does by default. */
    private void startInTurn(int count) {
        for (int left = count; left > 0 && awaitReady(); left--) {
            start(1);
        }
    }

    private void start(int count) {
        start(count, platform::start);
    }

    private List<Instance> start(int count, Supplier<Instance> one) {
        List<Instance> started = new ArrayList<>();
        while (started.size() < count) {
            world.pass(world.upTo(1_000));
            started.add(one.get());
        }
        return started;
    }

    /** The signals arrive within a millisecond of each other, or seconds apart. */
    private void stop(List<Instance> instances) {
        long apartMillis = world.anyOf(List.of(1, 1, 100, 3_000));
        for (Instance instance : instances) {
            platform.stop(instance);
            world.pass(world.upTo(apartMillis));
        }
    }

    private void awaitExits() {
        world.becomesTrue(() -> platform.running().equals(platform.wanted()), PlatformPlan.FULL_GRACE.plusSeconds(1));
    }

    private boolean isCalledOff() {
        return world.loop.nowNanos() >= rollbackNanos || judge.isBeyondLimit();
    }

    /** Waits until all instances are ready, and returns false if the scene is called off instead. */
    private boolean awaitReady() {
        BooleanSupplier isOver =
                () -> isCalledOff() || platform.wanted().stream().allMatch(Instance::isReady);
        world.becomesTrue(() -> isOver.getAsBoolean() || run.isDatabaseUsable(), Duration.ofMinutes(5));
        judge.require(isOver, READY_WITHIN, "an instance does not get ready");
        if (judge.isSplit()) {
            // A blank table is beyond the fault model. Readiness holds a deploy only once the two clusters have met.
            judge.awaitRest();
        }
        return !isCalledOff();
    }

    private List<Instance> shuffled(List<Instance> instances) {
        List<Instance> copy = new ArrayList<>(instances);
        Collections.shuffle(copy, new Random(world.random.nextLong()));
        return copy;
    }
}
