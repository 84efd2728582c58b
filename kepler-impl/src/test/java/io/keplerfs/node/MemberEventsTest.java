package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerEvent.MemberChanged;
import io.keplerfs.KeplerEvent.MemberEvent;
import io.keplerfs.KeplerEvent.MemberJoined;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.values.MemberState;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that embedded and remote listeners get the same events of members. */
@Tag("long")
class MemberEventsTest {
    private final InMemoryNetwork network = InMemoryNetwork.create();
    private final List<KeplerEvent> embedded = new CopyOnWriteArrayList<>();
    private final List<KeplerEvent> remote = new CopyOnWriteArrayList<>();
    private final List<String> threads = new CopyOnWriteArrayList<>();
    private KeplerNode watcher;
    private KeplerNode other;
    private KeplerCluster client;

    @BeforeEach
    void start() throws Exception {
        watcher = KeplerNode.start(
                KeplerOptions.inMemory("watcher", network).httpPort(0).build());
        client = KeplerCluster.connect("http://127.0.0.1:" + watcher.address().httpPort());
        client.onEvent(remote::add);
        watcher.cluster().onEvent(event -> {
            threads.add(Thread.currentThread().getName());
            embedded.add(event);
        });
        other = null;
    }

    @AfterEach
    void close() {
        client.close();
        watcher.close();
        if (other != null) {
            other.close();
        }
    }

    @Test
    void aMemberJoinsIsCutOffComesBackAndLeaves() throws Exception {
        other = KeplerNode.start(
                KeplerOptions.inMemory("other", network).seeds("127.0.0.1:4000").build());
        awaitOnBothSides(new MemberJoined(other.id(), "other", other.address(), MemberState.ALIVE));

        network.isolate(other.id());
        awaitOnBothSides(new MemberChanged(other.id(), "other", MemberState.ALIVE, MemberState.DEAD));

        network.heal(other.id());
        MemberChanged back = new MemberChanged(other.id(), "other", MemberState.DEAD, MemberState.ALIVE);
        awaitOnBothSides(back);
        assertThat(back.isBack()).isTrue();

        other.close();
        awaitOnBothSides(new MemberChanged(other.id(), "other", MemberState.ALIVE, MemberState.LEFT));
        assertThat(memberEvents(remote)).isEqualTo(memberEvents(embedded)).hasSize(4);
        assertThat(threads).allMatch(name -> name.startsWith("kepler-watcher-events"));
    }

    @Test
    void aListenerThatNeverReturnsDoesNotBlockTheNode() throws Exception {
        watcher.cluster().onEvent(event -> {
            try {
                Thread.currentThread().join();
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
            }
        });

        other = KeplerNode.start(
                KeplerOptions.inMemory("other", network).seeds("127.0.0.1:4000").build());

        awaitOnBothSides(new MemberJoined(other.id(), "other", other.address(), MemberState.ALIVE));
        patiently().until(() -> watcher.cluster().status().settled());
    }

    private void awaitOnBothSides(KeplerEvent event) {
        patiently().untilAsserted(() -> {
            assertThat(embedded).contains(event);
            assertThat(remote).contains(event);
        });
    }

    private static List<MemberEvent> memberEvents(List<KeplerEvent> events) {
        return events.stream()
                .filter(MemberEvent.class::isInstance)
                .map(MemberEvent.class::cast)
                .toList();
    }

    private static ConditionFactory patiently() {
        return Awaitility.await().atMost(Duration.ofSeconds(60));
    }
}
