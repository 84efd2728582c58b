package io.keplerfs.node;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerOptions;
import io.keplerfs.base.net.TlsIdentity;
import io.keplerfs.cluster.monitor.ClusterMonitor;
import io.keplerfs.gateway.http.HttpGateway;
import io.keplerfs.gateway.http.call.GatewayAccess;
import io.keplerfs.gateway.http.call.GatewayOptions;
import io.keplerfs.gateway.s3.S3Gateway;
import io.keplerfs.gateway.web.WebOptions;
import io.keplerfs.gateway.web.WebServer;
import io.keplerfs.gateway.web.message.GatewayLimits;
import io.keplerfs.gateway.web.message.TrustedProxies;
import io.keplerfs.node.host.OptionalLibrary;
import io.keplerfs.values.Measure;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the HTTP gateway and the S3 endpoint of a node on one {@link WebServer}. */
public final class Gateways {
    private static final Logger log = LoggerFactory.getLogger(Gateways.class);

    private final KeplerOptions options;
    private final NodeParts parts;
    private final ClusterMonitor monitor;
    private final WebServer server;

    /** @param http 0 for a port that is off, as {@code s3} */
    record Ports(int http, int s3) {
        static final Ports NONE = new Ports(0, 0);
    }

    Gateways(
            KeplerOptions options,
            Optional<Supplier<TlsIdentity>> tls,
            ThreadFactory threads,
            NodeParts parts,
            ClusterMonitor monitor) {
        this.options = options;
        this.parts = parts;
        this.monitor = monitor;
        WebOptions web = new WebOptions(
                options.bindHost(),
                tls.map(identity -> () -> identity.get().sharedContext()),
                options.label(),
                threads,
                System::nanoTime,
                InstantSource.system(),
                GatewayLimits.defaults(),
                TrustedProxies.parse(options.trustedProxies()));
        if (web.proxies().trustsEverybody()) {
            log.warn(
                    "node {} trusts every address as a proxy, because TRUSTED_PROXIES has a range /0. Each client can choose"
                            + " the address and the protocol that policies and the audit log see. Name only your proxies",
                    options.label());
        }
        this.server = new WebServer(web, monitor.traffic());
    }

    /** Whether a port is on. Throws if it cannot run. */
    static boolean areWanted(KeplerOptions options) {
        boolean isOn =
                options.httpPort() != KeplerOptions.NO_HTTP || options.s3().isOn();
        if (isOn && !OptionalLibrary.NETTY.isUsable()) {
            throw new IllegalStateException((options.s3().isOn() ? "the S3 endpoint" : "the HTTP gateway")
                    + " cannot start, because Netty is missing or too old. " + OptionalLibrary.NETTY.advice());
        }
        return isOn;
    }

    WebServer server() {
        return server;
    }

    /** @param measures those of the node, for {@code /metrics} */
    Ports listen(GatewayOptions gateway, Supplier<List<Measure>> measures, RandomGenerator random) throws IOException {
        KeplerCluster cluster = parts.forClients();
        GatewayAccess access = gateway.access();
        int http = options.httpPort() == KeplerOptions.NO_HTTP
                ? 0
                : new HttpGateway(server, gateway, cluster, new ProbedHealth(parts), monitor, measures)
                        .listen(options.httpPort());
        int s3 = options.s3().isOn()
                ? new S3Gateway(
                                server,
                                options.s3(),
                                cluster,
                                parts.mirrorAdmin(parts.cluster().forGateway()),
                                access.authenticator(),
                                gateway.clusterMillis(),
                                random,
                                parts.environment().wrappingKeys(),
                                access.settings().auditWrites())
                        .listen()
                : 0;
        return new Ports(http, s3);
    }
}
