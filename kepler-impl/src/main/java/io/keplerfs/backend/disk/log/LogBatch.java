package io.keplerfs.backend.disk.log;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Collects the entries of the group that is being written. Guarded by the lock of the {@link io.keplerfs.backend.disk.WriteConnection}. */
public final class LogBatch {
    /** A buffer that has grown beyond this is replaced when the load is over. Some thirty inline files of 64 KiB fit into it. */
    private static final int KEPT_BYTES = 2 << 20;

    /** The load is over after so many groups that needed no larger buffer. Each new one can start a cycle of the garbage collector. */
    private static final int QUIET_GROUPS = 16;

    /** Numbers of the statements whose text is in the log since the last point at which a replay can begin. */
    private final Map<String, Integer> numbers = new HashMap<>();

    private ByteBuffer bytes = ByteBuffer.allocate(0);
    private long start = Long.MAX_VALUE;
    private long changedRows;
    private int quietGroups;

    /** Begins a group at this position of the log. */
    public void begin(long position) {
        start = position;
        changedRows = 0;
        quietGroups = size() > KEPT_BYTES ? 0 : Math.min(QUIET_GROUPS, quietGroups + 1);
        int kept = quietGroups < QUIET_GROUPS ? 4 * KEPT_BYTES : KEPT_BYTES;
        bytes = bytes.capacity() > kept ? ByteBuffer.allocate(KEPT_BYTES) : bytes.clear();
    }

    public int size() {
        return bytes.position();
    }

    public long changedRows() {
        return changedRows;
    }

    /** Removes the entries that were added since the batch had this size. */
    public void rewind(int size) {
        bytes.position(size);
        forgetTexts();
    }

    /** Makes each statement bring its text again. */
    public void forgetTexts() {
        numbers.clear();
    }

    public void addStatement(String text, List<Object> values, int rows) {
        Integer known = numbers.putIfAbsent(text, numbers.size());
        add(new LogEntry.Statement(known == null ? numbers.size() - 1 : known, known == null ? text : "", values));
        changedRows += rows;
    }

    public LogSpan add(LogEntry entry) {
        ByteBuffer head = entry.head();
        ByteBuffer rest = entry.rest();
        int bodyBytes = head.remaining() + rest.remaining();
        LogSpan span = new LogSpan(start + size(), LogEntry.FRAME_BYTES + bodyBytes);
        if (span.bytes() > bytes.remaining()) {
            bytes = ByteBuffer.allocate(Math.addExact(Math.multiplyExact(2, size()), span.bytes()))
                    .put(bytes.flip());
        }
        int checksumAt = bytes.putInt(bodyBytes).position();
        bytes.putInt(0).put(head).put(rest);
        bytes.putInt(checksumAt, LogEntry.checksum(bytes.slice(size() - bodyBytes, bodyBytes), span.position()));
        return span;
    }

    /** The bytes of an entry, if it is in this group. */
    public Optional<ByteBuffer> frame(LogSpan span) {
        return span.position() >= start && span.position() - start <= size() - span.bytes()
                ? Optional.of(bytes.slice((int) (span.position() - start), span.bytes()))
                : Optional.empty();
    }

    /** Valid until the next group begins. */
    public ByteBuffer bytes() {
        return bytes.slice(0, size());
    }
}
