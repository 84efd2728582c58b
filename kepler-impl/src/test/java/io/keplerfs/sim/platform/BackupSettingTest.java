package io.keplerfs.sim.platform;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.platform.InstanceBackup.Settings;
import io.keplerfs.sim.platform.PlatformPlan.Step;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Proves that a cluster keeps each {@link Law} if its application names a target as its backup. */
@Tag("long")
@Tag("busy")
class BackupSettingTest {
    private static PlatformPlan temporary(Step... steps) {
        PlatformPlan plan = new PlatformPlan(1, steps);
        plan.statesDisks = true;
        plan.hasBackup = true;
        return plan;
    }

    private static PlatformPlan lasting(Step... steps) {
        PlatformPlan plan = temporary(steps);
        plan.keepsDisks = true;
        return plan;
    }

    private static <T> CompletableFuture<T> call(Instance instance, Function<Bucket, CompletableFuture<T>> call) {
        return instance.serve(cluster -> call.apply(cluster.bucket(World.BUCKET)));
    }

    private static <T> T done(PlatformRun run, Instance instance, Function<Bucket, CompletableFuture<T>> call) {
        CompletableFuture<T> answer = call(instance, call);
        assertThat(run.world.failureOf(answer)).isEmpty();
        return answer.join();
    }

    private static boolean exists(PlatformRun run, Instance instance, String key) {
        return done(run, instance, bucket -> bucket.findAsync(key)).isPresent();
    }

    private static byte[] contentOf(PlatformRun run, String key) {
        return done(run, any(run), bucket -> bucket.getAsync(key));
    }

    private static Instance any(PlatformRun run) {
        return run.platform.wanted().get(0);
    }

    private static void recreate(PlatformRun run) {
        new BackupScenes(run).recreate(run.platform.wanted());
    }

    private static List<Offsite.Request> writesSince(PlatformRun run, int requests) {
        return run.offsite().requests.stream()
                .skip(requests)
                .filter(Offsite.Request::isWrite)
                .toList();
    }

    /** Stops all instances, and then starts empty ones in the changed world. They must wait, refuse calls, and write no copy. */
    private static String reasonToWaitAfter(PlatformRun run, Runnable change) {
        BackupScenes scenes = new BackupScenes(run);
        scenes.stopAll(run.platform.wanted());
        change.run();
        int requests = run.offsite().requests.size();
        List<Instance> empty = scenes.startEmpty(3);
        run.world.pass(Duration.ofSeconds(55));
        String reason = empty.get(0).askForHealth().reason();

        assertThat(empty).noneMatch(Instance::isReady);
        assertThat(run.world.failureOf(call(empty.get(1), bucket -> bucket.putAsync("early", new byte[1]))))
                .containsInstanceOf(UnavailableException.class);
        assertThat(writesSince(run, requests))
                .allMatch(request ->
                        request.key().equals(SiteKeys.CATALOG) || request.key().startsWith(SiteKeys.LEASES));
        return reason;
    }

    /** Replaces instances that have never got ready. */
    private static void deployAgain(PlatformRun run) {
        run.platform.wanted().forEach(run.platform::stop);
        assertThat(run.world.becomesTrue(() -> run.platform.running().isEmpty(), Duration.ofSeconds(10)))
                .isTrue();
        new BackupScenes(run).replaceCluster(3);
    }

    @Test
    @Tag("seeds")
    void drawnPlansKeepTheLaws() {
        Seeds.each(Seeds.count(10), seed -> {
            PlatformRun run = PlatformRun.check(PlatformPlan.drawWithBackup(seed));
            if (Seeds.isReplay()) {
                System.out.println(run.story());
            }
        });
    }

    @Test
    @Tag("promise")
    void recreateLosesNothingAndLogsNoWarning() {
        PlatformRun.check(temporary(), run -> {
            run.judge.demandsSilence = true;
            recreate(run);

            assertThat(any(run).askForHealth().reason())
                    .doesNotContain("remembers")
                    .contains("the mirror of files to offsite is following");
        });
    }

    @Test
    void theLastStopSendsTheNewestSettingsOfABucket() {
        PlatformRun.check(temporary(), run -> {
            BackupScenes scenes = new BackupScenes(run);
            run.traffic.pause();
            // A single owner has nothing to hand over, so it stops before the next tick of its mirror.
            while (run.platform.wanted().size() > 1) {
                run.platform.stop(any(run));
                run.world.pass(Duration.ofSeconds(43));
            }
            scenes.awaitMirror();
            Instance old = any(run);
            old.await(old.serve(
                    cluster -> cluster.changeBucketAsync(World.BUCKET, now -> now.withNote("team", "billing"))));
            recreate(run);

            Instance next = any(run);
            assertThat(next.await(next.serve(cluster -> cluster.bucketInfoAsync(World.BUCKET)))
                            .settings()
                            .notes())
                    .containsEntry("team", "billing");
            run.traffic.resume();
        });
    }

    /** A restored cluster must neither refuse its former target, as cloudnative-pg 6470 reports, nor send it all again, as litestream 393. */
    @Test
    void aRestoredClusterGoesOnWithItsBackup() {
        PlatformRun.check(temporary(), run -> {
            String old = run.traffic.putOne();
            BackupScenes scenes = new BackupScenes(run);
            scenes.stopAll(run.platform.wanted());
            int requests = run.offsite().requests.size();
            scenes.replaceCluster(3);
            run.traffic.putOne();
            recreate(run);

            assertThat(writesSince(run, requests))
                    .isNotEmpty()
                    .noneMatch(request -> request.key().equals(old));
        });
    }

    @Test
    void aDeleteInTheFirstMomentAfterARestoreOutlastsTheNextStop() {
        PlatformRun.check(temporary(), run -> {
            String key = run.traffic.putOne();
            run.traffic.forget(key);
            BackupScenes scenes = new BackupScenes(run);
            scenes.stopAll(run.platform.wanted());
            Instance single = scenes.startEmpty(1).get(0);
            run.world.loop.runUntil(single::servesFiles, Duration.ofMinutes(1));

            done(run, single, bucket -> bucket.deleteAsync(key));
            run.platform.stop(single);
            run.world.becomesTrue(() -> !single.isUp(), Duration.ofMinutes(1));
            scenes.replaceCluster(3);

            assertThat(run.world.failureOf(call(any(run), bucket -> bucket.getAsync(key))))
                    .containsInstanceOf(NotFoundException.class);
        });
    }

    @ParameterizedTest
    @CsvSource({"1, false", "6, false", "3, true"})
    void anyNumberOfInstancesCanStop(int instances, boolean onlyLeaves) {
        PlatformPlan plan = temporary(Step.of(Scene.RECREATE, 1), Step.of(Scene.RECREATE, 1));
        plan.instances = instances;
        plan.onlyLeaves = onlyLeaves;

        assertThat(PlatformRun.check(plan).world.counts)
                .containsEntry("restore", 2L)
                .doesNotContainKey("kill");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aTargetThatIsDownCostsNoWriteAndDelaysNoStop(int stopsCleanlyIfTwo) {
        PlatformRun run = PlatformRun.check(temporary(Step.of(Scene.TARGET_DOWN, stopsCleanlyIfTwo)));
        assertThat(run.world.counts).containsKey("restore").doesNotContainKey("kill");
    }

    @Test
    void aRolloutDoesNotWaitForATargetThatIsDown() {
        PlatformRun.check(temporary(), run -> {
            run.offsite().isDown = true;

            new Pipeline(run, Step.of(Scene.START_FIRST, 1)).play();

            assertThat(any(run).askForHealth().reason()).contains("is retrying", "takes no connection");
            assertThat(run.world.counts).doesNotContainKey("kill");
        });
    }

    @Test
    void anotherInstanceContinuesIfTheMachineOfTheRestorerIsLost() {
        assertThat(PlatformRun.check(temporary(Step.of(Scene.KILLED_RESTORE, 1))).world.counts)
                .containsKey("lost restorer");
    }

    @ParameterizedTest
    @EnumSource(names = {"KILL_ALL", "STAGING_CLONE"})
    void temporaryDisksNeedNoCommand(Scene scene) {
        PlatformRun.check(temporary(Step.of(scene, 1)));
    }

    @ParameterizedTest
    @EnumSource(names = {"KILL_ALL", "TARGET_DOWN", "FORGOTTEN_VOLUME"})
    void lastingDisksAreAwaitedUntilThePrintedStatement(Scene scene) {
        PlatformRun run = PlatformRun.check(lasting(Step.of(scene, 1)));

        assertThat(run.offsite().fetchedFiles() > 0).isEqualTo(scene == Scene.KILL_ALL);
    }

    @Test
    void theHealthOfEachInstanceShowsTheProgress() {
        PlatformRun.check(temporary(), run -> {
            run.traffic.fill(1000);
            BackupScenes scenes = new BackupScenes(run);
            scenes.stopAll(run.platform.wanted());
            List<Instance> empty = scenes.startEmpty(3);
            run.world.loop.runUntil(() -> run.offsite().fetchedFiles() > 50, Duration.ofMinutes(1));

            assertThat(empty)
                    .allSatisfy(instance -> assertThat(instance.askForHealth().reason())
                            .containsPattern("restoring bucket files from offsite: [1-9]\\d* of \\d+ files"));
            scenes.awaitRestore();
        });
    }

    @Test
    void aClusterDoesNotGetReadyIfTheTargetDoesNotFindMostFiles() {
        PlatformRun.check(temporary(), run -> {
            run.traffic.fill(200);
            // The index gets the last files a moment after their copies.
            run.traffic.pause();
            run.world.pass(Duration.ofSeconds(10));
            String reason = reasonToWaitAfter(
                    run,
                    () -> run.offsite().requests.stream()
                            .filter(Offsite.Request::isOfFile)
                            .forEach(request -> run.offsite().hidden.add(request.key())));
            assertThat(reason).contains("files are not restored", "the target no longer has it");

            run.offsite().hidden.clear();
            new BackupScenes(run).awaitRestore();
        });
    }

    @Test
    void aClusterDoesNotGetReadyIfMostFilesFail() {
        PlatformRun.check(temporary(), run -> {
            run.traffic.fill(200);
            String reason = reasonToWaitAfter(
                    run,
                    () -> run.offsite()
                            .requests
                            .forEach(request -> run.offsite().unreadable.add(request.key())));
            assertThat(reason).contains("files are not restored", "the copy is archived");

            run.offsite().unreadable.clear();
            new BackupScenes(run).awaitRestore();
        });
    }

    @ParameterizedTest
    @CsvSource({"true, takes no connection", "false, does not know the access key"})
    void anEmptyClusterWaitsUntilItCanReadItsTarget(boolean isDown, String cause) {
        PlatformRun.check(temporary(), run -> {
            String reason = reasonToWaitAfter(run, () -> {
                run.offsite().isDown = isDown;
                run.offsite().refusesKey = !isDown;
            });
            assertThat(reason).contains("bucket 'files' of target 'offsite'", cause);

            run.offsite().isDown = false;
            run.offsite().refusesKey = false;
            new BackupScenes(run).awaitRestore();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aWrongBucketAtTheTargetGivesNoEmptyStore(boolean isEmpty) {
        PlatformRun.check(temporary(), run -> {
            if (!isEmpty) {
                run.offsite().ask(target -> target.bucket(Offsite.OTHER_BUCKET).put("invoice.pdf", new byte[1]));
            }
            String reason = reasonToWaitAfter(
                    run,
                    () -> run.platform.backup =
                            new Settings(Optional.of(Offsite.OTHER_BUCKET), false, List.of("production")));
            assertThat(reason)
                    .contains(
                            isEmpty
                                    ? "has no backup of files, although discovery remembers"
                                    : "has the object 'invoice.pdf'");

            run.platform.backup = Settings.PRODUCTION;
            deployAgain(run);
        });
    }

    @Test
    void aWrongKeyShowsInTheHealthOfARunningClusterWithinAMinute() {
        PlatformRun.check(temporary(), run -> {
            run.offsite().refusesKey = true;
            run.world.pass(Duration.ofSeconds(59));

            assertThat(any(run).askForHealth().reason()).contains("does not know the access key");
            assertThat(run.platform.wanted()).allMatch(Instance::isReady);
        });
    }

    @Test
    void theClaimFollowsARotationOfTheSecret() {
        PlatformRun.check(temporary(), run -> {
            for (Settings next : List.of(
                    Settings.PRODUCTION.withSecrets("production", "new"), Settings.PRODUCTION.withSecrets("new"))) {
                run.platform.backup = next;
                new Pipeline(run, Step.of(Scene.START_FIRST, 1)).play();
            }

            assertThat(reasonToWaitAfter(run, () -> run.platform.backup = Settings.PRODUCTION))
                    .contains("do not prove to be its own");

            run.platform.backup = Settings.PRODUCTION.withSecrets("new");
            deployAgain(run);
        });
    }

    @Test
    void aClusterWithFilesKeepsRunningBesideAForeignBackup() {
        PlatformRun.check(temporary(), run -> {
            // Its writes would fail, because no backup takes them.
            run.traffic.pause();
            run.platform.backupOfStaging = new Settings(Optional.of(Offsite.OTHER_BUCKET), false, List.of("staging"));
            try (SeedDatabase database = new SeedDatabase(run.world)) {
                Instance staging = run.platform.startStranger(database);
                run.world.becomesTrue(staging::isReady, Duration.ofMinutes(1));
                run.world.pass(Duration.ofSeconds(10));
                run.platform.kill(staging);
            }
            run.platform.backup = new Settings(Optional.of(Offsite.OTHER_BUCKET), false, List.of("production"));
            new Pipeline(run, Step.of(Scene.START_FIRST, 1)).play();
            int requests = run.offsite().requests.size();
            run.world.pass(Duration.ofSeconds(59));

            assertThat(any(run).askForHealth().reason()).contains("is stopped", "holds the backup of the cluster");
            assertThat(writesSince(run, requests)).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void stagingIsFilledFromTheBackupOfProductionAndNeverAdoptsIt(boolean hasOwnBackup) {
        PlatformRun.check(temporary(), run -> {
            String key = run.traffic.putOne();
            run.world.pass(Duration.ofSeconds(15));
            run.platform.backupOfStaging = new Settings(
                    Optional.of(Offsite.OTHER_BUCKET).filter(any -> hasOwnBackup), true, List.of("staging"));
            try (SeedDatabase copy = run.platform.database.copy()) {
                copy.age(Duration.ofHours(5));
                for (int start = 1; start <= 2; start++) {
                    Instance staging = run.platform.startStranger(copy);
                    assertThat(run.world.becomesTrue(staging::isReady, Duration.ofMinutes(2)))
                            .as(staging::describe)
                            .isTrue();

                    assertThat(exists(run, staging, key)).isTrue();
                    assertThat(exists(run, staging, "of-staging")).isEqualTo(hasOwnBackup && start == 2);
                    done(run, staging, bucket -> bucket.putAsync("of-staging", new byte[1]));
                    run.platform.stop(staging);
                    run.world.becomesTrue(() -> !staging.isUp(), Duration.ofMinutes(1));
                }
            }

            assertThat(run.offsite()
                            .<Boolean>ask(target -> target.bucket(World.BUCKET).exists("of-staging")))
                    .isFalse();
            recreate(run);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void restoreFromFillsInWhatTheFirstPassToTheOwnBackupHasNotSent(boolean isOwnCopyReadable) {
        PlatformRun.check(temporary(), run -> {
            List<String> keys = Stream.generate(run.traffic::putOne).limit(60).toList();
            run.traffic.pause();
            run.world.pass(Duration.ofSeconds(15));
            run.platform.backupOfStaging = new Settings(Optional.of(Offsite.OTHER_BUCKET), true, List.of("staging"));
            try (SeedDatabase copy = run.platform.database.copy()) {
                copy.age(Duration.ofHours(5));
                String changed = keys.get(0);
                run.offsite().unwritable.addAll(List.of(changed, keys.get(59)));
                Instance first = run.platform.startStranger(copy);
                run.world.becomesTrue(first::servesFiles, Duration.ofMinutes(2));
                // Any other write would wait for the first pass.
                PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);
                done(run, first, bucket -> bucket.putAsync(changed, new byte[3], fast));
                run.offsite().unwritable.remove(changed);
                run.world.pass(Duration.ofSeconds(20));
                run.platform.kill(first);
                run.offsite().unwritable.clear();
                Optional<Long> saved = run.offsite()
                        .ask(target -> target.bucket(Offsite.OTHER_BUCKET).find(changed))
                        .map(FileInfo::sizeBytes);
                assertThat(saved).contains(3L);

                copy.age(Duration.ofHours(5));
                if (!isOwnCopyReadable) {
                    run.offsite().hiddenInOtherBucket.add(changed);
                }
                Instance second = run.platform.startStranger(copy);
                if (!isOwnCopyReadable) {
                    run.world.pass(Duration.ofMinutes(3));
                    assertThat(second.isReady()).isFalse();
                    assertThat(second.askForHealth().reason()).contains("1 file is not restored (" + changed + ")");
                    run.offsite().hiddenInOtherBucket.clear();
                }
                assertThat(run.world.becomesTrue(second::isReady, Duration.ofMinutes(3)))
                        .as(second::describe)
                        .isTrue();

                assertThat(keys).allMatch(key -> exists(run, second, key));
                assertThat(BackupSettingTest.<byte[]>done(run, second, bucket -> bucket.getAsync(changed)))
                        .hasSize(3);
                assertThat(run.world.becomesTrue(
                                () -> second.askForHealth().reason().contains("is following with a lag"),
                                Duration.ofMinutes(1)))
                        .as(second::describe)
                        .isTrue();
                run.platform.stop(second);
                run.world.becomesTrue(() -> !second.isUp(), Duration.ofMinutes(1));
            }
        });
    }

    @Test
    void newInstancesRestoreNothingWhileTheyAreCutOffFromTheirCluster() {
        PlatformRun.check(temporary(), run -> {
            List<Instance> old = run.platform.wanted();
            List<Instance> added = Stream.generate(run.platform::start).limit(2).toList();
            for (Instance one : old) {
                for (Instance other : added) {
                    run.world.network().cut(one.machine(), other.machine());
                    run.world.network().cut(other.machine(), one.machine());
                }
            }
            run.world.pass(Duration.ofMinutes(4));

            assertThat(added.get(0).askForHealth().reason()).contains("holds the lease of the backup");
            assertThat(run.offsite().fetchedFiles()).isZero();
            run.world.network().heal();
        });
    }

    @Test
    void aClusterWithoutDatabaseAndNetworkKeepsItsBackup() {
        PlatformRun.check(temporary(), run -> {
            List<Instance> old = run.platform.wanted();
            run.traffic.pause();
            run.platform.database.changePassword();
            run.world.pass(Duration.ofSeconds(150));
            Instance added = run.platform.start();
            for (Instance one : old) {
                run.world.network().cut(one.machine(), added.machine());
                run.world.network().cut(added.machine(), one.machine());
            }
            run.world.pass(Duration.ofMinutes(4));

            assertThat(added.askForHealth().reason()).contains("holds the lease of the backup");
            assertThat(run.offsite().fetchedFiles()).isZero();

            run.platform.database.mend();
            run.world.network().heal();
            run.judge.awaitRest();
            done(run, old.get(0), bucket -> bucket.putAsync("late", new byte[1]));
            run.world.pass(Duration.ofMinutes(1));
            assertThat(run.offsite()
                            .<Boolean>ask(target -> target.bucket(World.BUCKET).exists("late")))
                    .isTrue();
        });
    }

    @Test
    void aJobThatOutlivesItsClusterNeitherMissesFilesNorPreventsTheRestore() {
        PlatformRun.check(temporary(), run -> {
            String key = run.traffic.putOne();
            Instance job = run.platform.startJob();
            run.world.loop.runUntil(job::servesFiles, Duration.ofMinutes(1));
            BackupScenes scenes = new BackupScenes(run);
            scenes.stopAll(run.platform.wanted());
            run.world.pass(Duration.ofSeconds(20));
            scenes.startEmpty(3);

            Optional<Throwable> failure = Optional.empty();
            for (int i = 0; i < 200; i++) {
                run.world.failureOf(call(job, bucket -> bucket.putAsync("of-job", new byte[1])));
                failure = run.world.failureOf(call(job, bucket -> bucket.getAsync(key)));
                failure.ifPresent(refusal -> assertThat(refusal).isInstanceOf(UnavailableException.class));
                run.world.pass(Duration.ofMillis(200));
            }

            assertThat(failure).isEmpty();
            scenes.awaitRestore();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewInstanceThatOutlivesAllOwnersRestoresTheBackup(boolean restarts) {
        PlatformRun.check(temporary(), run -> {
            String key = run.traffic.putOne();
            run.traffic.pause();
            run.world.pass(Duration.ofSeconds(40));
            List<Instance> owners = run.platform.wanted();
            Instance late = run.platform.start();
            run.world.loop.runUntil(late::servesFiles, Duration.ofMinutes(1));
            run.judge.beginOutage();
            owners.forEach(run.platform::loseMachine);
            run.judge.forgetCluster();
            if (restarts) {
                run.world.loop.runUntil(() -> late.ownership() == null, Duration.ofMinutes(2));
                run.world.pass(Duration.ofSeconds(1));
                run.platform.kill(late);
                run.platform.start(late, true);
            }

            run.world.pass(Duration.ofMinutes(4));

            assertThat(exists(run, any(run), key)).isTrue();
            new BackupScenes(run).awaitRestore();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void oldDisksThatReturnAfterARestoreNeitherServeNorMerge(int returning) {
        PlatformRun.check(lasting(), run -> {
            BackupScenes scenes = new BackupScenes(run);
            List<Instance> old = run.platform.wanted();
            run.traffic.pause();
            done(run, old.get(0), bucket -> bucket.putAsync("changed", "first".getBytes(UTF_8)));
            run.world.pass(Duration.ofSeconds(20));
            run.offsite().isDown = true;
            done(run, old.get(0), bucket -> bucket.putAsync("changed", "second".getBytes(UTF_8)));
            done(run, old.get(0), bucket -> bucket.putAsync("only-old", new byte[1]));
            run.judge.beginOutage();
            old.forEach(run.platform::kill);
            run.offsite().isDown = false;
            scenes.followAdvice(scenes.startEmpty(3).get(0));
            scenes.awaitRestore();
            run.traffic.pause();
            done(run, any(run), bucket -> bucket.putAsync("only-new", new byte[1]));

            run.judge.expectSecondCluster();
            List<Instance> outdated = old.stream()
                    .limit(returning)
                    .map(disk -> run.platform.start(disk, true))
                    .toList();
            run.world.pass(Duration.ofSeconds(100));

            for (Instance instance : outdated) {
                assertThat(instance.askForHealth().reason())
                        .contains("has restored and adopted the backup of this one");
                assertThat(run.world.failureOf(call(instance, bucket -> bucket.getAsync("changed"))))
                        .containsInstanceOf(UnavailableException.class);
            }
            assertThat(any(run).askForHealth().reason()).doesNotContain("merge", "remembers");
            assertThat(exists(run, any(run), "only-old")).isFalse();
            assertThat(exists(run, any(run), "only-new")).isTrue();
            assertThat(contentOf(run, "changed")).asString(UTF_8).isEqualTo("first");
            outdated.forEach(run.platform::loseMachine);
        });
    }
}
