package io.keplerfs.gateway.http;

import io.keplerfs.gateway.http.call.BrowserGuard;
import io.keplerfs.gateway.http.call.Endpoint;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.http.call.Route;
import io.keplerfs.gateway.web.message.DiscardedBody;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;

/**
 * Takes one request through the checks, in this order, and then to the handler that {@link io.keplerfs.gateway.http.routes.Routes} names. Runs on the event loop.
 *
 * <ol>
 *   <li>Is it the preflight of a browser? That needs neither route nor key.
 *   <li>Is it a route, and are the names in its path valid?
 *   <li>Who is calling, and may the caller do it? Where that depends on the body, the handler asks.
 * </ol>
 *
 * <p>The handler checks the rest. Only when it has accepted the headers does the client get {@code 100 Continue}.
 */
record Dispatcher(GatewayContext gateway) {
    void begin(Exchange exchange) {
        try {
            if (BrowserGuard.isPreflight(exchange.request())) {
                preflight(exchange);
            } else {
                authorize(exchange, route(exchange));
            }
        } catch (RefusedRequestException refused) {
            refuse(exchange, refused.problem());
        }
    }

    private void preflight(Exchange exchange) throws RefusedRequestException {
        String methods = exchange.isForUploadLink()
                ? "PUT"
                : exchange.isForLink() ? "HEAD, GET" : exchange.endpoint().allowed();
        // The request to a link is checked by its signature, and the page must be able to read why a link is refused.
        if (!exchange.isForLink()) {
            gateway.browsers.check(exchange.headers());
        }
        exchange.admitted = true;
        afterSmallBody(exchange, () -> exchange.answer(BrowserGuard.preflight(methods)));
    }

    private static Route route(Exchange exchange) throws RefusedRequestException {
        Endpoint endpoint = exchange.endpoint();
        String method = exchange.request().method().name();
        String uri = exchange.request().uri();
        if (endpoint == Endpoint.NONE) {
            throw new RefusedRequestException(new Problem(
                    HttpResponseStatus.NOT_FOUND,
                    "no-such-route",
                    "No such route",
                    "there is no route '" + RequestText.printable(RequestTarget.path(uri))
                            + "'. GET / lists all routes"));
        }
        Route route = endpoint.route(method)
                .orElseThrow(() -> new RefusedRequestException(new Problem(
                                HttpResponseStatus.METHOD_NOT_ALLOWED,
                                "method-not-allowed",
                                "Method not allowed",
                                endpoint.template() + " does not support " + RequestText.printable(method)
                                        + ". It supports " + endpoint.allowed())
                        .withHeader("Allow", endpoint.allowed())));
        exchange.target = RequestTarget.of(endpoint, uri);
        return route;
    }

    private void authorize(Exchange exchange, Route route) {
        exchange.then(gateway.admission.check(exchange), refusal -> {
            if (exchange.isRunning()) { // the client may have left while its key was checked
                refusal.ifPresentOrElse(problem -> refuse(exchange, problem), () -> admit(exchange, route));
            }
        });
    }

    private void admit(Exchange exchange, Route route) {
        exchange.admitted = true;
        try {
            exchange.describeRequest();
            exchange.receive(route.handler().begin(exchange, exchange.target));
        } catch (RefusedRequestException refused) {
            refuse(exchange, refused.problem());
        }
    }

    /** A refusal closes the connection, unless the body is so small that reading it is cheaper. */
    private void refuse(Exchange exchange, Problem problem) {
        HttpRequest request = exchange.request();
        if (HttpUtil.isTransferEncodingChunked(request)
                || HttpUtil.is100ContinueExpected(request)
                || HttpUtil.getContentLength(request, 0L)
                        > gateway.server.limits().smallBytes()) {
            exchange.refuseReadably(problem);
        } else {
            afterSmallBody(exchange, () -> exchange.refuse(problem));
        }
    }

    private void afterSmallBody(Exchange exchange, Runnable answer) {
        exchange.receive(new DiscardedBody(gateway.server.limits().smallBytes(), answer));
    }
}
