package io.keplerfs.gateway.web.message;

import com.google.gson.JsonObject;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * An HTTP response that is ready to send. Callers may add headers until then.
 *
 * @param contentLength value of Content-Length. It differs from the length of the body for HEAD and for streamed bodies
 */
public record Reply(HttpResponseStatus status, HttpHeaders headers, ByteBuffer body, long contentLength) {
    /** The length of a body that ends with its connection. */
    public static final long ENDLESS = -1;

    private static final ByteBuffer NO_BYTES = ByteBuffer.allocate(0);

    public static Reply empty(HttpResponseStatus status) {
        return new Reply(status, newHeaders(), NO_BYTES, 0);
    }

    public static Reply json(JsonObject json) {
        return json(HttpResponseStatus.OK, json);
    }

    public static Reply json(HttpResponseStatus status, JsonObject json) {
        return text(status, "application/json", json + "\n");
    }

    public static Reply text(HttpResponseStatus status, String contentType, String text) {
        return text(status, contentType, text.getBytes(StandardCharsets.UTF_8));
    }

    public static Reply text(HttpResponseStatus status, String contentType, byte[] body) {
        HttpHeaders headers = newHeaders()
                .set(HttpHeaderNames.CONTENT_TYPE, contentType)
                .set(HttpHeaderNames.CACHE_CONTROL, "no-store");
        return new Reply(status, headers, ByteBuffer.wrap(body), body.length);
    }

    /** Creates headers that refuse values with line breaks. */
    public static HttpHeaders newHeaders() {
        return DefaultHttpHeadersFactory.headersFactory().newHeaders();
    }

    public Reply withBody(byte[] bytes) {
        return withBody(ByteBuffer.wrap(bytes));
    }

    /** Neither the bytes nor the position may change afterwards. */
    public Reply withBody(ByteBuffer bytes) {
        return new Reply(status, headers, bytes, bytes.remaining());
    }

    public Reply withContentLength(long length) {
        return new Reply(status, headers, NO_BYTES, length);
    }
}
