package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileVersion;
import io.keplerfs.ListOptions;
import io.keplerfs.access.AccessJson;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.gateway.http.call.ExceptionMapper;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.OptionsParser;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.json.DeletionJson;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Serves {@code POST /v1/deletes/{bucket}}: a bulk delete with a result for each file. Thread-safe, and never blocks. */
final class DeleteRoute {
    /** As many as a page of a listing has. */
    private static final int MOST_FILES = ListOptions.MAX_PAGE_SIZE;

    private DeleteRoute() {}

    static void serve(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        target.query().allowOnly("durability", VersionRoutes.OVERRIDE_HOLD);
        AccessJson.allowOnly(body, "files");
        DeleteOptions common = OptionsParser.deleteBatch(exchange.headers(), target.query());
        boolean overridesHolds = VersionRoutes.overridesHold(exchange);
        boolean isFirstAttempt = OptionsParser.isFirstAttempt(exchange.headers());
        if (!(body.get("files") instanceof JsonArray files) || files.size() > MOST_FILES) {
            throw RefusedRequestException.invalid("the field files needs a list of up to " + MOST_FILES + " keys");
        }
        List<Deletion> deletions = JsonTrees.elements(files).stream()
                .map(file -> DeletionJson.deletion(file, common, overridesHolds, isFirstAttempt))
                .toList();
        exchange.items = deletions.stream()
                .map(deletion -> new Exchange.Item(deletion.key(), Optional.empty()))
                .toList();
        Bucket bucket = exchange.cluster().bucket(target.bucket());
        exchange.then(exchange.join(() -> bucket.deleteBatchAsync(deletions)), results -> answer(exchange, results));
    }

    private static void answer(Exchange exchange, List<DeleteResult> results) {
        Codec<FileVersion> versions = exchange.filesOf(exchange.target.bucket()).version();
        JsonArray list = new JsonArray();
        List<Exchange.Item> items = new ArrayList<>();
        for (DeleteResult result : results) {
            JsonObject json =
                    DeletionJson.of(result, gone -> versions.tree(VersionRoutes.shownToWriter(exchange, gone)));
            Optional<Problem> problem = result.failure().map(ExceptionMapper::known);
            problem.ifPresent(found -> json.add("error", error(found)));
            list.add(json);
            HttpResponseStatus status = problem.map(Problem::status).orElse(HttpResponseStatus.OK);
            items.add(new Exchange.Item(result.key(), Optional.of(status.code())));
        }
        exchange.items = items;
        JsonObject json = new JsonObject();
        json.addProperty(
                "deleted", results.stream().filter(DeleteResult::deleted).count());
        json.addProperty(
                "failed",
                results.stream().filter(result -> result.failure().isPresent()).count());
        json.add("results", list);
        exchange.answer(Reply.json(json));
    }

    private static JsonObject error(Problem problem) {
        JsonObject json = problem.toJson();
        problem.headers().forEach((header, value) -> {
            String field = DeletionJson.HEADERS_OF_ERROR.get(header);
            if (field != null) {
                json.addProperty(field, Long.parseLong(value));
            }
        });
        return json;
    }
}
