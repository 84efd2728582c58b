package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.backend.memory.MemoryStore;
import io.keplerfs.node.Provisioning;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the rule of docs/operating/deploying.md#when-a-pod-is-ready with real nodes. */
@Tag("long")
class NewPodReadinessTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerNode> nodes = new ArrayList<>();

    @AfterEach
    void closeNodes() {
        nodes.forEach(KeplerNode::close);
    }

    @Test
    void theFirstPodIsReadyAloneALaterOneWhenNoCopyIsOwedAndBothStayReadyWithoutAThird() throws Exception {
        Store store = new MemoryStore(new NodeId(UUID.randomUUID()), Runnable::run, () -> 1);
        QueueRow copy = new QueueRow("manifest", new byte[0], store.nodeId(), 1, "test", 0, 0, Long.MAX_VALUE);
        KeplerNode a = start(KeplerOptions.inMemory("a", network).store(() -> store));
        awaitUp(a);

        store.write(tables -> {
            tables.enqueue(copy);
            return true;
        });
        KeplerNode b = start(KeplerOptions.inMemory("b", network).seeds("127.0.0.1:4000"));
        KeplerNode c = start(KeplerOptions.inMemory("c", network).seeds("127.0.0.1:4000"));
        await().atMost(PATIENCE).until(() -> {
            nodes.forEach(node -> NodeAdmin.of(node).admitNewNodes());
            return b.health().reason().equals("a has files that another node lacks");
        });
        assertThat(readiness(b).status()).isEqualTo(HealthReport.OUT_OF_SERVICE);
        assertThat(readiness(a).status()).isEqualTo(HealthReport.UP);

        store.write(tables -> {
            tables.dequeue(copy.kind(), copy.id(), copy.target());
            return true;
        });
        awaitUp(b);

        c.close();
        assertThat(readiness(b).details()).containsEntry("reason", "no answer from c");
        assertThat(List.of(a, b)).allMatch(node -> readiness(node).status().equals(HealthReport.UP));
    }

    private KeplerNode start(KeplerOptions.Builder options) throws IOException {
        nodes.add(KeplerNode.start(options.build()));
        return nodes.get(nodes.size() - 1);
    }

    private static void awaitUp(KeplerNode node) {
        await().atMost(PATIENCE).until(() -> readiness(node).status().equals(HealthReport.UP));
    }

    private static HealthReport readiness(KeplerNode node) {
        return HealthReport.readiness(node, new Provisioning());
    }
}
