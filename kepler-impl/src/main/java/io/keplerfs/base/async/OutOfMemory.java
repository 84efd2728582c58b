package io.keplerfs.base.async;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Passes an {@link OutOfMemoryError} that the node has caught to the handler of uncaught exceptions. The owner of the process sets
 * that handler, and so decides whether the process ends (docs/internals/decisions.md#a-node-never-ends-its-host). Thread-safe.
 */
public final class OutOfMemory {
    /** Causes can form a ring. */
    private static final int MOST_CAUSES = 16;

    /** One error passes many futures, and the host should hear of it once. */
    private static final AtomicReference<@Nullable Throwable> lastReported = new AtomicReference<>();

    private OutOfMemory() {}

    /** Does nothing unless the failure or one of its causes is such an error. Allocates nothing. */
    public static void reportIfCauseOf(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; i < MOST_CAUSES && cause != null && !(cause instanceof OutOfMemoryError); i++) {
            cause = cause.getCause();
        }
        if (cause instanceof OutOfMemoryError && !cause.equals(lastReported.getAndSet(cause))) {
            Thread thread = Thread.currentThread();
            try {
                thread.getUncaughtExceptionHandler().uncaughtException(thread, cause);
            } catch (RuntimeException | Error ignored) {
                // The JVM ignores the failures of this handler too. The caller must still fail its own work.
            }
        }
    }
}
