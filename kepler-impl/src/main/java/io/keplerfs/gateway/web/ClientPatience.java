package io.keplerfs.gateway.web;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.base.async.ClientRequest;
import io.keplerfs.base.async.Patience;
import io.netty.channel.ChannelHandlerContext;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Knows whether the client of one request still waits. It does not when its connection has closed, or when the time is over after which
 * it may have sent the request elsewhere. Thread-safe, except where a method names the event loop.
 *
 * <p>The end of the connection may lie unread in the socket, behind the request or after a pause of the process. So {@link #confirm}
 * trusts only a recent look of the event loop at its sockets.
 */
public final class ClientPatience implements Patience {
    /**
     * The AWS SDK for Java is the first to retry, after 30 s of silence. botocore waits for 60 s, rclone for five minutes, and the SDKs
     * for Go and JavaScript for ever. The silence of a slow S3 answer may have begun 5 s before its commit.
     */
    public static final Duration USUAL_LIMIT = Duration.ofSeconds(24);

    private static final long LOOK_LASTS_NANOS = Duration.ofMillis(100).toNanos();

    private final ChannelHandlerContext ctx;
    private final LongSupplier nanoClock;
    private final CompletableFuture<Boolean> over = new CompletableFuture<>();
    /** Is not done while a {@link HalfCloseProbe} runs. */
    private volatile CompletableFuture<?> probed = completedFuture(true);

    private volatile Optional<ClientRequest> request = Optional.empty();
    private volatile boolean isAnsweredFromStore;
    private volatile long lookedNanos;
    private volatile long limitNanos = Long.MAX_VALUE;
    private volatile long sinceNanos;
    /** Whether the time begins anew when a commit asks. */
    private volatile boolean awaitsCommit;
    /** Confined to the event loop. */
    private boolean inputEnded;

    ClientPatience(ChannelHandlerContext ctx, LongSupplier nanoClock) {
        this.ctx = ctx;
        this.nanoClock = nanoClock;
        this.sinceNanos = nanoClock.getAsLong();
        this.lookedNanos = sinceNanos - LOOK_LASTS_NANOS;
    }

    /** Starts the time, because the request has ended. An upload may take any time before that. */
    void begin(Duration limit) {
        sinceNanos = nanoClock.getAsLong();
        limitNanos = limit.toNanos();
        lookedNanos = sinceNanos - LOOK_LASTS_NANOS;
        look(() -> {}); // saves the commit from waiting for one
    }

    /** Tells the writes of the request that it can arrive more than once. Called before the first of them. */
    public void describe(ClientRequest repeatable) {
        request = Optional.of(repeatable);
    }

    @Override
    public Optional<ClientRequest> request() {
        return request;
    }

    @Override
    public void answersFromStore() {
        isAnsweredFromStore = true;
    }

    public boolean isAnsweredFromStore() {
        return isAnsweredFromStore;
    }

    /** Leaves out the time until the next commit begins. For work whose client expects it to take long, such as a copy. */
    public void countFromNextCommit() {
        if (!isOver()) {
            awaitsCommit = true;
        }
    }

    /**
     * Notes that the client sends no more. Called on the event loop.
     *
     * @param answered whether the response may have begun. A client that closes only its half does so long before that
     */
    void inputEnded(boolean answered) {
        if (inputEnded) {
            return;
        }
        inputEnded = true;
        probed = (answered ? completedFuture(false) : HalfCloseProbe.clientStillReads(ctx)).thenAccept(reads -> {
            if (!reads) {
                end();
            }
        });
    }

    void end() {
        over.complete(true);
    }

    @Override
    public boolean isOver() {
        long now = nanoClock.getAsLong();
        if (awaitsCommit) {
            sinceNanos = now;
            awaitsCommit = false;
        } else if (now - sinceNanos >= limitNanos) {
            end();
        }
        return over.isDone() || !ctx.channel().isActive();
    }

    @Override
    public long nanosLeft() {
        long limit = limitNanos;
        return limit == Long.MAX_VALUE || awaitsCommit ? Long.MAX_VALUE : limit - (nanoClock.getAsLong() - sinceNanos);
    }

    @Override
    public CompletableFuture<Boolean> confirm() {
        if (nanoClock.getAsLong() - lookedNanos < LOOK_LASTS_NANOS && probed.isDone()) {
            return completedFuture(!isOver());
        }
        CompletableFuture<Boolean> waits = new CompletableFuture<>();
        over.thenRun(() -> waits.complete(false));
        look(() -> probed.thenRun(() -> waits.complete(!isOver())));
        return waits;
    }

    /** The event loop reads its sockets between a task and one that this task schedules. */
    private void look(Runnable then) {
        try {
            ctx.executor().execute(() -> {
                long begunNanos = nanoClock.getAsLong();
                Runnable looked = () -> {
                    lookedNanos = begunNanos;
                    then.run();
                };
                ctx.executor().schedule(looked, 0, TimeUnit.NANOSECONDS);
            });
        } catch (RejectedExecutionException closed) {
            end();
        }
    }
}
