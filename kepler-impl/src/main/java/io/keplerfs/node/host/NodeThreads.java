package io.keplerfs.node.host;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.keplerfs.base.async.NodeFailure;
import io.keplerfs.work.IsolatedThreads;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates the daemon threads of a node with names such as {@code kepler-<label>-<role>-<number>}. */
public final class NodeThreads {
    private final String label;
    private final IsolatedThreads isolated = new IsolatedThreads();
    private final NodeFailure failure = new NodeFailure();

    public NodeThreads(String label) {
        this.label = label;
    }

    /**
     * Does the work on a new thread, and waits for it. For libraries that leave a thread-local value behind: on a thread of the
     * application, that would hold our class loader for ever.
     */
    public <T> T aside(String role, Callable<T> work) throws IOException {
        FutureTask<T> task = new FutureTask<>(work);
        of(role).newThread(task).start();
        try {
            return Objects.requireNonNull(Uninterruptibles.getUninterruptibly(task));
        } catch (ExecutionException failed) {
            Throwable cause = Objects.requireNonNull(failed.getCause());
            Throwables.throwIfInstanceOf(cause, IOException.class);
            Throwables.throwIfUnchecked(cause);
            throw new IOException(cause);
        }
    }

    public NodeFailure failure() {
        return failure;
    }

    /** Makes threads whose errors fail the node. */
    public ThreadFactory of(String role) {
        ThreadFactory named = forApplication(role);
        return task -> {
            Thread thread = named.newThread(task);
            thread.setUncaughtExceptionHandler(failure);
            return thread;
        };
    }

    /** Makes threads for callbacks and listeners, whose errors are those of the application. */
    public ThreadFactory forApplication(String role) {
        AtomicInteger number = new AtomicInteger();
        return task -> isolated.newThread("kepler-" + label + "-" + role + "-" + number.incrementAndGet(), task);
    }
}
