package io.keplerfs.files.context;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.KeplerException;
import io.keplerfs.Waiting;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Runs steps of a blocking call on the thread that waits for it: the reads of a put, and the end of a get. Thread-safe. */
public final class CallerThread implements Executor {
    private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

    @GuardedBy("this")
    private boolean closed;

    @Override
    public synchronized void execute(Runnable task) {
        if (closed) {
            throw new RejectedExecutionException("the caller has stopped waiting");
        }
        tasks.add(task);
    }

    /** Blocks until the put has ended. Also fails with what the stream threw, or if this thread is interrupted. */
    public <T> T waitFor(CompletableFuture<T> put) throws IOException {
        // The refusal of an overloaded node must cost no stack trace.
        boolean endedAtOnce = put.isDone();
        try {
            Throwable failure = runTasksUntil(put);
            if (failure instanceof IOException thrown && (endedAtOnce || !(failure instanceof KeplerException))) {
                throw thrown;
            }
            return Waiting.forResult(put);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return Waiting.forResult(put);
        } finally {
            close();
        }
    }

    /** Blocks until the get has ended, and returns or fails as {@link Waiting#forResult} does. */
    public <T> T waitForRead(CompletableFuture<T> read) throws KeplerException {
        try {
            runTasksUntil(read);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            close();
        }
        return Waiting.forResult(read);
    }

    /** Returns the failure of the call, or null. */
    private @Nullable Throwable runTasksUntil(CompletableFuture<?> call) throws InterruptedException {
        CompletableFuture<@Nullable Throwable> ended = call.handle((result, failure) -> failure);
        ended.thenRun(() -> tasks.add(() -> {}));
        while (!ended.isDone()) {
            Interrupts.await(tasks::take).run();
        }
        return ended.join();
    }

    /** A read that is left finds its put cancelled, and frees what it holds. */
    private synchronized void close() {
        closed = true;
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
    }
}
