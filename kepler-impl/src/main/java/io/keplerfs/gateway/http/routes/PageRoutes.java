package io.keplerfs.gateway.http.routes;

import io.keplerfs.access.Caller;
import io.keplerfs.gateway.http.call.Endpoint;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.regex.Pattern;

/** Serves the browser page and its assets. Other clients get a list of the routes. Thread-safe, and blocks only once, to load the assets. */
final class PageRoutes {
    /** Finds gzip in Accept-Encoding, unless its weight is 0. */
    private static final Pattern GZIP = Pattern.compile("(?i)\\bgzip(?! *; *q=0[.0]* *(,|$))");

    private static final String POLICY = "default-src 'none'; script-src 'self' 'sha256-%1$s'; style-src 'self'; "
            + "font-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
            + "connect-src 'self' %2$s; img-src 'self' blob: %2$s; media-src 'self' blob: %2$s; frame-src 'self' %2$s";

    private final GatewayContext gateway;

    PageRoutes(GatewayContext gateway) {
        this.gateway = gateway;
    }

    void index(Exchange exchange, List<Endpoint> endpoints) {
        Reply reply = exchange.headers().get(HttpHeaderNames.ACCEPT, "").contains("text/html")
                ? document(exchange)
                : routes(exchange.caller, endpoints);
        reply.headers().set(HttpHeaderNames.VARY, "Accept, Accept-Encoding");
        exchange.answer(reply);
    }

    private Reply document(Exchange exchange) {
        String members = gateway.browsers.sourceOfMembers(exchange.headers());
        String cluster = gateway.options.access().authenticator().clusterMark();
        Reply reply = reply(exchange, PageAssets.INSTANCE.document(cluster));
        reply.headers()
                .set(HttpHeaderNames.CACHE_CONTROL, "no-cache")
                .set(
                        HttpHeaderNames.CONTENT_SECURITY_POLICY,
                        POLICY.formatted(PageAssets.INSTANCE.importMapHash(), members)
                                .strip());
        return reply;
    }

    /** A stranger learns neither the version nor the name. */
    private Reply routes(Caller caller, List<Endpoint> endpoints) {
        StringBuilder text = new StringBuilder(
                caller.isStranger()
                        ? "KeplerFS. Calls need an access key"
                        : "KeplerFS " + gateway.options.version() + ", node "
                                + gateway.server.options().label());
        text.append("\n\n");
        for (Endpoint endpoint : endpoints) {
            text.append(String.format("%-24s %s%n", endpoint.allowed(), endpoint.template()));
        }
        return Reply.text(HttpResponseStatus.OK, "text/plain; charset=utf-8", text.toString());
    }

    void asset(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        PageAssets.Asset asset = PageAssets.INSTANCE
                .find(target.key())
                .orElseThrow(() -> new RefusedRequestException(new Problem(
                        HttpResponseStatus.NOT_FOUND,
                        "no-such-route",
                        "No such route",
                        "the page of this node has no such file. It may belong to another build, so reload the page")));
        Reply reply = reply(exchange, asset);
        reply.headers()
                .set(HttpHeaderNames.CACHE_CONTROL, "max-age=31536000, immutable")
                .set(HttpHeaderNames.VARY, "Accept-Encoding");
        exchange.answer(reply);
    }

    private static Reply reply(Exchange exchange, PageAssets.Asset asset) {
        boolean gzip = asset.gzipped().length < asset.plain().length
                && GZIP.matcher(exchange.headers().get(HttpHeaderNames.ACCEPT_ENCODING, ""))
                        .find();
        Reply reply = Reply.empty(HttpResponseStatus.OK).withBody(gzip ? asset.gzipped() : asset.plain());
        reply.headers().set(HttpHeaderNames.CONTENT_TYPE, asset.contentType());
        if (gzip) {
            reply.headers().set(HttpHeaderNames.CONTENT_ENCODING, "gzip");
        }
        return reply;
    }
}
