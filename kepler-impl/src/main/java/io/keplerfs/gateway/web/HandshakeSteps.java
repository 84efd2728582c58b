package io.keplerfs.gateway.web;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Puts the steps of one connection's handshake into the {@link HandshakeQueue}. The connection does not read while a step waits,
 * because Netty would keep all bytes. Netty asks for the next read when the step is done.
 */
final class HandshakeSteps extends ChannelDuplexHandler implements Executor {
    private final HandshakeQueue queue;
    private final String address;
    private volatile @Nullable Runnable waiting;

    HandshakeSteps(HandshakeQueue queue, String address) {
        this.queue = queue;
        this.address = address;
    }

    @Override
    public void execute(Runnable step) {
        Runnable queued = () -> {
            waiting = null;
            step.run();
        };
        waiting = queued;
        queue.add(address, queued);
    }

    @Override
    public void read(ChannelHandlerContext ctx) {
        if (waiting == null) {
            ctx.read();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        ctx.fireChannelInactive();
        Runnable left = waiting;
        if (left != null) {
            queue.remove(address, left);
        }
    }
}
