package io.keplerfs.node;

import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.NodeFailure;
import io.keplerfs.files.context.ApplicationCalls;
import io.keplerfs.node.host.NodeThreads;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the calls of a node that cannot end them itself, because it has failed or its loop stands still. All timeouts are timers of
 * that loop. The thread exists from the start, because a JVM without memory cannot start one.
 */
final class Watchdog implements AutoCloseable {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A shorter silence of the loop can be load. */
    private static final int TICKS_OF_STALL = 6;

    private static final Logger log = LoggerFactory.getLogger(Watchdog.class);

    private final NodeFailure failure;
    private final Loop loop;
    private final ApplicationCalls calls;
    private final Runnable disconnect;
    private final Thread thread;

    /** Counts ticks instead of time, so that a pause of the whole process is no stall. */
    private final AtomicInteger silentTicks = new AtomicInteger();

    private volatile boolean closed;

    /** @param disconnect takes the node off the network, so that the others stop counting on it */
    Watchdog(NodeThreads threads, Loop loop, ApplicationCalls calls, Runnable disconnect) {
        this.failure = threads.failure();
        this.loop = loop;
        this.calls = calls;
        this.disconnect = disconnect;
        this.thread = threads.of("watchdog").newThread(this::run);
    }

    void start() {
        thread.start();
    }

    private void run() {
        while (!closed) {
            try {
                LockSupport.parkNanos(TICK_NANOS);
                if (failure.cause() != null) {
                    calls.cutOff();
                    log.error("this node has failed, and serves no more calls. Restart it", failure.cause());
                    disconnect.run();
                    return;
                }
                probeLoop();
            } catch (OutOfMemoryError full) {
                // Futures may have swallowed the same error on other threads. The next tick tries again.
                failure.set(full);
            }
        }
    }

    private void probeLoop() {
        int ticks = silentTicks.getAndIncrement();
        if (ticks == 0) {
            loop.execute(() -> silentTicks.set(0));
        } else if (ticks == TICKS_OF_STALL) {
            log.warn("the loop of this node stands still. A thread dump shows what blocks it");
        }
        calls.loopStalled(ticks < TICKS_OF_STALL ? Duration.ZERO : Duration.ofNanos(ticks * TICK_NANOS));
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        Uninterruptibles.joinUninterruptibly(thread, NodeResources.WORKERS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        if (failure.cause() != null) {
            calls.cutOff();
        }
    }
}
