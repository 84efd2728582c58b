package io.keplerfs.gateway.web;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import java.security.GeneralSecurityException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;

/** Serves a request in memory. Modules of Netty that do not fit together fail here, and otherwise only on each connection. */
public final class NettyTrial {
    private static final String REQUEST =
            "PUT /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n";

    private static final int PAGE_BYTES = 8192;

    /** The shared pool would keep a chunk of 4 MiB. This one has chunks of 2^3 pages, and no cache on the thread. */
    private final ByteBufAllocator pool = new PooledByteBufAllocator(true, 1, 1, PAGE_BYTES, 3, 0, 0, false);

    private NettyTrial() {}

    /** @param tls whether a port of the node has TLS */
    public static void run(boolean tls) throws GeneralSecurityException {
        NettySetup.load();
        NettyTrial trial = new NettyTrial();
        trial.exchange();
        if (tls) {
            trial.beginHandshake();
        }
    }

    private void exchange() {
        EmbeddedChannel server = channel(new RequestDecoder(() -> true), new HttpResponseEncoder());
        try {
            server.writeInbound(pool.directBuffer().writeBytes(REQUEST.getBytes(US_ASCII)));
            HttpResponse response = new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1,
                    HttpResponseStatus.OK,
                    pool.directBuffer().writeByte('a'));
            response.headers().set(HttpHeaderNames.CONTENT_LENGTH, 1);
            server.writeOutbound(response);
        } finally {
            server.finishAndReleaseAll();
        }
    }

    /** Writes and reads the first record. The server has no certificate, so it then throws an exception that is no LinkageError. */
    private void beginHandshake() throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[0], new TrustManager[0], null);
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(true);
        EmbeddedChannel server = channel(new HttpsHandler(context, Runnable::run));
        EmbeddedChannel client = channel(new SslHandler(engine));
        try {
            client.checkException();
            server.writeInbound(client.<Object>readOutbound());
        } finally {
            client.close();
            server.close();
            client.releaseOutbound();
            server.releaseOutbound();
        }
    }

    private EmbeddedChannel channel(ChannelHandler... handlers) {
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.config().setAllocator(pool);
        channel.pipeline().addLast(handlers);
        return channel;
    }
}
