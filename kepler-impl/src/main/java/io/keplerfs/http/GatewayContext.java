package io.keplerfs.http;

import io.keplerfs.KeplerCluster;
import io.keplerfs.monitor.ClusterMonitor;
import io.keplerfs.values.Measure;
import io.keplerfs.web.RequestCounts;
import io.keplerfs.web.WebServer;
import java.util.List;
import java.util.function.Supplier;

/** Holds what all parts of one gateway share: options, cluster and metrics. */
final class GatewayContext {
    final WebServer server;
    final GatewayOptions options;
    final KeplerCluster cluster;
    final HealthCheck health;
    final ClusterMonitor monitor;
    final Supplier<List<Measure>> measures;
    final RequestCounts<Exchange.Kind> requests = new RequestCounts<>("kepler_http", Exchange.Kind::labels);
    final ExceptionMapper exceptions;
    final BrowserGuard browsers;
    final Admission admission;
    final AuditLog audit;

    GatewayContext(
            WebServer server,
            GatewayOptions options,
            KeplerCluster cluster,
            HealthCheck health,
            ClusterMonitor monitor,
            Supplier<List<Measure>> measures) {
        this.server = server;
        this.options = options;
        this.cluster = cluster;
        this.health = health;
        this.monitor = monitor;
        this.measures = measures;
        this.exceptions = new ExceptionMapper(server.options().label(), server.nanoTime());
        this.browsers = new BrowserGuard(options.access());
        this.admission = new Admission(options.access(), browsers);
        this.audit = new AuditLog(server.audit(), options.access());
    }

    long nanoTime() {
        return server.nanoTime();
    }

    long clusterMillis() {
        return options.clusterMillis().getAsLong();
    }
}
