package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keplerfs.KeplerException;
import io.keplerfs.access.AccessJson;
import io.keplerfs.access.ConditionalKeys;
import io.keplerfs.access.StoredKey;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeyPage;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.gateway.http.call.Admission;
import io.keplerfs.gateway.http.call.BrowserGuard;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.GatewayAccess;
import io.keplerfs.gateway.http.call.GatewayContext;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.gateway.web.message.RequestText;
import io.keplerfs.gateway.web.message.Sender;
import io.keplerfs.values.VersionId;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Serves {@code /v1/access-keys}, {@code /v1/links}, {@code /v1/upload-links} and {@code /v1/session}. Thread-safe, and never blocks.
 *
 * <p>{@code GET /v1/access-secrets} returns {@code {"accessKeys":[{"key":AccessKey,"secret"}]}}, only to the root key and the key in
 * {@code admin.key}.
 */
final class AccessRoutes {
    private static final Duration DEFAULT_LINK_LIFETIME = Duration.ofHours(1);

    private final GatewayAccess access;
    private final Admission admission;
    private final BrowserGuard browsers;

    AccessRoutes(GatewayContext gateway) {

        this.access = gateway.options.access();
        this.admission = gateway.admission;
        this.browsers = gateway.browsers;
    }

    private static AccessKeys keys(Exchange exchange) {
        return ClusterAdmin.of(exchange.cluster()).accessKeys();
    }

    void session(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        JsonObject json = new JsonObject();
        json.addProperty("auth", access.authenticator().isOpen() ? "open" : "keys");
        if (exchange.caller.hasKey()) {
            json.addProperty("id", exchange.caller.id());
            json.add("rights", AccessJson.of(exchange.caller.rights()));
        } else {
            admission
                    .shownKey(exchange)
                    .ifPresent(key -> json.addProperty("refused", key.disabled() ? "disabled" : "expired"));
        }
        if (BrowserGuard.isFromConsole(exchange.headers())) {
            json.addProperty("cluster", access.authenticator().clusterMark());
        }
        browsers.describePage(exchange.headers()).ifPresent(page -> json.add("page", page));
        exchange.answer(Reply.json(json));
    }

    void list(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly("prefix", "after", "limit");
        PagedAnswer.send(
                exchange, target.query(), AccessJson.KEY_PAGE, keys(exchange)::listPageAsync, AccessKeyPage::next);
    }

    /** The holders of the root key and of the admin key can read the data of a node anyway. No stored key learns the secret of another. */
    void export(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        if (StoredKey.isId(exchange.caller.id())) {
            throw new RefusedRequestException(
                    Problem.forbidden("only the root key may read the secrets of access keys, and key "
                            + exchange.caller.id() + " is not it. Set CLUSTER_SECRET_FILE in place of KEPLER_KEY"));
        }
        exchange.answer(keys(exchange).exportAsync(), AccessJson.SECRETS);
    }

    /** Creates a key, or imports one if the body has its id and secret. */
    void create(Exchange exchange, RequestTarget target, JsonObject body) {
        AccessJson.allowOnly(
                body, "name", "rights", AccessJson.OFFLINE, "expiresAt", "disabled", "user", "id", "secret");
        AccessKeyOptions options = AccessJson.options(body);
        CompletableFuture<JsonObject> created = body.has("id") || body.has("secret")
                ? keys(exchange)
                        .importKeyAsync(AccessJson.required(body, "id"), AccessJson.required(body, "secret"), options)
                        .thenApply(key -> audited(exchange, key))
                : keys(exchange)
                        .createAsync(options)
                        .thenApply(made -> withSecret(audited(exchange, made.key()), made));
        exchange.then(created, key -> exchange.answer(Reply.json(HttpResponseStatus.CREATED, key)));
    }

    /** Notes the key for the audit log, and returns its JSON. */
    private static JsonObject audited(Exchange exchange, AccessKey key) {
        exchange.target = exchange.target.about("", key.id());
        exchange.changedKey = key;
        return AccessJson.of(key);
    }

    private static JsonObject withSecret(JsonObject json, AccessKeys.Created created) {
        json.addProperty("secret", created.secret());
        json.addProperty("token", created.credentials().bearerToken());
        return json;
    }

    void get(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.answer(keys(exchange).getAsync(target.key()), AccessJson.KEY);
    }

    void change(Exchange exchange, RequestTarget target, JsonObject body) {
        JsonElement expected = body.remove("expected");
        AccessKeyOptions changes = fieldsOf(body);
        exchange.then(
                expected == null
                        ? keys(exchange).changeAsync(target.key(), changes)
                        : ((ConditionalKeys) keys(exchange)).changeAsync(target.key(), fieldsOf(expected), changes),
                key -> answerWhenInEffect(exchange, Reply.json(audited(exchange, key))));
    }

    private static AccessKeyOptions fieldsOf(JsonElement json) {
        if (!(json instanceof JsonObject fields)) {
            throw new IllegalArgumentException("the field expected must be an object such as {\"disabled\":false}");
        }
        AccessJson.allowOnly(fields, "name", "rights", AccessJson.OFFLINE, "expiresAt", "disabled", "user");
        return AccessJson.options(fields);
    }

    void remove(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.then(
                keys(exchange).removeAsync(target.key()),
                done -> answerWhenInEffect(exchange, Reply.empty(HttpResponseStatus.NO_CONTENT)));
    }

    /** An operator who revokes a key and tries it on the same node must see it refused. */
    private void answerWhenInEffect(Exchange exchange, Reply reply) {
        exchange.then(access.authenticator().keys().refresh(), answered -> exchange.answer(reply));
    }

    void link(Exchange exchange, RequestTarget target, JsonObject body)
            throws RefusedRequestException, KeplerException {
        AccessJson.allowOnly(body, "bucket", "key", "version", "expiresInSeconds");
        String bucket = AccessJson.required(body, "bucket");
        String key = AccessJson.required(body, "key");
        admission.require(exchange, Right.READ, bucket, key);
        Duration lifetime = lifetime(body);
        Optional<VersionId> version = AccessJson.text(body, "version").map(VersionId::parse);
        admission.unlessSystem(
                exchange,
                List.of(bucket),
                allowed -> exchange.then(
                        access.authenticator().spaceOf(bucket),
                        space -> answerLink(
                                exchange,
                                access.authenticator().sign(exchange.caller, space, key, version, lifetime))));
    }

    void uploadLink(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        AccessJson.allowOnly(body, "bucket", "key", "maxBytes", "expiresInSeconds");
        String bucket = AccessJson.required(body, "bucket");
        String key = AccessJson.required(body, "key");
        admission.require(exchange, Right.WRITE, bucket, key);
        Duration lifetime = lifetime(body);
        admission.unlessSystem(exchange, List.of(bucket), allowed -> {
            long maxBytes = RequestText.parse(
                    "maxBytes",
                    AccessJson.required(body, "maxBytes"),
                    text -> RequestText.number(text, 0, Long.MAX_VALUE));
            exchange.then(
                    access.authenticator().spaceOf(bucket),
                    space -> answerLink(
                            exchange,
                            access.authenticator().signUpload(exchange.caller, space, key, maxBytes, lifetime)));
        });
    }

    private static Duration lifetime(JsonObject body) {
        return AccessJson.text(body, "expiresInSeconds")
                .map(text -> Duration.ofSeconds(RequestText.number(text, 0, Long.MAX_VALUE)))
                .orElse(DEFAULT_LINK_LIFETIME);
    }

    private void answerLink(Exchange exchange, String path) {
        JsonObject json = new JsonObject();
        json.addProperty("url", origin(exchange.sender()) + path);
        json.addProperty("path", path);
        exchange.answer(Reply.json(HttpResponseStatus.CREATED, json));
    }

    /** The address that the caller has used. A caller that lies about it only spoils its own link. */
    private String origin(Sender sender) {
        return sender.origin() + (sender.host().isEmpty() ? access.advertisedHost() : "");
    }
}
