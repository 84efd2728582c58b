package io.keplerfs.work;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Defers the interrupts of a thread until a call has ended, as most calls on a local disk do. The timeouts of the call still apply.
 *
 * <p>Clearing the flag at the start is not enough, because an interrupt can arrive between two steps of the call. So each wait inside a
 * {@link #deferred} call uses {@link #await}. A step that an interrupt ends anyway, such as an HTTP request, is {@link #repeated}.
 */
public final class Interrupts {
    /** Counts the interrupts that the present call has deferred. Null outside such a call. */
    private static final ThreadLocal<@Nullable AtomicInteger> DEFERRED = new ThreadLocal<>();

    private Interrupts() {}

    /** Blocking work with a result. */
    public interface Call<T, E extends Exception> {
        T run() throws E;
    }

    /** Blocking work without a result. */
    public interface Step {
        void run() throws IOException;
    }

    /** A wait that can begin again after an interrupt. */
    public interface Wait<T extends @Nullable Object, E extends Exception> {
        T run() throws E, InterruptedException;
    }

    /** Runs a call that ignores interrupts. The thread is interrupted afterwards if it was so before or meanwhile. */
    public static <T, E extends Exception> T deferred(Call<T, E> call) throws E {
        AtomicInteger outer = DEFERRED.get();
        AtomicInteger count = outer == null ? new AtomicInteger() : outer;
        DEFERRED.set(count);
        try {
            defer();
            return call.run();
        } finally {
            DEFERRED.set(outer);
            if (outer == null && count.get() > 0) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** As {@link #deferred}, for a call without a result. */
    public static void runDeferred(Step step) throws IOException {
        deferred(() -> {
            step.run();
            return true;
        });
    }

    /** Runs a step that a new interrupt must end, even inside a deferred call. */
    public static <T, E extends Exception> T allowed(Call<T, E> step) throws E {
        AtomicInteger count = DEFERRED.get();
        DEFERRED.set(null);
        try {
            return step.run();
        } finally {
            DEFERRED.set(count);
        }
    }

    /** Waits, and throws {@link InterruptedException} only outside a deferred call. */
    public static <T extends @Nullable Object, E extends Exception> T await(Wait<T, E> wait)
            throws E, InterruptedException {
        while (true) {
            try {
                return wait.run();
            } catch (InterruptedException interrupt) {
                AtomicInteger count = DEFERRED.get();
                if (count == null) {
                    throw interrupt;
                }
                count.incrementAndGet();
            }
        }
    }

    /**
     * Runs a step. Inside a deferred call, it runs the step again if that was interrupted and has failed.
     *
     * @param harmless the type of the failures after which the step has had no effect
     */
    public static <T, E extends Exception> T repeated(Class<? extends IOException> harmless, Call<T, E> step) throws E {
        while (true) {
            int before = defer();
            try {
                return step.run();
            } catch (Exception failure) {
                if (defer() == before || !harmless.isInstance(failure)) {
                    throw failure;
                }
            }
        }
    }

    /** Whether the thread is interrupted, and its present call does not defer that. */
    public static boolean mustStop() {
        return Thread.currentThread().isInterrupted() && defer() == 0;
    }

    /** Clears the flag inside a deferred call, and returns the number of interrupts that the call has deferred. */
    private static int defer() {
        AtomicInteger count = DEFERRED.get();
        return count == null ? 0 : count.addAndGet(Thread.interrupted() ? 1 : 0);
    }
}
