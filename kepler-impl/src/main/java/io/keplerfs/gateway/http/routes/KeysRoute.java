package io.keplerfs.gateway.http.routes;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.gson.JsonObject;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.access.AccessJson;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.base.ids.FirstOutcomes.InOutage;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.json.ClusterJson;
import io.keplerfs.json.DataKeysJson;
import io.keplerfs.values.VersionId;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Serves {@code /v1/keys}, where operators change the cluster secrets of this node. Responses contain only fingerprints.
 *
 * <p>{@code GET /v1/keys} returns {@code {"keys":[{"fingerprint","primary","configured"}]}} with the secret in use first, and so
 * does each change. {@code POST} with {@code {"secret"}} adds a secret and names its fingerprint in {@code added}, or gets 412 on a
 * node without a secret. {@code PUT /v1/keys/{fingerprint}} uses a secret, and {@code DELETE} removes it. Removing the secret in use
 * gets 400. Adding and using a secret also work in an outage, because a node with a wrong secret is cut off.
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
        change(exchange, InOutage.RUNS, () -> keys().use(target.key()));
    }

    void remove(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        change(exchange, InOutage.FAILS, () -> keys().remove(target.key()));
    }

    void add(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        String secret = AccessJson.required(body, "secret");
        AtomicReference<String> added = new AtomicReference<>();
        // Only the attempt that adds the secret learns its fingerprint.
        IndeterminateException repeated = new IndeterminateException(
                "an earlier attempt has added this secret. List the secrets to see its fingerprint", VersionId.NONE);
        exchange.then(
                exchange.outcomes()
                        .runOnceAsync(
                                InOutage.RUNS,
                                () -> runOnWorker(() -> added.set(add(secret).fingerprint())),
                                () -> failedFuture(repeated)),
                done -> {
                    String fingerprint = Objects.requireNonNull(added.get());
                    exchange.target = target.about("", fingerprint);
                    onWorker(exchange, () -> answer(exchange, Optional.of(fingerprint)));
                });
    }

    private void change(Exchange exchange, InOutage inOutage, WebExchange.Attempt change) {
        exchange.then(
                exchange.outcomes().runOnceAsync(inOutage, () -> runOnWorker(change), () -> completedFuture(true)),
                done -> onWorker(exchange, () -> answer(exchange, Optional.empty())));
    }

    private CompletableFuture<Boolean> runOnWorker(WebExchange.Attempt change) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        try {
            gateway.server.workers().run(() -> {
                try {
                    change.run();
                    done.complete(true);
                } catch (Throwable failure) { // also an Error, because the client waits for an answer
                    done.completeExceptionally(failure);
                }
            });
        } catch (RefusedRequestException busy) {
            done.completeExceptionally(busy);
        }
        return done;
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
    private void answer(Exchange exchange, Optional<String> added) throws IOException, RefusedRequestException {
        ClusterJson.Keys all = new ClusterJson.Keys(keys().list(), added);
        exchange.answer(Exchange.json(HttpResponseStatus.OK, ClusterJson.KEYS, all));
    }
}
