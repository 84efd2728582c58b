package io.keplerfs.backend.disk.tables;

import com.google.common.primitives.Longs;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.tables.RegisterTable.Stored;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Keeps the registers that were read or written last, as the writer sees them, and tells when a register has changed. Thread-safe. Its
 * lock is never held during disk work.
 *
 * <p>The writer notes a change before it makes it. So a reader that finds the same {@link #changedAt} before and after a look has
 * seen the register as it was at that position of the log.
 */
public final class RegisterCache {
    /** About 30,000 rows, each with the place of its value. */
    private static final int ROW_BYTES = 6 << 20;

    private static final int ROW_SLOTS = 32 * 1024;

    /** The page cache has the other values. One may have up to 128 KiB. */
    private static final int VALUE_BYTES = 2 << 20;

    private static final int VALUE_SLOTS = 4 * 1024;

    /** Few values above this size fit into the cache, so their rows keep their listed bytes. */
    private static final int LARGE_VALUE_BYTES = 16 << 10;

    private static final int MOST_SUMMARY_BYTES = 2 << 10;

    /** Several for each register that SQLite has yet to commit, so that few others seem to have changed. */
    private static final int CHANGE_SLOTS = 64 * 1024;

    private static final byte[] NONE = new byte[0];

    /**
     * By register: bytes summary of a large value | ballot promised | ballot accepted | bytes memory | uint listed bytes | span | bool split. Empty if
     * there is no row.
     */
    @GuardedBy("this")
    private final RingCache rows = new RingCache(ROW_BYTES, ROW_SLOTS);

    /** By their position in the log. */
    @GuardedBy("this")
    private final RingCache values = new RingCache(VALUE_BYTES, VALUE_SLOTS);

    /** Positions of large values that were read lately, about as many as fit into the cache. */
    @GuardedBy("this")
    private final long[] largeReads = new long[64];

    private final AtomicLongArray changes = new AtomicLongArray(CHANGE_SLOTS);

    /** The end of the log at the start. The replay may have changed any register. */
    private volatile long started;

    /** A position inside the group that is being written. */
    private volatile long writing;

    private volatile boolean mayHavePendingWrites = true;

    public void startAt(long position) {
        started = position;
    }

    public void beginGroup(long position) {
        writing = position + 1;
    }

    /** The register has not changed behind this position of the log. Its last change may be earlier. */
    public long changedAt(RegisterKey key) {
        return Math.max(started, changes.get(slotOf(key)));
    }

    /** The writer calls this before it changes the row. Afterwards it must {@link #put} or {@link #forget} the register. */
    void noteChange(RegisterKey key) {
        changes.set(slotOf(key), writing);
    }

    private static int slotOf(RegisterKey key) {
        return RingCache.slotOf(key.hashCode(), CHANGE_SLOTS);
    }

    /** Whether any register may have one. */
    boolean mayHavePendingWrites() {
        return mayHavePendingWrites;
    }

    void notePendingWrites(boolean any) {
        mayHavePendingWrites = any;
    }

    /** The register without its value. */
    public Optional<Stored> row(RegisterKey key) {
        return entry(key).map(bytes -> decode(key, bytes));
    }

    private Optional<byte[]> entry(RegisterKey key) {
        byte[] name = nameOf(key);
        synchronized (this) {
            return Optional.ofNullable(rows.get(name));
        }
    }

    /** As {@link #withValue}, but cuts a large value behind its listed bytes. The caller must check that the row has not changed since. */
    public Optional<Stored> withSummary(Stored row) {
        return entry(row.row().key())
                .filter(bytes -> bytes.length > 0)
                .map(bytes -> new WireReader(bytes).bytes())
                .filter(summary -> summary.length > 0)
                .map(row::withValue)
                .or(() -> withValue(row));
    }

    /** Adds the value to a {@link #row}. Empty if the value is only in the log. */
    public synchronized Optional<Stored> withValue(Stored row) {
        return row.span().isNone()
                ? Optional.of(row)
                : Optional.ofNullable(values.get(nameOf(row.span()))).map(row::withValue);
    }

    /** For those who hold the writer's connection. */
    void put(Stored stored) {
        putRow(stored);
        putValue(stored);
    }

    /** As {@link #put}, for a register that had no row. A large value would push out many others, and may never be read. */
    void putNew(Stored stored) {
        putRow(stored);
        if (stored.row().value().length <= LARGE_VALUE_BYTES) {
            putValue(stored);
        }
    }

    void putRow(Stored stored) {
        RegisterKey key = stored.row().key();
        if (stored.span().isNone() && stored.row().value().length > 0) {
            forget(key); // its value has yet to be converted
            return;
        }
        byte[] name = nameOf(key);
        byte[] encoded = encode(stored);
        synchronized (this) {
            rows.put(name, encoded);
        }
    }

    /** Keeps the row that a reader has found, unless the writer has changed the register since. Its value may end with the listed bytes. */
    public synchronized void offerRow(Stored stored, long changedAt) {
        if (changedAt(stored.row().key()) == changedAt) {
            putRow(stored);
        }
    }

    /** As {@link #offerRow}, for the whole value of a {@link #row}. */
    public synchronized void offerValue(Stored stored, long changedAt) {
        if (changedAt(stored.row().key()) == changedAt && isWorthACopy(stored)) {
            putValue(stored);
        }
    }

    /** A large value is kept from its second read on. One that is read more rarely would be gone before the next read. */
    @GuardedBy("this")
    private boolean isWorthACopy(Stored stored) {
        if (stored.row().value().length <= LARGE_VALUE_BYTES) {
            return true;
        }
        long position = stored.span().position();
        int slot = RingCache.slotOf(Long.hashCode(position), largeReads.length);
        boolean isRepeated = largeReads[slot] == position;
        largeReads[slot] = position;
        return isRepeated;
    }

    synchronized void putValue(Stored stored) {
        if (!stored.span().isNone()) {
            values.put(nameOf(stored.span()), stored.row().value());
        }
    }

    synchronized void forget(RegisterKey key) {
        rows.remove(nameOf(key));
    }

    /** For changes that are undone. The log uses their positions again. */
    public synchronized void clear() {
        rows.clear();
        values.clear();
    }

    private static byte[] nameOf(RegisterKey key) {
        return new WireWriter().register(key).toBytes();
    }

    private static byte[] nameOf(LogSpan span) {
        return Longs.toByteArray(span.position());
    }

    private static byte[] encode(Stored stored) {
        RegisterRow row = stored.row();
        boolean isLarge = stored.isSplit() || stored.span().bytes() > LARGE_VALUE_BYTES;
        boolean keepsSummary = isLarge && row.listedBytes() <= MOST_SUMMARY_BYTES;
        return !stored.exists()
                ? NONE
                : new WireWriter()
                        .bytes(keepsSummary ? Arrays.copyOf(row.value(), row.listedBytes()) : NONE)
                        .ballot(row.promised())
                        .ballot(row.accepted())
                        .bytes(row.memory())
                        .uint(row.listedBytes())
                        .int64(stored.span().position())
                        .uint(stored.span().bytes())
                        .bool(stored.isSplit())
                        .toBytes();
    }

    private static Stored decode(RegisterKey key, byte[] bytes) {
        if (bytes.length == 0) {
            return Stored.absent(key);
        }
        WireReader in = new WireReader(bytes);
        in.bytes(); // the summary
        RegisterRow row = new RegisterRow(key, in.ballot(), in.ballot(), NONE, in.bytes(), in.uint());
        return new Stored(row, new LogSpan(in.int64(), in.uint()), true, in.bool());
    }
}
