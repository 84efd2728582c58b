package io.keplerfs.gateway.web;

import io.netty.channel.ChannelInitializer;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.HttpResponseEncoder;

/** Builds the Netty pipeline of each new connection. */
final class ConnectionInitializer extends ChannelInitializer<SocketChannel> {
    private final WebServer server;
    private final WebService service;

    ConnectionInitializer(WebServer server, WebService service) {
        this.server = server;
        this.service = service;
    }

    @Override
    protected void initChannel(SocketChannel channel) {
        if (server.isClosing()) {
            channel.close();
            return;
        }
        server.connections.add(channel);
        HttpConnection connection = new HttpConnection(server, service);
        channel.config().setRecvByteBufAllocator(new ReadSize(connection));
        channel.pipeline().addLast(new ByteMeter(server.metrics, server.traffic, connection));
        server.options.tls().ifPresent(tls -> {
            HandshakeSteps steps = new HandshakeSteps(
                    server.handshakes, channel.remoteAddress().getHostString());
            HttpsHandler https = new HttpsHandler(tls.get(), steps);
            channel.pipeline().addLast(steps, https, https.contentMeter());
        });
        // HttpServerCodec would pair each response with the oldest request, and a 100 Continue makes it lose count.
        channel.pipeline().addLast(connection.decoder(), new HttpResponseEncoder(), new ResponseFramer(), connection);
    }

    /** Lets the connection choose the size of each network read. */
    private static final class ReadSize extends DefaultMaxMessagesRecvByteBufAllocator {
        private final HttpConnection connection;

        ReadSize(HttpConnection connection) {
            this.connection = connection;
        }

        @Override
        public ExtendedHandle newHandle() {
            return new MaxMessageHandle() {
                @Override
                public int guess() {
                    return connection.nextReadBytes();
                }
            };
        }
    }
}
