package io.keplerfs.sim.plans;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.ChunkId;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lets the product's reports be wrong on purpose, and checks that {@link Losses} excuses no more than the guarantees do. */
@Tag("long")
@Tag("busy")
class LossesTest {
    private final Simulation run = Simulation.check(Plan.quiet(1).nodes(5).seconds(5));
    private final World world = run.world;
    private final WholeNode wiped = world.nodes.get(0);
    private final WholeNode harmed = world.nodes.get(1);
    private final WholeNode asked = world.nodes.get(2);
    private final ChunkId chunk = wiped.diskContent.files.keySet().stream()
            .filter(id -> harmed.diskContent.hasGood(id)
                    && !wiped.onDisk(tables -> tables.pins(id)).isEmpty())
            .findFirst()
            .orElseThrow();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLostDiskExcusesADrainOnlyWhileItsNodeIsAMember(boolean isEvicted) {
        long ordered = run.now();
        run.losses.lose(List.of(harmed));
        if (isEvicted) {
            world.wipe(harmed);
            run.files.insist(
                    "no eviction",
                    () -> world.call(asked, cluster -> cluster.admin().views().evictAsync(harmed.id())));
        }
        run.files.insist(
                "no drain",
                () -> world.call(asked, cluster -> cluster.admin().views().drainAsync(wiped.id())));
        world.require(
                () -> asked.ownership().newest().departed().contains(wiped.id()), Duration.ofMinutes(2), "no end");
        world.nodes(node -> node != wiped).forEach(node -> node.diskContent.files.remove(chunk));

        run.losses.believeDrain(wiped, ordered);

        assertThat(run.losses.any()).isEqualTo(!isEvicted);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void damageExcusesAReportOfRedundancyOnlyUntilItIsFound(boolean isFound) {
        run.losses.damage(harmed, chunk);
        harmed.diskContent.rot(chunk, 0);
        world.pass(Duration.ofMillis(1));
        world.nodes(node -> node != wiped && (node != harmed || isFound))
                .forEach(node -> node.diskContent.files.remove(chunk));

        run.losses.awaitReportOf(asked).believe(wiped, false);

        assertThat(run.losses.any()).isEqualTo(!isFound);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 3})
    void aForcedViewExcusesOnlyWritesThatNoListedMemberHas(int unlisted) {
        RegisterKey file = Losses.rowsOf(wiped).stream()
                .map(RegisterRow::key)
                .filter(key ->
                        key.bucket().equals(World.BUCKET) && holdersOf(key).size() == World.REPLICATION)
                .findFirst()
                .orElseThrow();
        List<WholeNode> leftOut = holdersOf(file).subList(0, unlisted);

        Runnable isForced = run.losses.forceOn(asked, world.nodes(node -> !leftOut.contains(node)));
        assertThat(run.losses.any()).isFalse();
        isForced.run();

        assertThat(run.losses.isForgotten(file.key())).isEqualTo(unlisted == World.REPLICATION);
    }

    @Test
    void aForcedViewExcusesNoChunk() {
        world.nodes(node -> node != wiped).forEach(node -> node.diskContent.files.remove(chunk));

        run.losses.forceOn(asked, world.nodes(node -> node != wiped)).run();

        assertThat(run.losses.any()).isFalse();
    }

    private List<WholeNode> holdersOf(RegisterKey key) {
        return world.nodes(
                node -> Losses.rowsOf(node).stream().anyMatch(row -> row.key().equals(key)));
    }
}
