package io.keplerfs.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.values.Measure;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeplerMetersTest {
    private final MockClock clock = new MockClock();
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(
                    PrometheusConfig.DEFAULT, new PrometheusRegistry(), clock)
            .throwExceptionOnRegistrationFailure();
    private final AtomicInteger snapshots = new AtomicInteger();
    private volatile Supplier<List<Measure>> source = List::of;

    private static KeplerOptions.Builder inMemory() {
        return KeplerOptions.inMemory("a", InMemoryNetwork.create());
    }

    private String scrapeASecondLater() {
        clock.add(Duration.ofSeconds(1));
        registry.scrape(); // registers new series
        return registry.scrape();
    }

    @Test
    void prometheusGetsTheSameMetricsFromTheGatewayAndFromMicrometer() throws Exception {
        try (KeplerNode node = KeplerNode.start(inMemory().httpPort(0).build())) {
            new KeplerMeters(node).bindTo(registry);
            assertThat(registry.scrape()).doesNotContain("kepler_http_requests_total");
            metricsPage(node);
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> metricsPage(node).contains("kepler_http_requests_total"));
            System.gc();

            String page = metricsPage(node);
            String scrape = scrapeASecondLater();

            assertThat(types(scrape)).containsExactlyInAnyOrderElementsOf(types(page));
            assertThat(scrape)
                    .contains("kepler_members{node=\"a\",state=\"alive\"} 1.0")
                    .containsPattern(
                            "kepler_http_requests_total\\{method=\"GET\",node=\"a\",route=\"/metrics\",status=\"200\"} [1-9]");
            assertThat(page.lines().filter(line -> !line.startsWith("#")).map(line -> line.replaceFirst(" .*", "")))
                    .containsExactlyElementsOf(node.measures().stream()
                            .map(one -> one.name() + (one.labels().isEmpty() ? "" : "{" + one.labels() + "}"))
                            .toList());
        }
    }

    private static String metricsPage(KeplerNode node) throws IOException {
        try (InputStream page =
                node.httpUri().orElseThrow().resolve("/metrics").toURL().openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static List<String> types(String page) {
        return page.lines().filter(line -> line.startsWith("# TYPE")).toList();
    }

    @Test
    void callsAreTimedByTheirOutcomeEvenBesideAListenerThatThrows() throws Exception {
        try (KeplerNode node = KeplerNode.start(inMemory().build());
                KeplerMeters meters = new KeplerMeters(node)) {
            NodeAdmin.of(node).addCallListener((call, outcome, nanos) -> {
                throw new IllegalStateException("a bug of the application");
            });
            meters.bindTo(registry);
            meters.bindTo(registry);
            Bucket bucket = node.cluster().createBucket("files");

            bucket.put("a", new byte[20_000]);
            bucket.putAsync("b", new byte[1]).get();
            bucket.putAsync("b", new ByteArrayInputStream(new byte[1]), PutOptions.defaults())
                    .get();
            assertThatThrownBy(() -> bucket.put("a", new byte[1], PutOptions.ifAbsent()))
                    .isInstanceOf(PreconditionFailedException.class);
            assertThatThrownBy(() -> bucket.get("")).isInstanceOf(InvalidRequestException.class);
            bucket.get("a");
            assertThat(bucket.find("none")).isEmpty();
            bucket.copy("a", "c", PutOptions.defaults());
            bucket.delete("a");
            assertThat(bucket.list("")).hasSize(2);

            Map<String, Long> counts = registry.get("kepler.calls").tag("node", "a").timers().stream()
                    .collect(Collectors.toMap(
                            timer -> timer.getId().getTag("call") + " "
                                    + timer.getId().getTag("outcome"),
                            timer -> timer.count()));
            assertThat(counts)
                    .isEqualTo(Map.of(
                            "put ok",
                            3L,
                            "put precondition_failed",
                            1L,
                            "get invalid_request",
                            1L,
                            "get ok",
                            1L,
                            "get not_found",
                            1L,
                            "join ok",
                            1L,
                            "delete ok",
                            1L,
                            "list ok",
                            1L));
        }
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void aNodeWithoutGatewayHasMetricsAlsoAfterItIsClosed(@TempDir Path directory) throws Exception {
        try (KeplerNode node = KeplerNode.start(
                KeplerOptions.local("a", directory).fsync(false).gossipPort(0).build())) {
            assertThat(node.awaitReady(Duration.ofSeconds(30))).isTrue();
            new KeplerMeters(node).bindTo(registry);
            assertThat(registry.scrape())
                    .contains(
                            "kepler_ready{node=\"a\"} 1.0",
                            "kepler_view_epoch{",
                            "# TYPE kepler_gossip_probes_total counter")
                    .doesNotContain("kepler_http");
        }

        assertThat(scrapeASecondLater())
                .contains(
                        "kepler_ready{node=\"a\"} 0.0",
                        "kepler_cluster_status_up{node=\"a\"} 0.0",
                        "kepler_gossip_probes_total{")
                .doesNotContain("kepler_view_epoch");
    }

    private void bindSource() {
        Supplier<List<Measure>> counted = () -> {
            snapshots.incrementAndGet();
            return source.get();
        };
        new MeasureMeters(registry, Tags.empty(), counted).refresh();
    }

    private static List<Measure> member(String id, int bytes) {
        return List.of(Measure.gauge("kepler_used_bytes", "bytes", "id=\"" + id + "\"", bytes));
    }

    @Test
    void theSeriesOfAReplacedMemberIsRemovedWithTheNextSnapshot() {
        source = () -> member("old", 1);
        bindSource();
        source = () -> member("new", 2);
        clock.add(Duration.ofMillis(999));
        assertThat(registry.scrape()).contains("{id=\"old\"} 1.0");

        assertThat(scrapeASecondLater()).contains("{id=\"new\"} 2.0").doesNotContain("old");

        assertThat(snapshots).hasValue(2);
    }

    @Test
    void aSnapshotThatHangsOrFailsLeavesTheLastValues() throws Exception {
        source = () -> member("a", 1);
        bindSource();
        CompletableFuture<List<Measure>> hanging = new CompletableFuture<>();
        source = hanging::join;
        clock.add(Duration.ofSeconds(1));
        CompletableFuture<String> first =
                CompletableFuture.supplyAsync(registry::scrape, task -> new Thread(task).start());
        await().atMost(Duration.ofSeconds(30)).until(() -> snapshots.get() == 2);

        assertThat(registry.scrape()).contains("{id=\"a\"} 1.0");
        hanging.completeExceptionally(new IllegalStateException("a bug"));
        assertThat(first.get()).contains("{id=\"a\"} 1.0");
    }

    @Test
    void aDeclinedChangeOfAPathIsNoFailedCall() throws Exception {
        try (KeplerNode node = KeplerNode.start(inMemory().build());
                FileSystem files = KeplerFileSystems.of(node.cluster().createBucket("box"))) {
            new KeplerMeters(node).bindTo(registry);
            assertThat(Files.deleteIfExists(files.getPath("a"))).isFalse();
            Files.delete(Files.writeString(files.getPath("a"), "a"));

            assertThat(registry.find("kepler.calls").tag("call", "delete").timers())
                    .map(timer -> timer.getId().getTag("outcome"))
                    .containsExactly("ok");
        }
    }
}
