package io.keplerfs.backend.disk.tables;

import io.keplerfs.backend.disk.log.LogBatch;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.backend.disk.log.OpenSegments;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.spi.RegisterKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps the values of registers and fast writes in the {@link io.keplerfs.backend.disk.log.CommitLog}. The table {@code log_segments} counts how much of
 * each segment is still needed, which tells the {@link io.keplerfs.backend.disk.LogCleaner} where to work.
 *
 * <p>The writer logs each change of a count, but adds them up here until SQLite commits. Used by one thread at a time.
 */
public final class LoggedValues {
    /** Twice what a payload of 1 MiB with its ancestors and its name needs. A larger length is damage. */
    private static final int MAX_ENTRY_BYTES = 2 << 20;

    /** More than the statements that move a value take in the log, without the name of the register. */
    private static final int MOVE_BYTES = 160;

    private static final String COUNT = "INSERT INTO log_segments(number, live_bytes) VALUES (?1, ?2)"
            + " ON CONFLICT (number) DO UPDATE SET live_bytes = live_bytes + ?2";

    private final SqlConnection sql;
    private final OpenSegments segments;

    /** Changes of the counts that the log has and the table lacks, by segment. */
    private final Map<Long, Long> pending = new HashMap<>();

    public LoggedValues(SqlConnection sql, OpenSegments segments) {
        this.sql = sql;
        this.segments = segments;
    }

    /** Appends a value, and releases the one that it replaces. */
    LogSpan append(LogEntry.Value value, LogSpan replaced) {
        LogSpan span = sql.log(value);
        if (span.bytes() > MAX_ENTRY_BYTES) {
            throw new IllegalArgumentException(
                    value.key() + " takes " + span.bytes() + " bytes, at most " + MAX_ENTRY_BYTES + " fit");
        }
        release(value.key(), replaced);
        count(span.position(), weight(value.key(), span));
        return span;
    }

    void release(RegisterKey key, LogSpan span) {
        if (!span.isNone()) {
            sql.log(new LogEntry.Obsolete(span.position()));
            count(span.position(), -weight(key, span));
        }
    }

    /** The most that a move of the value appends. So a segment of moved values never seems worth cleaning again. */
    static int weight(RegisterKey key, LogSpan span) {
        return span.bytes()
                + MOVE_BYTES
                + 3 * (key.bucket().length() + key.key().length());
    }

    private void count(long position, int bytes) {
        long segment = LogSpan.segment(position);
        sql.logUpdate(COUNT, List.of((int) segment, bytes));
        pending.merge(segment, (long) bytes, Long::sum);
    }

    /** Writes the collected changes. */
    void flush() {
        pending.forEach((segment, bytes) -> sql.updateUnlogged(COUNT, List.of(segment, bytes)));
        pending.clear();
    }

    /** Forgets the collected changes, when SQLite rolls back. */
    void discard() {
        pending.clear();
    }

    /** @throws SQLException if the entry cannot be read, which makes its row a damaged one */
    public LogEntry.Value read(LogSpan span) throws SQLException {
        return read(span, segments, sql.batch());
    }

    /** Reads a value that is durable, without a connection. */
    public static LogEntry.Value read(LogSpan span, OpenSegments segments) throws SQLException {
        return read(span, segments, Optional.empty());
    }

    private static LogEntry.Value read(LogSpan span, OpenSegments segments, Optional<LogBatch> open)
            throws SQLException {
        try {
            if (span.bytes() > LogEntry.FRAME_BYTES && span.bytes() <= MAX_ENTRY_BYTES) {
                try (LentBuffer frame = bytesAt(span, segments, open)) {
                    Optional<ByteBuffer> body = LogEntry.bodyOf(frame.bytes(), span.position());
                    if (body.isPresent() && LogEntry.of(body.get()) instanceof LogEntry.Value value) {
                        return value;
                    }
                }
            }
            throw new IOException("it does not match its checksum");
        } catch (IOException failed) {
            throw new SQLException(
                    "the commit log is damaged: the value at byte " + LogSpan.offset(span.position()) + " of segment "
                            + Long.toHexString(LogSpan.segment(span.position())) + " cannot be read: "
                            + failed.getMessage(),
                    failed);
        }
    }

    /**
     * Reads only the frame of an entry. Empty if that is damaged.
     *
     * @param expected the entry, whose value does not matter
     */
    Optional<LogEntry.ValueSum> sumOf(LogSpan span, LogEntry.Value expected) {
        LogSpan begin = new LogSpan(span.position(), LogEntry.FRAME_BYTES);
        try (LentBuffer frame = bytesAt(begin, segments, sql.batch())) {
            return LogEntry.sumOf(frame.bytes(), span, expected.head());
        } catch (IOException lost) {
            return Optional.empty();
        }
    }

    private static LentBuffer bytesAt(LogSpan span, OpenSegments segments, Optional<LogBatch> open) throws IOException {
        Optional<ByteBuffer> unwritten = open.flatMap(batch -> batch.frame(span));
        return unwritten.isPresent() ? LentBuffer.unpooled(unwritten.get()) : segments.frame(span);
    }

    boolean isWhole(LogSpan span) {
        try {
            return !span.isNone() && read(span) != null;
        } catch (SQLException damaged) {
            return false;
        }
    }

    /** By the number of the segment. */
    public Map<Long, Long> liveBytes() {
        Map<Long, Long> live = new HashMap<>();
        sql.forEach("SELECT number, live_bytes FROM log_segments", row -> live.put(row.int64(1), row.int64(2)));
        pending.forEach((segment, bytes) -> live.merge(segment, bytes, Long::sum));
        return live;
    }

    /** Whether a row points into the segment. Scans the tables. */
    public boolean isNeeded(long segment) {
        String inSegment = " WHERE log_position >> 32 = ? LIMIT 1";
        return sql.exists("SELECT 1 FROM files" + inSegment, segment)
                || sql.exists("SELECT 1 FROM intents" + inSegment, segment);
    }

    /** Removes the count of a segment. It always changes a row, so the log then ends behind that segment. */
    public int forget(long segment) {
        count(LogSpan.startOf(segment), 0);
        flush();
        return sql.update("DELETE FROM log_segments WHERE number = ?", segment);
    }
}
