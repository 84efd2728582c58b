package io.keplerfs.backend.tcp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;

/**
 * Closes sockets whose other end does not prove its identity in time. If there are too many, the oldest is closed. A real peer
 * needs milliseconds, so it is rarely the oldest. Thread-safe.
 */
final class UnprovenConnections {
    private final TransportContext context;
    private final int capacity;

    @GuardedBy("this")
    private final Queue<Entry> entries = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean closed;

    private record Entry(SocketChannel channel, long sinceNanos, Duration timeout) {}

    UnprovenConnections(TransportContext context, int capacity) {
        this.context = context;
        this.capacity = capacity;
    }

    /** Watches a socket until {@link #remove}. */
    synchronized void add(SocketChannel channel, Duration timeout) {
        if (closed) {
            Sockets.close(channel);
            return;
        }
        if (entries.size() >= capacity) {
            Sockets.close(entries.remove().channel);
        }
        entries.add(new Entry(channel, context.now(), timeout));
    }

    synchronized void remove(SocketChannel channel) {
        entries.removeIf(entry -> entry.channel == channel);
    }

    synchronized int size() {
        return entries.size();
    }

    /** Closes the expired sockets. */
    synchronized void tick() {
        for (Iterator<Entry> each = entries.iterator(); each.hasNext(); ) {
            Entry entry = each.next();
            if (context.passed(entry.timeout, entry.sinceNanos)) {
                each.remove();
                Sockets.close(entry.channel);
            }
        }
    }

    synchronized void close() {
        closed = true;
        entries.forEach(entry -> Sockets.close(entry.channel));
        entries.clear();
    }
}
