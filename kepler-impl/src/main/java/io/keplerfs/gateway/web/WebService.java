package io.keplerfs.gateway.web;

import io.keplerfs.values.Measure;
import io.netty.handler.codec.http.HttpRequest;
import java.util.List;

/** The API that one port of a {@link WebServer} speaks. Thread-safe, and never blocks. */
public interface WebService {
    /** Makes the exchange of a new request. The head may be malformed. The connection checks it before it lets the exchange serve. */
    WebExchange open(HttpConnection connection, HttpRequest head);

    /** The metrics of its requests. */
    List<Measure> measures();

    /** Ends the work that would keep connections open for ever. Called when the server begins to close. */
    default void stop() {}
}
