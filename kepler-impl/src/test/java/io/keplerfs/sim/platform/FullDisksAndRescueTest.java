package io.keplerfs.sim.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.platform.PlatformPlan.Step;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Proves what holds on a platform with any configuration: evictions need room, readiness says why it waits, and advice can be followed. */
@Tag("long")
@Tag("busy")
class FullDisksAndRescueTest {
    static PlatformPlan pauseOnFullDisks() {
        PlatformPlan plan = new PlatformPlan(1, Step.of(Scene.PAUSE_ON_FULL_DISKS, 1));
        plan.instances = 4;
        return plan;
    }

    static PlatformPlan largerDisk() {
        return new PlatformPlan(1, Step.of(Scene.LARGER_DISK, 1));
    }

    /** In https://github.com/cockroachdb/cockroach/issues/21400, replicas that move in a nearly full cluster fill the other nodes too. */
    @Test
    void aPauseFillsNoDisk() {
        assertThat(PlatformRun.check(pauseOnFullDisks()).story())
                .contains("WARN no dead node is evicted, because the data does not fit");
    }

    @Test
    void aRefusedEvictionHappensWhenThereIsRoom() {
        PlatformRun.check(fourInstances(), run -> {
            Instance lost = loseOneOfFourNearlyFull(run);

            run.platform.running().forEach(instance -> instance.volume().enlarge());

            run.judge.require(() -> !isMember(run, lost), Duration.ofSeconds(30), "nobody is evicted");
        });
    }

    @Test
    void aReplacementTakesThePlaceThatTheOthersHaveNoRoomFor() {
        PlatformRun.check(fourInstances(), run -> {
            Instance lost = loseOneOfFourNearlyFull(run);

            Instance replacement = run.platform.start();

            run.judge.require(replacement::isReady, Duration.ofSeconds(40), "the replacement waits");
            assertThat(isMember(run, lost)).isFalse();
            run.platform.limitsDisks = false;
        });
    }

    private static PlatformPlan fourInstances() {
        PlatformPlan plan = new PlatformPlan(1);
        plan.instances = 4;
        plan.statesDisks = true;
        return plan;
    }

    private static Instance loseOneOfFourNearlyFull(PlatformRun run) {
        fillNearly(run, 30);
        Instance lost = run.platform.wanted().get(0);
        run.platform.loseMachine(lost);
        run.world.pass(Duration.ofSeconds(100));
        assertThat(isMember(run, lost)).isTrue();
        return lost;
    }

    private static void fillNearly(PlatformRun run, int freeChunks) {
        run.traffic.pause();
        run.traffic.fill(400);
        run.judge.awaitRest();
        run.platform.wanted().forEach(instance -> instance.volume().leaveRoomFor(Volume.RESERVED_CHUNKS + freeChunks));
        run.platform.limitsDisks = true;
    }

    private static boolean isMember(PlatformRun run, Instance instance) {
        return run.platform
                .wanted()
                .get(0)
                .lastOwnership()
                .orElseThrow()
                .allMembers()
                .contains(instance.id());
    }

    @Test
    void onlyANearlyFullNodeGivesUpItsSurplusAtOnce() {
        PlatformRun.check(new PlatformPlan(1), run -> {
            fillNearly(run, 10);
            Instance tight = run.platform.wanted().get(0);
            Instance roomy = run.platform.wanted().get(1);
            roomy.volume().enlarge();
            long chunks = tight.store().usage().chunks();

            run.platform.start();
            run.world.pass(Duration.ofMinutes(2));

            assertThat(tight.store().usage().chunks()).isLessThan(chunks * 9 / 10);
            assertThat(roomy.store().usage().chunks()).isEqualTo(chunks);
        });
    }

    @Test
    void aNearlyFullNodeGivesUpItsSurplusRegisters() {
        PlatformRun.check(new PlatformPlan(1), run -> {
            run.traffic.pause();
            run.judge.awaitRest();
            run.platform.limitsDisks = true;
            List<Instance> tight = run.platform.wanted();
            LongSupplier registers = () -> tight.stream()
                    .mapToLong(one -> one.onDisk(
                            tables -> tables.registersAfter(null, 1_000).size()))
                    .sum();
            long before = registers.getAsLong();

            for (int added = 0; added < 4; added++) {
                run.platform.start();
            }
            tight.forEach(one -> one.volume().fillUp());
            run.world.pass(Duration.ofSeconds(90));
            run.platform.limitsDisks = false;

            assertThat(registers.getAsLong()).isLessThan(before);
        });
    }

    @Test
    void aDeployReplacesAFullDisk() {
        PlatformRun.check(largerDisk());
    }

    /** Variant 4 needs a seed in which the first stop comes before the full nodes give up their surplus. The next test has the other order. */
    @ParameterizedTest
    @CsvSource({"true, 3, 2, 1", "true, 3, 4, 5", "false, 3, 2, 1", "false, 3, 4, 5", "true, 5, 2, 1", "false, 5, 2, 1"
    })
    void aDeployReplacesAllFullDisks(boolean isLasting, int instances, int variant, long seed) {
        PlatformPlan plan = new PlatformPlan(seed, Step.of(Scene.LARGER_DISK, variant));
        plan.statesDisks = true;
        plan.keepsDisks = isLasting;
        plan.instances = instances;

        assertThat(PlatformRun.check(plan).world.counts).doesNotContainKey("beyond the limit");
    }

    @Test
    void aDeployThatOtherProgramsLeaveNoByteForGoesOnAfterTheRemedyOfTheManual() {
        PlatformPlan plan = new PlatformPlan(1);
        plan.statesDisks = true;
        plan.keepsDisks = true;

        PlatformRun.check(plan, run -> {
            fillNearly(run, 0);
            Instance first = run.platform.wanted().get(0);
            run.platform.wanted().forEach(full -> full.volume().fillUp());
            run.judge.require(run.platform.start()::isReady, Duration.ofMinutes(1), "the deploy does not begin");
            run.world.pass(Duration.ofMinutes(1));
            run.platform.stop(first);
            run.world.pass(PlatformPlan.FULL_GRACE);
            Instance larger = run.platform.start(null, true);
            run.world.pass(Duration.ofSeconds(40));
            assertThat(larger.isReady()).isFalse();
            assertThat(run.story()).contains("is cancelled");

            run.platform.limitsDisks = false;
            run.platform.stop(larger);
            run.world.becomesTrue(() -> !larger.isUp(), PlatformPlan.FULL_GRACE);

            run.judge.require(run.platform.start(null, true)::isReady, Duration.ofMinutes(3), "the deploy stands");
        });
    }

    /** Two full disks cancel a drain. The replacement gives them some new partitions, whose registers fit only into the room for copies. */
    @Test
    void fullOwnersThatGainPartitionsDoNotCancelTheDeploy() {
        PlatformRun run = PlatformRun.check(PlatformPlan.drawWithDisks(202701080018L));

        Seeds.expectReached(() -> assertThat(run.story()).contains("is cancelled"));
    }

    @Test
    void anInstanceThatWaitsForOthersLogsWhy() {
        PlatformPlan plan = new PlatformPlan(1);
        plan.instances = 1;

        PlatformRun run = new PlatformRun(plan);
        run.run();

        assertThat(run.story())
                .containsOnlyOnce(
                        "INFO this node has not been ready for 30 s: waiting for 2 of 3 nodes to found the cluster");
    }

    @Test
    void aReplacementLogsWhatItsRolloutWaitsFor() {
        PlatformRun run = PlatformRun.check(new PlatformPlan(1), running -> {
            running.platform.loseMachine(running.platform.wanted().get(0));
            running.platform.start();
        });

        assertThat(run.story()).containsPattern("not been ready for 30 s: .* has returned or is evicted");
    }

    @Test
    void anInstanceThatWasAskedOnlyOnceLogsNoOutdatedReason() {
        PlatformRun run = PlatformRun.check(new PlatformPlan(1), running -> {
            running.traffic.pause();
            Instance added = running.platform.start();
            running.judge.require(added::isHeldByRollout, Duration.ofMinutes(1), "the rollout does not wait");
            added.isProbed = false;
            running.world.pass(Duration.ofSeconds(40));
            added.isProbed = true;
        });

        assertThat(run.story()).doesNotContain("has not been ready");
    }

    @Test
    void aNewInstancePassesAForcedViewOnToTheSurvivor() {
        PlatformRun.check(new PlatformPlan(1), run -> {
            run.traffic.pause();
            run.judge.awaitRest();
            List<Instance> old = run.platform.wanted();
            List<NodeId> survivors = List.of(old.get(0).id());
            assertThat(force(run, old.get(1), survivors))
                    .get()
                    .isInstanceOf(PreconditionFailedException.class)
                    .asString()
                    .contains("is not dead and not named");

            old.subList(1, 3).forEach(run.platform::stop);
            Instance replacement = run.platform.start();
            run.platform.start();
            run.world.pass(Duration.ofSeconds(30));
            assertThat(force(run, replacement, List.of(old.get(1).id())))
                    .get()
                    .asString()
                    .contains("not every survivor answers");
            assertThat(replacement.isReady()).isFalse();

            assertThat(force(run, replacement, survivors)).isEmpty();
        });
    }

    private static Optional<Throwable> force(PlatformRun run, Instance at, List<NodeId> survivors) {
        CompletableFuture<Void> order =
                at.serve(cluster -> cluster.admin().views().forceAsync(survivors));
        return run.world.failureOf(order);
    }
}
