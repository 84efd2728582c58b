package io.keplerfs.http;

import com.google.common.base.Ascii;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.access.AccessJson;
import io.keplerfs.access.Caller;
import io.keplerfs.access.KeyCache;
import io.keplerfs.admin.AccessKey;
import io.netty.handler.codec.http.HttpHeaderNames;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one line of JSON to the logger {@code audit} for each call of an operator, each change of a bucket, each new link and each
 * refused caller. A line has no secret, no signature and no body. Thread-safe.
 */
final class AuditLog {
    /** Refusals and links must not fill the disk. The next line of the same kind says how many were left out. */
    private static final int LINES_PER_SECOND = 20;

    private static final int MAX_REFUSED_NAME = 200;

    private static final Set<String> REFUSED = Set.of("401", "403", "421");

    /** What JSON leaves unescaped, although a terminal acts on it. */
    private static final Pattern CONTROL = Pattern.compile("[\\x7f-\\x9f\\u202a-\\u202e\\u2066-\\u2069]");

    private static final Logger log = LoggerFactory.getLogger("audit");

    private final GatewayOptions options;

    /** By kind of line and id of the key, so that no caller hides another. Strangers share the empty id. */
    private final LoadingCache<String, Limit> limits =
            CacheBuilder.newBuilder().maximumSize(20_000).build(CacheLoader.from(Limit::new));

    AuditLog(GatewayOptions options) {
        this.options = options;
    }

    /** @param outcome status code, or {@link GatewayMetrics#ABORTED} */
    void record(Exchange exchange, String outcome) {
        if (REFUSED.contains(outcome) || triesWrongKey(exchange)) {
            writeLimited("refusal", exchange, outcome);
        } else if (exchange.endpoint() == Endpoint.LINKS && outcome.equals("201")) {
            writeLimited("link", exchange, outcome);
        } else if (exchange.admitted && isWanted(exchange)) {
            write(exchange, outcome, 0);
        }
    }

    /** Routes that need no key refuse nobody, but their answer tells whether a key is valid. */
    private static boolean triesWrongKey(Exchange exchange) {
        return exchange.admitted
                && exchange.caller.isStranger()
                && exchange.headers().contains(HttpHeaderNames.AUTHORIZATION);
    }

    private boolean isWanted(Exchange exchange) {
        return switch (exchange.endpoint()
                .permission(exchange.request().method().name())
                .orElse(Permission.PUBLIC)) {
            case OPERATE, BUCKETS -> true;
            case WRITE -> options.access().settings().auditWrites();
            case ANY_KEY ->
                exchange.endpoint() == Endpoint.COPIES
                        && options.access().settings().auditWrites();
            case PUBLIC, OPTIONAL_KEY, READ -> false;
        };
    }

    private void writeLimited(String kind, Exchange exchange, String outcome) {
        long second = TimeUnit.NANOSECONDS.toSeconds(options.nanoClock().getAsLong());
        limits.getUnchecked(kind + " " + exchange.caller.id())
                .take(second)
                .ifPresent(leftOut -> write(exchange, outcome, leftOut));
    }

    private void write(Exchange exchange, String outcome, long leftOut) {
        JsonObject line = new JsonObject();
        line.addProperty("time", Json.time(options.wallClock().instant()));
        line.addProperty("node", options.label());
        line.addProperty("keyId", exchange.caller.id());
        claimedId(exchange).ifPresent(id -> line.addProperty("claimedId", id));
        line.addProperty("address", exchange.address().getHostAddress());
        String forwarded = exchange.headers().get("X-Forwarded-For");
        if (forwarded != null) {
            line.addProperty("forwardedFor", RequestText.printable(forwarded));
        }
        line.addProperty("method", exchange.request().method().name());
        line.addProperty("route", exchange.endpoint().template());
        line.addProperty("bucket", exchange.target.bucket());
        line.addProperty("key", subject(exchange));
        line.addProperty("status", outcome.equals(GatewayMetrics.ABORTED) ? 0 : Integer.parseInt(outcome));
        if (!exchange.sources.isEmpty()) {
            JsonArray sources = new JsonArray();
            exchange.sources.forEach(sources::add);
            line.add("from", sources);
        }
        AccessKey changed = exchange.changedKey;
        if (changed != null) {
            line.add("accessKey", AccessJson.of(changed));
        }
        if (leftOut > 0) {
            line.addProperty("leftOut", leftOut);
        }
        log.info(
                "{}",
                CONTROL.matcher(line.toString())
                        .replaceAll(found ->
                                String.format("\\\\u%04x", (int) found.group().charAt(0))));
    }

    /** The id of a refused key is named only if such a key exists. Otherwise it may be a secret in the wrong place. */
    private Optional<String> claimedId(Exchange exchange) {
        KeyCache keys = options.access().authenticator().keys();
        return ShownKey.of(exchange.headers())
                .filter(shown -> !exchange.caller.hasKey())
                .map(ShownKey::id)
                .filter(id -> id.equals(Caller.ROOT.id()) || keys.find(id).isPresent());
    }

    /** The key of the file, or the name of the node, job, key or backup. A caller may have put a whole access key in place of its id. */
    private static String subject(Exchange exchange) {
        String name = exchange.target.key();
        if (exchange.target.bucket().isEmpty()) {
            return RequestText.printable(name.startsWith("kfs_") ? "" : name);
        }
        return exchange.admitted ? name : Ascii.truncate(name, MAX_REFUSED_NAME, "...");
    }

    private static final class Limit {
        private long second;
        private int written;
        private long leftOut;

        /** Returns how many lines were left out before this one. Empty if this one must be left out too. */
        synchronized OptionalLong take(long now) {
            written = now == second ? written + 1 : 1;
            second = now;
            if (written > LINES_PER_SECOND) {
                leftOut++;
                return OptionalLong.empty();
            }
            OptionalLong before = OptionalLong.of(leftOut);
            leftOut = 0;
            return before;
        }
    }
}
