package io.keplerfs.sim;

import static io.keplerfs.sim.ViewScript.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.cluster.register.value.ChangeResult;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tells scenarios of views that random runs meet too rarely. */
@Tag("busy")
@Tag("long")
class ViewScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(5);
    private static final Duration NEVER = Duration.ofDays(1);

    private static ViewAdmin viewAdmin(ViewScript script, int node) {
        return Objects.requireNonNull(script.node(node).viewAdmin());
    }

    private static Ownership known(ViewScript script, int node) {
        return Objects.requireNonNull(script.node(node).ownership());
    }

    /** One old owner has not heard of the transition, so a row that is merged from it may still change. */
    private static String readAfterALateEntry() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2);
        RegisterKey key = ViewScript.keyOwnedBy(Set.of(id(1), id(2), id(3)), 4);
        script.uninformed.addAll(Set.of(id(0), id(2)));
        script.hidden.remove(id(3));
        script.node(3).start();
        script.await(() ->
                script.node(3).ownership() != null && known(script, 3).newest().has(id(3)));
        script.run(Duration.ofSeconds(5));

        ChangeResult written = script.put(2, key, "late");
        script.uninformed.remove(id(0));
        script.await(() ->
                known(script, 1).next().isEmpty() && known(script, 1).current().has(id(3)));
        script.node(2).crash();
        script.run(Duration.ofSeconds(1));
        String read = script.read(1, key);
        return written instanceof ChangeResult.Done ? read : "not written, as " + written;
    }

    @Test
    void readsAndWritesWaitUntilTheirNodeKnowsAView() {
        ViewScript script = new ViewScript(2, NEVER).form(0);
        RegisterKey key = new RegisterKey("photos", 0, "sunset.jpg");
        script.node(1).start();
        script.await(() -> script.node(1).registers() != null);

        CompletableFuture<ChangeResult> written = script.beginPut(1, key, "early");
        script.run(Duration.ofSeconds(1));
        assertThat(written).isNotDone();
        script.hidden.remove(id(1));

        assertThat(script.get(written)).isInstanceOf(ChangeResult.Done.class);
        assertThat(script.read(0, key)).isEqualTo("early");
    }

    @Test
    void aWriteOfAnOwnerThatEntersLateIsNotLost() {
        assertThat(readAfterALateEntry()).isEqualTo("late");
    }

    @Test
    void aWriteIsLostIfOwnersAreMergedFromBeforeTheyHaveEntered() {
        assertThat(Patch.named("SERVES_BEFORE_ENTERING").plant().call(ViewScenarioTest::readAfterALateEntry))
                .isEmpty();
    }

    /** Two of five nodes survive, with three copies of each register. Only one of them has the value of the key. */
    private static String readAfterForcing() {
        ViewScript script = new ViewScript(5, NEVER).form(0, 1, 2, 3, 4);
        RegisterKey key = ViewScript.keyOwnedBy(Set.of(id(0), id(1), id(2)), 5);
        script.node(2).crash();
        assertThat(script.put(0, key, "kept")).isInstanceOf(ChangeResult.Done.class);
        script.node(1).crash();
        script.run(Duration.ofSeconds(5));

        script.get(viewAdmin(script, 0).force(List.of(id(0), id(3), id(4))));
        script.awaitSettled(0, 3, 4);
        String read = script.read(4, key);

        script.node(1).start();
        script.node(2).start();
        script.awaitSettled(0, 1, 2, 3, 4);
        assertThat(script.forks).isEmpty();
        assertThat(script.put(1, key, "afterwards")).isInstanceOf(ChangeResult.Done.class);
        assertThat(script.read(2, key)).isEqualTo("afterwards");
        return read;
    }

    @Test
    void aForcedViewServesTheDataOfEverySurvivorAndLostNodesReturnEmpty() {
        assertThat(readAfterForcing()).isEqualTo("kept");
    }

    @Test
    void withoutTheBridgeAForcedViewLosesTheDataOfOneSurvivor() {
        assertThat(Patch.named("FORCES_WITHOUT_BRIDGE").plant().call(ViewScenarioTest::readAfterForcing))
                .isEmpty();
    }

    @Test
    void aLostMajorityThatReturnsAndDecidesOnDoesNotForkTheCluster() {
        ViewScript script = new ViewScript(6, NEVER).form(0, 1, 2, 3, 4);
        for (int lost = 2; lost < 5; lost++) {
            script.node(lost).crash();
        }
        script.run(Duration.ofSeconds(2));
        script.get(viewAdmin(script, 0).force(List.of(id(0), id(1))));
        script.awaitSettled(0, 1);
        long forced = known(script, 0).current().epoch();

        // The lost nodes are back and do not hear of the survivors. They are a majority of the old view and agree on a
        // view of their own.
        script.uninformed.addAll(Set.of(id(0), id(1)));
        for (int survivor = 0; survivor < 2; survivor++) {
            script.hidden.add(id(survivor));
        }
        for (int back = 2; back < 5; back++) {
            script.node(back).start();
        }
        script.run(Duration.ofSeconds(10));
        script.get(viewAdmin(script, 3)
                .drain(id(4))
                .exceptionally(late -> known(script, 3).current()));
        assertThat(known(script, 3).newest().epoch()).isLessThan(forced);

        script.uninformed.clear();
        script.hidden.clear();
        script.hidden.add(id(5));
        script.awaitSettled(0, 1, 2, 3, 4);
        View view = known(script, 4).current();
        assertThat(view.epoch()).isGreaterThan(forced);
        assertThat(view.lineage()).isPositive();
        assertThat(view.members().stream().filter(member -> member.joinedEpoch() > forced))
                .extracting(ViewMember::id)
                .containsExactly(id(2), id(3), id(4));
    }

    @Test
    void aViewIsForcedOnlyWhenAMajorityIsLostAndAllLiveNodesAreNamed() {
        ViewScript script = new ViewScript(5, NEVER).form(0, 1, 2, 3, 4);

        assertRefused(script, List.of(id(0), id(1)), "not dead and not named");
        assertRefused(script, List.of(id(0), id(1), id(2), id(3)), "node n4 is not dead");
        assertRefused(script, List.of(id(0), id(1), id(2), id(3), id(4)), "A forced view is not needed");
        assertRefused(script, List.of(id(1)), "this node is not named");
        script.node(4).crash();
        script.run(Duration.ofSeconds(1));
        assertRefused(script, List.of(id(0), id(1), id(2), id(3)), "A forced view is not needed");
        assertRefused(script, List.of(id(0), id(1), id(2), id(3), id(4)), "not every survivor answers");
    }

    private static void assertRefused(ViewScript script, List<NodeId> survivors, String why) {
        assertThatThrownBy(() -> script.get(viewAdmin(script, 0).force(survivors)))
                .hasCauseInstanceOf(PreconditionFailedException.class)
                .hasMessageContaining(why);
    }

    @Test
    void aDrainedNodeLeavesStaysOutAndComesBackOnRequest() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2, 3);
        RegisterKey key = ViewScript.keyOwnedBy(Set.of(id(0), id(1), id(3)), 4);
        script.put(0, key, "moved");

        script.get(viewAdmin(script, 1).drain(id(3)));
        script.awaitSettled(0, 1, 2);
        assertThat(known(script, 0).current().departed()).containsExactly(id(3));
        for (int owner = 0; owner < 3; owner++) {
            assertThat(script.node(owner).accepted(key))
                    .isEqualTo(script.node(3).accepted(key));
        }
        script.run(Duration.ofSeconds(20));
        script.awaitSettled(0, 1, 2);

        script.get(viewAdmin(script, 1).cancelDrain(id(3)));
        script.awaitSettled(0, 1, 2, 3);
        assertThat(script.read(3, key)).isEqualTo("moved");
    }

    @Test
    void aDrainIsRefusedWhenTooFewOwnersWouldRemainAndCanBeCancelled() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2, 3);
        script.put(0, ViewScript.keyOwnedBy(Set.of(id(0), id(1), id(3)), 4), "here");
        script.run(Duration.ofSeconds(1));
        script.node(0).crash();
        script.run(Duration.ofSeconds(2));

        script.get(viewAdmin(script, 1).drain(id(3)));
        assertThatThrownBy(() -> script.get(viewAdmin(script, 1).drain(id(2))))
                .hasMessageContaining("2 owners would remain for 3 copies");
        // An owner is down, so the drain cannot end: no node knows what that owner lacks.
        script.run(Duration.ofSeconds(30));
        assertThat(known(script, 1).current().has(id(3))).isTrue();

        script.get(viewAdmin(script, 1).cancelDrain(id(3)));
        script.run(Duration.ofSeconds(5));
        assertThat(known(script, 1).current().owners()).hasSize(4);
    }

    @Test
    void aMemberThatARestartedProposerNeverMetAliveIsEvictedAllTheSame() {
        ViewScript script = new ViewScript(5, SOON).form(0, 1, 2, 3, 4);
        script.node(4).crash();
        script.hidden.add(id(4));
        for (int each = 0; each < 4; each++) {
            script.node(each).crash();
            script.node(each).start();
        }

        script.awaitSettled(0, 1, 2, 3);

        // The node returns as a new member, so its old registers no longer count.
        script.hidden.remove(id(4));
        script.node(4).start();
        script.awaitSettled(0, 1, 2, 3, 4);
        assertThat(known(script, 0).current().member(id(4)).orElseThrow().joinedEpoch())
                .isEqualTo(known(script, 0).current().epoch());
    }

    @Test
    void aDeadMemberIsEvictedOnRequestAndALiveOneIsNot() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2, 3);
        assertThatThrownBy(() -> script.get(viewAdmin(script, 0).evict(id(3)))).hasMessageContaining("is not dead");
        script.node(3).crash();

        script.get(viewAdmin(script, 0).evict(id(3)));
        script.awaitSettled(0, 1, 2);
        script.node(2).crash();
        assertThatThrownBy(() -> script.get(viewAdmin(script, 0).evict(id(2))))
                .hasMessageContaining("2 owners would remain for 3 copies");
    }

    @Test
    void anEvictionWithoutAMajorityDoesNotAdviseANodeThatCouldNotJoin() {
        ViewScript script = new ViewScript(3, NEVER).form(0, 1, 2);
        script.node(1).crash();
        script.node(2).crash();

        assertThatThrownBy(() -> script.get(viewAdmin(script, 0).evict(id(2))))
                .hasMessageContainingAll("no majority", "kepler force-view")
                .hasMessageNotContaining("Add a node");
    }

    /** Node 3 is new and has the label of node 2. */
    private static ViewScript withSuccessorOfNode2() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2);
        MemberInfo info = script.node(3).info();
        script.node(3).becomes(new MemberInfo(info.id(), "n2", "", 1, info.address(), 1, info.state()));
        return script;
    }

    private static void startWithEmptyDisk(ViewScript script, int node) {
        script.hidden.remove(id(node));
        script.node(node).start();
    }

    @Test
    void aNewNodeTakesThePlaceOfADeadOneWithItsLabelInOneView() {
        ViewScript script = withSuccessorOfNode2();
        RegisterKey key = ViewScript.keyOwnedBy(Set.of(id(0), id(1), id(2)), 3);
        script.put(0, key, "kept");
        long before = known(script, 0).current().epoch();
        script.node(2).crash();

        startWithEmptyDisk(script, 3);

        script.awaitSettled(0, 1, 3);
        assertThat(known(script, 0).current().epoch()).isEqualTo(before + 1);
        script.node(0).crash();
        assertThat(script.read(3, key)).isEqualTo("kept");
        assertThat(script.put(3, key, "written")).isInstanceOf(ChangeResult.Done.class);
    }

    @Test
    void aSecondLiveNodeWithTheSameLabelStaysOutAndChangesNoView() {
        ViewScript script = withSuccessorOfNode2();
        long before = known(script, 0).current().epoch();

        startWithEmptyDisk(script, 3);
        script.run(Duration.ofSeconds(60));
        assertThat(known(script, 0).current().epoch()).isEqualTo(before);

        // The two change places when the first one dies, and the first one stays out when it is back.
        script.node(2).crash();
        script.awaitSettled(0, 1, 3);
        script.node(2).start();
        script.run(Duration.ofSeconds(60));
        assertThat(known(script, 0).current().epoch()).isEqualTo(before + 1);
    }

    @Test
    void anotherWeightOrZoneMakesAnotherView() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2, 3);
        var info = script.node(3).info();
        script.node(3).becomes(new MemberInfo(info.id(), "renamed", "east", 3, info.address(), 2, info.state()));

        script.await(() -> known(script, 0).next().isEmpty()
                && known(script, 0).current().member(id(3)).orElseThrow().weight() == 3);
        ViewMember changed = known(script, 0).current().member(id(3)).orElseThrow();
        assertThat(changed.zone()).isEqualTo("east");
        assertThat(changed.label()).isEqualTo("renamed");
        assertThat(known(script, 0).current().ring().share(id(3))).isGreaterThan(0.3);
    }

    @Test
    void aNodeThatMissedSeveralViewsCatchesUp() {
        ViewScript script = new ViewScript(7, NEVER).form(0, 1, 2, 3);
        RegisterKey key = ViewScript.keyOwnedBy(Set.of(id(0), id(1), id(2)), 4);
        script.node(3).crash();
        for (int joining = 4; joining < 7; joining++) {
            script.hidden.remove(id(joining));
            script.node(joining).start();
            int now = joining;
            script.await(() -> known(script, 0).next().isEmpty()
                    && known(script, 0).current().has(id(now)));
        }
        script.put(5, key, "meanwhile");

        script.node(3).start();
        script.awaitSettled(0, 1, 2, 3, 4, 5, 6);

        assertThat(script.read(3, key)).isEqualTo("meanwhile");
    }

    /** The seed decides which owner loses its patience first. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void theOwnersThatStayFinishAJoinIfTheNewNodeDiesOrIsStuck(long seed) {
        for (boolean dies : List.of(true, false)) {
            ViewScript script = new ViewScript(seed, 4, NEVER).form(0, 1, 2);
            script.network()
                    .courier((from, to, kind) ->
                            kind == MessageKind.SYNC_PULL && from.equals(id(3)) ? SimNetwork.Courier.LOST : 0);
            startWithEmptyDisk(script, 3);
            script.await(() -> known(script, 0).next().isPresent());
            script.run(SOON);
            assertThat(known(script, 0).next()).isPresent();

            if (dies) {
                script.node(3).crash();
            }
            script.run(dies ? SOON : Duration.ofMinutes(1));

            assertThat(known(script, 0).current().has(id(3))).isTrue();
        }
    }

    @Test
    void aFormerOwnerFreesItsRegistersLaterAndKeepsThoseItOwns() {
        ViewScript script = new ViewScript(4, NEVER).form(0, 1, 2);
        RegisterKey moved = ViewScript.keyOwnedBy(Set.of(id(1), id(2), id(3)), 4);
        RegisterKey stays = ViewScript.keyOwnedBy(Set.of(id(0), id(1), id(3)), 4);
        script.put(0, moved, "moved");
        script.put(0, stays, "stays");
        startWithEmptyDisk(script, 3);
        script.awaitSettled(0, 1, 2, 3);

        script.run(Duration.ofMinutes(29));
        assertThat(script.node(0).text(moved)).isEqualTo("moved");
        script.run(Duration.ofMinutes(2));

        assertThat(script.node(0).text(moved)).isEmpty();
        assertThat(script.node(0).text(stays)).isEqualTo("stays");
        assertThat(script.read(0, moved)).isEqualTo("moved");
    }

    @Test
    void aViewSettlesAlthoughItsAnnouncerHearsNothing() {
        ViewScript script = new ViewScript(6, NEVER).form(0, 1, 2, 3, 4);
        script.uninformed.add(id(0));

        startWithEmptyDisk(script, 5);

        script.await(() -> IntStream.range(1, 5)
                .allMatch(node -> known(script, node).current().has(id(5))));
    }
}
