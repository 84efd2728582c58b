package io.keplerfs.sim.platform;

import io.keplerfs.cluster.view.release.Release;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.Disks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Says what one run contains: the configuration of the application, the kind of platform, and what happens. */
final class PlatformPlan {

    /** The time that Kubernetes and ECS grant. It is ample for the files of a run. */
    static final Duration FULL_GRACE = Duration.ofSeconds(30);

    /** What happens to the database just before a scene. */
    enum Database {
        FINE,
        DOWN,
        READ_ONLY,
        EMPTIED,
        /** The password changes, and only new instances know it. */
        CLOSED_TO_OLD,
        /** Instances with another secret start on a copy. */
        CLONED
    }

    /**
     * @param count how many instances come, go or fail at once, if the scene leaves that open
     * @param grace time from the request to stop until the kill. A short one stands for more data than a drain can move
     */
    record Step(Scene scene, int count, boolean rollsBack, Duration grace, Database database) {

        static Step of(Scene scene, int count) {
            return new Step(scene, count, false, FULL_GRACE, Database.FINE);
        }

        Step with(Database other) {
            return new Step(scene, count, rollsBack, grace, other);
        }

        @Override
        public String toString() {
            return scene + " x" + count + (rollsBack ? " with rollback" : "")
                    + (grace.equals(FULL_GRACE) ? "" : " with a grace of " + grace.toMillis() + " ms")
                    + (database == Database.FINE ? "" : " with database " + database);
        }
    }

    final long seed;
    final List<Step> steps = new ArrayList<>();
    /** False for {@code autopilot: false}, with which a stop only leaves. */
    boolean autopilot = true;
    /** Whether the application sets {@code on-shutdown: leave}, which works with temporary disks too. */
    boolean onlyLeaves;
    /** Whether the host holds the join until it has started. Otherwise it is a plain Java program. */
    boolean isSpring = true;

    int expectedNodes = 3;
    int instances = 3;
    /** Whether the application states the true kind of its disks. Otherwise it states lasting ones, and the expected nodes. */
    boolean statesDisks;

    /** Whether it states the expected nodes beside the true kind of its disks. */
    boolean statesExpectedNodes;

    /** Whether the application names a target as its backup. */
    boolean hasBackup;

    /** Whether the instances with a backup also know a target for webhooks. Nothing is sent there. */
    boolean hasReceiver;

    /** The field {@code prefix} of that target. */
    String prefix = "";

    /** What the instances announce that start from now on. */
    Release release = Release.THIS;

    /** Whether the {@link Archive} writes before each "Recreate" that restores, and compares afterwards. */
    boolean hasArchive;

    /** Whether the first instances come with a rolling deploy, each when the one before is ready. */
    boolean isIntroduced;

    /** Whether the machine of the very first instance is lost within seconds. */
    boolean losesFounder;

    /** Whether a new instance gets the disk of one that has ended. */
    boolean keepsDisks;
    /** Whether a new instance gets the address of one that has ended. Otherwise that address swallows all packets. */
    boolean keepsAddresses;
    /** Whether a deploy goes on while the last instance is still stopping. */
    boolean isHasty;
    /** The longest delay of a message and of a sync. Long ones stretch a move, so that stops and kills fall into it. */
    int latencyMillis = 1;

    /** Three Spring instances that state lasting disks and the expected nodes, but whose disks and addresses end with them. */
    PlatformPlan(long seed, Step... steps) {
        this.seed = seed;
        this.steps.addAll(List.of(steps));
    }

    static PlatformPlan draw(long seed) {
        SplittableRandom random = new SplittableRandom(~seed);
        PlatformPlan plan = new PlatformPlan(seed);
        plan.autopilot = random.nextInt(6) > 0;
        plan.isSpring = random.nextInt(3) > 0;
        plan.expectedNodes = random.nextInt(4) > 0 ? 3 : random.nextInt(1, 5);
        plan.instances = plan.expectedNodes + (random.nextInt(3) > 0 ? 0 : random.nextInt(1, 3));
        plan.keepsDisks = random.nextBoolean() || !plan.autopilot || plan.expectedNodes < World.REPLICATION;
        plan.keepsAddresses = random.nextInt(3) == 0;
        plan.isHasty = random.nextBoolean();
        plan.latencyMillis = List.of(1, 1, 5, 25).get(random.nextInt(4));
        plan.autopilot &= !(plan.autopilot && plan.isSpring && plan.keepsDisks && random.nextInt(6) == 0);
        int length = random.nextInt(1, 4);
        while (plan.steps.size() < length) {
            plan.steps.add(plan.drawStep(random));
        }
        return plan;
    }

    /** Draws a plan whose application states the kind of its disks. */
    static PlatformPlan drawWithDisks(long seed) {
        SplittableRandom random = new SplittableRandom(~seed);
        PlatformPlan plan = new PlatformPlan(seed);
        plan.statesDisks = true;
        plan.keepsDisks = random.nextBoolean();
        plan.isSpring = random.nextInt(3) > 0;
        plan.instances = random.nextInt(3) > 0 ? 3 : random.nextInt(4, 6);
        plan.isIntroduced = random.nextBoolean();
        plan.losesFounder = plan.isIntroduced && random.nextInt(4) == 0;
        plan.keepsAddresses = random.nextInt(3) == 0;
        plan.isHasty = random.nextBoolean();
        plan.latencyMillis = List.of(1, 1, 5, 25).get(random.nextInt(4));
        for (int left = random.nextInt(1, 4); left > 0; left--) {
            plan.steps.add(plan.drawStep(random));
        }
        return plan;
    }

    /** Draws a plan with a backup, in which at least one scene needs it. Most have temporary disks. */
    static PlatformPlan drawWithBackup(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        PlatformPlan plan = drawWithDisks(seed);
        plan.hasBackup = true;
        plan.hasArchive = true;
        plan.keepsDisks = random.nextInt(4) == 0;
        plan.steps.clear();
        while (plan.steps.stream().noneMatch(step -> step.scene().compareTo(Scene.RECREATE) >= 0)) {
            plan.steps.clear();
            for (int left = random.nextInt(1, 4); left > 0; left--) {
                plan.steps.add(plan.drawStep(random));
            }
        }
        plan.prefix = random.nextBoolean() ? "" : "teams/shop/";
        if (random.nextInt(3) == 0) {
            plan.steps.add(Step.of(Scene.REFUSING_TARGET, random.nextInt(1, 3)));
        }
        return plan;
    }

    /** Whether an empty cluster restores the backup without the printed statement. */
    boolean restoresByItself() {
        return hasBackup && !keepsDisks;
    }

    /** The kind of disks that the nodes assume. */
    Disks disks() {
        return statesDisks && !keepsDisks ? Disks.TEMPORARY : Disks.LASTING;
    }

    private Step drawStep(SplittableRandom random) {
        List<Scene> scenes = Stream.of(Scene.values()).filter(this::isPromised).toList();
        Scene scene = scenes.get(random.nextInt(scenes.size()));
        if (scene == Scene.SCALE_OUT && !autopilot && random.nextBoolean()) {
            // These instances find their cluster only through outdated rows.
            return Step.of(scene, expectedNodes).with(Database.CLOSED_TO_OLD);
        }
        boolean isCutOff = random.nextInt(scene == Scene.FULL_STOP ? 2 : 5) == 0;
        return new Step(
                scene,
                random.nextInt(1, 4),
                scene.isDeploy() && random.nextInt(3) == 0,
                isCutOff ? Duration.ofMillis(random.nextInt(4 << random.nextInt(11))) : FULL_GRACE,
                random.nextBoolean() ? Database.FINE : Database.values()[random.nextInt(Database.values().length)]);
    }

    /** Whether the laws say how the scene ends with this configuration. */
    private boolean isPromised(Scene scene) {
        boolean replacesDisks = autopilot && expectedNodes >= World.REPLICATION;
        return switch (scene) {
            case SCALE_OUT, FULL_STOP -> true;
            case REFUSING_TARGET -> false; // It is drawn last, so that recorded seeds keep their steps.
            case FORGOTTEN_VOLUME -> !restoresByItself();
            case TARGET_DOWN, KILL_ALL, STAGING_CLONE -> hasBackup;
            case KILLED_RESTORE, STAGING_WHILE_DOWN, CHANGED_BUCKETS -> restoresByItself();
            case RESTORED_DATABASE -> hasBackup && replacesDisks;
            case STOP_FIRST -> keepsDisks || replacesDisks;
            case CRASH_LOOP -> autopilot || isSpring;
            case START_FIRST, BLUE_GREEN, CANARY, SCALE_IN -> replacesDisks;
            case SHORT_JOB -> autopilot || isSpring;
            case LOST_MACHINE, STOPPED_REPLACEMENT -> replacesDisks;
            case LOST_MAJORITY -> expectedNodes >= World.REPLICATION && !steps.isEmpty();
            case PAUSE_ON_FULL_DISKS, LARGER_DISK, STOP_TOGETHER, SCALE_TO_ONE, RECREATE -> statesDisks;
            case STOP_BESIDE_THE_DEAD -> statesDisks && !keepsDisks;
        };
    }

    @Override
    public String toString() {
        return "seed %d: %d %s instances, %d expected, %s autopilot%s, %s disks, %s addresses%s, %d ms: %s"
                .formatted(
                        seed,
                        instances,
                        isSpring ? "Spring" : "plain",
                        expectedNodes,
                        autopilot ? "with" : "without",
                        statesDisks ? " for " + disks() + " disks" : "",
                        keepsDisks ? "kept" : "new",
                        keepsAddresses ? "kept" : "new",
                        (hasBackup ? ", backup" : "")
                                + (prefix.isEmpty() ? "" : " with a prefix")
                                + (isHasty ? ", hasty" : "")
                                + (isIntroduced ? ", introduced" : "")
                                + (losesFounder ? ", founder lost" : ""),
                        latencyMillis,
                        steps);
    }
}
