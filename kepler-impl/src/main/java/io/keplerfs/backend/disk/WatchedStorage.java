package io.keplerfs.backend.disk;

import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.spi.DiskFullException;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the application's storage. It turns every failure into an IOException, and remembers free space and outages. Thread-safe. */
final class WatchedStorage implements ChunkStorage {
    private static final Logger log = LoggerFactory.getLogger(WatchedStorage.class);

    private static final long MEASURE_EVERY_MILLIS = 1_000;

    /** A storage that has refused a put counts as full for this long, or until a delete. Then puts try it again. */
    private static final long FULL_FOR_MILLIS = 10_000;

    /** An outage fails every call, and must not flood the log. */
    private static final long WARN_EVERY_MILLIS = 60_000;

    /** An idle node reads its claim this often. While calls fail, it does so with each measurement. */
    private static final long PROBE_EVERY_MILLIS = 10_000;

    /** A storage that keeps a measurement waiting for this long has an outage. */
    private static final long SILENT_AFTER_MILLIS = 30_000;

    /** No probe repeats a put, a delete or a list. So their failures count until one succeeds, or for this long. */
    private static final long FAILED_FOR_MILLIS = 30_000;

    private static final String READ = "read";

    /** @param type the class of the exception. Its message stays in the log, because it may hold an address or a password */
    private record Failure(String type, long untilMillis) {}

    /** By method, if its last call has failed. */
    private final Map<String, Failure> failures = new ConcurrentSkipListMap<>();

    private final ChunkStorage storage;
    private final Executor workers;
    private final LongSupplier clockMillis;
    private final AtomicBoolean measuring = new AtomicBoolean();
    private volatile long measuredBytes = Long.MAX_VALUE;
    private volatile long measureAtMillis;
    private volatile long fullUntilMillis;
    private volatile long warnAtMillis;
    private volatile long probeAtMillis;

    /** When the running measurement is overdue. */
    private volatile long silentAtMillis = Long.MAX_VALUE;

    WatchedStorage(ChunkStorage storage, Executor workers, LongSupplier clockMillis) {
        this.storage = storage;
        this.workers = workers;
        this.clockMillis = clockMillis;
    }

    @Override
    public void put(ChunkId id, ByteBuffer bytes) throws IOException {
        watch("put", () -> {
            storage.put(id, bytes.slice().asReadOnlyBuffer());
            return true;
        });
    }

    @Override
    public boolean read(ChunkId id, int offset, ByteBuffer into) throws IOException {
        // One chunk that cannot be read is no outage. The claim, which is read next, tells.
        Callable<Boolean> read = () -> storage.read(id, offset, into);
        return id.equals(StorageClaim.ID) ? watch(READ, read) : call(READ, read);
    }

    @Override
    public void delete(ChunkId id) throws IOException {
        watch("delete", () -> {
            storage.delete(id);
            return true;
        });
        fullUntilMillis = 0;
    }

    @Override
    public Set<ChunkId> list(String prefix) throws IOException {
        return watch("list", () -> Set.copyOf(storage.list(prefix)));
    }

    /** Returns the last answer at once, because the loop asks. A worker gets the next one. */
    @Override
    public long freeBytes() {
        long now = clockMillis.getAsLong();
        measureIfDue(now);
        return isDue(fullUntilMillis, FULL_FOR_MILLIS, now) ? measuredBytes : 0;
    }

    /** See {@link io.keplerfs.spi.Store#outage}. Returns what is known at once, as {@link #freeBytes} does. */
    Optional<String> outage() {
        long now = clockMillis.getAsLong();
        if (now >= silentAtMillis) {
            return Optional.of("the chunk storage has not answered for " + SILENT_AFTER_MILLIS / 1000 + " s or more");
        }
        measureIfDue(now);
        return failures.entrySet().stream()
                .findFirst()
                .map(failed -> "the chunk storage fails in " + failed.getKey() + " with "
                        + failed.getValue().type() + " (see the log)");
    }

    private void measureIfDue(long now) {
        if (isDue(measureAtMillis, MEASURE_EVERY_MILLIS, now) && measuring.compareAndSet(false, true)) {
            silentAtMillis = now + SILENT_AFTER_MILLIS;
            try {
                workers.execute(this::probeAndMeasure);
            } catch (RejectedExecutionException busyOrClosed) {
                endMeasuring();
            }
        }
    }

    private void probeAndMeasure() {
        try {
            probeIfDue();
            measure();
        } finally {
            endMeasuring();
        }
    }

    private void endMeasuring() {
        silentAtMillis = Long.MAX_VALUE;
        measuring.set(false);
    }

    /** Finds the start and the end of an outage on a node that nobody calls. */
    private void probeIfDue() {
        long now = clockMillis.getAsLong();
        if (failures.isEmpty() && !isDue(probeAtMillis, PROBE_EVERY_MILLIS, now)) {
            return;
        }
        probeAtMillis = now + PROBE_EVERY_MILLIS;
        try {
            read(StorageClaim.ID, 0, ByteBuffer.allocate(1));
            failures.values().removeIf(failure -> isDue(failure.untilMillis(), FAILED_FOR_MILLIS, now));
        } catch (IOException recorded) {
            log.debug("the outage goes on: {}", recorded.getMessage());
        }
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
        }
    }

    /** As {@link #call}, for a call whose failure is an outage. */
    private <T> T watch(String method, Callable<T> call) throws IOException {
        try {
            T answer = call(method, call);
            if (failures.remove(method) != null && method.equals(READ)) {
                failures.clear(); // The whole storage was away, and is back.
            }
            return answer;
        } catch (DiskFullException noOutage) {
            throw noOutage;
        } catch (IOException failed) {
            String type = Objects.requireNonNullElse(failed.getCause(), failed)
                    .getClass()
                    .getName();
            failures.put(method, new Failure(type, clockMillis.getAsLong() + FAILED_FOR_MILLIS));
            throw failed;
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
