package io.keplerfs.client.frames;

import io.keplerfs.base.wire.Frames;
import io.keplerfs.json.GatewayFeatures;
import java.io.IOException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.function.LongSupplier;
import okhttp3.Interceptor;
import okhttp3.Response;
import okhttp3.ResponseBody;
import okio.Okio;

/** Checks the {@link Frames} of each response, and passes on their content. A gateway of the last release sends none. Thread-safe. */
public final class ResponseChecks implements Interceptor {
    /** During a rolling update, the answers of older gateways keep renewing this time. */
    private static final Duration OLDER_GATEWAY_REMEMBERED = Duration.ofMinutes(1);

    private final LongSupplier nanoClock;
    private final String gatewayHeader;

    private volatile long olderUntilNanos;

    /** @param gatewayHeader is in every response of a gateway, and in none of a proxy */
    public ResponseChecks(LongSupplier nanoClock, String gatewayHeader) {
        this.gatewayHeader = gatewayHeader;
        this.nanoClock = nanoClock;
        this.olderUntilNanos = nanoClock.getAsLong();
    }

    /** Whether a gateway of the last release has answered lately. */
    public boolean hasMetOlderGateway() {
        return olderUntilNanos - nanoClock.getAsLong() > 0;
    }

    @Override
    public Response intercept(Chain chain) throws IOException {
        Response response = chain.proceed(chain.request());
        String encoding = response.header("Content-Encoding");

        // Either header is enough, so that frames cannot pass for content behind a proxy that drops one.
        if (response.header(Frames.HEADER) == null && (encoding == null || !encoding.endsWith(Frames.ENCODING))) {
            if (GatewayFeatures.hasFrames(response.header(GatewayFeatures.HEADER))) {
                response.close();
                throw new ProtocolException(
                        "the response has no checksums. Let every proxy pass the header " + Frames.HEADER);
            } else if (response.header(gatewayHeader) != null) {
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
