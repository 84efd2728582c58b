package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The short form of {@link GossipFuzzFigures}. Repeat a seed with {@code -Dseed=N}. */
@ExtendWith(SeedReplay.class)
@Tag("seeds")
class GossipFuzzTest {
    private static final long SEED = Seeds.one(20_261_122);
    private static final long PACKETS = 10_000;

    @Test
    void noDamagedSealedPacketIsAccepted() {
        GossipFuzz fuzz = new GossipFuzz(SEED, true);

        fuzz.run(PACKETS);

        assertThat(fuzz.accepted).as("seed %s", SEED).isZero();
        assertThat(fuzz.members()).isEqualTo(9);
        assertThat(fuzz.counters.brokenSeals.sum()).isPositive();
        assertThat(fuzz.counters.malformed.sum()).isPositive();
        assertThat(fuzz.counters.replayed.sum()).isZero();
    }

    @Test
    void spoiltOpenPacketsDoNoMoreThanWellFormedOnesCould() {
        GossipFuzz fuzz = new GossipFuzz(SEED, false);

        fuzz.run(PACKETS);

        assertThat(fuzz.accepted).as("seed %s", SEED).isPositive();
        assertThat(fuzz.members()).isBetween(1, 1 + Roster.MAX_MEMBERS);
        assertThat(fuzz.counters.malformed.sum()).isPositive();
        assertThat(fuzz.counters.foreign.sum()).isPositive();
    }
}
