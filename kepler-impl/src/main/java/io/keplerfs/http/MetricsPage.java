package io.keplerfs.http;

import io.keplerfs.ClusterStatus;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.values.Contact;
import io.keplerfs.values.Measure;
import io.keplerfs.values.MemberState;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Serves {@code /metrics} in the Prometheus text format 0.0.4. No metric is per file, so the page stays small. */
final class MetricsPage {
    private static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    /** After this time the page shows the metrics of this node only. */
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

    private final GatewayContext gateway;
    private final StatusCache status;

    MetricsPage(GatewayContext gateway) {
        this.gateway = gateway;
        this.status = new StatusCache(gateway.cluster, gateway::nanoTime);
    }

    void serve(Exchange exchange) {
        Future<?> tooLate = exchange.answerAfter(STATUS_TIMEOUT, () -> page(null, null));
        CompletableFuture<ClusterStatus> cluster = status.get();
        exchange.then(
                gateway.health.health(true),
                health -> cluster.whenComplete((now, failure) -> {
                    tooLate.cancel(false);
                    exchange.attempt(() -> exchange.answer(page(now, health)));
                }));
    }

    private Reply page(@Nullable ClusterStatus now, @Nullable NodeHealth health) {
        Text text = new Text();
        requests(text);
        process(text);
        gateway.measures.get().forEach(text::measure);
        if (health != null) {
            text.single("kepler_ready", "gauge", "1 if the node can serve calls", health.ready() ? 1 : 0);
            text.single("kepler_writable_share", "gauge", "share of files that can be written", health.writableShare());
            text.single("kepler_redundant", "gauge", "1 if any one node may be stopped", health.redundant() ? 1 : 0);
        }
        text.type("kepler_cluster_status_up", "gauge", "1 if the cluster status is known");
        text.line("kepler_cluster_status_up", "", now == null ? 0 : 1);
        if (now != null) {
            cluster(text, now);
        }
        return Reply.text(HttpResponseStatus.OK, CONTENT_TYPE, text.toString());
    }

    private void requests(Text text) {
        GatewayMetrics metrics = gateway.metrics;
        text.type("kepler_http_requests_total", "counter", "requests ended");
        metrics.forEachKind((labels, totals) -> text.line("kepler_http_requests_total", labels, totals.count.sum()));
        text.type(
                "kepler_http_request_seconds_total",
                "counter",
                "time from the headers of a request to the end of its response");
        metrics.forEachKind(
                (labels, totals) -> text.line("kepler_http_request_seconds_total", labels, totals.nanos.sum() / 1e9));
        text.single("kepler_http_requests_in_flight", "gauge", "requests being served", metrics.inFlight.sum());
        text.single("kepler_http_received_bytes_total", "counter", "bytes read from clients", metrics.bytesIn.sum());
        text.single("kepler_http_sent_bytes_total", "counter", "bytes written to clients", metrics.bytesOut.sum());
        text.single(
                "kepler_http_evicted_connections_total",
                "counter",
                "connections closed to make room",
                metrics.evictedConnections.sum());
        text.single(
                "kepler_http_memory_bytes", "gauge", "memory that connections count for", gateway.budget.usedBytes());
        text.single(
                "kepler_http_busy_workers",
                "gauge",
                "transfers running",
                gateway.workers.running() + gateway.readers.running());
    }

    private static void process(Text text) {
        Runtime jvm = Runtime.getRuntime();
        text.single("kepler_jvm_heap_used_bytes", "gauge", "heap in use", jvm.totalMemory() - jvm.freeMemory());
        text.single("kepler_jvm_heap_max_bytes", "gauge", "largest heap allowed", jvm.maxMemory());
    }

    private static void cluster(Text text, ClusterStatus now) {
        text.single("kepler_view_epoch", "gauge", "number of the agreed view", now.epoch());
        text.single("kepler_view_settled", "gauge", "0 while ownership is moving", now.settled() ? 1 : 0);
        text.single("kepler_replication_queue", "gauge", "tasks this node still has to deliver", now.queued());
        text.single("kepler_replication_queue_copies", "gauge", "tasks that copy a chunk", now.queuedCopies());
        text.type("kepler_members", "gauge", "members by state, without those that were removed");
        for (MemberState state : MemberState.values()) {
            boolean answers = state == MemberState.ALIVE || state == MemberState.SUSPECT;
            long count = now.members().stream()
                    .filter(member -> member.state() == state && (answers || member.owner()))
                    .count();
            text.line("kepler_members", "state=\"" + state.name().toLowerCase(Locale.ROOT) + "\"", count);
        }
        text.type("kepler_member_round_trip_seconds", "gauge", "smoothed round trip of the probes from this node");
        for (Member member : now.members()) {
            member.contact()
                    .flatMap(Contact::roundTrip)
                    .ifPresent(time -> text.line(
                            "kepler_member_round_trip_seconds", "id=\"" + member.id() + "\"", time.toNanos() / 1e9));
        }
        text.type("kepler_member_used_bytes", "gauge", "bytes of chunks on each member that answered");
        for (Member member : now.members()) {
            if (member.bytesUsed() >= 0) {
                text.line("kepler_member_used_bytes", "id=\"" + member.id() + "\"", member.bytesUsed());
            }
        }
    }

    /** Writes lines of the Prometheus text format. */
    private static final class Text {
        private final StringBuilder lines = new StringBuilder();
        private String current = "";

        void type(String name, String type, String help) {
            lines.append("# HELP ").append(name).append(' ').append(help).append('\n');
            lines.append("# TYPE ").append(name).append(' ').append(type).append('\n');
        }

        void line(String name, String labels, Number value) {
            lines.append(name);
            if (!labels.isEmpty()) {
                lines.append('{').append(labels).append('}');
            }
            lines.append(' ').append(value).append('\n');
        }

        /** Measures with the same name must follow each other, because they share one header. */
        void measure(Measure measure) {
            if (!measure.name().equals(current)) {
                current = measure.name();
                type(current, measure.kind().word(), measure.help());
            }
            line(current, measure.labels(), number(measure.value()));
        }

        /** Returns a whole number without decimals. */
        private static Number number(double value) {
            if (value == Math.rint(value) && Math.abs(value) < 1L << 53) {
                return (long) value;
            }
            return value;
        }

        void single(String name, String type, String help, Number value) {
            type(name, type, help);
            line(name, "", value);
        }

        @Override
        public String toString() {
            return lines.toString();
        }
    }
}
