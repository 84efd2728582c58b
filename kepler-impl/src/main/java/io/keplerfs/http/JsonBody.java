package io.keplerfs.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpUtil;

/** Receives a request body that is one small JSON object. Its errors do not repeat the body, which may hold a secret. */
final class JsonBody {
    /** Enough for all rights of a key, or for the escaped name of a file. */
    private static final int MAX_BYTES = 16 << 10;

    private JsonBody() {}

    /** @param next gets the object on the event loop */
    static BodyReceiver receive(Exchange exchange, Exchange.Step<JsonObject> next) throws RefusedRequestException {
        long length = HttpUtil.getContentLength(exchange.request(), -1L);
        if (length < 0 || length > MAX_BYTES) {
            throw RefusedRequestException.invalid(
                    "this call needs a JSON body with a Content-Length of at most " + MAX_BYTES + " bytes");
        }
        // A browser sends this type for a foreign page only after a preflight.
        if (!exchange.headers().get(HttpHeaderNames.CONTENT_TYPE, "").matches("(?i)application/json\\s*(;.*)?")) {
            throw RefusedRequestException.invalid("Content-Type must be application/json");
        }
        return new CollectedBody((int) length, content -> exchange.attempt(() -> next.accept(parse(content))));
    }

    private static JsonObject parse(byte[] content) throws RefusedRequestException {
        try {
            return JsonParser.parseString(new String(content, UTF_8)).getAsJsonObject();
        } catch (JsonParseException | IllegalStateException malformed) {
            throw RefusedRequestException.invalid("the body is not a JSON object");
        }
    }
}
