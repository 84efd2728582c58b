package io.keplerfs.sim.platform;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Ints;
import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.base.async.AsyncAppends;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.PathChange;
import io.keplerfs.restore.StateDate;
import io.keplerfs.sim.platform.PlatformPlan.Step;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.World;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Proves {@link Law#SAVED_WRITES} for each way to change a file, and what it costs. */
@Tag("long")
@Tag("busy")
class SavedWritesTest {
    private static final PutOptions HASTY = PutOptions.defaults().withTimeout(Duration.ofSeconds(3));

    private interface Call extends Function<Bucket, CompletableFuture<?>> {}

    private static PlatformPlan temporary() {
        PlatformPlan plan = new PlatformPlan(1);
        plan.statesDisks = true;
        plan.hasBackup = true;
        return plan;
    }

    private static void withoutTraffic(Consumer<PlatformRun> script) {
        PlatformRun.check(temporary(), run -> {
            run.traffic.pause();
            script.accept(run);
        });
    }

    private static Instance any(PlatformRun run) {
        return run.platform.wanted().get(0);
    }

    private static Optional<Throwable> failureOf(PlatformRun run, Instance instance, Call call) {
        return run.world.failureOf(instance.serve(cluster -> call.apply(cluster.bucket(World.BUCKET))));
    }

    private static Optional<Throwable> failureOf(PlatformRun run, Call call) {
        return failureOf(run, any(run), call);
    }

    private static void done(PlatformRun run, Call call) {
        assertThat(failureOf(run, call)).isEmpty();
    }

    private static Optional<FileInfo> copyOf(PlatformRun run, String key) {
        return run.offsite().ask(target -> target.bucket(World.BUCKET).find(key));
    }

    static CompletableFuture<?> move(Bucket bucket, String from, String to) {
        return ((InnerBucket) bucket).changePathAsync(from, new PathChange.Move(to, false), HASTY);
    }

    /** Each changes the file with its own name, which exists. */
    private static Map<String, Call> waysToChange() {
        Map<String, Call> ways = new LinkedHashMap<>();
        ways.put("put", bucket -> bucket.putAsync("put", new byte[2]));
        ways.put("stream", bucket -> bucket.putAsync("stream", new ByteArrayInputStream(new byte[2]), HASTY));
        ways.put(
                "append",
                bucket -> ((AsyncAppends) bucket)
                        .appendAsync("append", new ByteArrayInputStream(new byte[2]), HASTY, AsyncAppends.Guard.OPEN));
        ways.put(
                "join",
                bucket -> bucket.joinAsync(
                        "join", List.of(new Piece(World.BUCKET, "put", Optional.empty(), 0, Piece.TO_END)), HASTY));
        ways.put(
                "parts",
                bucket -> bucket.partUploads()
                        .beginAsync("parts", Optional.empty(), HASTY)
                        .thenCompose(upload -> upload.putAsync(1, new ByteArrayInputStream(new byte[2]), HASTY)
                                .thenCompose(part -> upload.completeAsync(HASTY))));
        ways.put(
                "notes",
                bucket -> bucket.findAsync("notes")
                        .thenApply(Optional::orElseThrow)
                        .thenCompose(file -> bucket.versions()
                                .replaceNotesAsync(file, file.notes().with("team", "billing"), false)));
        ways.put(
                "version",
                bucket -> bucket.findAsync("version")
                        .thenApply(Optional::orElseThrow)
                        .thenCompose(file ->
                                bucket.versions().deleteAsync("version", file.version(), DeleteOptions.defaults())));
        ways.put("delete", bucket -> bucket.deleteAsync("delete"));
        ways.put("move", bucket -> move(bucket, "move", "moved"));
        ways.put("unlink", bucket -> ((InnerBucket) bucket).changePathAsync("unlink", new PathChange.Delete(), HASTY));
        return ways;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theTargetHasEachKindOfChangeWhenItIsAcknowledged(boolean ownsData) {
        withoutTraffic(run -> {
            Instance writer = ownsData ? any(run) : run.platform.startJob();
            run.world.loop.runUntil(writer::servesFiles, Duration.ofMinutes(1));
            waysToChange().forEach((key, change) -> {
                done(run, bucket -> bucket.putAsync(key, new byte[1]));
                Optional<FileInfo> before = copyOf(run, key);

                assertThat(failureOf(
                                run, writer, bucket -> change.apply(bucket).thenRun(() -> run.offsite().isDown = true)))
                        .as(key)
                        .isEmpty();

                assertThat(before).as(key).isPresent();
                assertThat(copyOf(run, key)).as(key).isNotEqualTo(before);
                run.offsite().isDown = false;
            });
            assertThat(copyOf(run, "moved")).isPresent();
            if (!ownsData) {
                run.platform.stop(writer);
            }
        });
    }

    @Test
    void aRepeatedWriteDoesNotReportAResultThatTheBackupLacks() {
        withoutTraffic(run -> {
            done(run, bucket -> bucket.putAsync("deleted", new byte[1]));
            run.offsite().unwritable.addAll(List.of("new", "deleted"));
            Call create = bucket -> bucket.putAsync("new", new byte[1], PutOptions.ifAbsent());
            Call delete = bucket -> bucket.deleteAsync("deleted");

            Throwable first = failureOf(run, create).orElseThrow();
            assertThat(first).isInstanceOf(IndeterminateException.class).hasMessageContaining("takes no connection");
            Call repeat = bucket -> bucket.putAsync(
                    "new", new byte[1], PutOptions.ifAbsent().retryOf(((IndeterminateException) first).version()));
            assertThat(failureOf(run, repeat)).containsInstanceOf(IndeterminateException.class);
            assertThat(failureOf(run, create)).containsInstanceOf(UnavailableException.class);
            assertThat(failureOf(run, delete)).containsInstanceOf(IndeterminateException.class);
            assertThat(failureOf(run, delete)).containsInstanceOf(IndeterminateException.class);

            run.offsite().unwritable.clear();
            assertThat(failureOf(run, create)).containsInstanceOf(PreconditionFailedException.class);
            assertThat(copyOf(run, "new")).isPresent();
            done(run, repeat);
            done(run, delete);
            assertThat(copyOf(run, "deleted")).isEmpty();
        });
    }

    @Test
    void aWriteThatTheTargetRefusesLeavesTheAcknowledgedVersionForTheRestore() {
        withoutTraffic(run -> {
            done(run, bucket -> bucket.putAsync("replaced", new byte[1]));
            run.offsite().refused.addAll(List.of("replaced", "new"));
            for (String key : List.of("replaced", "new")) {
                assertThat(failureOf(run, bucket -> bucket.putAsync(key, new byte[2])))
                        .containsInstanceOf(IndeterminateException.class);
            }
            run.world.pass(Duration.ofSeconds(30));

            List<Instance> old = run.platform.wanted();
            run.judge.beginOutage();
            old.forEach(run.platform::loseMachine);
            new BackupScenes(run).replaceCluster(old.size());

            Instance reader = any(run);
            byte[] restored = reader.await(
                    reader.serve(cluster -> cluster.bucket(World.BUCKET).getAsync("replaced")));
            assertThat(restored).hasSize(1);
            assertThat(failureOf(run, bucket -> bucket.getAsync("new"))).containsInstanceOf(NotFoundException.class);
        });
    }

    @Test
    void theSourceOfAMoveKeepsItsCopyUntilItsTargetHasOne() {
        withoutTraffic(run -> {
            done(run, bucket -> bucket.putAsync("source", new byte[1]));
            run.offsite().unwritable.add("target");

            assertThat(failureOf(run, bucket -> move(bucket, "source", "target")))
                    .containsInstanceOf(IndeterminateException.class);
            run.world.pass(Duration.ofSeconds(20));

            done(run, bucket -> bucket.getAsync("source"));
            assertThat(copyOf(run, "source")).isPresent();
            run.offsite().unwritable.clear();
        });
    }

    @Test
    void aPausedMirrorRefusesWritesAtOnceAndLetsTheOtherCallsPass() {
        withoutTraffic(run -> {
            done(run, bucket -> bucket.putAsync("old", new byte[1]));
            Instance operator = any(run);
            operator.await(
                    operator.serve(cluster -> ClusterAdmin.of(cluster).mirrors().pauseAsync(World.BUCKET, "offsite")));
            run.world.pass(Duration.ofSeconds(1));

            long beganNanos = run.world.loop.nowNanos();
            assertThat(failureOf(run, bucket -> bucket.putAsync("new", new byte[1]))
                            .orElseThrow())
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContainingAll("paused", "Nothing was changed");
            assertThat(Duration.ofNanos(run.world.loop.nowNanos() - beganNanos)).isLessThan(Duration.ofSeconds(1));
            assertThat(failureOf(run, bucket -> bucket.getAsync("new"))).containsInstanceOf(NotFoundException.class);

            done(run, bucket -> bucket.getAsync("old"));
            done(run, bucket -> bucket.putAsync("fast", new byte[1], HASTY.withDurability(Durability.FAST)));
            done(run, bucket -> bucket.putAsync("lock", new byte[0], HASTY.withMetadata(leaseOf("job"))));
            long nowMillis = operator.life().time().millis();
            done(
                    run,
                    bucket -> bucket.putAsync(
                            "restored",
                            new byte[1],
                            HASTY.withVersion(StateDate.idOfRestored(
                                    World.BUCKET, "restored", Instant.EPOCH, nowMillis, false))));
            assertThat(run.world.failureOf(
                            operator.serve(cluster -> cluster.bucket("missing").putAsync("new", new byte[1]))))
                    .containsInstanceOf(NotFoundException.class);

            operator.await(
                    operator.serve(cluster -> ClusterAdmin.of(cluster).mirrors().resumeAsync(World.BUCKET, "offsite")));
            done(run, bucket -> bucket.putAsync("new", new byte[1]));
        });
    }

    private static Map<String, String> leaseOf(String holder) {
        return Map.of("lease-token", "1", "lease-ttl-millis", "20000", "lease-owner", holder, "lease-holder", "id");
    }

    @Test
    void aNewFileCostsOneRequest() {
        withoutTraffic(run -> {
            done(run, bucket -> bucket.putAsync("new", new byte[1]));
            run.world.pass(Duration.ofSeconds(10));

            assertThat(run.offsite().requests)
                    .filteredOn(request -> request.key().equals("new"))
                    .hasSize(1);
        });
    }

    @Test
    void theCopyOfABusyFileNeverGoesBackWhileItsSenderChanges() {
        withoutTraffic(run -> {
            int[] acknowledged = {0};
            boolean[] goesOn = {true};
            count(run, acknowledged, goesOn);

            new Pipeline(run, Step.of(Scene.START_FIRST, 1)).play();
            goesOn[0] = false;

            assertThat(acknowledged[0]).isGreaterThan(50);
        });
    }

    /** Writes rising numbers, and looks at the copy after each. */
    private static void count(PlatformRun run, int[] acknowledged, boolean[] goesOn) {
        Instance writer = run.world.anyOf(
                run.platform.wanted().stream().filter(Instance::takesCalls).toList());
        int next = acknowledged[0] + 1;
        CompletableFuture<byte[]> copy = writer.serve(
                        cluster -> cluster.bucket(World.BUCKET).putAsync("count", Ints.toByteArray(next)))
                .thenCompose(stored -> run.offsite().peek("count"));
        run.world.when(copy, (bytes, failure) -> {
            if (bytes == null || Ints.fromByteArray(bytes) != next) {
                run.judge.broken(Law.SAVED_WRITES, "the target lacks write " + next + ": " + failure);
            } else if (goesOn[0]) {
                acknowledged[0] = next;
                run.world.loop.after(run.world.upTo(500), () -> count(run, acknowledged, goesOn));
            }
        });
    }

    @Test
    void aRestoreProvesTheChangesThatItsIndexHasMissed() {
        withoutTraffic(run -> {
            BackupScenes scenes = new BackupScenes(run);
            List<String> keys = List.of("a", "b");
            keys.forEach(key -> done(run, bucket -> bucket.putAsync(key, new byte[1])));
            run.traffic.fill(400);
            for (String deleted : keys) {
                // The second delete falls into the first pass after a restore.
                done(run, bucket -> bucket.deleteAsync(deleted));
                done(run, bucket -> bucket.putAsync("changed", new byte[1]));
                done(run, bucket -> bucket.putAsync("changed", deleted.getBytes(UTF_8)));
                done(run, bucket -> bucket.putAsync("new-" + deleted, new byte[1]));
                run.judge.beginOutage();
                run.platform.wanted().forEach(run.platform::loseMachine);
                run.traffic.excuseWritesSince(0);

                Instance next = scenes.startEmpty(1).get(0);
                assertThat(run.world.becomesTrue(next::servesFiles, Duration.ofMinutes(6)))
                        .as(next::describe)
                        .isTrue();

                assertThat(failureOf(run, bucket -> bucket.getAsync(deleted)))
                        .containsInstanceOf(NotFoundException.class);
                byte[] changed = next.await(
                        next.serve(cluster -> cluster.bucket(World.BUCKET).getAsync("changed")));
                assertThat(changed).asString(UTF_8).isEqualTo(deleted);
                done(run, bucket -> bucket.getAsync("new-" + deleted));
            }
        });
    }

    @Test
    void aKillRightAfterAChangeOfBucketsOrKeysLosesNothing() {
        withoutTraffic(run -> {
            Instance old = any(run);
            old.await(old.serve(cluster -> cluster.createBucketAsync("reports")
                    .thenCompose(bucket -> bucket.putAsync("first", new byte[1]))
                    .thenCompose(stored -> cluster.changeBucketAsync("reports", now -> now.withNote("team", "billing")))
                    .thenCompose(
                            changed -> ClusterAdmin.of(cluster).accessKeys().createAsync(AccessKeyOptions.unchanged()))
                    .thenRun(() -> run.offsite().isDown = true)));
            CatalogScenes scenes = new CatalogScenes(run);
            List<String> before = scenes.ask(CatalogScenes::describe);
            run.judge.beginOutage();
            run.platform.wanted().forEach(run.platform::loseMachine);
            run.traffic.excuseWritesSince(0);
            run.offsite().isDown = false;

            new BackupScenes(run).replaceCluster(3);

            List<String> after = scenes.ask(CatalogScenes::describe);
            assertThat(after).isEqualTo(before).contains("reports/first 1");
        });
    }

    @Test
    void writesFailAtOnceWhenTheLeaseAtTheTargetIsTwoMinutesOld() {
        withoutTraffic(run -> {
            run.offsite().isDown = true;
            run.world.pass(Duration.ofMinutes(2));

            assertThat(failureOf(run, bucket -> bucket.putAsync("new", new byte[1]))
                            .orElseThrow())
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("has not renewed its lease");

            run.offsite().isDown = false;
            run.world.pass(Duration.ofSeconds(20));
            done(run, bucket -> bucket.putAsync("new", new byte[1]));
        });
    }

    @Test
    void writesGoOnWhileANodeOfTheLastReleaseHasTheLease() {
        PlatformPlan plan = temporary();
        plan.release = OldFormats.LAST_RELEASE;
        PlatformRun.check(plan, run -> {
            run.traffic.pause();
            String label = run.platform.wanted().get(1).name();
            Instance writer = any(run);
            writer.await(writer.serve(cluster -> cluster.bucket(SystemBucket.NAME)
                    .putAsync(SystemBucket.lease("offsite"), new byte[0], HASTY.withMetadata(leaseOf(label)))));
            run.world.pass(Duration.ofSeconds(6));

            done(run, bucket -> bucket.putAsync("unsaved", new byte[1], HASTY));
            assertThat(copyOf(run, "unsaved")).isEmpty();

            run.world.pass(Duration.ofSeconds(30));
            done(run, bucket -> bucket.putAsync("saved", new byte[1]));
            assertThat(copyOf(run, "saved")).isPresent();
        });
    }

    @Test
    void aClusterThatChangesToTemporaryDisksGetsReadyAfterItsFirstPass() {
        PlatformPlan plan = temporary();
        plan.hasBackup = false;
        plan.keepsDisks = true;
        PlatformRun.check(plan, run -> {
            String key = run.traffic.putOne();
            run.traffic.pause();
            run.offsite().unwritable.add(key);
            plan.hasBackup = true;
            plan.keepsDisks = false;

            Instance added = run.platform.start();
            run.world.pass(Duration.ofSeconds(60));
            assertThat(added.isReady()).isFalse();
            assertThat(added.askForHealth().reason()).contains("has not ended its first pass over the buckets [files]");

            run.offsite().unwritable.clear();
            assertThat(run.world.becomesTrue(added::isReady, Duration.ofMinutes(2)))
                    .as(added::describe)
                    .isTrue();
            assertThat(copyOf(run, key)).isPresent();
        });
    }

    @Test
    void aClusterThatChangesToTemporaryDisksWaitsForAFileThatTheTargetRefuses() {
        PlatformPlan plan = temporary();
        plan.hasBackup = false;
        plan.keepsDisks = true;
        PlatformRun.check(plan, run -> {
            String key = run.traffic.putOne();
            run.traffic.pause();
            run.offsite().refused.add(key);
            plan.hasBackup = true;
            plan.keepsDisks = false;

            Instance added = run.platform.start();
            run.world.pass(Duration.ofSeconds(60));
            assertThat(added.isReady()).isFalse();
            assertThat(added.askForHealth().reason()).contains("[files]", "refused");

            run.offsite().refused.clear();
            new CatalogScenes(run).ask(cluster -> cluster.admin().mirrors().resume(World.BUCKET, "offsite"));
            assertThat(run.world.becomesTrue(added::isReady, Duration.ofMinutes(2)))
                    .as(added::describe)
                    .isTrue();
            assertThat(copyOf(run, key)).isPresent();
        });
    }
}
