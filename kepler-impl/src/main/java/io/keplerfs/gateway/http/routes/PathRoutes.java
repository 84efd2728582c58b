package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonObject;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.gateway.http.call.Admission;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.http.call.OptionsParser;
import io.keplerfs.gateway.http.call.RequestTarget;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.PathChange;
import io.keplerfs.json.PathChangeJson;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Serves the changes that a file system leaves to a node. Like its single steps, they need the right to read too. Thread-safe, and never blocks.
 *
 * <p>The calls are {@code POST /v1/moves/{bucket}/{key}} with {@code {"to","replace"}}, {@code POST /v1/unlinks/{bucket}/{key}}, and
 * {@code POST /v1/attributes/{bucket}/{key}} with {@code {"pairs"}}. Each returns {@code {"version"}}, or 412 if the node declines
 * and changes nothing.
 */
record PathRoutes(Admission admission) {
    void move(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        admit(exchange, target);
        PathChange.Move move = PathChangeJson.move(body);
        admission.require(exchange, Right.READ, target.bucket(), move.targetKey());
        admission.require(exchange, Right.WRITE, target.bucket(), move.targetKey());
        exchange.denials.checkWrite(move.targetKey(), Notes.NONE);
        exchange.items = List.of(
                new Exchange.Item(
                        move.targetKey(), Optional.of(target.bucket() + "/" + target.key()), Optional.empty()),
                new Exchange.Item(target.key(), Optional.empty(), Optional.empty()));
        exchange.answer(exchange.join(call(exchange, target, move)), PathChangeJson.ANSWER);
    }

    void delete(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        admit(exchange, target);
        exchange.answer(call(exchange, target, PathChangeJson.delete(body)).get(), PathChangeJson.ANSWER);
    }

    void setAttributes(Exchange exchange, RequestTarget target, JsonObject body) throws RefusedRequestException {
        admit(exchange, target);
        exchange.answer(call(exchange, target, PathChangeJson.attributes(body)).get(), PathChangeJson.ANSWER);
    }

    private void admit(Exchange exchange, RequestTarget target) throws RefusedRequestException {
        admission.require(exchange, Right.READ, target.bucket(), target.key());
        target.query().allowOnly();
    }

    private static Supplier<CompletableFuture<VersionId>> call(
            Exchange exchange, RequestTarget target, PathChange change) throws RefusedRequestException {
        PutOptions options = OptionsParser.pathChange(exchange.headers());
        InnerBucket bucket = InnerBucket.require(exchange.cluster().bucket(target.bucket()));
        return () -> bucket.changePathAsync(target.key(), change, options);
    }
}
