package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that {@link Invariants} reports the limitation L27 as known, and no other order that does not end. */
@Tag("long")
@Tag("busy")
class UnansweredDrainTest {
    private final Simulation run = new Simulation(Plan.quiet(1).nodes(4));
    private final World world = run.world;
    private WholeNode drained;

    @BeforeEach
    void decideADrainThatNobodyHearsOf() {
        run.bootstrap();
        run.files.begin();
        world.pass(Duration.ofSeconds(10));
        drained = world.nodes.get(3);
        WholeNode proposer = run.startBeside(drained, node -> node.ownsData = false);
        world.pass(Duration.ofSeconds(5));
        BooleanSupplier isDecided = () -> proposer.ownership().newest().isDraining(drained.id());
        world.network().gate = (from, to, kind) -> kind == MessageKind.VIEW_OFFER.code() && isDecided.getAsBoolean();
        CompletableFuture<Void> unused =
                world.call(proposer, cluster -> cluster.admin().views().drainAsync(drained.id()));
        assertThat(world.loop.runUntil(isDecided, Duration.ofSeconds(30))).isTrue();
        world.wipe(proposer);
        world.network().gate = (from, to, kind) -> false;
        run.faults.stop();
    }

    @Test
    void theDrainIsCountedAndEndsWithItsRepetition() {
        run.operator.watchAgain();

        run.invariants.everyOrderEnds();

        assertThat(world.counts).containsEntry(Invariants.UNANSWERED_DRAIN, 1L);
        assertThat(world.nodes.get(0).ownership().newest().departed()).contains(drained.id());
    }

    @Test
    void itExcusesNoClusterThatFailsToRestForAnotherReason() {
        world.nodes.get(1).crash();
        world.nodes.get(2).crash();

        assertThatThrownBy(run.invariants::everyOrderEnds).hasMessageContaining("an order does not end");
        assertThat(world.counts).doesNotContainKey(Invariants.UNANSWERED_DRAIN);
    }
}
