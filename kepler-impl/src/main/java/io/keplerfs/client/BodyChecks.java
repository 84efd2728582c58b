package io.keplerfs.client;

import io.keplerfs.base.wire.CrcTrailer;
import io.keplerfs.base.wire.Frames;
import io.keplerfs.base.wire.NamedDigests;
import java.io.IOException;
import java.time.Duration;
import java.util.function.LongSupplier;
import okhttp3.Interceptor;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import okhttp3.ResponseBody;
import okio.Buffer;
import okio.Okio;

/**
 * Gives the body of each request a checksum, and checks the {@link Frames} of each response. Thread-safe.
 *
 * <p>A body that is in memory names its CRC in {@code Content-Digest}. Any other is a {@link BodyWithNotes}, which ends with a {@link
 * CrcTrailer}. A gateway of the last release sends no frames, and checks only the digest of content.
 */
final class BodyChecks implements Interceptor {
    /** During a rolling update, the answers of older gateways keep renewing this time. */
    private static final Duration OLDER_GATEWAY_REMEMBERED = Duration.ofMinutes(1);

    private final LongSupplier nanoClock;

    private volatile long olderUntilNanos;

    BodyChecks(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.olderUntilNanos = nanoClock.getAsLong();
    }

    /** Whether a gateway of the last release has answered lately. */
    boolean hasMetOlderGateway() {
        return olderUntilNanos - nanoClock.getAsLong() > 0;
    }

    @Override
    public Response intercept(Chain chain) throws IOException {
        Response response = chain.proceed(withChecksum(chain.request()));
        String encoding = response.header("Content-Encoding");

        // Either header is enough, so that frames cannot pass for content behind a proxy that drops one.
        if (response.header(Frames.HEADER) == null && (encoding == null || !encoding.endsWith(Frames.ENCODING))) {
            if (response.header(GatewayClock.HEADER) != null) {
                olderUntilNanos = nanoClock.getAsLong() + OLDER_GATEWAY_REMEMBERED.toNanos();
            }
            return response;
        } else if (chain.request().method().equals("HEAD") || response.code() == 204 || response.code() == 304) {
            return response;
        }

        try {
            return withoutFrames(response);
        } catch (IOException | RuntimeException damaged) {
            response.close();
            throw damaged;
        }
    }

    private static Request withChecksum(Request request) throws IOException {
        RequestBody body = request.body();
        if (body instanceof BodyWithNotes streamed) {
            return request.newBuilder()
                    .header(CrcTrailer.HEADER, streamed.trailerHeader())
                    .build();
        } else if (body instanceof BytesBody bytes) {
            return withDigest(request, bytes.array()).build();
        } else if (body == null || (body instanceof UploadBody upload && upload.isStreamed())) {
            return request;
        }

        Buffer buffer = new Buffer();
        body.writeTo(buffer);
        byte[] whole = buffer.readByteArray();
        return withDigest(request, whole)
                .method(request.method(), RequestBody.create(whole, body.contentType()))
                .build();
    }

    private static Request.Builder withDigest(Request request, byte[] body) {
        return request.newBuilder().header(NamedDigests.HEADER, NamedDigests.crc32cOf(body));
    }

    private static Response withoutFrames(Response response) throws IOException {
        Frames.Check check =
                Frames.Check.named(response.request().header(Frames.HEADER)).orElseThrow();
        FramedContent content = FramedContent.open(response.body().source(), check);
        long length = content.contentLength();

        Response.Builder plain = response.newBuilder()
                .body(ResponseBody.create(Okio.buffer(content), response.body().contentType(), length));
        return (length < 0
                        ? plain.removeHeader("Content-Length")
                        : plain.header("Content-Length", Long.toString(length)))
                .build();
    }
}
