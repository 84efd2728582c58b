package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonObject;
import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.DeleteResult;
import io.keplerfs.Deletion;
import io.keplerfs.FileVersion;
import io.keplerfs.access.AccessJson;
import io.keplerfs.base.wire.Codec;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.OptionsParser;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.json.DeletionJson;
import java.util.List;
import java.util.Optional;

/** Serves {@code POST /v1/deletes/{bucket}}: a bulk delete with a result for each file. Thread-safe, and never blocks. */
final class DeleteRoute {
    private DeleteRoute() {}

    static void serve(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        target.query().allowOnly("durability", VersionRoutes.OVERRIDE_HOLD);
        AccessJson.allowOnly(body, "files");
        DeleteOptions common = OptionsParser.deleteBatch(exchange.headers(), target.query());
        boolean overridesHolds = VersionRoutes.overridesHold(exchange);
        boolean isFirstAttempt = OptionsParser.isFirstAttempt(exchange.headers());
        List<Deletion> deletions = BulkAnswer.filesOf(body).stream()
                .map(file -> DeletionJson.deletion(file, common, overridesHolds, isFirstAttempt))
                .toList();
        exchange.items = deletions.stream()
                .map(deletion -> new Exchange.Item(deletion.key(), Optional.empty(), Optional.empty()))
                .toList();
        for (Deletion deletion : deletions) {
            exchange.denials.checkDelete(deletion.key(), deletion.version(), overridesHolds);
        }
        Bucket bucket = exchange.cluster().bucket(target.bucket());
        exchange.then(exchange.join(() -> bucket.deleteBatchAsync(deletions)), results -> answer(exchange, results));
    }

    private static void answer(Exchange exchange, List<DeleteResult> results) {
        Codec<FileVersion> versions = exchange.filesOf(exchange.target.bucket()).version();
        BulkAnswer answer = new BulkAnswer(exchange);
        for (DeleteResult result : results) {
            answer.add(
                    DeletionJson.of(result, gone -> versions.tree(VersionRoutes.shownToWriter(exchange, gone))),
                    result.failure());
        }
        answer.send("deleted", results.stream().filter(DeleteResult::deleted).count());
    }
}
