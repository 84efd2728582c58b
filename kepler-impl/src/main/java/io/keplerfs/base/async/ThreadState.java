package io.keplerfs.base.async;

import java.util.concurrent.Executor;
import org.slf4j.MDC;
import org.slf4j.spi.MDCAdapter;

/**
 * Removes what code of the application leaves on a pooled thread, before the thread serves the next caller: the logging context, the
 * context class loader, the name, the priority and the handler of uncaught exceptions. Java offers no way to remove other thread locals.
 */
public final class ThreadState {
    private ThreadState() {}

    /** Returns an executor that runs each task on the pool through {@link #runAndReset}. */
    public static Executor resetting(Executor pool) {
        return task -> pool.execute(() -> runAndReset(task));
    }

    /** Only for threads of the library, because the logging context is empty afterwards. */
    @SuppressWarnings("ThreadPriorityCheck") // it only undoes a change
    public static void runAndReset(Runnable task) {
        Thread thread = Thread.currentThread();
        ClassLoader loader = thread.getContextClassLoader();
        String name = thread.getName();
        int priority = thread.getPriority();
        Thread.UncaughtExceptionHandler handler = thread.getUncaughtExceptionHandler();
        try {
            task.run();
        } finally {
            thread.setContextClassLoader(loader);
            thread.setUncaughtExceptionHandler(handler);
            // These two setters call the operating system.
            if (!name.equals(thread.getName())) {
                thread.setName(name);
            }
            if (priority != thread.getPriority()) {
                thread.setPriority(priority);
            }
            MDCAdapter loggingContext = MDC.getMDCAdapter();
            if (loggingContext != null) {
                loggingContext.clear();
            }
        }
    }
}
