package io.keplerfs.cluster.repair.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Lets the registers of a move compete with three repairs and the chunk of an earlier move, at one copy per second. */
class RegisterMoveLimitTest {
    private static final long MB = 1_000_000;

    private final SimLoop world = new SimLoop(1);
    private final Bandwidth bandwidth = new Bandwidth(new SimProcess(world, 0), MB);
    private final List<String> order = new ArrayList<>();

    private static List<ViewMember> members(int count) {
        NodeAddress address = new NodeAddress("127.0.0.1", 1, 2, 3);
        return IntStream.rangeClosed(1, count)
                .mapToObj(n -> new ViewMember(new NodeId(new UUID(0, n)), "n" + n, address, "", 1, false, 1))
                .toList();
    }

    /** Each repair asks for its turn when the one before has started, as the replication queue does. */
    private void repair(int left) {
        if (left > 0) {
            var unused = bandwidth.take(Priority.UNDER_REPLICATED, MB).thenRun(() -> {
                order.add("repair");
                repair(left - 1);
            });
        }
    }

    private List<String> orderIn(List<ViewMember> before, List<ViewMember> after) {
        View current = new View(new UUID(0, 99), 3, 1, before);
        Ownership moving = new Ownership(current, Optional.of(current.successor(after)), Set.of());
        RegisterMoveLimit limit = new RegisterMoveLimit(
                () -> Optional.of(moving),
                bandwidth,
                (source, bytes) -> bandwidth.take(Priority.UNDER_REPLICATED, bytes));
        assertThat(bandwidth.take(Priority.MOVE, MB)).isDone();

        var unusedChunk = bandwidth.take(Priority.MOVE, MB).thenRun(() -> order.add("chunk"));
        var unusedRegisters = limit.take(before.get(0).id(), MB).thenRun(() -> order.add("registers"));
        repair(3);

        world.runUntil(() -> false, Duration.ofMillis(4_500));
        assertThat(order).as("all share the limit").hasSize(4);
        world.runUntil(() -> false, Duration.ofSeconds(1));
        return order;
    }

    @Test
    void theRegistersOfAJoinWaitForRepairsAndGoBeforeMovedChunks() {
        assertThat(orderIn(members(3), members(4))).containsExactly("repair", "repair", "repair", "registers", "chunk");
    }

    @Test
    void theRegistersOfADrainWaitForRepairs() {
        List<ViewMember> draining = new ArrayList<>(members(4));
        draining.set(3, draining.get(3).withDraining(true));

        assertThat(orderIn(members(4), draining)).containsExactly("repair", "repair", "repair", "registers", "chunk");
    }

    @Test
    void afterAnEvictionTheRegistersAreARepairThemselves() {
        assertThat(orderIn(members(4), members(3))).startsWith("registers");
    }

    @Test
    void registersThatGetMoreReplicasAreARepairThemselves() {
        assertThat(orderIn(members(1), members(3))).startsWith("registers");
    }
}
