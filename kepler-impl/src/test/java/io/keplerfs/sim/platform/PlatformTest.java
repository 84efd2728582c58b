package io.keplerfs.sim.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.sim.Seeds;
import io.keplerfs.sim.platform.PlatformPlan.Database;
import io.keplerfs.sim.platform.PlatformPlan.Step;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Proves that a cluster keeps each {@link Law} while a platform deploys, scales and breaks its application. */
@Tag("long")
@Tag("busy")
class PlatformTest {

    @Test
    @Tag("seeds")
    void drawnPlansKeepTheLaws() {
        Seeds.each(Seeds.count(15), seed -> {
            PlatformRun run = PlatformRun.check(PlatformPlan.draw(seed));
            if (Seeds.isReplay()) {
                System.out.println(run.story());
            }
        });
    }

    @Test
    void healthAndLogReportTheFilesOfThreeInstancesThatWereKilledInTheirDrains() {
        PlatformRun run = PlatformRun.check(PlatformPlan.draw(7300119));

        Seeds.expectReached(() -> assertThat(run.world.counts).containsKey("beyond the limit"));
    }

    @Test
    void startupCodeWaitsForTheInstancesWhoseDrainsAFullStopHasCutShort() {
        PlatformRun.check(PlatformPlan.draw(202701050003L));
    }

    @Test
    void aSeedGivesOneRun() {
        PlatformPlan plan = new PlatformPlan(1, Step.of(Scene.BLUE_GREEN, 3));

        assertThat(PlatformRun.check(plan).world.trace().sum())
                .isEqualTo(PlatformRun.check(plan).world.trace().sum());
    }

    @Test
    @Tag("gate")
    void aBrokenReleaseAndABlueGreenDeployWithANewPasswordLoseNothing() {
        PlatformRun run = PlatformRun.check(new PlatformPlan(
                1, Step.of(Scene.CRASH_LOOP, 1), Step.of(Scene.BLUE_GREEN, 3).with(Database.CLOSED_TO_OLD)));

        assertThat(run.world.counts).doesNotContainKeys("excused call", "beyond the limit");
        Seeds.expectReached(() -> assertThat(run.world.counts).containsKey("fast put before the join"));
    }

    @Test
    @Tag("gate")
    void theClusterReturnsAfterAForgottenVolumeAndALostMachine() {
        PlatformRun run = PlatformRun.check(
                new PlatformPlan(1, Step.of(Scene.FORGOTTEN_VOLUME, 3), Step.of(Scene.LOST_MACHINE, 1)));

        assertThat(run.world.counts).containsEntry("founding", 1L).doesNotContainKey("beyond the limit");
    }

    @Test
    void anOwnerThatCannotDrainSendsTheChunksOfItsFastPutsBeforeItStops() {
        PlatformPlan plan = new PlatformPlan(1);
        plan.latencyMillis = 5;
        byte[] content = new byte[100 * WholeNode.CHUNK];
        new Random(1).nextBytes(content);
        PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);

        PlatformRun.check(plan, run -> {
            Instance writer = run.platform.wanted().get(0);
            assertThat(run.world.failureOf(
                            writer.serve(cluster -> cluster.bucket(World.BUCKET).putAsync("fast", content, fast))))
                    .isEmpty();

            run.platform.stop(writer);
            run.world.pass(Duration.ofSeconds(10));

            CompletableFuture<byte[]> read = run.platform
                    .wanted()
                    .get(0)
                    .serve(cluster -> cluster.bucket(World.BUCKET).getAsync("fast"));
            assertThat(run.world.failureOf(read)).isEmpty();
            assertThat(read.join()).isEqualTo(content);
            run.platform.start();
        });
    }

    @Test
    void theStopThatEndsAMajorityWarns() {
        PlatformPlan plan = new PlatformPlan(1);
        plan.keepsDisks = true;

        PlatformRun.check(plan, run -> {
            List<Instance> stopped = run.platform.wanted().subList(0, 2);
            run.judge.beginOutage();
            for (Instance instance : stopped) {
                assertThat(run.story()).doesNotContain("WARN this node stops");
                run.platform.stop(instance);
                run.world.pass(Duration.ofSeconds(10));
            }

            assertThat(run.story()).contains("WARN this node stops while another owner is down");
            assertThat(run.platform.wanted().get(0).askForHealth().reason()).contains("again with the same data");
            stopped.forEach(instance -> run.platform.start(instance, true));
        });
    }

    @Test
    void aNodeThatIsEvictedDuringItsDrainDoesNotClaimAHandOver() {
        PlatformPlan plan = new PlatformPlan(1);
        plan.instances = 4;
        plan.latencyMillis = 5;

        PlatformRun.check(plan, run -> {
            Instance frozen = run.platform.wanted().get(3);
            run.traffic.pause();
            run.world.pass(Duration.ofSeconds(5));
            run.platform.grace = Duration.ofMinutes(3);
            run.platform.stop(frozen);
            run.world.loop.runUntil(() -> frozen.ownership().current().isDraining(frozen.id()), Duration.ofSeconds(10));
            run.world.pass(Duration.ofMillis(110));

            frozen.life().pause(Duration.ofSeconds(90));
            run.platform.wanted().forEach(other -> cut(run, frozen, other));
            run.world.pass(Duration.ofSeconds(89));
            run.world.network().heal();
            run.world.pass(Duration.ofSeconds(10));

            assertThat(run.story()).contains("WARN this node was evicted before its hand-over had ended");
        });
    }

    /** In https://github.com/keycloak/keycloak/issues/41561, both sides of a split reach the database, and serve different data. */
    @Test
    void instancesThatReachOnlyTheDatabaseServeNothing() {
        PlatformRun.check(new PlatformPlan(1), run -> {
            run.world.pass(Duration.ofSeconds(5));
            List<Instance> members = run.platform.wanted();
            List<Instance> added = Stream.generate(run.platform::start).limit(3).toList();
            List<Instance> cutOff =
                    Stream.concat(Stream.of(members.get(0)), added.stream()).toList();
            run.judge.beginOutage();
            for (Instance one : cutOff) {
                members.stream().filter(other -> other != one).forEach(other -> cut(run, one, other));
            }

            run.world.pass(Duration.ofSeconds(50));

            assertThat(added).noneMatch(Instance::isReady);
            assertThat(cutOff).noneMatch(Instance::takesCalls);
            assertThat(members.subList(1, 3)).allMatch(Instance::isReady);
            run.world.network().heal();
            run.judge.awaitRest();
            run.judge.endOutage();
        });
    }

    private static void cut(PlatformRun run, Instance one, Instance other) {
        run.world.network().cut(one.machine(), other.machine());
        run.world.network().cut(other.machine(), one.machine());
    }

    /** https://github.com/hazelcast/hazelcast-kubernetes/pull/154 warns of a loss if more pods end at once than there are backups. */
    @Test
    void moreInstancesThanReplicasStopAtOnce() {
        PlatformPlan plan = new PlatformPlan(1);
        plan.instances = 7;

        PlatformRun.check(plan, run -> run.platform.wanted().subList(0, 4).forEach(run.platform::stop));
    }

    /** In https://github.com/hazelcast/hazelcast/issues/14088, a rolling update fails once every member has a new address. */
    @Test
    void aRollingUpdateGivesEveryMemberANewAddress() {
        PlatformPlan plan = new PlatformPlan(1, Step.of(Scene.STOP_FIRST, 1));
        plan.autopilot = false;
        plan.keepsDisks = true;

        assertThat(PlatformRun.check(plan).platform.running())
                .extracting(Instance::host)
                .containsExactly("host3", "host4", "host5");
    }

    /** In https://github.com/brettwooldridge/HikariCP/issues/2081, a pooled connection keeps the schema that its last user has set. */
    @Test
    void theRowsDoNotFollowAPoolToTheSchemaOfATenant() {
        PlatformRun.check(new PlatformPlan(1), run -> {
            run.platform.database.serveTenant();
            run.platform.database.empty();

            run.world.pass(Duration.ofSeconds(35));

            assertThat(run.platform.running()).allMatch(member -> run.platform.database.lists(member.gossipAddress()));
            new Pipeline(run, Step.of(Scene.BLUE_GREEN, 3)).play();
        });
    }

    /** https://github.com/etcd-io/etcd/issues/9161 led to learners, because a new member that fails beside a dead one costs the majority. */
    @Test
    void aNewInstanceThatDiesBesideADeadMemberCostsNoMajority() {
        PlatformRun.check(new PlatformPlan(1), run -> {
            run.judge.law = Law.REPLACEMENT;
            run.platform.loseMachine(run.platform.wanted().get(0));
            Instance replacement = run.platform.start();
            run.world.pass(Duration.ofSeconds(40));

            run.platform.loseMachine(replacement);
            run.world.pass(Duration.ofSeconds(20));

            assertThat(run.platform.running())
                    .allMatch(member -> member.askForHealth().writableShare() == 1);
            run.platform.start();
        });
    }
}
