package io.keplerfs.gateway.s3;

import io.keplerfs.KeplerCluster;
import io.keplerfs.access.Authenticator;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.base.notes.WebhookOptions;
import io.keplerfs.gateway.s3.call.S3Context;
import io.keplerfs.gateway.s3.call.S3Exchange;
import io.keplerfs.gateway.web.HttpConnection;
import io.keplerfs.gateway.web.WebExchange;
import io.keplerfs.gateway.web.WebServer;
import io.keplerfs.gateway.web.WebService;
import io.keplerfs.values.Measure;
import io.keplerfs.values.S3Options;
import io.netty.handler.codec.http.HttpRequest;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/** Serves the S3 API of docs/reference/s3.md for one cluster, on a port of a {@link WebServer}. */
public final class S3Gateway implements WebService {
    private final S3Context context;

    /**
     * @param clusterMillis time of the cluster, which version ids hold
     * @param random unpredictable and thread-safe
     * @param auditsWrites whether the audit log also gets every change of an object
     */
    public S3Gateway(
            WebServer server,
            S3Options options,
            KeplerCluster cluster,
            WebhookOptions.Replacement webhooks,
            Authenticator authenticator,
            LongSupplier clusterMillis,
            RandomGenerator random,
            WrappingKeys wrappingKeys,
            boolean auditsWrites) {
        this.context = new S3Context(
                server, options, cluster, webhooks, authenticator, clusterMillis, random, wrappingKeys, auditsWrites);
    }

    /** Returns the port when it is bound. */
    public int listen() throws IOException {
        return context.server.listen("S3", context.options.port(), "S3_PORT, s3", this);
    }

    @Override
    public WebExchange open(HttpConnection connection, HttpRequest head) {
        return new S3Exchange(connection, head, context, exchange -> new S3Dispatcher(context, exchange).begin());
    }

    @Override
    public List<Measure> measures() {
        return context.log.measures();
    }
}
