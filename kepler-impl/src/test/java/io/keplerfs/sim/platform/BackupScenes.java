package io.keplerfs.sim.platform;

import com.google.common.collect.Streams;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.cluster.view.View;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Plays the scenes in which the backup matters, and checks its laws. It lets time pass, and gives no order but the printed statement. */
final class BackupScenes {
    /** A kill may lose the writes of this time that do not wait for the backup. The lease of a dead sender takes 11 s of it. */
    private static final Duration LAG = Duration.ofSeconds(15);

    /** The three minutes of the lease, less the minute between two renewals and the pause of a member. */
    private static final Duration PREDECESSOR_MAY_RUN = Duration.ofSeconds(100);

    /** The lease of the dead takes three minutes, and an outage of the database may add two more. */
    private static final Duration RESTORED_WITHIN = Duration.ofMinutes(5);

    private final PlatformRun run;
    private final World world;
    private final Platform platform;
    private final Judge judge;
    private final Offsite offsite;

    BackupScenes(PlatformRun run) {
        this.run = run;
        world = run.world;
        platform = run.platform;
        judge = run.judge;
        offsite = run.offsite();
    }

    /** Waits until the health of an instance says that the mirror keeps up. */
    void awaitMirror() {
        judge.require(
                () -> platform.wanted()
                        .get(0)
                        .askForHealth()
                        .reason()
                        .matches(".*to offsite is following with a lag of \\d s.*"),
                Duration.ofMinutes(3),
                "the mirror does not follow");
    }

    /** The strategy "Recreate", or a scale to zero and back. */
    void recreate(List<Instance> old) {
        Optional<StoreImage> before = run.plan.hasArchive ? run.archive.change(20) : Optional.empty();
        stopAll(old);
        replaceCluster(old.size());
        before.ifPresent(run.archive::requireSameAs);
    }

    /** The signals arrive together, or each when the instance before has ended. */
    void stopAll(List<Instance> old) {
        awaitMirror();
        judge.law = Law.SAVED_WRITES;
        long beganNanos = world.loop.nowNanos();
        judge.beginOutage();
        long apartMillis = world.anyOf(List.of(1, 1, 100, 3_000, 40_000));
        for (Instance instance : old) {
            platform.stop(instance);
            world.becomesTrue(() -> !instance.isUp(), world.upTo(apartMillis));
        }
        world.becomesTrue(() -> platform.running().isEmpty(), PlatformPlan.FULL_GRACE.plusSeconds(1));
        run.traffic.excuseWritesSince(beganNanos - LAG.toNanos());
    }

    /** The target fails, the users go on writing, and then all instances are stopped or lost. The target returns later. */
    void recreateWithoutTarget(List<Instance> old, boolean stopsCleanly) {
        awaitMirror();
        judge.law = Law.SAVED_WRITES;
        judge.beginOutage();
        old.forEach(run.traffic::burst);
        world.pass(world.upTo(300));
        long downNanos = world.loop.nowNanos();
        setDown(true);
        old.forEach(run.traffic::burst);
        world.pass(world.upTo(20_000));

        old.forEach(stopsCleanly ? platform::stop : platform::loseMachine);
        world.becomesTrue(() -> platform.running().isEmpty(), PlatformPlan.FULL_GRACE.plusSeconds(1));
        run.traffic.excuseWritesSince(downNanos - LAG.toNanos());
        world.loop.after(world.upTo(60_000), () -> setDown(false));
        replaceCluster(old.size());
    }

    /** Lasting disks come back while the target is down. */
    void restartWithoutTarget(Runnable restart) {
        setDown(true);
        restart.run();
        judge.law = Law.BACKUP;
        if (!judge.hasSeenKills()) {
            judge.require(this::areReady, Duration.ofMinutes(4), "a target that is down delays the start");
            judge.require(
                    () -> platform.wanted().get(0).askForHealth().reason().contains("takes no connection"),
                    Duration.ofMinutes(1),
                    "health does not say that the target is down");
        }
        setDown(false);
    }

    /** The rollout of a new instance must stand until the refusal ends. */
    void startWhileRefused(boolean isOfKey) {
        awaitMirror();
        judge.beginOutage();
        setRefusal(isOfKey, true);
        Instance added = platform.start(null, true);
        world.pass(Duration.ofSeconds(40).plus(world.upTo(120_000)));
        String reason = added.askForHealth().reason();
        if (added.isReady() || !reason.contains(isOfKey ? "does not know the access key" : "keeps no versions")) {
            judge.broken("while the target refuses the backup, " + added.describe());
        }
        setRefusal(isOfKey, false);
        judge.require(added::isReady, Duration.ofMinutes(2), "the refusal has ended, and an instance stays unready");
        awaitMirror();
    }

    private void setRefusal(boolean isOfKey, boolean refuses) {
        world.note(refuses ? "target refuses" : "target accepts", "");
        offsite.refusesKey = isOfKey && refuses;
        Versioning versioning = !isOfKey && refuses ? Versioning.SUSPENDED : Versioning.ON;
        offsite.ask(target -> target.changeBucket(World.BUCKET, now -> now.withVersioning(versioning)));
    }

    /** The rest of a shared bucket belongs to others. */
    void requireOnlyPrefix() {
        Optional<String> outside = offsite.ask(
                target -> Streams.stream(target.bucket(World.BUCKET).versions().list(""))
                        .map(version -> version.file().key())
                        .filter(key -> !key.startsWith(offsite.prefix))
                        .findAny());
        outside.ifPresent(key -> judge.broken(Law.OWN_BACKUP, "the backup has written outside its prefix: " + key));
    }

    private void setDown(boolean isDown) {
        world.note(isDown ? "target down" : "target returns", "");
        offsite.isDown = isDown;
    }

    /** All machines vanish at once. */
    void killAll(List<Instance> old) {
        loseAll(old);
        long fetched = offsite.fetchedFiles();
        List<Instance> empty = startEmpty(old.size());
        judge.law = Law.PREDECESSOR;
        if (run.plan.keepsDisks) {
            followAdvice(empty.get(0));
        }
        world.pass(PREDECESSOR_MAY_RUN.minusNanos(world.loop.nowNanos() - judge.lastKillNanos()));
        if (offsite.fetchedFiles() > fetched) {
            judge.broken("the restore has begun while the former cluster may still run");
        }
        judge.law = run.plan.restoresByItself() ? Law.SAVED_WRITES : Law.RESTORE;
        awaitRestore();
    }

    void loseAll(List<Instance> old) {
        awaitMirror();
        judge.beginOutage();
        old.forEach(run.traffic::burst);
        world.pass(world.upTo(300));
        old.forEach(platform::loseMachine);
        run.traffic.excuseWritesSince(world.loop.nowNanos() - LAG.toNanos());
    }

    /** Instances with lasting disks wait for these, until somebody runs the statement that their health prints. */
    void followAdvice(Instance empty) {
        run.awaitDatabase();
        world.pass(Duration.ofSeconds(20));
        String reason = empty.askForHealth().reason();
        if (reason.contains("DELETE FROM")) {
            platform.database.follow(reason);
        }
    }

    /** The restoring process is killed halfway. Its machine is lost too, if the others do not depend on its disk (L76). */
    void killRestorer(List<Instance> old) {
        stopAll(old);
        long fetched = offsite.fetchedFiles();
        startEmpty(old.size());
        judge.law = Law.RESTORE;
        int files = world.random.nextInt(1, 6);
        world.loop.runUntil(() -> offsite.fetchedFiles() >= fetched + files, RESTORED_WITHIN);
        Instance restorer = offsite.requests.get(offsite.requests.size() - 1).sender();
        world.count("killed restorer");
        View view = restorer.lastOwnership().orElseThrow().current();
        if (view.owners().size() >= World.REPLICATION
                && view.member(restorer.id())
                        .filter(member -> member.joinedEpoch() == View.FIRST_EPOCH)
                        .isEmpty()) {
            world.count("lost restorer");
            platform.loseMachine(restorer);
            platform.start(null, true);
        } else {
            platform.kill(restorer);
            world.pass(world.upTo(10_000));
            platform.start(restorer, true);
        }
        awaitRestore();
    }

    /** Staging starts with a copy of the database and the same target, and with its own secret. */
    void cloneBeside() {
        awaitMirror();
        try (SeedDatabase copy = platform.database.copy()) {
            copy.empty();
            List<Instance> staging =
                    Stream.generate(() -> platform.startStranger(copy)).limit(2).toList();
            world.pass(Duration.ofSeconds(30));
            for (Instance stranger : staging) {
                String reason = stranger.askForHealth().reason();
                if (stranger.isReady() || !reason.contains("kepler.restore-from")) {
                    judge.broken(Law.OWN_BACKUP, "beside the backup of production, staging says: " + reason);
                }
            }
            staging.forEach(platform::stop);
            world.becomesTrue(() -> staging.stream().noneMatch(Instance::isUp), Duration.ofMinutes(1));
        }
        if (offsite.requests.stream()
                .anyMatch(request -> request.isWrite() && !platform.instances.contains(request.sender()))) {
            judge.broken(Law.OWN_BACKUP, "staging has written to the backup of production");
        }
        awaitMirror();
    }

    void replaceCluster(int instances) {
        startEmpty(instances);
        awaitRestore();
    }

    /** Users call the new instances before they are ready, and must see each file or get a refusal. */
    List<Instance> startEmpty(int instances) {
        run.traffic.pause();
        judge.forgetCluster();
        platform.freeDisks().forEach(platform::discardDisk);
        return Stream.generate(() -> {
                    world.pass(world.upTo(1_000));
                    Instance instance = platform.start(null, true);
                    run.traffic.readUntilReady(instance);
                    return instance;
                })
                .limit(instances)
                .toList();
    }

    void awaitRestore() {
        BooleanSupplier isOver = () -> areReady() || judge.isBeyondLimit();
        judge.require(isOver, RESTORED_WITHIN, "the empty cluster does not get ready");
        world.count("restore");
        run.traffic.check();
        awaitMirror();
        run.traffic.resume();
    }

    private boolean areReady() {
        return platform.wanted().stream().allMatch(Instance::isReady);
    }
}
