package io.keplerfs.gateway.web;

import io.keplerfs.gateway.web.message.BodyReceiver;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Drops the rest of a body whose request has its answer already. Many clients read no answer before they have sent everything, and
 * a reset of the connection would hide it from them.
 */
final class UnreadBody implements BodyReceiver {
    /** After so many bytes, or after {@link #MOST_TIME}, the answer is sent anyway. */
    static final long MOST_BYTES = 64 << 20;

    static final Duration MOST_TIME = Duration.ofSeconds(10);

    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private long dropped;

    /** @param answer runs once, on the event loop */
    UnreadBody(EventExecutor loop, Runnable answer) {
        Future<?> timer = loop.schedule(this::end, MOST_TIME.toNanos(), TimeUnit.NANOSECONDS);
        var unused = over.thenRun(() -> {
            timer.cancel(false);
            loop.execute(answer);
        });
    }

    @Override
    public void accept(ByteBuf bytes) {
        dropped += bytes.readableBytes();
        if (dropped > MOST_BYTES) {
            end();
        }
    }

    @Override
    public void end() {
        over.complete(null);
    }

    @Override
    public void fail(IOException reason) {
        end();
    }
}
