package io.keplerfs.gateway.http.routes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.gateway.http.call.ExceptionMapper;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.web.message.Problem;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.Reply;
import io.keplerfs.json.DeletionJson;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects the results of a bulk request, for its answer and the audit log. For one thread. */
final class BulkAnswer {
    /** As many as a page of a listing has. */
    private static final int MOST_FILES = ListOptions.MAX_PAGE_SIZE;

    private final Exchange exchange;
    private final JsonArray results = new JsonArray();
    private final List<Exchange.Item> items = new ArrayList<>();
    private int failed;

    BulkAnswer(Exchange exchange) {
        this.exchange = exchange;
    }

    /** The elements that a request asks for. */
    static List<JsonElement> filesOf(JsonObject body) throws RefusedRequestException {
        if (!(body.get("files") instanceof JsonArray files) || files.size() > MOST_FILES) {
            throw RefusedRequestException.invalid("the field files needs a list of up to " + MOST_FILES + " keys");
        }
        return JsonTrees.elements(files);
    }

    /** Adds the result of the next of the exchange's items. */
    void add(JsonObject result, Optional<KeplerException> failure) {
        Optional<Problem> problem = failure.map(ExceptionMapper::known);
        if (problem.isPresent()) {
            result.add("error", error(problem.get()));
            failed++;
        }
        results.add(result);
        HttpResponseStatus status = problem.map(Problem::status).orElse(HttpResponseStatus.OK);
        items.add(exchange.items.get(items.size()).withStatus(status.code()));
    }

    /** @param done name of the field that counts what was changed */
    void send(String done, long count) {
        exchange.items = items;
        JsonObject json = new JsonObject();
        json.addProperty(done, count);
        json.addProperty("failed", failed);
        json.add("results", results);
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
