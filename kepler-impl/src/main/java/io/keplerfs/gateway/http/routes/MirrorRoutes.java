package io.keplerfs.gateway.http.routes;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.access.AccessJson;
import io.keplerfs.access.Caller;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Right;
import io.keplerfs.base.async.Futures;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.json.MirrorJson;
import io.keplerfs.text.Words;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Serves {@code /v1/mirrors}. The name in a path is that of the target. Thread-safe, and never blocks.
 *
 * <p>Below {@code /v1/mirrors/{bucket}/{target}}, {@code PUT /rule} with {@code {"kind","paused","options"}} adds a mirror or
 * webhook from a backup of the configuration, leaves an existing one alone, and returns its status. {@code GET /key-warning} needs
 * the right to operate. It returns {@code {"warning"}} if the target's access key can remove versions, and otherwise an empty
 * object.
 */
final class MirrorRoutes {
    /** Those of the buckets that the caller may read. An operator sees all. */
    static List<FollowerStatus> shown(Caller caller, List<FollowerStatus> all) {
        return all.stream()
                .filter(one -> caller.rights().allows(Right.READ, one.bucket())
                        || caller.rights().allows(Right.OPERATE, one.bucket()))
                .toList();
    }

    void list(Exchange exchange, RequestTarget path) throws RefusedRequestException {
        path.query().allowOnly();
        exchange.answer(
                mirrors(exchange).listAsync().thenApply(all -> shown(exchange.caller, all)), MirrorJson.FOLLOWERS);
    }

    void add(Exchange exchange, RequestTarget path, JsonObject body) throws RefusedRequestException {
        path.query().allowOnly();
        AccessJson.allowOnly(body, "deletes", "history");
        for (String name : body.keySet()) {
            if (!(body.get(name) instanceof JsonPrimitive value && value.isBoolean())) {
                throw RefusedRequestException.invalid("the field " + name + " needs true or false");
            }
        }
        MirrorOptions options = MirrorJson.OPTIONS.read(body);
        change(exchange, path, mirrors -> mirrors.addAsync(path.bucket(), path.key(), options));
    }

    void addWebhook(Exchange exchange, RequestTarget path, JsonObject body) throws RefusedRequestException {
        path.query().allowOnly();
        List<EventFilter> filters = filters(body);
        change(exchange, path, mirrors -> mirrors.addWebhookAsync(path.bucket(), path.key(), filters));
    }

    /** The codec alone would pass over a misspelt field, and the webhook would get more than was meant. */
    private static List<EventFilter> filters(JsonObject body) throws RefusedRequestException {
        AccessJson.allowOnly(body, "filters");
        if (!body.has("filters")) {
            return List.of(EventFilter.ALL);
        }
        try {
            for (JsonElement filter : body.get("filters").getAsJsonArray()) {
                AccessJson.allowOnly(filter.getAsJsonObject(), "id", "events", "prefix", "suffix");
            }
            return MirrorJson.FILTERS.read(body);
        } catch (IllegalStateException | UnsupportedOperationException wrongType) {
            throw RefusedRequestException.invalid(
                    "the field filters needs a list of objects, each with a list of events, and texts for the rest");
        }
    }

    void importRule(Exchange exchange, RequestTarget path, JsonObject body) throws RefusedRequestException {
        path.query().allowOnly();
        AccessJson.allowOnly(body, "kind", "paused", "options");
        Mirrors.Rule rule = MirrorJson.RULE
                .parse(body.toString())
                .filter(read -> body.get("paused") instanceof JsonPrimitive paused && paused.isBoolean())
                .orElseThrow(
                        () -> RefusedRequestException.invalid(
                                "the body needs kind (mirror or webhook), paused (true or false) and options (an object of texts)"));
        change(exchange, path, mirrors -> mirrors.importRuleAsync(path.bucket(), path.key(), rule));
    }

    void pause(Exchange exchange, RequestTarget path) throws RefusedRequestException {
        path.query().allowOnly();
        change(exchange, path, mirrors -> mirrors.pauseAsync(path.bucket(), path.key()));
    }

    void resume(Exchange exchange, RequestTarget path) throws RefusedRequestException {
        path.query().allowOnly();
        change(exchange, path, mirrors -> mirrors.resumeAsync(path.bucket(), path.key()));
    }

    void restart(Exchange exchange, RequestTarget path) throws RefusedRequestException {
        path.query().allowOnly("from");
        Mirrors.Start from = Words.constant(
                        Mirrors.Start.class, path.query().text("from").orElse("all"))
                .orElseThrow(() -> RefusedRequestException.invalid("the parameter from needs all or now"));
        change(exchange, path, mirrors -> mirrors.restartAsync(path.bucket(), path.key(), from));
    }

    void failedKeys(Exchange exchange, RequestTarget path) throws RefusedRequestException {
        path.query().allowOnly();
        exchange.answer(mirrors(exchange).failedKeysAsync(path.bucket(), path.key()), MirrorJson.FAILED_KEYS);
    }

    void keyWarning(Exchange exchange, RequestTarget path) throws RefusedRequestException {
        path.query().allowOnly();
        exchange.answer(mirrors(exchange).keyWarningAsync(path.bucket(), path.key()), MirrorJson.KEY_WARNING);
    }

    void remove(Exchange exchange, RequestTarget path) throws RefusedRequestException {
        path.query().allowOnly();
        // The ledger keeps a refusal, and so tells a repetition that there was nothing to remove.
        Supplier<CompletableFuture<Boolean>> remove = () -> mirrors(exchange)
                .removeAsync(path.bucket(), path.key())
                .thenCompose(removed -> removed
                        ? completedFuture(true)
                        : failedFuture(new NotFoundException("there is no such mirror")));
        exchange.answer(
                exchange.outcomes()
                        .runOnceAsync(remove, () -> completedFuture(true))
                        .exceptionallyCompose(Futures.fallback(NotFoundException.class, false)),
                MirrorJson.REMOVED);
    }

    private static void change(
            Exchange exchange, RequestTarget path, Function<Mirrors, CompletableFuture<FollowerStatus>> command) {
        Mirrors mirrors = mirrors(exchange);
        Supplier<CompletableFuture<FollowerStatus>> state = () -> mirrors.listAsync()
                .thenCompose(all -> all.stream()
                        .filter(one -> one.bucket().equals(path.bucket())
                                && one.target().equals(path.key()))
                        .findAny()
                        .map(CompletableFuture::completedFuture)
                        .orElseGet(() -> failedFuture(new IndeterminateException(
                                "an earlier attempt has changed this mirror or webhook, which was removed since",
                                VersionId.NONE))));
        exchange.answer(exchange.outcomes().runOnceAsync(() -> command.apply(mirrors), state), MirrorJson.FOLLOWER);
    }

    private static Mirrors mirrors(Exchange exchange) {
        return ClusterAdmin.of(exchange.cluster()).mirrors();
    }
}
