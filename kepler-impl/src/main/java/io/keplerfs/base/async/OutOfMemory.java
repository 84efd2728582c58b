package io.keplerfs.base.async;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Passes an {@link OutOfMemoryError} that the node has caught to the handler of uncaught exceptions. The owner of the process sets
 * that handler, and so decides whether the process ends. Thread-safe.
 */
public final class OutOfMemory {
    /** Causes can form a ring. */
    private static final int MOST_CAUSES = 16;

    /** One error passes many futures, and the host should hear of it once. */
    private static final AtomicReference<@Nullable Throwable> lastReported = new AtomicReference<>();

    private OutOfMemory() {}

    /** Carries an error of the application's own code through the futures of a node, hidden from {@link #reportIfCauseOf}. */
    private static final class OfApplication extends RuntimeException {
        private final Throwable thrown;

        OfApplication(Throwable thrown) {
            super("code of the application ran out of memory", null, false, false);
            this.thrown = thrown;
        }
    }

    /** Returns what a future should fail with when code of the application has thrown, so that only its call fails. */
    public static Throwable hide(Throwable ofApplication) {
        return find(ofApplication) == null ? ofApplication : new OfApplication(ofApplication);
    }

    /** Undoes {@link #hide}, for the caller. */
    public static Throwable reveal(Throwable failure) {
        return failure instanceof OfApplication hidden ? hidden.thrown : failure;
    }

    private static @Nullable Throwable find(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; i < MOST_CAUSES && cause != null && !(cause instanceof OutOfMemoryError); i++) {
            cause = cause.getCause();
        }
        return cause instanceof OutOfMemoryError ? cause : null;
    }

    /** If the failure or one of its causes is such an error, this also fails the node of this thread. Allocates nothing. */
    public static void reportIfCauseOf(@Nullable Throwable failure) {
        Throwable cause = find(failure);
        if (cause == null) {
            return;
        }
        // The JVM throws one instance again and again, so an error that was reported can be new to this node.
        NodeFailure.setForThisThread(cause);
        if (!cause.equals(lastReported.getAndSet(cause))) {
            Thread thread = Thread.currentThread();
            try {
                thread.getUncaughtExceptionHandler().uncaughtException(thread, cause);
            } catch (RuntimeException | Error ignored) {
                // The JVM ignores the failures of this handler too. The caller must still fail its own work.
            }
        }
    }
}
