package io.keplerfs.sim.platform;

import com.google.common.base.Throwables;
import io.keplerfs.sim.platform.PlatformPlan.Database;
import io.keplerfs.sim.platform.PlatformPlan.Step;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs one {@link PlatformPlan} in a {@link World}. The first violation ends the run. */
final class PlatformRun {

    /** Every member writes its rows again within this time. */
    private static final Duration ROWS_RETURN_WITHIN = Duration.ofSeconds(35);

    final PlatformPlan plan;
    final World world;
    final Platform platform;
    final Traffic traffic;
    final Judge judge;
    final Archive archive;

    private @Nullable Offsite offsite;

    PlatformRun(PlatformPlan plan) {
        this.plan = plan;
        world = new World(plan.seed);
        platform = new Platform(this);
        traffic = new Traffic(this);
        judge = new Judge(this);
        archive = new Archive(this);
    }

    /** The target of the backup. The first call lets time pass. */
    Offsite offsite() {
        offsite = Objects.requireNonNullElseGet(offsite, () -> new Offsite(world));
        return offsite;
    }

    /** Returns the first violation, or an empty list. */
    List<String> run() {
        return run(() -> {});
    }

    /** @param script runs after the steps of the plan, and before the last checks */
    List<String> run(Runnable script) {
        return runAlone(() -> play(script));
    }

    /** @param script takes the place of the plan, so it finds no instance and no traffic */
    List<String> runAlone(Runnable script) {
        RunLog log = RunLog.open(world, judge::warned);
        try (log;
                platform.database;
                world.threads) {
            script.run();
        } catch (AssertionError | RuntimeException failure) {
            if (world.violations.isEmpty()) {
                world.violation("the run has failed: " + Throwables.getStackTraceAsString(failure));
            }
        }
        return world.violations.stream().limit(1).toList();
    }

    /** Fails with the plan and its story if the run has a violation. */
    static PlatformRun check(PlatformPlan plan, Consumer<PlatformRun> script) {
        PlatformRun run = new PlatformRun(plan);
        List<String> violations = run.run(() -> script.accept(run));
        if (!violations.isEmpty()) {
            throw new AssertionError(violations.get(0) + "\n" + run.story());
        }
        return run;
    }

    static PlatformRun check(PlatformPlan plan) {
        return check(plan, run -> {});
    }

    String story() {
        return plan + "\n" + String.join("\n", world.story) + "\n";
    }

    private void play(Runnable script) {
        if (plan.hasBackup) {
            offsite = new Offsite(world);
            offsite.prefix = plan.prefix;
        }
        if (plan.isIntroduced) {
            introduce();
        } else {
            for (int i = 0; i < plan.instances; i++) {
                platform.start();
                world.pass(world.upTo(2_000));
            }
            judge.awaitRest();
            traffic.begin();
        }
        for (Step step : plan.steps) {
            if (!take(step)) {
                world.pass(Duration.ZERO);
                return;
            }
        }
        script.run();
        traffic.pause();
        judge.require(() -> platform.running().equals(platform.wanted()), Duration.ofMinutes(1), "a stop does not end");
        judge.awaitRest();
        traffic.check();
        if (!plan.prefix.isEmpty()) {
            new BackupScenes(this).requireOnlyPrefix();
        }
        world.pass(Duration.ZERO);
    }

    /** The former release has no node, so the first instance is alone until it is ready. Users store files from then on. */
    private void introduce() {
        judge.law = Law.INTRODUCTION;
        if (plan.losesFounder) {
            Instance founder = platform.start();
            world.pass(world.upTo(6_000));
            platform.loseMachine(founder);
            judge.forgetCluster();
        }
        judge.demandsSilence = !plan.losesFounder;
        for (int i = 0; i < plan.instances; i++) {
            // A founder that has claimed the backup may have had files, so its successor waits for its lease.
            Duration limit = Duration.ofMinutes(plan.hasBackup && plan.losesFounder && i == 0 ? 4 : 1);
            judge.require(platform.start()::isReady, limit, "an instance does not get ready");
            if (i == 0) {
                traffic.begin();
            }
        }
        judge.awaitRest();
    }

    /** Returns false if the step has destroyed files, as the limit allows. */
    private boolean take(Step step) {
        if (step.database() != Database.FINE
                || step.scene() == Scene.FORGOTTEN_VOLUME
                || step.scene().compareTo(Scene.RECREATE) >= 0) {
            world.pass(ROWS_RETURN_WITHIN);
        }
        judge.law = step.scene().law;
        judge.isEveryDiskReturning = step.scene() == Scene.FULL_STOP
                || step.scene() == Scene.FORGOTTEN_VOLUME
                || ((step.scene() == Scene.RECREATE || step.scene() == Scene.TARGET_DOWN) && plan.keepsDisks);
        judge.demandsSilence = step.database() == Database.FINE && !step.scene().isAccident();
        disturbDatabase(step);
        world.note(step.scene().name(), "begins: " + step);
        platform.grace = step.grace();
        new Pipeline(this, step).play();
        platform.grace = PlatformPlan.FULL_GRACE;
        awaitDatabase();
        platform.database.mend();
        world.becomesTrue(() -> !judge.isTableBlank, ROWS_RETURN_WITHIN);
        boolean goesOn = !(judge.hasSeenKills() || judge.isInOutage()) || judge.awaitRest() || recover();
        judge.endOutage();
        return goesOn;
    }

    /** Beyond the limit, only the return of the killed instances with their disks can help. */
    private boolean recover() {
        world.note("beyond the limit", "");
        judge.checkLossIsReported();
        List<Instance> disks =
                platform.freeDisks().stream().filter(judge::wasKilled).toList();
        if (disks.isEmpty()) {
            return false;
        }
        judge.law = Law.RETURN;
        // A rollout that has ended here may not yet have started the members that were stopped cleanly.
        platform.freeDisks().stream()
                .filter(disk -> disks.contains(disk) || (plan.keepsDisks && judge.isMember(disk)))
                .forEach(disk -> platform.start(disk, true));
        world.pass(Duration.ofSeconds(15));
        return judge.awaitRest();
    }

    private void disturbDatabase(Step step) {
        SeedDatabase database = platform.database;
        world.note("database " + step.database(), "");
        switch (step.database()) {
            case FINE -> {}
            case DOWN, READ_ONLY -> {
                database.isDown = step.database() == Database.DOWN;
                database.isReadOnly = !database.isDown;
                outdateRows();
                world.loop.after(world.upTo(60_000), () -> {
                    world.note("database returns", "");
                    database.mend();
                });
            }
            case CLOSED_TO_OLD -> {
                database.changePassword();
                outdateRows();
            }
            case EMPTIED -> {
                database.empty();
                judge.isTableBlank = true;
                world.loop.after(ROWS_RETURN_WITHIN, () -> judge.isTableBlank = false);
                world.pass(step.scene().isAccident() || step.rollsBack() ? ROWS_RETURN_WITHIN : world.upTo(30_000));
            }
            case CLONED -> runStaging();
        }
    }

    private void outdateRows() {
        platform.database.age(world.anyOf(List.of(Duration.ZERO, Duration.ofMinutes(5), Duration.ofDays(3))));
    }

    private void runStaging() {
        try (SeedDatabase copy = platform.database.copy()) {
            copy.age(world.anyOf(List.of(Duration.ZERO, Duration.ofHours(5))));
            List<Instance> staging = Stream.generate(() -> platform.startStranger(copy))
                    .limit(plan.expectedNodes)
                    .toList();
            world.pass(Duration.ofSeconds(15));
            staging.forEach(judge::checkStranger);
            staging.forEach(platform::stop);
            world.becomesTrue(() -> staging.stream().noneMatch(Instance::isUp), Duration.ofMinutes(1));
        }
    }

    boolean isDatabaseUsable() {
        return !platform.database.isDown && !platform.database.isReadOnly;
    }

    void awaitDatabase() {
        world.becomesTrue(this::isDatabaseUsable, Duration.ofMinutes(5));
    }
}
