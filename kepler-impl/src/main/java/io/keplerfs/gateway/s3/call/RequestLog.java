package io.keplerfs.gateway.s3.call;

import com.google.common.base.Ascii;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.gateway.s3.protocol.CopySourceHeader;
import io.keplerfs.gateway.s3.protocol.Operation;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.gateway.s3.signature.Requester;
import io.keplerfs.gateway.web.AuditWriter;
import io.keplerfs.gateway.web.RequestCounts;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.values.Measure;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Counts the requests that have ended. The audit log gets each refused caller and each change of a bucket. Thread-safe. */
public final class RequestLog {
    private final RequestCounts<Kind> counts = new RequestCounts<>("kepler_s3", Kind::labels);
    private final AuditWriter audit;
    private final boolean auditsWrites;

    /** @param operation null for a request that asks for none */
    private record Kind(@Nullable Operation operation, int status) {
        String labels() {
            return "operation=\"" + Objects.toString(operation, "none") + "\",status=\"" + WebExchange.outcome(status)
                    + "\"";
        }
    }

    /** What is known of a request at its end. Request and operation are null if the checks did not get that far. */
    record Entry(
            String id,
            @Nullable S3Request request,
            @Nullable Operation operation,
            Requester requester,
            boolean admitted,
            int status,
            @Nullable S3Error error) {}

    RequestLog(AuditWriter audit, boolean auditsWrites) {
        this.audit = audit;
        this.auditsWrites = auditsWrites;
    }

    public List<Measure> measures() {
        return counts.measures();
    }

    void record(WebExchange exchange, Entry entry) {
        Operation operation = entry.operation;
        S3Request request = entry.request;
        counts.add(new Kind(operation, entry.status), exchange.elapsedNanos());
        boolean refused = entry.status == HttpResponseStatus.FORBIDDEN.code();
        if (operation == null || request == null || !(refused || (entry.admitted && isWanted(operation)))) {
            return;
        }
        AuditWriter.Who who =
                new AuditWriter.Who(entry.requester.key().map(AccessKey::id).orElse(""), Optional.empty());
        Consumer<JsonObject> details = line -> describe(entry, request, line);
        if (refused || entry.requester.isAnonymous()) {
            audit.writeLimited(refused ? "refusal" : "change", exchange, who, details);
        } else {
            audit.write(exchange, who, details);
        }
    }

    private boolean isWanted(Operation operation) {
        return switch (operation.method()) {
            case "PUT", "DELETE" -> auditsWrites || operation.level() == Operation.Level.BUCKET;
            case "POST" -> auditsWrites;
            default -> false;
        };
    }

    private static void describe(Entry entry, S3Request request, JsonObject line) {
        line.addProperty("route", "s3:" + entry.operation);
        line.addProperty("bucket", shortened(request.bucket()));
        line.addProperty("key", entry.admitted ? request.key() : shortened(request.key()));
        line.addProperty("status", entry.status);
        S3Error error = entry.error;
        if (error != null) {
            line.addProperty("error", error.code());
        }
        request.parameter("versionId").ifPresent(id -> line.addProperty("versionId", shortened(id)));
        request.header(CopySourceHeader.NAME).ifPresent(source -> {
            JsonArray sources = new JsonArray();
            sources.add(shortened(source));
            line.add("from", sources);
        });
        line.addProperty("requestId", entry.id);
    }

    private static String shortened(String name) {
        return Ascii.truncate(name, AuditWriter.MAX_REFUSED_NAME, "...");
    }
}
