package io.keplerfs.gateway.http;

import io.keplerfs.KeplerCluster;
import io.keplerfs.cluster.monitor.ClusterMonitor;
import io.keplerfs.gateway.http.call.Endpoint;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.http.call.GatewayOptions;
import io.keplerfs.gateway.http.call.HealthCheck;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.http.routes.EventFeed;
import io.keplerfs.gateway.http.routes.Routes;
import io.keplerfs.gateway.web.HttpConnection;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.gateway.web.WebServer;
import io.keplerfs.gateway.web.WebService;
import io.keplerfs.values.Measure;
import io.netty.handler.codec.http.HttpRequest;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;

/** Serves the HTTP API of docs/reference/http.md for one cluster, on a port of a {@link WebServer}. */
public final class HttpGateway implements WebService {
    private final GatewayContext context;
    private final EventFeed events;
    private final Routes routes;
    private final Dispatcher dispatcher;

    /**
     * @param health health of the node, read for every probe
     * @param monitor source of the event stream and of the copies of files
     * @param measures measures of the node for {@code /metrics}, read on an event loop too
     */
    public HttpGateway(
            WebServer server,
            GatewayOptions options,
            KeplerCluster cluster,
            HealthCheck health,
            ClusterMonitor monitor,
            Supplier<List<Measure>> measures) {
        this.context = new GatewayContext(
                server, options, cluster, new BatchedHealth(health, server.loops()), monitor, measures);
        this.events = new EventFeed(context, server.loops().next());
        this.routes = new Routes(context, events);
        this.dispatcher = new Dispatcher(context);
    }

    /**
     * Returns the port when it is bound.
     *
     * @param port 0 for any free port
     */
    public int listen(int port) throws IOException {
        String protocol = context.server.options().tls().isPresent() ? "HTTPS" : "HTTP";
        return context.server.listen(protocol, port, "HTTP_PORT, httpPort", this);
    }

    @Override
    public WebExchange open(HttpConnection connection, HttpRequest head) {
        Endpoint endpoint =
                head.decoderResult().isFailure() ? Endpoint.NONE : routes.find(RequestTarget.path(head.uri()));
        return new Exchange(connection, head, context, endpoint, dispatcher::begin);
    }

    @Override
    public List<Measure> measures() {
        return context.requests.measures();
    }

    @Override
    public void stop() {
        events.close();
    }
}
