package io.keplerfs.gateway.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonSyntaxException;
import io.keplerfs.access.AccessJson;
import io.keplerfs.base.wire.JsonTrees;
import io.keplerfs.base.wire.StrictJson;
import io.keplerfs.gateway.http.call.Exchange;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.gateway.web.message.BodyReceiver;
import io.keplerfs.gateway.web.message.CollectedBody;
import io.keplerfs.gateway.web.message.DiscardedBody;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpUtil;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Receives a request body that is one JSON object. Its errors do not repeat the body, which may hold a secret. */
final class JsonBody {
    /** Enough for all rights of a key, or for the escaped name of a file. */
    private static final int MAX_BYTES = 16 << 10;

    /** Enough to choose 10,000 parts, or for the settings of a bucket. */
    private static final int MAX_LIST_BYTES = 1 << 20;

    private JsonBody() {}

    /** @param next gets the object on the event loop */
    static BodyReceiver receive(Exchange exchange, WebExchange.Step<JsonObject> next) throws RefusedRequestException {
        return receive(exchange, MAX_BYTES, next);
    }

    /** Receives an object that may have long lists. No body counts as an empty object. */
    static BodyReceiver receiveLists(Exchange exchange, WebExchange.Step<JsonObject> next)
            throws RefusedRequestException {
        return HttpUtil.isTransferEncodingChunked(exchange.request())
                        || HttpUtil.getContentLength(exchange.request(), 0L) > 0
                ? receive(exchange, MAX_LIST_BYTES, next)
                : new DiscardedBody(0, () -> exchange.attempt(() -> next.accept(new JsonObject())));
    }

    private static BodyReceiver receive(Exchange exchange, int mostBytes, WebExchange.Step<JsonObject> next)
            throws RefusedRequestException {
        long length = HttpUtil.getContentLength(exchange.request(), -1L);
        if (length < 0 || length > mostBytes) {
            throw RefusedRequestException.invalid(
                    "this call needs a JSON body with a Content-Length of at most " + mostBytes + " bytes");
        }
        // A browser sends this type for a foreign page only after a preflight.
        if (!exchange.headers().get(HttpHeaderNames.CONTENT_TYPE, "").matches("(?i)application/json\\s*(;.*)?")) {
            throw RefusedRequestException.invalid("Content-Type must be application/json");
        }
        return new CollectedBody((int) length, content -> exchange.attempt(() -> next.accept(parse(content))));
    }

    static JsonObject parse(byte[] content) throws RefusedRequestException {
        if (!Utf8.isWellFormed(content)) {
            throw RefusedRequestException.invalid("the body is not UTF-8");
        }
        try {
            if (StrictJson.parseForgiving(new String(content, UTF_8)) instanceof JsonObject object) {
                return object;
            }
        } catch (JsonSyntaxException malformed) {
            throw RefusedRequestException.invalid("the body is refused: " + malformed.getMessage());
        }
        throw RefusedRequestException.invalid("the body is not a JSON object");
    }

    /** A field that holds one object or a list of them. */
    static List<JsonObject> objects(JsonObject json, String name) throws RefusedRequestException {
        JsonElement field = json.get(name);
        List<JsonElement> values =
                field instanceof JsonArray list ? JsonTrees.elements(list) : Collections.singletonList(field);
        if (!values.stream().allMatch(JsonObject.class::isInstance)) {
            throw RefusedRequestException.invalid("the field " + name + " needs an object or a list of objects");
        }
        return values.stream().map(JsonElement::getAsJsonObject).toList();
    }

    /** A field that holds a whole number from 0 on. */
    static Optional<Long> number(JsonObject json, String name) throws RefusedRequestException {
        Optional<String> digits = AccessJson.text(json, name);
        return digits.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        RequestText.parse(name, digits.get(), text -> RequestText.number(text, 0, Long.MAX_VALUE)));
    }
}
