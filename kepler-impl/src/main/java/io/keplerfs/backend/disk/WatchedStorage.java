package io.keplerfs.backend.disk;

import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the application's storage. It turns every failure into an IOException, and remembers the free space. Thread-safe. */
final class WatchedStorage implements ChunkStorage {
    private static final Logger log = LoggerFactory.getLogger(WatchedStorage.class);

    private static final long MEASURE_EVERY_MILLIS = 1_000;

    /** A storage that has refused a put counts as full for this long, or until a delete. Then puts try it again. */
    private static final long FULL_FOR_MILLIS = 10_000;

    /** An outage fails every call, and must not flood the log. */
    private static final long WARN_EVERY_MILLIS = 60_000;

    private final ChunkStorage storage;
    private final Executor workers;
    private final LongSupplier clockMillis;
    private final AtomicBoolean measuring = new AtomicBoolean();
    private volatile long measuredBytes = Long.MAX_VALUE;
    private volatile long measureAtMillis;
    private volatile long fullUntilMillis;
    private volatile long warnAtMillis;

    WatchedStorage(ChunkStorage storage, Executor workers, LongSupplier clockMillis) {
        this.storage = storage;
        this.workers = workers;
        this.clockMillis = clockMillis;
    }

    @Override
    public void put(ChunkId id, ByteBuffer bytes) throws IOException {
        call("put", () -> {
            storage.put(id, bytes.slice().asReadOnlyBuffer());
            return true;
        });
    }

    @Override
    public boolean read(ChunkId id, int offset, ByteBuffer into) throws IOException {
        return call("read", () -> storage.read(id, offset, into));
    }

    @Override
    public void delete(ChunkId id) throws IOException {
        call("delete", () -> {
            storage.delete(id);
            return true;
        });
        fullUntilMillis = 0;
    }

    @Override
    public Set<ChunkId> list(String prefix) throws IOException {
        return call("list", () -> Set.copyOf(storage.list(prefix)));
    }

    /** Returns the last answer at once, because the loop asks. A worker gets the next one. */
    @Override
    public long freeBytes() {
        long now = clockMillis.getAsLong();
        if (isDue(measureAtMillis, MEASURE_EVERY_MILLIS, now) && measuring.compareAndSet(false, true)) {
            try {
                workers.execute(this::measure);
            } catch (RejectedExecutionException busyOrClosed) {
                measuring.set(false);
            }
        }
        return isDue(fullUntilMillis, FULL_FOR_MILLIS, now) ? measuredBytes : 0;
    }

    /** Also true if the clock was set back. */
    private static boolean isDue(long atMillis, long periodMillis, long nowMillis) {
        return nowMillis >= atMillis || nowMillis < atMillis - 2 * periodMillis;
    }

    /** Asks the storage for its free space. */
    void measure() {
        try {
            measureAtMillis = clockMillis.getAsLong() + MEASURE_EVERY_MILLIS;
            measuredBytes = Math.max(0, call("freeBytes", storage::freeBytes));
        } catch (IOException unknown) {
            log.debug("the free space stays at {} bytes: {}", measuredBytes, unknown.getMessage());
        } finally {
            measuring.set(false);
        }
    }

    private <T> T call(String method, Callable<T> call) throws IOException {
        try {
            return call.call();
        } catch (DiskFullException full) {
            fullUntilMillis = clockMillis.getAsLong() + FULL_FOR_MILLIS;
            throw full;
        } catch (Exception failed) {
            long now = clockMillis.getAsLong();
            if (isDue(warnAtMillis, WARN_EVERY_MILLIS, now)) {
                warnAtMillis = now + WARN_EVERY_MILLIS;
                log.warn("the chunk storage failed in {}; its chunks do not count as lost", method, failed);
            }
            throw new IOException("the chunk storage failed in " + method + ": " + failed, failed);
        }
    }
}
