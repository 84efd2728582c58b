package io.keplerfs.base.async;

import org.jspecify.annotations.Nullable;

/**
 * Remembers the first error after which a node cannot be trusted, as the handler of uncaught exceptions of its threads. Setting it
 * allocates nothing, because the heap may be full. Thread-safe.
 *
 * <p>An exception counts only on a {@linkplain #vital vital} thread. Other threads serve one task or connection, and are replaced.
 */
public final class NodeFailure implements Thread.UncaughtExceptionHandler {
    private volatile @Nullable Throwable cause;

    /** Marks the work of a thread that nothing replaces. Whatever it throws fails the node of that thread. */
    public static Runnable vital(Runnable work) {
        return () -> {
            try {
                work.run();
            } catch (RuntimeException bug) {
                setForThisThread(bug);
                throw bug;
            }
        };
    }

    static void setForThisThread(Throwable failure) {
        if (Thread.currentThread().getUncaughtExceptionHandler() instanceof NodeFailure latch) {
            latch.set(failure);
        }
    }

    public synchronized void set(Throwable failure) {
        if (cause == null) {
            cause = failure;
        }
    }

    /** Null while the node is sound. */
    public @Nullable Throwable cause() {
        return cause;
    }

    /** Also passes the failure on to the handler of the host. */
    @Override
    public void uncaughtException(Thread thread, Throwable failure) {
        if (failure instanceof Error) {
            set(failure);
        }
        thread.getThreadGroup().uncaughtException(thread, failure);
    }
}
