package io.keplerfs.work;

import java.security.AccessController;
import java.security.PrivilegedAction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the daemon threads of one node, client, outbox or subscription. Thread-safe.
 *
 * <p>A pool starts a thread for whichever caller finds it busy, and Java would pass that caller's state on to all later callers. These
 * threads inherit no thread locals, group, priority or security subject. Their context class loader is that of the thread that has
 * created this object, so that callbacks find the classes of the application.
 */
public final class IsolatedThreads {
    /** From this release of Java on, a thread has no access control context. */
    private static final int WITHOUT_ACCESS_CONTROL = 24;

    private final @Nullable ClassLoader loader;

    public IsolatedThreads() {
        this(Thread.currentThread().getContextClassLoader());
    }

    /** For threads that belong to no application, with this context class loader instead. */
    public IsolatedThreads(@Nullable ClassLoader loader) {
        this.loader = loader;
    }

    /** Returns a thread that has not started. */
    @SuppressWarnings("ThreadPriorityCheck") // it only undoes what is inherited
    public Thread newThread(String name, Runnable work) {
        Supplier<Thread> create = () -> {
            Thread thread = new Thread(topGroup(), work, name, 0, false);
            thread.setDaemon(true);
            thread.setPriority(Thread.NORM_PRIORITY);
            thread.setContextClassLoader(loader);
            return thread;
        };
        return Runtime.version().feature() < WITHOUT_ACCESS_CONTROL ? withoutCallersContext(create) : create.get();
    }

    /** The access control context has the caller's subject, and holds the class loaders of its stack. */
    @SuppressWarnings("removal")
    private static Thread withoutCallersContext(Supplier<Thread> create) {
        return AccessController.doPrivileged((PrivilegedAction<Thread>) create::get);
    }

    /** The owner of any other group could interrupt it, limit its priority, or destroy it. */
    private static ThreadGroup topGroup() {
        ThreadGroup group = Thread.currentThread().getThreadGroup();
        while (group.getParent() != null) {
            group = group.getParent();
        }
        return group;
    }
}
