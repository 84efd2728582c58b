package io.keplerfs.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.flow.FlowControlHandler;

/** Builds the Netty pipeline of each new connection, and refuses connections over the limit. */
final class ConnectionInitializer extends ChannelInitializer<SocketChannel> {
    private final GatewayContext gateway;
    private final Dispatcher dispatcher;
    private final ChannelGroup connections;

    ConnectionInitializer(GatewayContext gateway, ChannelGroup connections) {
        this.gateway = gateway;
        this.dispatcher = new Dispatcher(gateway);
        this.connections = connections;
    }

    @Override
    protected void initChannel(SocketChannel channel) {
        if (connections.size() >= gateway.limits().connections() || gateway.draining) {
            gateway.metrics.refusedConnections.increment();
            if (gateway.options.tls().isPresent()) {
                channel.close(); // an answer would need a handshake, and so the memory that the limit protects
                return;
            }
            channel.pipeline()
                    .addLast(new HttpResponseEncoder())
                    .addLast(new RefusingHandler(
                            gateway.draining
                                    ? "this node is stopping. Ask another node"
                                    : "this node has too many connections. Ask another node, or try again"));
            return;
        }
        connections.add(channel);
        gateway.options.tls().ifPresent(tls -> channel.pipeline().addLast(new HttpsHandler(tls.get())));
        HttpConnection connection = new HttpConnection(gateway, dispatcher);
        channel.pipeline()
                .addLast(new ByteMeter(gateway.metrics, connection))
                // HttpServerCodec would pair each response with the oldest request, and a 100 Continue makes it lose
                // count.
                .addLast(new HttpRequestDecoder(new HttpDecoderConfig()
                        .setStrictLineParsing(true)
                        .setUseRfc9112TransferEncoding(true)
                        .setMaxInitialLineLength(GatewayLimits.REQUEST_LINE_BYTES)
                        .setMaxHeaderSize(GatewayLimits.HEADER_BYTES)
                        .setMaxChunkSize(GatewayLimits.READ_BYTES)))
                .addLast(new HttpResponseEncoder())
                .addLast(new FlowControlHandler())
                .addLast(connection);
    }

    private static final class RefusingHandler extends ChannelInboundHandlerAdapter {
        private final String reason;

        RefusingHandler(String reason) {
            this.reason = reason;
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            Reply reply = Problem.unavailable(reason, 1).reply();
            FullHttpResponse response = new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1, reply.status(), Unpooled.wrappedBuffer(reply.body()));
            response.headers()
                    .set(reply.headers())
                    .set(HttpHeaderNames.CONTENT_LENGTH, reply.contentLength())
                    .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
            ctx.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
        }
    }
}
