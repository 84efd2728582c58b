package io.keplerfs.node.host;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates the daemon threads of a node with names such as {@code kepler-<label>-<role>-<number>}. */
public final class NodeThreads {
    private final String label;

    public NodeThreads(String label) {
        this.label = label;
    }

    public ThreadFactory of(String role) {
        AtomicInteger number = new AtomicInteger();
        return task -> {
            Thread thread = new Thread(task, "kepler-" + label + "-" + role + "-" + number.incrementAndGet());
            thread.setDaemon(true);
            return thread;
        };
    }
}
