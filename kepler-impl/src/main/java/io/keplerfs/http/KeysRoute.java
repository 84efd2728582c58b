package io.keplerfs.http;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.access.AccessJson;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.web.Problem;
import io.keplerfs.web.RefusedRequestException;
import io.keplerfs.web.Reply;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.Optional;

/** Serves {@code /v1/keys}, where operators change the cluster secrets of this node. Responses contain only fingerprints. */
final class KeysRoute {
    private final GatewayContext gateway;

    KeysRoute(GatewayContext gateway) {
        this.gateway = gateway;
    }

    /** Lists, uses or removes a secret. That waits for the disk, so a worker does it. */
    void serve(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        gateway.server.workers().run(() -> change(exchange, exchange.request().method(), target.key()));
    }

    void add(Exchange exchange, JsonObject body) throws RefusedRequestException {
        String secret = AccessJson.required(body, "secret");
        gateway.server
                .workers()
                .run(() -> exchange.attempt(() -> {
                    ClusterKeys.Key added = add(secret);
                    exchange.target = exchange.target.about("", added.fingerprint());
                    answer(exchange, Optional.of(added));
                }));
    }

    private ClusterKeys.Key add(String secret) throws IOException, RefusedRequestException {
        try {
            return keys().add(secret);
        } catch (IllegalStateException startedWithout) {
            throw new PreconditionFailedException(String.valueOf(startedWithout.getMessage()));
        }
    }

    private void change(Exchange exchange, HttpMethod method, String fingerprint) {
        exchange.attempt(() -> {
            if (method.equals(HttpMethod.PUT)) {
                keys().use(fingerprint);
            } else if (method.equals(HttpMethod.DELETE)) {
                keys().remove(fingerprint);
            }
            answer(exchange, Optional.empty());
        });
    }

    private ClusterKeys keys() throws RefusedRequestException {
        return gateway.options
                .keys()
                .orElseThrow(() -> new RefusedRequestException(Problem.notSupported(
                        HttpResponseStatus.NOT_IMPLEMENTED, "this gateway was started without cluster keys")));
    }

    /** Answers every call with the list of all keys. */
    private void answer(Exchange exchange, Optional<ClusterKeys.Key> added)
            throws IOException, RefusedRequestException {
        JsonArray list = new JsonArray();
        for (ClusterKeys.Key key : keys().list()) {
            JsonObject json = new JsonObject();
            json.addProperty("fingerprint", key.fingerprint());
            json.addProperty("primary", key.primary());
            json.addProperty("configured", key.configured());
            list.add(json);
        }
        JsonObject all = new JsonObject();
        all.add("keys", list);
        added.ifPresent(key -> all.addProperty("added", key.fingerprint()));
        exchange.answer(Reply.json(all));
    }
}
