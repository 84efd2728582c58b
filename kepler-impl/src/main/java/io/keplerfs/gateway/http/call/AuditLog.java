package io.keplerfs.gateway.http.call;

import com.google.common.base.Ascii;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.access.AccessJson;
import io.keplerfs.access.Caller;
import io.keplerfs.access.KeyCache;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.gateway.web.AuditWriter;
import io.keplerfs.gateway.web.message.RequestText;
import io.netty.handler.codec.http.HttpHeaderNames;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Logs each call of an operator, each change of a bucket, each new link and each refused caller. Thread-safe. */
record AuditLog(AuditWriter writer, GatewayAccess access) {
    private static final Set<Integer> REFUSED = Set.of(401, 403, 421);
    private static final int LONGEST_KEY = 1024;

    void record(Exchange exchange, int status) {
        Consumer<JsonObject> details = line -> describe(exchange, status, line);
        if (REFUSED.contains(status) || triesWrongKey(exchange)) {
            writer.writeLimited("refusal", exchange, who(exchange), details);
        } else if (exchange.needs(Permission.SIGN_LINK) && status == 201) {
            writer.writeLimited("link", exchange, who(exchange), details);
        } else if (exchange.admitted && isWanted(exchange)) {
            if (exchange.items.isEmpty()) {
                writer.write(exchange, who(exchange), details);
            }
            for (Exchange.Item item : exchange.items) {
                writer.write(exchange, who(exchange), details.andThen(line -> {
                    line.addProperty("key", Ascii.truncate(item.key(), LONGEST_KEY, "..."));
                    line.addProperty("status", item.status().orElse(status));
                    item.source()
                            .ifPresent(source ->
                                    addSources(line, List.of(Ascii.truncate(source, 2 * LONGEST_KEY, "..."))));
                }));
            }
        }
    }

    /** Routes that need no key refuse nobody, but their answer tells whether a key is valid. */
    private static boolean triesWrongKey(Exchange exchange) {
        return exchange.admitted
                && exchange.caller.isStranger()
                && exchange.headers().contains(HttpHeaderNames.AUTHORIZATION);
    }

    private boolean isWanted(Exchange exchange) {
        return switch (exchange.permission().orElse(Permission.PUBLIC)) {
            case OPERATE, BUCKETS -> true;
            case WRITE, WRITE_OR_LINK ->
                exchange.target.query().text("overrideHold").isPresent()
                        || access.settings().auditWrites();
            case COPY -> access.settings().auditWrites();
            case PUBLIC, OPTIONAL_KEY, ANY_KEY, SIGN_LINK, READ_OR_LINK, READ -> false;
        };
    }

    private void describe(Exchange exchange, int status, JsonObject line) {

        line.addProperty("route", exchange.endpoint().template());
        line.addProperty("bucket", exchange.target.bucket());
        line.addProperty("key", subject(exchange));
        line.addProperty("status", status);
        if (!exchange.sources.isEmpty()) {
            addSources(line, exchange.sources);
        }
        AccessKey changed = exchange.changedKey;
        if (changed != null) {
            line.add("accessKey", AccessJson.of(changed));
        }
    }

    private static void addSources(JsonObject line, List<String> files) {
        JsonArray sources = new JsonArray();
        files.forEach(sources::add);
        line.add("from", sources);
    }

    /** The id of a refused key is named only if such a key exists. Otherwise it may be a secret in the wrong place. */
    private AuditWriter.Who who(Exchange exchange) {
        KeyCache keys = access.authenticator().keys();
        Optional<String> claimed = ShownKey.of(exchange.headers())
                .filter(shown -> !exchange.caller.hasKey())
                .map(ShownKey::id)
                .filter(id -> id.equals(Caller.ROOT.id()) || keys.find(id).isPresent());
        return new AuditWriter.Who(exchange.caller.id(), claimed);
    }

    /** The key of the file, or the name of the node, job, key or backup. A caller may have put a whole access key in place of its id. */
    private static String subject(Exchange exchange) {
        String name = exchange.target.key();
        if (exchange.target.bucket().isEmpty()) {
            return RequestText.printable(name.startsWith("kfs_") ? "" : name);
        }
        return exchange.admitted ? name : Ascii.truncate(name, AuditWriter.MAX_REFUSED_NAME, "...");
    }
}
