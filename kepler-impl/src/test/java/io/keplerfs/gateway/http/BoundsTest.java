package io.keplerfs.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.NodeHealth;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.http.GatewayFixture.Raw;
import io.keplerfs.gateway.http.call.HealthCheck;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests each limit that keeps one client from stopping others. {@code SiegeIT} attacks a real process. */
@Tag("long")
class BoundsTest {
    private static final String LIVE = "GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n";
    private static final TestTimeouts TIMEOUTS = TestTimeouts.defaults().withDrain(Duration.ZERO);
    private static final TestLimits LIMITS = TestLimits.defaults().withTimeouts(TIMEOUTS);
    private static final Duration PATIENCE = Duration.ofSeconds(25);

    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable next : opened) {
            next.close();
        }
    }

    @Test
    void idleConnectionsMakeRoomForNewOnes() throws IOException {
        GatewayFixture http = keep(new GatewayFixture(LIMITS.withConnections(20)));
        Raw oldest = keep(http.raw());
        assertThat(oldest.say(LIVE).answer()).startsWith("HTTP/1.1 200 ");

        for (int i = 0; i < 100; i++) {
            assertThat(keep(http.raw()).say(LIVE).answer()).startsWith("HTTP/1.1 200 ");
        }

        assertThat(oldest.rest()).isEmpty();
    }

    @Test
    void anEvictedRequestGetsAnAnswer() throws IOException {
        GatewayFixture http = keep(new GatewayFixture(LIMITS.withConnections(20)));
        Raw stranger = keep(http.raw())
                .say(
                        "GET /health/live HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n");
        assertThat(stranger.head()).startsWith("HTTP/1.1 100 ");

        for (int i = 0; i < 30; i++) {
            keep(http.raw()).say("GET /health/live HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n");
        }

        assertThat(stranger.rest()).startsWith("HTTP/1.1 503 ");
    }

    @Test
    void aHeadOfManyTinyFieldsCountsForItsObjects() throws IOException {
        GatewayFixture http = keep(new GatewayFixture(LIMITS.withMemory(1 << 20)));

        keep(http.raw()).say("GET / HTTP/1.1\r\n" + "a:\r\n".repeat(5000));

        awaitEviction(http);
    }

    @Test
    void stalledReadersMakeRoomForANewOne() throws IOException {
        GatewayFixture http = keep(new GatewayFixture(LIMITS.withMemory(2 << 20)));
        http.bucket.put("large", new byte[20 << 20]);
        List<String> heads = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            heads.add(keep(http.raw())
                    .say("GET /v1/files/box/large HTTP/1.1\r\nHost: localhost\r\n\r\n")
                    .head());
        }
        assertThat(heads).allMatch(head -> head.startsWith("HTTP/1.1 200 ") || head.contains("Retry-After: 1"));

        var sameCaller = http.to("/v1/files/box/large").removeHeader("Authorization");
        await().atMost(PATIENCE).until(() -> http.send(sameCaller).body().length == 20 << 20);
        awaitEviction(http);
    }

    @Test
    void aListingThatNobodyReadsCounts() throws IOException {
        GatewayFixture http = keep(new GatewayFixture(LIMITS.withMemory(2 << 20)));
        PutOptions heavy = PutOptions.defaults().withMetadata(Map.of("m", "\1".repeat(4000)));
        for (int i = 0; i < 500; i++) {
            http.bucket.put("k" + i, new byte[0], heavy);
        }

        keep(http.raw()).say("GET /v1/files/box HTTP/1.1\r\nHost: localhost\r\n\r\n");

        awaitEviction(http);
    }

    @Test
    void aBodyThatDripsEndsWith408() throws IOException {
        GatewayFixture http =
                keep(new GatewayFixture(LIMITS.withTimeouts(TIMEOUTS.withBodyGrace(Duration.ofMillis(300)))));
        Raw raw = keep(http.raw())
                .say("PUT /v1/files/box/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 999999\r\n\r\n");

        await().atMost(PATIENCE)
                .until(() -> raw.say("x").socket().getInputStream().available() > 0);

        assertThat(raw.answer()).startsWith("HTTP/1.1 408 ").contains("1024 bytes per second");
    }

    @Test
    void aHeadThatBeginsBehindAnotherRequestGetsNoIdleTime() throws IOException {
        GatewayFixture http = keep(new GatewayFixture(LIMITS.withTimeouts(TIMEOUTS.withHead(Duration.ofSeconds(1)))));

        assertThat(keep(http.raw()).say(LIVE + "GET /hea").rest()).containsOnlyOnce("HTTP/1.1 ");
    }

    @Test
    void healthRequestsShareACheckThatBeginsAfterThem() {
        EmbeddedChannel clock = new EmbeddedChannel();
        clock.freezeTime();
        AtomicInteger checks = new AtomicInteger();
        HealthCheck health =
                new BatchedHealth(redundant -> healthy("check " + checks.incrementAndGet()), clock.eventLoop());
        List<CompletableFuture<NodeHealth>> answers = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            answers.add(health.health(true));
            clock.runPendingTasks();
        }
        assertThat(checks).hasValue(1);

        clock.advanceTimeBy(BatchedHealth.PAUSE.toNanos(), TimeUnit.NANOSECONDS);
        clock.runScheduledPendingTasks();
        clock.runPendingTasks();

        assertThat(answers.subList(1, 100))
                .allMatch(answer -> answer.isDone() && answer.join().reason().equals("check 2"));
    }

    @Test
    void livenessWaitsForNoMember() throws IOException {
        GatewayFixture http = keep(new GatewayFixture(LIMITS));
        HealthCheck silentMembers = new HealthCheck() {
            @Override
            public CompletableFuture<NodeHealth> health(boolean withRedundant) {
                return new CompletableFuture<>();
            }

            @Override
            public CompletableFuture<NodeHealth> liveness() {
                return healthy("");
            }
        };
        int port = http.listen(http.gateway, 0, silentMembers);

        assertThat(keep(new Raw(new Socket("127.0.0.1", port))).say(LIVE).answer())
                .startsWith("HTTP/1.1 200 ");
    }

    private static CompletableFuture<NodeHealth> healthy(String reason) {
        return CompletableFuture.completedFuture(new NodeHealth(true, true, 1, true, reason, ""));
    }

    private static void awaitEviction(GatewayFixture http) {
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() ->
                        assertThat(http.get("/metrics").text()).containsPattern("evicted_connections_total [1-9]"));
    }

    private <T extends AutoCloseable> T keep(T resource) {
        opened.add(0, resource);
        return resource;
    }
}
