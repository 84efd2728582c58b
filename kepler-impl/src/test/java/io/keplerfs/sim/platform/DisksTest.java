package io.keplerfs.sim.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.ListOptions;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.platform.PlatformPlan.Step;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Proves that a cluster keeps each {@link Law} if its application only states the kind of its disks. */
@Tag("long")
@Tag("busy")
class DisksTest {
    private static PlatformPlan plan(boolean isLasting, Step... steps) {
        PlatformPlan plan = new PlatformPlan(1, steps);
        plan.statesDisks = true;
        plan.keepsDisks = isLasting;
        return plan;
    }

    static PlatformPlan lostFounder() {
        PlatformPlan plan = plan(true);
        plan.isIntroduced = true;
        plan.losesFounder = true;
        return plan;
    }

    static PlatformPlan twoStopTogether() {
        return plan(false, Step.of(Scene.STOP_TOGETHER, 2));
    }

    @Test
    @Tag("seeds")
    void drawnPlansKeepTheLaws() {
        Seeds.each(Seeds.count(15), seed -> {
            PlatformRun run = PlatformRun.check(PlatformPlan.drawWithDisks(seed));
            if (Seeds.isReplay()) {
                System.out.println(run.story());
            }
        });
    }

    /** No owner announces views to a job, which asks for them once a second. The pauses let the exit fall at each point of that second. */
    @ParameterizedTest
    @ValueSource(ints = {0, 330, 660})
    void anIdleJobFindsTheLastOwnerRightAfterAStopBesideADeadOne(int pauseMillis) {
        PlatformRun.check(plan(false), run -> {
            String key = run.traffic.putOne();
            run.traffic.pause();
            List<Instance> owners = run.platform.wanted();
            run.world.pass(Duration.ofMillis(pauseMillis));
            Instance job = run.platform.startJob();
            run.world.pass(Duration.ofSeconds(10).minusMillis(pauseMillis));
            run.platform.loseMachine(owners.get(0));
            run.world.pass(Duration.ofSeconds(2));

            run.platform.stop(owners.get(1));
            run.world.loop.runUntil(() -> !run.platform.running().contains(owners.get(1)), Duration.ofMinutes(1));
            run.world.pass(Duration.ofMillis(10));

            assertThat(run.world.failureOf(job.serve(cluster -> {
                        Bucket files = cluster.bucket(World.BUCKET);
                        return CompletableFuture.allOf(
                                files.getAsync(key),
                                files.putAsync("of-job", new byte[1]),
                                files.listPageAsync(ListOptions.prefix("")));
                    })))
                    .isEmpty();
            run.platform.stop(job);
            run.platform.start();
            run.platform.start();
        });
    }

    @Test
    @Tag("gate")
    void aRolloutIntroducesTheClusterAndTwoOfThreeInstancesStop() {
        PlatformPlan plan = twoStopTogether();
        plan.isIntroduced = true;

        assertThat(PlatformRun.check(plan).world.counts)
                .containsEntry("founding", 1L)
                .doesNotContainKey("excused call");
    }

    @Test
    void anInstanceWarnsWhenItGetsReadyWithoutItsFiles() {
        PlatformRun run = PlatformRun.check(plan(true, Step.of(Scene.RECREATE, 1)));

        assertThat(run.story()).contains("WARN this instance reports ready without its files");
    }

    @Test
    void anInstanceWhoseDrainHasNotEndedLetsThePlatformStartTheNextOne() {
        PlatformPlan plan = plan(true);
        plan.instances = 4;

        PlatformRun.check(plan, run -> {
            List<Instance> all = run.platform.wanted();
            Instance draining = all.get(2);
            run.traffic.pause();
            run.judge.beginOutage();
            run.platform.stop(draining);
            run.world.loop.runUntil(
                    () -> !draining.lastOwnership()
                            .orElseThrow()
                            .newest()
                            .owners()
                            .contains(draining.id()),
                    Duration.ofSeconds(5));
            all.stream().filter(Instance::isUp).forEach(run.platform::kill);

            List<Instance> first = all.subList(0, 3).stream()
                    .map(disk -> run.platform.start(disk, true))
                    .toList();
            run.world.becomesTrue(() -> first.stream().allMatch(Instance::isReady), Duration.ofMinutes(1));
            assertThat(first).allMatch(Instance::isReady);

            run.platform.start(all.get(3), true);
            run.judge.awaitRest();
            run.judge.endOutage();
            run.traffic.resume();
        });
    }

    @Test
    void aDeadFounderBlocksNobodyForAMinute() {
        PlatformRun.check(lostFounder());
    }

    /** The two may already follow the views of the founder, or find only its row. */
    @ParameterizedTest
    @CsvSource({"false, 0", "false, 12", "true, 0"})
    void aDeadFounderBlocksNoInstancesThatWaitTogether(boolean haveMetFounder, int startAfterSeconds) {
        PlatformPlan plan = plan(false);
        PlatformRun run = new PlatformRun(plan);

        assertThat(run.runAlone(() -> {
                    Instance founder = run.platform.start();
                    run.judge.require(founder::isReady, Duration.ofMinutes(1), "nobody founds the cluster");
                    if (!haveMetFounder) {
                        run.platform.loseMachine(founder);
                        run.judge.forgetCluster();
                    }
                    run.world.pass(Duration.ofSeconds(startAfterSeconds));
                    List<Instance> waiting = List.of(run.platform.start(), run.platform.start());
                    if (haveMetFounder) {
                        run.world.pass(Duration.ofSeconds(5));
                        run.platform.loseMachine(founder);
                        run.judge.forgetCluster();
                    }
                    run.judge.require(
                            () -> waiting.stream().allMatch(Instance::isReady),
                            Duration.ofSeconds(60 - startAfterSeconds),
                            "the dead founder blocks the others");
                }))
                .as(run::story)
                .isEmpty();
    }

    /** In https://github.com/rabbitmq/cluster-operator/issues/1725, the other of two nodes fails its probe while one is down. */
    @Test
    void oneOfTwoInstancesStaysReadyWhileTheOtherIsDown() {
        PlatformPlan plan = plan(true);
        plan.instances = 2;

        PlatformRun.check(plan, run -> {
            Instance other = run.platform.wanted().get(1);
            run.judge.beginOutage();
            run.platform.kill(run.platform.wanted().get(0));

            assertThat(run.world.becomesTrue(() -> !other.isReady(), Duration.ofMinutes(2)))
                    .isFalse();
            assertThat(other.askForHealth().writableShare()).isZero();

            run.platform.start();
            run.judge.awaitRest();
            run.judge.endOutage();
        });
    }

    /** In https://github.com/hashicorp/consul-helm/issues/251, a server fails its probe because its cluster has no leader. */
    @Test
    void aSingleInstanceIsReadyAndSaysThatReplicasAreMissing() {
        PlatformPlan plan = plan(true);
        plan.instances = 1;

        PlatformRun.check(
                plan,
                run -> assertThat(run.platform.wanted().get(0).askForHealth().reason())
                        .contains("files have only 1 of 3 replicas"));
    }

    @Test
    void theRowOfTheFounderHoldsBackAnInstanceThatSeesNobody() {
        PlatformPlan plan = plan(true);
        plan.instances = 1;
        PlatformRun run = new PlatformRun(plan);
        run.platform.database.claimForAnotherNode();

        assertThat(run.run()).isEmpty();

        assertThat(run.story()).containsPattern("(?m)^3\\d\\.\\d+ s +founding");
    }

    @ParameterizedTest
    @EnumSource(names = {"STOP_BESIDE_THE_DEAD", "SCALE_TO_ONE", "STOP_FIRST", "BLUE_GREEN"})
    void temporaryDisksFailNoCall(Scene scene) {
        assertThat(PlatformRun.check(plan(false, Step.of(scene, 2))).world.counts)
                .doesNotContainKeys("excused call", "beyond the limit");
    }

    @Test
    void oneViewDrainsAllOwnersThatStopTogether() {
        PlatformPlan plan = plan(false);
        plan.instances = 6;

        PlatformRun.check(plan, run -> {
            List<Instance> all = run.platform.wanted();
            all.subList(1, 6).forEach(run.platform::stop);
            Instance survivor = all.get(0);

            run.world.loop.runUntil(
                    () -> survivor.lastOwnership()
                                    .orElseThrow()
                                    .newest()
                                    .owners()
                                    .size()
                            < 6,
                    Duration.ofSeconds(5));

            assertThat(survivor.lastOwnership().orElseThrow().newest().owners()).containsExactly(survivor.id());
        });
    }

    /** The instances return one at a time, each when the one before is ready. */
    @ParameterizedTest
    @CsvSource({"SCALE_TO_ONE, 3", "RECREATE, 3", "RECREATE, 5"})
    void lastingDisksKeepTheirPlacesAndTheApplicationStaysReady(Scene scene, int instances) {
        PlatformPlan plan = plan(true, Step.of(scene, 2));
        plan.instances = instances;

        PlatformRun.check(plan);
    }

    @Test
    void temporaryDisksBeginAgainOnlyAfterThePrintedStatement() {
        assertThat(PlatformRun.check(plan(false, Step.of(Scene.RECREATE, 3))).story())
                .contains("WARN the last owner stops, and its disk is temporary");
    }

    /** The rollout would otherwise end one of the clusters with its disks. */
    @Test
    void twoClustersWithFilesStopARolloutUntilTheyHaveMerged() {
        PlatformRun.check(plan(true), run -> {
            run.traffic.pause();
            run.world.mergeOperator.isOnDuty = false;
            Instance founder = startOnEmptiedTable(run);
            run.judge.require(founder::isReady, Duration.ofMinutes(1), "the empty instance does not get ready");
            founder.await(founder.serve(cluster -> cluster.bucket(World.BUCKET).putAsync("apart", new byte[1])));
            run.world.pass(Duration.ofSeconds(40));
            assertThat(run.judge.isSplit()).isTrue();

            Instance next = run.platform.start();

            assertThat(run.world.becomesTrue(next::isReady, Duration.ofMinutes(1)))
                    .isFalse();
            assertThat(next.describe()).contains("kepler merge");
            assertThat(founder.isReady()).isTrue();
            run.world.mergeOperator.isOnDuty = true;
            run.judge.require(next::isReady, Duration.ofMinutes(3), "the merge does not let the rollout go on");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLeaseOfABackupLeadsToTheClusterThatAnEmptiedTableHasForgotten(boolean isLasting) {
        PlatformPlan plan = plan(isLasting);
        plan.hasBackup = true;

        PlatformRun run = PlatformRun.check(
                plan,
                running -> running.judge.require(
                        startOnEmptiedTable(running)::isReady, Duration.ofMinutes(1), "the instance waits"));

        assertThat(run.world.counts).containsEntry("founding", 1L);
    }

    /** Returns a new instance that has had five seconds without the row of any member. */
    private static Instance startOnEmptiedTable(PlatformRun run) {
        List<Instance> members = run.platform.wanted();
        run.world.pass(Duration.ofSeconds(10));
        run.platform.database.empty();
        run.judge.isTableBlank = true;
        Instance empty = run.platform.start();
        run.world.pass(Duration.ofSeconds(5));
        assertThat(members).noneMatch(member -> run.platform.database.lists(member.gossipAddress()));
        return empty;
    }

    @Test
    void aRestartedInstanceThatIsCutOffStopsTheRollout() {
        PlatformRun.check(plan(true), run -> {
            Instance old = run.platform.wanted().get(0);
            run.platform.kill(old);
            run.world.pass(Duration.ofSeconds(10));
            Instance restarted = run.platform.start();
            run.platform.freeze(restarted, Duration.ZERO);

            assertThat(run.world.becomesTrue(restarted::isReady, Duration.ofMinutes(2)))
                    .isFalse();
            run.world.network().heal();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyALastingDiskIsAwaitedIfNoReplacementWaits(boolean isLasting) {
        PlatformPlan plan = plan(isLasting);
        plan.instances = 4;

        PlatformRun.check(plan, run -> {
            Instance survivor = run.platform.wanted().get(0);
            run.platform.loseMachine(run.platform.wanted().get(1));

            run.world.pass(Duration.ofSeconds(90));
            assertThat(survivor.lastOwnership().orElseThrow().allMembers()).hasSize(isLasting ? 4 : 3);

            run.traffic.pause();
            run.world.pass(Duration.ofSeconds(isLasting ? 540 : 0));
            assertThat(survivor.lastOwnership().orElseThrow().allMembers()).hasSize(3);
        });
    }
}
