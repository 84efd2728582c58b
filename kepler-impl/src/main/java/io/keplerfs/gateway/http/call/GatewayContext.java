package io.keplerfs.gateway.http.call;

import io.keplerfs.KeplerCluster;
import io.keplerfs.cluster.monitor.ClusterMonitor;
import io.keplerfs.gateway.web.RequestCounts;
import io.keplerfs.gateway.web.WebServer;
import io.keplerfs.values.Measure;
import java.util.List;
import java.util.function.Supplier;

/** Holds what all parts of one gateway share: options, cluster and metrics. */
public final class GatewayContext {
    public final WebServer server;
    public final GatewayOptions options;
    public final KeplerCluster cluster;
    public final HealthCheck health;
    public final ClusterMonitor monitor;
    public final Supplier<List<Measure>> measures;
    public final RequestCounts<Exchange.Kind> requests = new RequestCounts<>("kepler_http", Exchange.Kind::labels);
    final ExceptionMapper exceptions;
    public final BrowserGuard browsers;
    public final Admission admission;
    final AuditLog audit;

    public GatewayContext(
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

    public long nanoTime() {
        return server.nanoTime();
    }

    boolean keepsFileIds() {
        return options.keepsFileIds().getAsBoolean();
    }

    long clusterMillis() {
        return options.clusterMillis().getAsLong();
    }
}
