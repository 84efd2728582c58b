package io.keplerfs.gateway.web;

import io.keplerfs.base.async.OutOfMemory;
import io.keplerfs.gateway.web.message.Problem;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Speaks TLS on one connection. A client that fails at it is closed without a line in the log, because any stranger can do that. */
final class HttpsHandler extends SslHandler {
    private static final Logger log = LoggerFactory.getLogger(HttpsHandler.class);

    private static final byte HANDSHAKE_RECORD = 0x16;

    /** Bytes of records without content that a client may send after the handshake. An update of keys has 27, and is costly. */
    private static final int CONTROL_BYTES = 512;

    /** Each so many bytes of content allow one more. */
    private static final int CONTENT_PER_CONTROL_BYTE = 4096;

    private boolean begun;
    private long contentBytes;
    private long controlBytes;

    HttpsHandler(SSLContext context, Executor handshakeSteps) {
        super(newEngine(context), handshakeSteps);
    }

    /** The handler that must follow this one. */
    ChannelHandler contentMeter() {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object message) {
                contentBytes += ((ByteBuf) message).readableBytes();
                ctx.fireChannelRead(message);
            }
        };
    }

    private static SSLEngine newEngine(SSLContext context) {
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(false);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(new String[] {"TLSv1.3", "TLSv1.2"});
        // Forward secrecy and authenticated encryption only. The suites of TLS 1.3 have no "WITH".
        parameters.setCipherSuites(Arrays.stream(parameters.getCipherSuites())
                .filter(suite -> !suite.contains("_WITH_") || (suite.contains("_ECDHE_") && !suite.contains("_CBC_")))
                .toArray(String[]::new));
        parameters.setApplicationProtocols(new String[] {"http/1.1", "http/1.0"});
        engine.setSSLParameters(parameters);
        return engine;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (!begun && in.getByte(in.readerIndex()) != HANDSHAKE_RECORD) {
            in.skipBytes(in.readableBytes());
            ctx.writeAndFlush(plainRefusal()).addListener(sent -> ctx.close());
            return;
        }
        begun = true;
        try {
            if (handshakeFuture().isSuccess()) {
                decodeLaterRecord(ctx, in, out);
            } else {
                super.decode(ctx, in, out);
            }
        } catch (SSLException | RuntimeException failed) {
            in.skipBytes(in.readableBytes());
            closeQuietly(ctx, failed);
        }
    }

    /** A step of the handshake that has failed on another thread arrives here. */
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) throws Exception {
        if (cause instanceof DecoderException) {
            closeQuietly(ctx, cause);
        } else {
            super.exceptionCaught(ctx, cause);
        }
    }

    private static void closeQuietly(ChannelHandlerContext ctx, Throwable failure) {
        OutOfMemory.reportIfCauseOf(failure);
        log.debug("TLS of {} failed: {}", ctx.channel(), failure.toString());
        ctx.close();
    }

    /** With the engine of the JDK, Netty decodes one whole record per call, or nothing. */
    private void decodeLaterRecord(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) throws SSLException {
        if (in.getByte(in.readerIndex()) == HANDSHAKE_RECORD) {
            throw new SSLException("the client wants to renegotiate");
        }
        long contentBefore = contentBytes;
        int unread = in.readableBytes();
        super.decode(ctx, in, out);
        if (contentBytes == contentBefore) {
            controlBytes += unread - in.readableBytes();
        }
        if (controlBytes > CONTROL_BYTES + contentBytes / CONTENT_PER_CONTROL_BYTE) {
            throw new SSLException("too many records have no content");
        }
    }

    private static ByteBuf plainRefusal() {
        ByteBuffer body = Problem.invalid("this port speaks only TLS. Begin the address with https://")
                .reply()
                .body();
        String head = "HTTP/1.1 400 Bad Request\r\nContent-Type: application/problem+json\r\nConnection: close\r\n"
                + "Content-Length: " + body.remaining() + "\r\n\r\n";
        return Unpooled.wrappedBuffer(ByteBuffer.wrap(head.getBytes(StandardCharsets.US_ASCII)), body);
    }
}
