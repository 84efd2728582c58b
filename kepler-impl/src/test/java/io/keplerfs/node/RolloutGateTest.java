package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.memory.MemoryStore;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RolloutGateTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final AtomicLong nowNanos = new AtomicLong();
    private final InMemoryNetwork network = InMemoryNetwork.create();

    @Test
    void aNodeThatKeptItsDiskStopsWaitingForADeadMember() {
        RolloutGate gate = new RolloutGate(() -> Optional.of("no answer from c"), true, nowNanos::get);
        assertThat(gate.obstacle()).contains("no answer from c");

        nowNanos.set(RolloutGate.RESTART_WAITS.toNanos());
        assertThat(gate.obstacle()).isEmpty();
    }

    @Test
    void aNodeWithAnEmptyDiskWaitsWithoutALimit() {
        RolloutGate gate = new RolloutGate(() -> Optional.of("no answer from c"), false, nowNanos::get);

        nowNanos.set(Duration.ofDays(1).toNanos());
        assertThat(gate.obstacle()).contains("no answer from c");
    }

    @Test
    void theFirstNodeNeedsNoOthersAndALaterOneWaitsUntilNoCopyIsOwed() throws Exception {
        Store store = new MemoryStore(new NodeId(UUID.randomUUID()), Runnable::run);
        QueueRow copy = new QueueRow("manifest", new byte[0], store.nodeId(), 1, "test", 0, 0, Long.MAX_VALUE);
        try (KeplerNode a = KeplerNode.start(
                KeplerOptions.inMemory("a", network).store(() -> store).build())) {
            await().atMost(PATIENCE).until(() -> obstacle(a).isEmpty());
            store.write(tables -> {
                tables.enqueue(copy);
                return true;
            });

            try (KeplerNode b = join("b")) {
                await().atMost(PATIENCE).until(() -> obstacle(b).equals("a has files that another node lacks"));
                assertThat(obstacle(a)).isEmpty();

                store.write(tables -> {
                    tables.dequeue(copy.kind(), copy.id(), copy.target());
                    return true;
                });
                await().atMost(PATIENCE).until(() -> obstacle(b).isEmpty());
            }
            assertThat(obstacle(a)).isEmpty();
        }
    }

    private KeplerNode join(String label) throws IOException {
        return KeplerNode.start(
                KeplerOptions.inMemory(label, network).seeds("127.0.0.1:4000").build());
    }

    private static String obstacle(KeplerNode node) {
        return NodeAdmin.of(node).rolloutObstacle().orElse("");
    }
}
