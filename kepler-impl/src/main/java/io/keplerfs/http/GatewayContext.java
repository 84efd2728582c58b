package io.keplerfs.http;

import io.keplerfs.KeplerCluster;
import io.keplerfs.monitor.ClusterMonitor;
import io.keplerfs.values.Measure;
import io.netty.util.concurrent.EventExecutor;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;

/** Holds what all parts of one gateway share: options, cluster, workers and metrics. */
final class GatewayContext {
    final GatewayOptions options;
    final KeplerCluster cluster;
    final HealthCheck health;
    final ClusterMonitor monitor;
    final EventFeed events;
    final Supplier<List<Measure>> measures;
    /** For uploads and changes of keys. */
    final WorkerPool workers;
    /** For downloads, which no client blocks. */
    final WorkerPool readers;

    final WorkerPool handshakers;
    final HandshakeQueue handshakes;
    final ConnectionBudget budget;
    final GatewayMetrics metrics = new GatewayMetrics();
    final ExceptionMapper exceptions;
    final BrowserGuard browsers;
    final Admission admission;
    final AuditLog audit;

    /** Whether the gateway is closing. Responses then close their connections. */
    volatile boolean draining;

    private volatile DateLine date = new DateLine(Long.MIN_VALUE, "");

    GatewayContext(
            GatewayOptions options,
            KeplerCluster cluster,
            HealthCheck health,
            ClusterMonitor monitor,
            Supplier<List<Measure>> measures,
            EventExecutor feedLoop) {
        this.options = options;
        this.cluster = cluster;
        this.health = health;
        this.monitor = monitor;
        this.events = new EventFeed(this, feedLoop);
        this.measures = measures;
        GatewayLimits limits = options.limits();
        this.workers = new WorkerPool(limits.workers(), limits.queuedWork(), options.threads());
        this.readers = new WorkerPool(limits.workers(), limits.queuedWork(), options.threads());
        int half = Math.max(1, limits.ioThreads() / 2);
        this.handshakers = new WorkerPool(half, 0, options.threads());
        this.handshakes = new HandshakeQueue(handshakers::goOn, half);
        this.budget = new ConnectionBudget(limits.memoryBytes(), limits.connections(), options.nanoClock());
        this.exceptions = new ExceptionMapper(options.label(), nanoTime());
        this.browsers = new BrowserGuard(options.access());
        this.admission = new Admission(options.access(), browsers);
        this.audit = new AuditLog(options);
    }

    List<Measure> ownMeasures() {
        return metrics.measures(budget.usedBytes(), workers.running() + readers.running());
    }

    GatewayLimits limits() {
        return options.limits();
    }

    GatewayLimits.Timeouts timeouts() {
        return options.limits().timeouts();
    }

    long nanoTime() {
        return options.nanoClock().getAsLong();
    }

    long clusterMillis() {
        return options.clusterMillis().getAsLong();
    }

    Instant now() {
        return options.wallClock().instant();
    }

    /** Value of the Date header, formatted at most once a second. */
    String date() {
        long millis = options.wallClock().millis();
        DateLine line = date;
        if (line.second() != millis / 1000) {
            line = new DateLine(millis / 1000, HttpDate.format(Instant.ofEpochMilli(millis)));
            date = line;
        }
        return line.text();
    }

    private record DateLine(long second, String text) {}
}
