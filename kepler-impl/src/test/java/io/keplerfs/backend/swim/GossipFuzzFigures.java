package io.keplerfs.backend.swim;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Figure;
import org.junit.jupiter.api.Test;

/**
 * Measures a million damaged packets, sealed and not sealed. {@code -Dseed=N} repeats a run, {@code -Dpackets=N} changes its
 * length.
 */
class GossipFuzzFigures {
    private static final long SEED = Long.getLong("seed", 1);
    private static final long PACKETS = Long.getLong("packets", 1_000_000);

    /** Heap growth that does not come from members, such as caches and counters. */
    private static final long NOISE_BYTES = 4 << 20;

    /** Upper bound for one member with its label, zone, host, claims and suspicion. */
    private static final long MEMBER_BYTES = 4_000;

    @Test
    void sealedPackets() {
        Figure.print("gossip.fuzz.seed", SEED);
        GossipFuzz fuzz = new GossipFuzz(SEED, true);
        long growth = grow(fuzz);

        Figure.print("gossip.fuzz.sealed.packets", fuzz.packets);
        Figure.print("gossip.fuzz.sealed.exceptions", 0);
        Figure.print("gossip.fuzz.sealed.stateChanges", fuzz.stateChanges + fuzz.accepted);
        Figure.print("gossip.fuzz.sealed.growthBytes", growth);
        assertThat(fuzz.accepted).as("seed %s", SEED).isZero();
        assertThat(growth).as("seed %s", SEED).isLessThan(NOISE_BYTES);
    }

    @Test
    void openPackets() {
        GossipFuzz fuzz = new GossipFuzz(SEED, false);
        long growth = grow(fuzz);

        Figure.print("gossip.fuzz.open.packets", fuzz.packets);
        Figure.print("gossip.fuzz.open.exceptions", 0);
        Figure.print("gossip.fuzz.open.letIn", fuzz.accepted);
        Figure.print("gossip.fuzz.open.members", fuzz.members());
        Figure.print("gossip.fuzz.open.growthBytes", growth);
        assertThat(fuzz.members()).as("seed %s", SEED).isLessThanOrEqualTo(1 + Roster.MAX_MEMBERS);
        assertThat(growth).as("seed %s", SEED).isLessThan(NOISE_BYTES + MEMBER_BYTES * Roster.MAX_MEMBERS);
    }

    private static long grow(GossipFuzz fuzz) {
        fuzz.run(1_000);
        long before = GossipFuzz.heapBytes();
        fuzz.run(PACKETS);
        long after = GossipFuzz.heapBytes();
        // Keeps the object reachable while the heap is measured.
        assertThat(fuzz.packets).isEqualTo(PACKETS);
        return Math.max(0, after - before);
    }
}
