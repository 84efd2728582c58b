package io.keplerfs.gateway.http.routes;

import com.google.common.collect.Iterables;
import io.keplerfs.ClusterStatus;
import io.keplerfs.NodeHealth;
import io.keplerfs.access.Caller;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.cluster.monitor.FollowerMeasures;
import io.keplerfs.cluster.monitor.NodeMeasures;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.values.Measure;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Serves {@code /metrics} in the Prometheus text format 0.0.4. No metric is per file, so the page stays small. */
final class MetricsPage {
    private static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";
    private static final Pattern BUCKET = Pattern.compile("\\bbucket=\"([^\"]*)\"");

    private final GatewayContext gateway;
    private final StatusCache<ClusterStatus> status;
    private final StatusCache<List<FollowerStatus>> followers;

    MetricsPage(GatewayContext gateway, StatusCache<List<FollowerStatus>> followers) {
        this.gateway = gateway;
        this.status = new StatusCache<>(gateway.cluster::statusAsync, gateway::nanoTime);
        this.followers = followers;
    }

    void serve(Exchange exchange) {
        CompletableFuture<ClusterStatus> cluster = status.get();
        CompletableFuture<List<FollowerStatus>> followed = followers.get().exceptionally(unknown -> List.of());
        Future<?> tooLate = exchange.answerAfter(
                NodeMeasures.STATUS_TIMEOUT, () -> page(exchange.caller, null, null, List.of(), List.of()));
        CompletableFuture<List<Measure>> usage = gateway.monitor.usageMeasures().exceptionally(closed -> List.of());
        exchange.then(
                gateway.health.health(true),
                health -> cluster.whenComplete((now, failure) -> usage.thenAccept(buckets -> {
                    tooLate.cancel(false);
                    ClusterRoutes.answerWith(
                            exchange, followed, known -> page(exchange.caller, now, health, known, buckets));
                })));
    }

    /** A monitor has a key without rights, other than to work offline. A key for some buckets must not learn the names of the others. */
    private boolean maySee(Caller caller, Measure measure) {
        Rights rights = caller.rights();
        Matcher bucket = BUCKET.matcher(measure.labels());
        return rights.grants().stream().allMatch(grant -> grant.right() == Right.OFFLINE)
                || rights.allows(Right.OPERATE, Rights.EVERY_BUCKET)
                || gateway.options.access().settings().publicMetrics()
                || !bucket.find()
                || rights.allows(Right.READ, bucket.group(1));
    }

    private Reply page(
            Caller caller,
            @Nullable ClusterStatus now,
            @Nullable NodeHealth health,
            List<FollowerStatus> followed,
            List<Measure> usage) {
        StringBuilder text = new StringBuilder();
        String current = "";
        Iterable<Measure> all = Iterables.concat(
                NodeMeasures.of(gateway.server.measures(), gateway.measures.get(), health, now),
                FollowerMeasures.of(followed),
                usage);
        for (Measure measure : Iterables.filter(all, any -> maySee(caller, any))) {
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
                : Double.toString(value).replaceFirst("^Infinity", "+Inf");
    }
}
