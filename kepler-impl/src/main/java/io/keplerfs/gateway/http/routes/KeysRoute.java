package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonObject;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.access.AccessJson;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.json.ClusterJson;
import io.keplerfs.json.DataKeysJson;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.Optional;

/**
 * Serves {@code /v1/keys}, where operators change the cluster secrets of this node. Responses contain only fingerprints.
 *
 * <p>{@code GET /v1/keys} returns {@code {"keys":[{"fingerprint","primary","configured"}]}} with the secret in use first, and so
 * does each change. {@code POST} with {@code {"secret"}} adds a secret and names its fingerprint in {@code added}, or gets 412 on a
 * node without a secret. {@code PUT /v1/keys/{fingerprint}} uses a secret, and {@code DELETE} removes it. Removing the secret in use
 * gets 400.
 *
 * <p>This class also rotates encryption keys. {@code POST /v1/data-keys/rewrap} takes {@code {"cursor"}}, or at first an empty
 * object. It runs one step, and returns {@code {"counts","next","keys":[{"name","fingerprint","position","wraps","dataKeys"}]}},
 * where {@code next} is the following cursor.
 */
record KeysRoute(GatewayContext gateway) {
    void list(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        onWorker(exchange, () -> answer(exchange, Optional.empty()));
    }

    /** One step of {@link DataKeys#rewrap}. */
    void rewrap(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        AccessJson.allowOnly(body, "cursor");
        exchange.answer(
                ClusterAdmin.of(exchange.cluster()).dataKeys().rewrapStepAsync(AccessJson.text(body, "cursor")),
                DataKeysJson.STEP);
    }

    void use(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        onWorker(exchange, () -> {
            keys().use(target.key());
            answer(exchange, Optional.empty());
        });
    }

    void remove(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        onWorker(exchange, () -> {
            keys().remove(target.key());
            answer(exchange, Optional.empty());
        });
    }

    void add(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        String secret = AccessJson.required(body, "secret");
        onWorker(exchange, () -> {
            ClusterKeys.Key added = add(secret);
            exchange.target = target.about("", added.fingerprint());
            answer(exchange, Optional.of(added));
        });
    }

    private ClusterKeys.Key add(String secret) throws IOException, RefusedRequestException {
        try {
            return keys().add(secret);
        } catch (IllegalStateException startedWithout) {
            throw new PreconditionFailedException(String.valueOf(startedWithout.getMessage()));
        }
    }

    /** Each call waits for the disk, so a worker does it. */
    private void onWorker(Exchange exchange, WebExchange.Attempt call) throws RefusedRequestException {
        gateway.server.workers().run(() -> exchange.attempt(call));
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
        ClusterJson.Keys all = new ClusterJson.Keys(keys().list(), added.map(ClusterKeys.Key::fingerprint));
        exchange.answer(Exchange.json(HttpResponseStatus.OK, ClusterJson.KEYS, all));
    }
}
