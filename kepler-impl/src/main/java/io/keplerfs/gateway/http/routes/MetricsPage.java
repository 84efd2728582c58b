package io.keplerfs.gateway.http.routes;

import io.keplerfs.ClusterStatus;
import io.keplerfs.NodeHealth;
import io.keplerfs.cluster.monitor.NodeMeasures;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.values.Measure;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Serves {@code /metrics} in the Prometheus text format 0.0.4. No metric is per file, so the page stays small. */
final class MetricsPage {
    private static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private final GatewayContext gateway;
    private final StatusCache status;

    MetricsPage(GatewayContext gateway) {
        this.gateway = gateway;
        this.status = new StatusCache(gateway.cluster, gateway::nanoTime);
    }

    void serve(Exchange exchange) {
        Future<?> tooLate = exchange.answerAfter(NodeMeasures.STATUS_TIMEOUT, () -> page(null, null));
        CompletableFuture<ClusterStatus> cluster = status.get();
        exchange.then(
                gateway.health.health(true),
                health -> cluster.whenComplete((now, failure) -> {
                    tooLate.cancel(false);
                    exchange.attempt(() -> exchange.answer(page(now, health)));
                }));
    }

    private Reply page(@Nullable ClusterStatus now, @Nullable NodeHealth health) {
        StringBuilder text = new StringBuilder();
        String current = "";
        for (Measure measure : NodeMeasures.of(gateway.server.measures(), gateway.measures.get(), health, now)) {
            // Measures with the same name follow each other, and share one header.
            if (!measure.name().equals(current)) {
                current = measure.name();
                text.append("# HELP " + current + " " + measure.help() + "\n");
                text.append("# TYPE " + current + " " + measure.kind().word() + "\n");
            }
            String labels = measure.labels().isEmpty() ? "" : "{" + measure.labels() + "}";
            text.append(current + labels + " " + number(measure.value()) + "\n");
        }
        return Reply.text(HttpResponseStatus.OK, CONTENT_TYPE, text.toString());
    }

    /** Prints a whole number without decimals. */
    private static String number(double value) {
        return value == Math.rint(value) && Math.abs(value) < 1L << 53
                ? Long.toString((long) value)
                : Double.toString(value);
    }
}
