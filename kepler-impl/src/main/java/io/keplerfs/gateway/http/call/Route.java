package io.keplerfs.gateway.http.call;

import io.keplerfs.gateway.web.message.BodyReceiver;
import io.keplerfs.gateway.web.message.RefusedRequestException;

/**
 * One call of the HTTP API.
 *
 * @param method a route for GET serves HEAD too
 * @param path a template with placeholders, such as {@code /v1/files/{bucket}/{key}}
 */
public record Route(String method, String path, Permission permission, Handler handler) {
    /** Checks the headers of an admitted request, and returns the receiver of its body. Runs on the event loop. */
    @FunctionalInterface
    public interface Handler {
        BodyReceiver begin(Exchange exchange, RequestTarget target) throws RefusedRequestException;
    }
}
