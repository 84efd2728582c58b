package io.keplerfs.gateway.web;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs the costly steps of TLS handshakes on a few threads, so that they hold up no open connection. Thread-safe.
 *
 * <p>A stranger pays a few hundred bytes for a signature that takes milliseconds. So addresses take turns, and the newest step of an
 * address runs first. A connection has one step at a time, and removes it when it closes.
 */
final class HandshakeQueue {
    private final Executor workers;

    /** In the order of their turns. No queue is empty. */
    @GuardedBy("this")
    private final Map<String, Deque<Runnable>> byAddress = new LinkedHashMap<>();

    @GuardedBy("this")
    private int idleWorkers;

    HandshakeQueue(Executor workers, int count) {
        this.workers = workers;
        this.idleWorkers = count;
    }

    /** @param step must not throw */
    synchronized void add(String address, Runnable step) {
        byAddress.computeIfAbsent(address, first -> new ArrayDeque<>()).addLast(step);
        if (idleWorkers > 0) {
            workers.execute(this::work);
            idleWorkers--;
        }
    }

    synchronized void remove(String address, Runnable step) {
        Deque<Runnable> steps = byAddress.get(address);
        if (steps != null && steps.remove(step) && steps.isEmpty()) {
            byAddress.remove(address);
        }
    }

    private void work() {
        for (Runnable step = next(); step != null; step = next()) {
            step.run();
        }
    }

    private synchronized @Nullable Runnable next() {
        if (byAddress.isEmpty()) {
            idleWorkers++;
            return null;
        }
        Map.Entry<String, Deque<Runnable>> turn =
                Map.Entry.copyOf(byAddress.entrySet().iterator().next());
        byAddress.remove(turn.getKey());
        Runnable newest = turn.getValue().removeLast();
        if (!turn.getValue().isEmpty()) {
            byAddress.put(turn.getKey(), turn.getValue());
        }
        return newest;
    }
}
