package io.keplerfs.gateway.web;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Stops accepting while too many sockets are open. The {@link ConnectionBudget} evicts connections before that, but a busy event
 * loop may close them more slowly than another one accepts. Confined to the event loop of the listener.
 */
final class AcceptLimit extends ChannelInboundHandlerAdapter {
    /** Sockets beyond the limit. A new connection must get in before it can evict an old one. */
    static final int SPARE = 32;

    private final int limit;
    private int open;

    AcceptLimit(int connections) {
        this.limit = connections + SPARE;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object accepted) {
        count(ctx, 1);
        ctx.fireChannelRead(accepted);
        ((Channel) accepted).closeFuture().addListener(closed -> {
            if (ctx.channel().isOpen()) {
                ctx.executor().execute(() -> count(ctx, -1));
            }
        });
    }

    private void count(ChannelHandlerContext ctx, int change) {
        open += change;
        ctx.channel().config().setAutoRead(open < limit);
    }
}
