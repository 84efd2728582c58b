package io.keplerfs.sim.platform;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ImmutableList;
import com.google.common.util.concurrent.MoreExecutors;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.Versions;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.backup.Sites;
import io.keplerfs.backup.mirror.KeplerSite;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.VersionList;
import io.keplerfs.backup.site.VersionStamp;
import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Patience;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.cluster.view.View;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.inner.BlockingSteps;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.MoveProtocol;
import io.keplerfs.restore.StateDate;
import io.keplerfs.sim.platform.PlatformPlan.Step;
import io.keplerfs.sim.whole.SimFollowers;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Plays rare cases of a backup: late requests, lost objects, and members whose settings differ. */
@Tag("long")
@Tag("busy")
class BackupGapsTest {
    private static final PutOptions HASTY = PutOptions.defaults().withTimeout(Duration.ofSeconds(3));

    private static PlatformPlan withBackup(boolean keepsDisks) {
        PlatformPlan plan = new PlatformPlan(1);
        plan.statesDisks = true;
        plan.keepsDisks = keepsDisks;
        plan.hasBackup = true;
        return plan;
    }

    private static void play(PlatformPlan plan, Consumer<PlatformRun> script) {
        PlatformRun.check(plan, run -> {
            run.traffic.pause();
            script.accept(run);
        });
    }

    private static Instance any(PlatformRun run) {
        return run.platform.wanted().get(0);
    }

    private static Optional<Throwable> failureOf(
            PlatformRun run, Instance instance, Function<Bucket, CompletableFuture<?>> call) {
        return run.world.failureOf(instance.serve(cluster -> call.apply(cluster.bucket(World.BUCKET))));
    }

    private static void done(PlatformRun run, Function<Bucket, CompletableFuture<?>> call) {
        assertThat(failureOf(run, any(run), call)).isEmpty();
    }

    private static boolean hasCopy(PlatformRun run, String key) {
        return run.offsite().ask(target -> target.bucket(World.BUCKET).exists(key));
    }

    private static void loseAll(PlatformRun run) {
        run.judge.beginOutage();
        run.platform.wanted().forEach(run.platform::loseMachine);
        run.traffic.excuseWritesSince(0);
    }

    /** Starts an instance whose settings name lasting disks. */
    private static Instance startWithOtherSettings(PlatformRun run, boolean hasBackup, Supplier<Instance> start) {
        boolean keepsDisks = run.plan.keepsDisks;
        run.plan.hasBackup = hasBackup;
        run.plan.keepsDisks = true;
        Instance started = start.get();
        run.plan.hasBackup = true;
        run.plan.keepsDisks = keepsDisks;
        run.world.loop.runUntil(started::hasNode, Duration.ofMinutes(1));
        return started;
    }

    @Test
    void aRefusedWriteHoldsUpNeitherARolloutNorTheRestoreAfterIt() {
        play(withBackup(false), run -> {
            done(run, bucket -> bucket.putAsync("replaced", new byte[1]));
            run.offsite().refused.add("replaced");
            assertThat(failureOf(run, any(run), bucket -> bucket.putAsync("replaced", new byte[2])))
                    .containsInstanceOf(IndeterminateException.class);
            run.world.pass(Duration.ofSeconds(10));

            new Pipeline(run, Step.of(Scene.START_FIRST, 1)).play();
            CatalogScenes scenes = new CatalogScenes(run);
            scenes.ask(cluster -> cluster.admin().mirrors().resume(World.BUCKET, "offsite"));
            run.world.pass(Duration.ofSeconds(10));
            loseAll(run);
            new BackupScenes(run).replaceCluster(3);

            byte[] restored = scenes.ask(cluster -> cluster.bucket(World.BUCKET).get("replaced"));
            assertThat(restored).hasSize(1);
        });
    }

    @Test
    void aRetryFromBeforeARestoreDoesNotRunAgain() {
        play(withBackup(false), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            done(run, bucket -> bucket.putAsync("state", new byte[1]));
            VersionId first = scenes.ask(cluster ->
                    cluster.bucket(World.BUCKET).find("state").orElseThrow().version());
            done(run, bucket -> bucket.putAsync("state", new byte[2]));
            loseAll(run);
            new BackupScenes(run).replaceCluster(3);

            PutOptions retry = PutOptions.defaults().retryOf(first);
            for (int deploy = 0; deploy < 2; deploy++) {
                for (Instance instance : run.platform.wanted()) {
                    assertThat(failureOf(run, instance, bucket -> bucket.putAsync("state", new byte[1], retry)))
                            .containsInstanceOf(IndeterminateException.class);
                }
                new Pipeline(run, Step.of(Scene.START_FIRST, 1)).play();
            }

            byte[] state = scenes.ask(cluster -> cluster.bucket(World.BUCKET).get("state"));
            assertThat(state).hasSize(2);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFileThatAnOperatorRestoresWaitsForTheBackupUnlessItsMirrorIsPaused(boolean isPaused) {
        play(withBackup(false), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            VersionId recent = scenes.ask(cluster ->
                    cluster.bucket(World.BUCKET).put("recent", new byte[1]).version());
            PutOptions restored = PutOptions.defaults()
                    .withVersion(StateDate.idOfRestored(
                            World.BUCKET,
                            "undone",
                            Instant.EPOCH,
                            recent.notBeforeMillis().orElseThrow(),
                            true));
            if (isPaused) {
                scenes.ask(cluster -> cluster.admin().mirrors().pause(World.BUCKET, "offsite"));
                run.world.pass(Duration.ofSeconds(5));
            }

            done(
                    run,
                    bucket -> bucket.putAsync("undone", new byte[1], restored)
                            .thenRun(() -> run.offsite().isDown = true));

            assertThat(hasCopy(run, "undone")).isEqualTo(!isPaused);
            run.offsite().isDown = false;
            scenes.ask(cluster -> cluster.admin().mirrors().resume(World.BUCKET, "offsite"));
        });
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "true, true"})
    void aRestoreCompletesAMoveWhoseTargetHasReachedTheBackup(boolean isTargetLate, boolean needsTwoPasses) {
        play(withBackup(false), run -> {
            done(run, bucket -> bucket.putAsync("new-a", new byte[1]));
            done(run, bucket -> bucket.putAsync("new-b", new byte[2]));
            done(run, bucket -> SavedWritesTest.move(bucket, "new-b", "done-b"));
            done(run, bucket -> bucket.putAsync("new-b", new byte[3]));
            // The index then names the source, so the next mirror skips it unless the restore says otherwise.
            run.world.pass(Duration.ofMinutes(2));
            if (needsTwoPasses) {
                run.offsite().unwritable.add("new-a");
            }
            run.offsite().stalled.add(isTargetLate ? "done-a" : "new-a");
            assertThat(failureOf(run, any(run), bucket -> SavedWritesTest.move(bucket, "new-a", "done-a")))
                    .isPresent();
            loseAll(run);
            run.offsite().stalled.clear();
            run.offsite().unwritable.clear();
            if (isTargetLate) {
                run.offsite().applyLateWrites();
            }
            assertThat(List.of("new-a", "done-a")).allMatch(key -> hasCopy(run, key));

            BackupScenes scenes = new BackupScenes(run);
            if (needsTwoPasses) {
                run.offsite().unreadable.add("new-b");
                scenes.startEmpty(3);
                run.world.pass(Duration.ofMinutes(4));
                run.offsite().unreadable.clear();
                scenes.awaitRestore();
            } else {
                scenes.replaceCluster(3);
            }

            List<String> keys = new CatalogScenes(run)
                    .ask(cluster -> Stream.of("new-a", "new-b", "done-a", "done-b")
                            .filter(key -> cluster.bucket(World.BUCKET).stream(key)
                                    .findAny()
                                    .isPresent())
                            .toList());
            assertThat(keys).containsExactly("new-b", "done-a", "done-b");
            run.world.pass(Duration.ofSeconds(10));
            assertThat(hasCopy(run, "new-a")).isFalse();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"job", "finished"})
    void anInterruptedMoveInABucketWithVersionsComesBackUnderOneName(String stalled) {
        play(withBackup(false), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            scenes.askAsApplication(cluster ->
                    cluster.changeBucket(World.BUCKET, now -> now.withVersioning(BucketSettings.Versioning.ON)));
            done(run, bucket -> bucket.putAsync("job", new byte[1]));
            run.offsite().stalled.addAll(List.of(stalled, VersionList.nameOf(stalled)));
            assertThat(failureOf(run, any(run), bucket -> SavedWritesTest.move(bucket, "job", "finished")))
                    .isPresent();
            loseAll(run);
            run.offsite().stalled.clear();
            if (stalled.equals("finished")) {
                run.offsite().applyLateWrites();
            }

            new BackupScenes(run).replaceCluster(3);

            boolean hasSource =
                    scenes.ask(cluster -> cluster.bucket(World.BUCKET).exists("job"));
            boolean hasCopy = scenes.ask(cluster -> cluster.bucket(World.BUCKET).exists("finished"));
            assertThat(hasSource).isNotEqualTo(hasCopy);
        });
    }

    @Test
    void aMoveInSingleStepsDoesNotSucceedWhileTheBackupLacksItsCopy() {
        play(withBackup(false), run -> {
            done(run, bucket -> bucket.putAsync("job", new byte[1]));
            run.offsite().unwritable.add("finished");
            BlockingSteps.Repeater once = new BlockingSteps.Repeater() {
                @Override
                public <T> T untilKnown(PutOptions options, Function<PutOptions, CompletableFuture<T>> write)
                        throws IOException {
                    return BlockingSteps.resultOf(write.apply(options));
                }
            };

            Throwable failure = new CatalogScenes(run).askAsApplication(cluster -> {
                Bucket bucket = cluster.bucket(World.BUCKET);
                FileInfo source = bucket.find("job").orElseThrow();
                long millis = source.version().notBeforeMillis().orElseThrow();
                MoveClaim claim = new MoveClaim(
                        true, "job", source.version(), "finished", VersionId.NONE, VersionId.notBefore(millis, 1));
                MoveProtocol moves =
                        new MoveProtocol(new BlockingSteps(bucket, () -> Instant.ofEpochMilli(millis), once));
                return moves.claimAndFinish(claim, source, source.notes())
                        .handle((moved, thrown) ->
                                thrown == null ? new AssertionError("moved: " + moved) : thrown.getCause())
                        .join();
            });

            assertThat(hasCopy(run, "finished")).isFalse();
            assertThat(failure).isInstanceOf(IndeterminateException.class).hasMessageContaining("is unfinished");
            run.offsite().unwritable.clear();
        });
    }

    @Test
    void aRestoreKeepsTheSourceOfAMoveThatWasBroughtBack() {
        play(withBackup(false), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            scenes.ask(cluster -> {
                cluster.changeBucket(World.BUCKET, now -> now.withVersioning(BucketSettings.Versioning.ON));
                cluster.bucket(World.BUCKET).put("first", new byte[1]);
                return cluster.changeBucket(
                        World.BUCKET, now -> now.withVersioning(BucketSettings.Versioning.SUSPENDED));
            });
            done(run, bucket -> SavedWritesTest.move(bucket, "first", "second"));
            scenes.ask(cluster -> {
                Versions versions = cluster.bucket(World.BUCKET).versions();
                FileInfo marker = versions.list("first").iterator().next().file();
                return versions.delete("first", marker.version(), DeleteOptions.defaults());
            });

            new BackupScenes(run).recreate(run.platform.wanted());

            done(run, bucket -> bucket.getAsync("first"));
            done(run, bucket -> bucket.getAsync("second"));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoredWebhookHasAGapUntilItIsResumed(boolean isPaused) {
        PlatformPlan plan = withBackup(false);
        plan.hasReceiver = true;
        play(plan, run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            String target = InstanceBackup.RECEIVER.name();
            scenes.ask(cluster -> cluster.admin().mirrors().addWebhook(World.BUCKET, target, List.of(EventFilter.ALL)));
            if (isPaused) {
                scenes.ask(cluster -> cluster.admin().mirrors().pause(World.BUCKET, target));
            }
            run.world.pass(CatalogScenes.SAVED_WITHIN);

            new BackupScenes(run).recreate(run.platform.wanted());

            Supplier<FollowRule> rule = () -> scenes.ask(
                    cluster -> FollowRule.in(cluster.bucketInfo(World.BUCKET).settings(), target)
                            .orElseThrow());
            scenes.ask(cluster -> cluster.admin().mirrors().addWebhook(World.BUCKET, target, List.of(EventFilter.ALL)));
            FollowRule restored = rule.get();
            assertThat(restored.paused()).isEqualTo(isPaused);
            assertThat(restored.hasGap()).isTrue();

            scenes.ask(cluster -> cluster.admin().mirrors().resume(World.BUCKET, target));
            assertThat(rule.get().hasGap()).isFalse();
            assertThat(rule.get().from()).isEqualTo(restored.from());
        });
    }

    @Test
    void theRepeatedBeginOfAnUploadFromBeforeARestoreIsIndeterminate() {
        play(withBackup(false), run -> {
            VersionId id = new CatalogScenes(run)
                    .ask(cluster -> cluster.bucket(World.BUCKET)
                            .put("other", new byte[1])
                            .version());
            new BackupScenes(run).recreate(run.platform.wanted());

            Optional<Throwable> failure = run.world.failureOf(any(run).serve(cluster -> Patience.ENDLESS
                    .withRequest(Optional.of(ClientRequest.ofAttempt(id, true)))
                    .bind(cluster)
                    .bucket(World.BUCKET)
                    .partUploads()
                    .beginAsync("large", Optional.empty(), PutOptions.defaults())));

            assertThat(failure).containsInstanceOf(IndeterminateException.class);
        });
    }

    @Test
    void aSecondPassCompletesAMoveThatWasAbandonedLongAgo() {
        play(withBackup(false), run -> {
            done(run, bucket -> bucket.putAsync("new-a", new byte[1]));
            run.offsite().unwritable.add("done-a");
            assertThat(failureOf(run, any(run), bucket -> SavedWritesTest.move(bucket, "new-a", "done-a")))
                    .isPresent();
            run.offsite().unwritable.clear();
            run.world.pass(Duration.ofMinutes(18));
            done(run, bucket -> bucket.putAsync("later", new byte[1]));
            run.world.pass(Duration.ofMinutes(2));
            assertThat(List.of("new-a", "done-a")).allMatch(key -> hasCopy(run, key));
            loseAll(run);

            BackupScenes scenes = new BackupScenes(run);
            run.offsite().unreadable.add("done-a");
            scenes.startEmpty(3);
            run.world.pass(Duration.ofMinutes(4));
            run.offsite().unreadable.clear();
            scenes.awaitRestore();

            done(run, bucket -> bucket.getAsync("done-a"));
            assertThat(failureOf(run, any(run), bucket -> bucket.getAsync("new-a")))
                    .containsInstanceOf(NotFoundException.class);
        });
    }

    /** The put of the file has got no answer, and its delete is acknowledged. */
    private static void deleteAfterStalledPut(PlatformRun run) {
        run.offsite().stalled.add("late");
        assertThat(failureOf(run, any(run), bucket -> bucket.putAsync("late", new byte[1], HASTY)))
                .containsInstanceOf(IndeterminateException.class);
        run.offsite().stalled.clear();
        done(run, bucket -> bucket.deleteAsync("late").thenRun(() -> run.offsite().isDown = true));
    }

    private static void applyStalledPut(PlatformRun run) {
        run.offsite().applyLateWrites();
        assertThat(hasCopy(run, "late")).isTrue();
    }

    @Test
    void aRestoreNoticesARequestThatTheTargetHasAppliedAfterALaterChange() {
        play(withBackup(false), run -> {
            deleteAfterStalledPut(run);
            assertRestoreRefusesLatePut(run);
        });
    }

    private static void assertRestoreRefusesLatePut(PlatformRun run) {
        loseAll(run);
        applyStalledPut(run);
        run.offsite().isDown = false;
        BackupScenes scenes = new BackupScenes(run);
        Instance next = scenes.startEmpty(3).get(0);
        run.world.pass(Duration.ofMinutes(4));

        assertThat(next.isReady()).isFalse();
        assertThat(next.askForHealth().reason()).contains("(late): the target has a copy of a file that was deleted");
        run.offsite().ask(target -> target.bucket(World.BUCKET).delete("late"));
        scenes.awaitRestore();
    }

    @Test
    void aRestoreNoticesTheFirstAttemptOfARepeatedRequest() {
        play(withBackup(false), run -> {
            run.offsite().doubled.add("late");
            run.offsite().isDoubledBySender = true;
            done(run, bucket -> bucket.putAsync("late", new byte[1]));
            done(run, bucket -> bucket.deleteAsync("late").thenRun(() -> run.offsite().isDown = true));
            assertRestoreRefusesLatePut(run);
        });
    }

    @Test
    void aRestoreNoticesALateRequestOfWhichNoMirrorKnowsAlthoughTheBucketHasBeenQuiet() {
        play(withBackup(false), run -> {
            run.world.pass(Duration.ofSeconds(10));
            run.offsite().doubled.add("late");
            done(run, bucket -> bucket.putAsync("late", new byte[1]));
            done(run, bucket -> bucket.deleteAsync("late"));
            run.world.pass(Duration.ofSeconds(3));
            assertRestoreRefusesLatePut(run);
        });
    }

    @Test
    void aRestoreNoticesALateRequestOfAnInstanceThatHasStopped() {
        play(withBackup(false), run -> {
            run.offsite().stalled.add("late");
            assertThat(failureOf(run, any(run), bucket -> bucket.putAsync("late", new byte[1], HASTY)))
                    .containsInstanceOf(IndeterminateException.class);
            Instance sender = run.offsite().requests.stream()
                    .filter(request -> request.isWrite() && request.key().equals("late"))
                    .findFirst()
                    .orElseThrow()
                    .sender();
            Instance other = run.platform.wanted().stream()
                    .filter(instance -> !instance.equals(sender))
                    .findFirst()
                    .orElseThrow();
            run.platform.loseMachine(sender);
            run.offsite().stalled.clear();
            run.world.pass(Duration.ofSeconds(20));
            assertThat(failureOf(
                            run,
                            other,
                            bucket -> bucket.deleteAsync("late").thenRun(() -> run.offsite().isDown = true)))
                    .isEmpty();
            assertRestoreRefusesLatePut(run);
        });
    }

    @Test
    void theMirrorUndoesARequestThatTheTargetHasAppliedAfterALaterChange() {
        play(withBackup(false), run -> {
            deleteAfterStalledPut(run);
            run.offsite().isDown = false;
            run.world.pass(Duration.ofSeconds(20));
            applyStalledPut(run);
            run.world.pass(Duration.ofSeconds(90));

            assertThat(hasCopy(run, "late")).isFalse();
        });
    }

    @Test
    void theMirrorOfLastingDisksUndoesALateRequestToo() {
        play(withBackup(true), run -> {
            run.world.pass(Duration.ofSeconds(10));
            run.offsite().stalled.add("late");
            done(run, bucket -> bucket.putAsync("late", new byte[1]));
            run.world.pass(Duration.ofSeconds(5));
            done(run, bucket -> bucket.deleteAsync("late"));
            run.offsite().stalled.clear();
            run.world.pass(Duration.ofSeconds(45));
            applyStalledPut(run);
            run.world.pass(Duration.ofSeconds(150));

            assertThat(hasCopy(run, "late")).isFalse();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberWithoutTheBackupStaysOutUntilTheRestoreHasEnded(boolean ownsData) {
        play(withBackup(false), run -> {
            String key = run.traffic.putOne();
            BackupScenes scenes = new BackupScenes(run);
            scenes.stopAll(run.platform.wanted());
            run.offsite().unreadable.add(key);
            scenes.startEmpty(3);
            run.world.pass(Duration.ofSeconds(30));
            Instance other =
                    startWithOtherSettings(run, false, ownsData ? run.platform::start : run.platform::startJob);
            run.world.pass(Duration.ofSeconds(10));

            assertThat(failureOf(run, other, bucket -> bucket.getAsync(key)))
                    .containsInstanceOf(UnavailableException.class);
            assertThat(other.askForHealth().reason()).contains("has no BACKUP (backup)");

            run.offsite().unreadable.clear();
            scenes.awaitRestore();
            assertThat(failureOf(run, other, bucket -> bucket.getAsync(key))).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void anOwnerWithoutTheBackupLetsTheOthersFoundTheCluster(int place) {
        PlatformPlan plan = new PlatformPlan(1);
        plan.hasBackup = true;
        PlatformRun run = new PlatformRun(plan);
        List<Instance> all = new ArrayList<>();

        List<String> violations = run.runAlone(() -> {
            run.offsite();
            while (all.size() < 3) {
                plan.hasBackup = all.size() != place;
                all.add(run.platform.start());
            }
            plan.hasBackup = true;
            run.judge.awaitRest();
        });

        assertThat(violations).as(run::story).isEmpty();
        Instance other = all.get(place);
        assertThat(other.lastOwnership()
                        .orElseThrow()
                        .current()
                        .member(other.id())
                        .orElseThrow()
                        .joinedEpoch())
                .isGreaterThan(View.FIRST_EPOCH);
    }

    @Test
    void aMemberWithoutDataWaitsForTheBackupBecauseTheOwnersDo() {
        play(withBackup(false), run -> {
            Instance job = startWithOtherSettings(run, true, run.platform::startJob);
            run.world.loop.runUntil(job::servesFiles, Duration.ofMinutes(1));

            assertThat(failureOf(
                            run,
                            job,
                            bucket ->
                                    bucket.putAsync("of-job", new byte[1]).thenRun(() -> run.offsite().isDown = true)))
                    .isEmpty();
            assertThat(hasCopy(run, "of-job")).isTrue();
            run.offsite().isDown = false;
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberWithoutDataAndWithoutTheBackupWritesOnlyToLastingDisks(boolean keepsDisks) {
        play(withBackup(keepsDisks), run -> {
            Instance job = startWithOtherSettings(run, false, run.platform::startJob);
            Function<Bucket, CompletableFuture<?>> put = bucket -> bucket.putAsync("of-job", new byte[1]);

            assertThat(failureOf(run, job, put).isEmpty())
                    .as("before its first view")
                    .isEqualTo(keepsDisks);
            assertThat(failureOf(run, job, put).map(Throwable::getMessage).orElse(""))
                    .matches(keepsDisks ? "" : ".*has no BACKUP .*Nothing was changed.*");
            assertThat(failureOf(run, job, bucket -> bucket.getAsync("none")))
                    .containsInstanceOf(NotFoundException.class);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoreMissesTheVersionsOfADeletedFile(boolean hasOnlyToken) {
        play(withBackup(false), run -> {
            new CatalogScenes(run).ask(cluster -> {
                if (!hasOnlyToken) {
                    cluster.changeBucket(World.BUCKET, now -> now.withVersioning(BucketSettings.Versioning.ON));
                }
                Bucket bucket = cluster.bucket(World.BUCKET);
                bucket.put("gone", new byte[1], hasOnlyToken ? HASTY.withFencingToken(7) : HASTY);
                return bucket.delete("gone");
            });
            run.world.pass(Duration.ofSeconds(5));
            BackupScenes scenes = new BackupScenes(run);
            scenes.stopAll(run.platform.wanted());
            String list = VersionList.nameOf("gone");
            run.offsite().ask(target -> target.bucket(World.BUCKET).delete(list));
            Instance next = scenes.startEmpty(3).get(0);
            run.world.pass(Duration.ofMinutes(1));

            assertThat(next.isReady()).isFalse();
            assertThat(next.askForHealth().reason()).contains("(gone): the target no longer has the list");

            run.offsite().ask(target -> {
                Bucket copies = target.bucket(World.BUCKET);
                var marker = copies.versions().list(list).iterator().next().file();
                return copies.versions().delete(list, marker.version(), DeleteOptions.defaults());
            });
            scenes.awaitRestore();
        });
    }

    @Test
    void aTokenOutlastsAPutThatReplacesItsFileBeforeTheDelivery() {
        PlatformPlan plan = withBackup(true);
        plan.instances = 5;
        play(plan, run -> {
            List<String> keys =
                    IntStream.range(0, 12).mapToObj(number -> "fenced" + number).toList();
            run.offsite().isDown = true;
            for (String key : keys) {
                done(run, bucket -> bucket.putAsync(key, new byte[1], HASTY.withFencingToken(7)));
                assertThat(failureOf(run, run.platform.wanted().get(1), bucket -> bucket.putAsync(key, new byte[2])))
                        .isEmpty();
            }
            run.offsite().isDown = false;
            run.world.pass(Duration.ofSeconds(30));

            for (String key : keys) {
                Optional<OptionalLong> token = run.offsite()
                        .ask(target -> new KeplerSite(target, World.BUCKET)
                                .stat(key, Optional.empty())
                                .orElseThrow()
                                .origin()
                                .flatMap(Origin::stamp)
                                .map(VersionStamp::token));
                assertThat(token).as(key).contains(OptionalLong.of(7));
            }
        });
    }

    @Test
    void aVersionThatIsCurrentAgainIsRestoredWithTheTokenOfItsKey() {
        play(withBackup(false), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            scenes.ask(cluster -> {
                cluster.changeBucket(World.BUCKET, now -> now.withVersioning(BucketSettings.Versioning.ON));
                Bucket bucket = cluster.bucket(World.BUCKET);
                bucket.put("fenced", new byte[1]);
                FileInfo later = bucket.put("fenced", new byte[2], HASTY.withFencingToken(7));
                run.world.threads.sleep(Duration.ofSeconds(5));
                return bucket.versions().delete("fenced", later.version(), DeleteOptions.defaults());
            });
            run.world.pass(Duration.ofSeconds(5));
            new BackupScenes(run).recreate(run.platform.wanted());

            assertThat(failureOf(
                            run, any(run), bucket -> bucket.putAsync("fenced", new byte[3], HASTY.withFencingToken(6))))
                    .containsInstanceOf(PreconditionFailedException.class);
        });
    }

    /** Most keys have other owners than the node of the mirror, which may not learn their token after the second put. */
    @Test
    void aTokenOutlastsAPutWhoseCopyHasNotArrived() {
        PlatformPlan plan = withBackup(false);
        plan.instances = 5;
        play(plan, run -> {
            List<String> keys =
                    IntStream.range(0, 6).mapToObj(number -> "fenced" + number).toList();
            new CatalogScenes(run)
                    .ask(cluster -> cluster.changeBucket(
                            World.BUCKET, now -> now.withVersioning(BucketSettings.Versioning.ON)));
            keys.forEach(key -> done(run, bucket -> bucket.putAsync(key, new byte[1], HASTY.withFencingToken(7))));
            run.world.pass(Duration.ofSeconds(30));
            run.offsite().refused.addAll(keys);
            for (String key : keys) {
                assertThat(failureOf(run, any(run), bucket -> bucket.putAsync(key, new byte[2], HASTY)))
                        .isPresent();
            }
            BackupScenes scenes = new BackupScenes(run);
            scenes.loseAll(run.platform.wanted());
            run.offsite().refused.clear();
            scenes.startEmpty(3);
            scenes.awaitRestore();

            for (String key : keys) {
                assertThat(failureOf(
                                run, any(run), bucket -> bucket.putAsync(key, new byte[3], HASTY.withFencingToken(6))))
                        .as(key)
                        .containsInstanceOf(PreconditionFailedException.class);
            }
        });
    }

    @Test
    void theLastReleaseCannotReadTheRunsOfAMirrorBelowTheRoot() {
        play(withBackup(true), run -> {
            CatalogScenes scenes = new CatalogScenes(run);
            scenes.ask(cluster -> cluster.createBucket("reports").put("old", new byte[1]));
            run.world.pass(CatalogScenes.SAVED_WITHIN);
            Function<String, String> runsOf = bucket -> new String(
                    scenes.<byte[]>ask(
                            cluster -> cluster.bucket(SystemBucket.NAME).get("claims/offsite/" + bucket)),
                    UTF_8);

            assertThat(hasCopy(run, ".kepler/buckets/reports/old")).isTrue();
            assertThat(runsOf.apply("reports")).startsWith("{\"format\":2,");
            assertThat(runsOf.apply(World.BUCKET)).startsWith("{\"format\":1,");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPromotionExposesNothingThatTheBackupKeepsBesideTheCopies(boolean isPublic) {
        String policy = "{\"Statement\":[{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\","
                + "\"Resource\":\"arn:aws:s3:::files/*\"}]}";
        play(withBackup(true), run -> {
            new CatalogScenes(run).ask(cluster -> {
                cluster.changeBucket(
                        World.BUCKET,
                        now -> (isPublic ? now.withNote(S3Notes.POLICY, policy) : now)
                                .withVersioning(BucketSettings.Versioning.ON));
                cluster.bucket(World.BUCKET).put("deleted", new byte[1]);
                cluster.bucket(World.BUCKET).delete("deleted");
                return cluster.createBucket("reports").put("secret", new byte[1]);
            });
            run.world.pass(CatalogScenes.SAVED_WITHIN);
            run.offsite().isDown = true;
            var clock = new SimFollowers(run.world.threads, World.BUCKET, bug -> {}).clockOf(run.world.outside());
            Offsite.Call<Boolean> promotion = target -> Sites.promote(
                            target,
                            World.BUCKET,
                            true,
                            clock,
                            count -> MoreExecutors.newDirectExecutorService(),
                            finding -> {})
                    .isClean();
            Supplier<Boolean> hasPolicy = () -> run.offsite()
                    .ask(target ->
                            target.bucketInfo(World.BUCKET).settings().notes().containsKey(S3Notes.POLICY));

            // Whoever reads the bucket can also read an older version.
            run.offsite().ask(target -> target.bucket(World.BUCKET).delete(".kepler/buckets/reports/secret"));
            for (String name : List.of("buckets/", "versions/", "lists/", "cluster", "lease/")) {
                assertThatThrownBy(() -> run.offsite().ask(promotion))
                        .hasMessageContainingAll(".kepler/" + name, "Restore");
                assertThat(hasPolicy.get()).isFalse();
                run.offsite().ask(target -> {
                    Bucket copies = target.bucket(World.BUCKET);
                    for (FileVersion version :
                            ImmutableList.copyOf(copies.versions().list(".kepler/" + name))) {
                        copies.versions()
                                .delete(version.file().key(), version.file().version(), DeleteOptions.defaults());
                    }
                    return true;
                });
            }
            assertThat(run.offsite().ask(promotion)).isTrue();
            assertThat(hasPolicy.get()).isEqualTo(isPublic);
        });
    }
}
