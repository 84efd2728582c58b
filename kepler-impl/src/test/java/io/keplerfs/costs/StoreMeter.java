package io.keplerfs.costs;

import com.google.common.reflect.Reflection;
import io.keplerfs.files.format.PartUploadName;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Counts what nodes read from their stores and write to them. Thread-safe. */
public final class StoreMeter {

    /** What an argument without content counts as. */
    private static final long FIELD_BYTES = 32;

    /** They read every task, however short their result is. */
    private static final Set<String> SCANS_OF_THE_QUEUE = Set.of("queued", "backlog", "backlogOf");

    private final AtomicLong rowsRead = new AtomicLong();
    private final AtomicLong liveRegistersRead = new AtomicLong();
    private final AtomicLong bytesRead = new AtomicLong();
    private final AtomicLong bytesWritten = new AtomicLong();
    private final AtomicLong syncedWrites = new AtomicLong();

    /** @param rowsRead a chunk, and a query that finds nothing, count as one */
    public record Cost(long rowsRead, long bytesRead, long bytesWritten) {

        Cost since(Cost earlier) {
            return new Cost(
                    rowsRead - earlier.rowsRead, bytesRead - earlier.bytesRead, bytesWritten - earlier.bytesWritten);
        }

        Cost greatest(Cost other) {
            return new Cost(
                    Math.max(rowsRead, other.rowsRead),
                    Math.max(bytesRead, other.bytesRead),
                    Math.max(bytesWritten, other.bytesWritten));
        }

        Cost least(Cost other) {
            return new Cost(
                    Math.min(rowsRead, other.rowsRead),
                    Math.min(bytesRead, other.bytesRead),
                    Math.min(bytesWritten, other.bytesWritten));
        }
    }

    public Cost total() {
        return new Cost(rowsRead.get(), bytesRead.get(), bytesWritten.get());
    }

    /** The transactions and chunks that were written. A busy store lets several transactions share one sync. */
    long syncedWrites() {
        return syncedWrites.get();
    }

    /** The files, buckets and access keys that scans have read. Uploads in parts do not count. */
    long liveRegistersRead() {
        return liveRegistersRead.get();
    }

    @SuppressWarnings("unchecked") // the types of Store.read and Store.write
    public Store counted(Store store) {
        return Reflection.newProxy(Store.class, (self, method, given) -> {
            switch (method.getName()) {
                case "read" -> {
                    var query = (Function<Store.Snapshot, Object>) given[0];
                    return store.read(tables -> query.apply(counted(Store.Snapshot.class, tables)));
                }
                case "write" -> {
                    syncedWrites.incrementAndGet();
                    var change = (Function<Store.Transaction, Object>) given[0];
                    return store.write(tables -> change.apply(counted(Store.Transaction.class, tables)));
                }
                case "writeChunk", "writeHashedChunk" -> {
                    syncedWrites.incrementAndGet();
                    bytesWritten.addAndGet(bytesOf(given[1]));
                }
                case "readChunk" -> countRead(given[2]);
                default -> {}
            }
            return invoke(method, store, given);
        });
    }

    private <T> T counted(Class<T> type, T tables) {
        return Reflection.newProxy(type, (self, method, given) -> {
            Object result = invoke(method, tables, given);
            if (method.getDeclaringClass() == Store.Transaction.class) {
                Stream.of(Objects.requireNonNullElse(given, new Object[0]))
                        .forEach(argument -> bytesWritten.addAndGet(bytesOf(argument)));
            } else if (SCANS_OF_THE_QUEUE.contains(method.getName())) {
                rowsRead.addAndGet(((Store.Snapshot) tables).queued());
            } else {
                countRead(result instanceof Map<?, ?> map ? map.values() : result);
            }
            return result;
        });
    }

    private void countRead(@Nullable Object result) {
        rowsRead.addAndGet(result instanceof Collection<?> rows ? Math.max(1, rows.size()) : 1);
        bytesRead.addAndGet(bytesOf(result));
        if (result instanceof Collection<?> rows) {
            liveRegistersRead.addAndGet(rows.stream()
                    .map(one -> one instanceof RegisterOutline outline ? outline.cut() : one)
                    .filter(one -> one instanceof RegisterRow row && row.live() && !PartUploadName.isRecord(row.key()))
                    .count());
        }
    }

    private static long bytesOf(@Nullable Object value) {
        if (value instanceof Collection<?> rows) {
            return rows.stream().mapToLong(StoreMeter::bytesOf).sum();
        } else if (value instanceof Optional<?> found) {
            return bytesOf(found.orElse(null));
        } else if (value instanceof RegisterRow row) {
            return FIELD_BYTES + row.value().length;
        } else if (value instanceof RegisterOutline outline) {
            return bytesOf(outline.cut());
        } else if (value instanceof PendingWriteRow row) {
            return FIELD_BYTES + row.value().length;
        } else if (value instanceof ByteBuffer chunk) {
            return chunk.remaining();
        }
        return value instanceof byte[] bytes ? bytes.length : FIELD_BYTES;
    }

    private static @Nullable Object invoke(Method method, Object target, Object @Nullable [] given) throws Throwable {
        try {
            return method.invoke(target, given);
        } catch (InvocationTargetException failure) {
            throw Objects.requireNonNull(failure.getCause());
        }
    }
}
