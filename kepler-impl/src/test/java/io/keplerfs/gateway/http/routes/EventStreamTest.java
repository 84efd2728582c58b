package io.keplerfs.gateway.http.routes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.cluster.monitor.EventLog;
import io.keplerfs.gateway.http.EventReader;
import io.keplerfs.gateway.http.FakeMonitor;
import io.keplerfs.gateway.http.GatewayFixture;
import io.keplerfs.gateway.http.TestLimits;
import io.keplerfs.gateway.http.TestTimeouts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The event stream as a connection: its limits, slow listeners and its end. */
@Timeout(60)
@Tag("long")
class EventStreamTest {
    /** More than the buffers of both sockets take. */
    private static final String FLOOD = "x".repeat(12 << 20);

    private static EventReader listen(GatewayFixture http) throws IOException {
        return new EventReader(http.port, GatewayFixture.ADMIN);
    }

    @Test
    void sixtyFourListenersShareOneQuestionAndHoldNoWorker() throws Exception {
        try (GatewayFixture http = new GatewayFixture(TestLimits.defaults().withWorkers(1, 0))) {
            http.monitor.answer = new CompletableFuture<>();
            List<EventReader> listeners = new ArrayList<>();
            while (listeners.size() < EventFeed.MOST_STREAMS) {
                listeners.add(listen(http));
            }
            assertThat(http.monitor.snapshots).hasValue(1);
            assertThat(http.get("/v1/cluster/events").status()).isEqualTo(503);
            assertThat(http.put("/v1/files/box/large", new byte[1 << 20]).status())
                    .isEqualTo(200);

            listeners.remove(0).close();
            await().until(() -> http.send(http.to("/v1/cluster/events").head()).status() == 200);

            http.monitor.answer.complete(FakeMonitor.QUIET);
            for (EventReader listener : listeners) {
                assertThat(listener.head).contains("text/event-stream", "X-Accel-Buffering: no");
                listener.next("status", "node-started");
                listener.close();
            }
            await().during(Duration.ofMillis(1200)).until(() -> http.monitor.snapshots.getAndSet(0) == 0);
        }
    }

    @Test
    void aListenerThatFallsBehindIsToldAndStartsAnew() throws Exception {
        try (GatewayFixture http = new GatewayFixture();
                EventReader slow = listen(http)) {
            slow.next("traffic");
            flood(http, 3);
            slow.next("missed");
            slow.next("status");
            slow.next("traffic", "\"history\":true");
        }
    }

    @Test
    void aListenerThatReadsNothingIsClosed() throws Exception {
        var timeouts = TestTimeouts.defaults().withWriteStall(Duration.ofMillis(200));
        try (GatewayFixture http = new GatewayFixture(TestLimits.defaults().withTimeouts(timeouts));
                EventReader stalled = listen(http)) {
            stalled.next("traffic");
            flood(http, 1);
            awaitAborted(http);
        }
    }

    @Test
    void unreadEventsCountAgainstTheBudget() throws Exception {
        try (GatewayFixture http = new GatewayFixture(TestLimits.defaults().withMemory(4 << 20))) {
            http.monitor.log().add(EventLog.Tone.PLAIN, "flood", FLOOD);
            try (EventReader stalled = listen(http)) {
                assertThat(stalled.head).startsWith("HTTP/1.1 200");
                awaitAborted(http);
            }
        }
    }

    @Test
    void aStoppingNodeSaysByeAndWaitsForNoListener() throws Exception {
        var timeouts = TestTimeouts.defaults().withDrain(Duration.ofMinutes(2));
        try (GatewayFixture http = new GatewayFixture(TestLimits.defaults().withTimeouts(timeouts));
                EventReader stalled = listen(http)) {
            stalled.next("traffic");
            flood(http, 1);
            try (EventReader reading = listen(http)) {
                reading.next("traffic");
                http.gateway.close();
                assertThat(reading.rest()).contains("event: bye");
            }
        }
    }

    @Test
    void aQuietClusterSendsOnlyTrafficAndHeartbeats() {
        ClusterEvents events = new ClusterEvents(FakeMonitor.QUIET, new FakeMonitor().log(), 0);
        events.advance(FakeMonitor.QUIET, 0);
        assertThat(events.advance(FakeMonitor.QUIET, 4_000_000_000L)).isEmpty();
        assertThat(events.advance(FakeMonitor.QUIET, 5_900_000_000L))
                .startsWith("event: traffic")
                .endsWith("}\n\n");
        assertThat(events.advance(FakeMonitor.QUIET, 10_000_000_000L))
                .startsWith("event: traffic")
                .endsWith("\n:\n\n");
    }

    /** Adds a huge event, and waits until so many more rounds have begun. */
    private static void flood(GatewayFixture http, int rounds) {
        http.monitor.log().add(EventLog.Tone.PLAIN, "flood", FLOOD);
        int before = http.monitor.snapshots.get();
        await().atMost(Duration.ofSeconds(40)).until(() -> http.monitor.snapshots.get() >= before + rounds);
    }

    private static void awaitAborted(GatewayFixture http) {
        await().atMost(Duration.ofSeconds(40))
                .until(() -> http.get("/metrics").text().contains("events\",method=\"GET\",status=\"aborted\""));
    }
}
