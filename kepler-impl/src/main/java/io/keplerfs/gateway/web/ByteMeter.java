package io.keplerfs.gateway.web;

import io.keplerfs.cluster.monitor.TrafficMeter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;

/** Counts the bytes that a connection receives and sends, and tells the connection when bytes arrive. */
final class ByteMeter extends ChannelDuplexHandler {
    private final ConnectionMetrics metrics;
    private final TrafficMeter traffic;
    private final HttpConnection connection;

    ByteMeter(ConnectionMetrics metrics, TrafficMeter traffic, HttpConnection connection) {
        this.traffic = traffic;
        this.metrics = metrics;
        this.connection = connection;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof ByteBuf bytes) {
            metrics.bytesIn.add(bytes.readableBytes());
            traffic.received(bytes.readableBytes());
            connection.bytesArrived(bytes.capacity());
        }
        ctx.fireChannelRead(message);
    }

    /** Netty's decoders read on by themselves until they have a message. Only the connection knows whether there is room for it. */
    @Override
    public void read(ChannelHandlerContext ctx) {
        if (connection.wantsInput() || connection.watchesClient()) {
            ctx.read();
        }
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf bytes) {
            sent(bytes.readableBytes());
        } else if (message instanceof LentPiece piece) {
            piece.reportTo(this::sent);
        }
        ctx.write(message, promise);
    }

    private void sent(int bytes) {
        metrics.bytesOut.add(bytes);
        traffic.sent(bytes);
    }
}
