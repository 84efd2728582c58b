package io.keplerfs.cluster.replication;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.spi.QueueRow;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.TransportException;
import io.keplerfs.values.NodeId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the rows of the {@link ReplicationQueue}: a new task, the end of a delivered one, and the next attempt of a failed one.
 * The methods that take a transaction run in the store's one writer. The others are thread-safe.
 */
final class StoredTasks {
    private static final Duration FIRST_BACKOFF = Duration.ofSeconds(1);
    private static final Duration LONGEST_BACKOFF = Duration.ofMinutes(5);

    private static final Logger log = LoggerFactory.getLogger(StoredTasks.class);

    private final Loop loop;
    /** Tasks that are being delivered. */
    private final Set<Identity> inFlight = ConcurrentHashMap.newKeySet();
    /** Tasks added again during their delivery, which may have been too early for them. Used in transactions only. */
    private final Map<Identity, QueueRow> addedAgain = new HashMap<>();

    private final long startNanos;
    /** The value of {@link #nowMillis} at the start. */
    private final long startMillis;

    private record Identity(String kind, ByteBuffer id, NodeId target) {
        static Identity of(QueueRow task) {
            return new Identity(task.kind(), ByteBuffer.wrap(task.id()), task.target());
        }
    }

    StoredTasks(Loop loop) {
        this.loop = loop;
        this.startNanos = loop.nanoTime();
        this.startMillis = loop.wallMillis();
    }

    /** The wall clock at the start, and steady from there. Else a clock set back by a day would delay all tasks by a day. */
    long nowMillis() {
        return startMillis + (loop.nanoTime() - startNanos) / 1_000_000;
    }

    boolean enqueue(Store.Transaction tables, List<QueueRow> tasks) {
        for (QueueRow task : tasks) {
            tables.enqueue(task);
            if (inFlight.contains(Identity.of(task))) {
                addedAgain.put(Identity.of(task), task);
            }
        }
        return true;
    }

    /** Notes that a delivery begins. It must end with {@link #finish}. */
    void begin(QueueRow task) {
        inFlight.add(Identity.of(task));
    }

    boolean finish(Store.Transaction tables, QueueRow task, @Nullable Throwable failure) {
        inFlight.remove(Identity.of(task));
        QueueRow again = addedAgain.remove(Identity.of(task));
        if (failure == null && again == null) {
            tables.dequeue(task.kind(), task.id(), task.target());
        } else if (failure != null) {
            int attempts = nothingWasSent(failure) ? 1 : task.attempts() + 1;
            log.debug(
                    "task {} for {} failed, attempt {}: {}", task.kind(), task.target(), attempts, failure.toString());
            QueueRow newest = again == null ? task : again;
            tables.enqueue(newest.failed(attempts, nowMillis(), nowMillis() + backoffMillis(attempts)));
        }
        return true;
    }

    /** Then a retry costs nothing and can be soon. Tasks should not wait for minutes after a partition heals. */
    private static boolean nothingWasSent(Throwable failure) {
        return failure instanceof UnavailableException
                || (failure instanceof TransportException unsent && !unsent.maybeDelivered());
    }

    /** Doubles from one second to five minutes. Spread by a hash of the clock, as only the loop may use random numbers. */
    private long backoffMillis(int attempts) {
        long doubled = FIRST_BACKOFF.toMillis() << Math.min(attempts - 1, 20);
        long capped = Math.min(doubled, LONGEST_BACKOFF.toMillis());
        return capped / 2 + Math.floorMod((loop.nanoTime() * 0x9E3779B97F4A7C15L) >>> 16, capped / 2 + 1);
    }
}
