package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiryPage;
import io.keplerfs.ExpiryRule;
import io.keplerfs.KeplerException;
import io.keplerfs.access.AccessJson;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.NoteRights;
import io.keplerfs.gateway.http.call.QueryParameters;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.text.TimeText;
import java.util.List;

/** Serves {@code /v1/buckets/{bucket}/expiry}: the expiry rules of a bucket, and their dry run. Thread-safe, and never blocks. */
final class ExpiryRoutes {
    private ExpiryRoutes() {}

    static void get(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        target.query().allowOnly();
        exchange.then(exchange.cluster().bucketInfoAsync(target.bucket()), bucket -> answer(exchange, bucket));
    }

    static void replace(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        target.query().allowOnly();
        new NoteRights(exchange.caller, target.bucket()).requireAll("setting expiry rules");
        AccessJson.allowOnly(body, "rules");
        if (!(body.get("rules") instanceof JsonArray given)) {
            throw RefusedRequestException.invalid("the field rules needs a list. An empty one removes all rules");
        }
        List<ExpiryRule> rules =
                JsonTrees.elements(given).stream().map(ExpiryRoutes::rule).toList();
        exchange.then(
                exchange.clusterInSteps()
                        .changeBucketAsync(target.bucket(), settings -> settings.withExpiryRules(rules))
                        .exceptionallyCompose(Futures.recover(
                                KeplerException.class,
                                refusal -> exchange.outcomes()
                                        .refuseSettingsAsync(
                                                target.bucket(),
                                                BucketSettings.DEFAULTS.withExpiryRules(rules),
                                                refusal))),
                bucket -> answer(exchange, bucket));
    }

    /** The prefix has no default, because a forgotten one would expire the whole bucket. */
    private static ExpiryRule rule(JsonElement element) {
        if (!(element instanceof JsonObject json)) {
            throw new IllegalArgumentException("each rule must be an object with prefix and age");
        }
        AccessJson.allowOnly(json, "prefix", "of", "age");
        return new ExpiryRule(
                AccessJson.required(json, "prefix"),
                AccessJson.text(json, "of").map(ExpiryRule.Kind::parse).orElse(ExpiryRule.Kind.FILES),
                TimeText.age(AccessJson.required(json, "age")));
    }

    private static void answer(Exchange exchange, BucketInfo bucket) {
        JsonArray rules = new JsonArray();
        for (ExpiryRule rule : bucket.settings().expiry()) {
            JsonObject json = new JsonObject();
            json.addProperty("prefix", rule.prefix());
            json.addProperty("of", rule.kind().word());
            json.addProperty("age", rule.ageText());
            rules.add(json);
        }
        JsonObject json = new JsonObject();
        json.add("rules", rules);
        exchange.answer(Reply.json(json));
    }

    static void dryRun(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        QueryParameters query = target.query();
        query.allowOnly("prefix", "of", "age", "after");
        String age = query.text("age")
                .orElseThrow(() -> RefusedRequestException.invalid("the parameter age needs a time such as 2h"));
        ExpiryRule.Kind kind = query.value("of", ExpiryRule.Kind.FILES, ExpiryRule.Kind::parse);
        ExpiryRule rule = new ExpiryRule(query.text("prefix").orElse(""), kind, TimeText.age(age));
        Bucket bucket = exchange.cluster().bucket(target.bucket());
        exchange.then(bucket.dryRunExpiryAsync(rule, exchange.now(), query.text("after")), page -> {
            JsonArray items = new JsonArray();
            page.items().forEach(item -> items.add(json(item)));
            JsonObject json = new JsonObject();
            json.add("expired", items);
            page.next().ifPresent(next -> json.addProperty("next", next));
            exchange.answer(Reply.json(json));
        });
    }

    private static JsonObject json(ExpiryPage.Item item) {
        JsonObject json = new JsonObject();
        json.addProperty("key", item.key());
        json.addProperty("id", item.id());
        json.addProperty("sizeBytes", item.sizeBytes());
        json.addProperty("writtenAt", item.writtenAt().toString());
        json.addProperty("marker", item.marker());
        return json;
    }
}
