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
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Keeps the values of registers and fast writes in the {@link io.keplerfs.backend.disk.log.CommitLog}. The table {@code log_segments} counts how much of
 * each segment is still needed, which tells the {@link io.keplerfs.backend.disk.LogCleaner} where to work.
 *
 * <p>The writer logs each change of a count, but adds them up here until SQLite commits. Used by one thread at a time.
 */
public final class LoggedValues {
    /** Twice what a payload of 1 MiB with its ancestors and its name needs. A larger length is damage. */
    private static final int MAX_ENTRY_BYTES = 2 << 20;

    /** A longer entry is no {@link LogEntry.Split}. A disk delivers so many bytes as quickly as a few. */
    private static final int MAX_SPLIT_BYTES = 8 << 10;

    /** Less content is not worth a second read. */
    private static final int LEAST_CONTENT_BYTES = 2 * MAX_SPLIT_BYTES;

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
    LogSpan append(LogEntry.Kept value, LogSpan replaced) {
        LogSpan span = log(value);
        release(value.key(), replaced);
        count(span.position(), weight(value.key(), span));
        if (value instanceof LogEntry.Split split) {
            count(split.content().position(), weight(split.key(), split.content()));
        }
        return span;
    }

    /** A content counts only with the split that names it. */
    LogSpan log(LogEntry.Kept value) {
        LogSpan span = sql.log(value);
        if (span.bytes() > MAX_ENTRY_BYTES) {
            throw new IllegalArgumentException(
                    value.key() + " takes " + span.bytes() + " bytes, at most " + MAX_ENTRY_BYTES + " fit");
        }
        return span;
    }

    /**
     * Makes a split of a value, and logs its content unless the replaced value has the same. Empty if the value is better kept whole.
     *
     * @param at where the content begins
     */
    Optional<LogEntry.Split> split(LogEntry.Accepted whole, int at, Optional<LogEntry.Split> replaced) {
        byte[] value = whole.value();
        if (value.length - at < LEAST_CONTENT_BYTES || at > MAX_SPLIT_BYTES) {
            return Optional.empty();
        }
        Optional<LogEntry.Split> shared = replaced.flatMap(old -> sharing(old, whole, at));
        if (shared.isPresent()) {
            return shared;
        }
        LogEntry.Split fresh = new LogEntry.Split(
                whole.key(), whole.ballot(), Arrays.copyOf(value, at), new LogSpan(0, MAX_ENTRY_BYTES), new byte[0]);
        LogEntry.Content content = new LogEntry.Content(whole.key(), ByteBuffer.wrap(value, at, value.length - at));
        return isShort(fresh) ? Optional.of(fresh.withContent(log(content))) : Optional.empty();
    }

    /** Compares with the bytes in the log, and not with a cache. So damaged content is never passed on to a new value. */
    private Optional<LogEntry.Split> sharing(LogEntry.Split old, LogEntry.Accepted whole, int at) {
        byte[] value = whole.value();
        int bytes = old.content().bytes()
                - LogEntry.FRAME_BYTES
                - old.emptyContent().head().remaining();
        int afterBytes = value.length - at - bytes;
        if (afterBytes < 0 || afterBytes > MAX_SPLIT_BYTES) {
            return Optional.empty();
        }
        LogEntry.Split next = new LogEntry.Split(
                whole.key(),
                whole.ballot(),
                Arrays.copyOf(value, at),
                old.content(),
                Arrays.copyOfRange(value, at + bytes, value.length));
        try {
            return isShort(next)
                            && Arrays.equals(joined(next, segments, sql.batch()).value(), value)
                    ? Optional.of(next)
                    : Optional.empty();
        } catch (IOException damaged) {
            return Optional.empty();
        }
    }

    private static boolean isShort(LogEntry.Split split) {
        return LogEntry.FRAME_BYTES + split.head().remaining() <= MAX_SPLIT_BYTES;
    }

    /** Empty if the entry is no split of this register, or is damaged. */
    Optional<LogEntry.Split> splitAt(RegisterKey key, LogSpan span) {
        return shortEntry(span).orElse(null) instanceof LogEntry.Split split
                        && split.key().equals(key)
                ? Optional.of(split)
                : Optional.empty();
    }

    /** Empty if the entry is too long for a split, or is damaged. */
    private Optional<LogEntry> shortEntry(LogSpan span) {
        try {
            return span.isNone() || span.bytes() > MAX_SPLIT_BYTES
                    ? Optional.empty()
                    : Optional.of(withBody(span, segments, sql.batch(), body -> Optional.of(LogEntry.of(body))));
        } catch (IOException damaged) {
            return Optional.empty();
        }
    }

    /** The split that the row of a register points to, and its place. */
    record Placed(LogEntry.Split split, LogSpan span) {}

    /** Empty unless the register has its content at this place. */
    Optional<Placed> userOf(LogEntry.Content content, LogSpan at) {
        return sql.first(
                        "SELECT log_position, log_bytes FROM files" + RegisterTable.THIS_KEY,
                        row -> row.span(1),
                        content.key())
                .flatMap(span -> splitAt(content.key(), span)
                        .filter(split -> split.content().equals(at))
                        .map(split -> new Placed(split, span)));
    }

    /** What a content adds to the live bytes of its segment. 0 if no row needs it. */
    public int liveBytes(LogEntry.Content content, LogSpan at) {
        return userOf(content, at).isPresent() ? weight(content.key(), at) : 0;
    }

    /** Belongs to each {@link #release} of a split. */
    void releaseContent(LogEntry.Split split) {
        count(split.content().position(), -weight(split.key(), split.content()));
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
            LogEntry entry = withBody(span, segments, open, body -> Optional.of(LogEntry.of(body)));
            if (entry instanceof LogEntry.Value value) {
                return value;
            } else if (entry instanceof LogEntry.Split split) {
                return joined(split, segments, open);
            }
            throw new IOException("it is no value");
        } catch (IOException failed) {
            throw new SQLException(
                    "the commit log is damaged: the value at " + placeOf(span) + " cannot be read: "
                            + failed.getMessage(),
                    failed);
        }
    }

    private static LogEntry.Accepted joined(LogEntry.Split split, OpenSegments segments, Optional<LogBatch> open)
            throws IOException {
        try {
            return withBody(split.content(), segments, open, split::joinedWith);
        } catch (IOException failed) {
            throw new IOException(
                    "its content at " + placeOf(split.content()) + " is lost: " + failed.getMessage(), failed);
        }
    }

    private static String placeOf(LogSpan span) {
        return "byte " + LogSpan.offset(span.position()) + " of segment "
                + Long.toHexString(LogSpan.segment(span.position()));
    }

    /** @param reader gets a body that is valid only while it runs */
    private static <T> T withBody(
            LogSpan span, OpenSegments segments, Optional<LogBatch> open, Function<ByteBuffer, Optional<T>> reader)
            throws IOException {
        if (span.bytes() > LogEntry.FRAME_BYTES && span.bytes() <= MAX_ENTRY_BYTES) {
            try (LentBuffer frame = bytesAt(span, segments, open)) {
                Optional<T> result =
                        LogEntry.bodyOf(frame.bytes(), span.position()).flatMap(reader);
                if (result.isPresent()) {
                    return result.get();
                }
            }
        }
        throw new IOException("it does not match its checksum");
    }

    /**
     * Of a long entry or a content, it reads only the frame. Empty if what it reads is damaged.
     *
     * @param expected the entry, whose value does not matter
     */
    Optional<LogEntry.ValueSum> sumOf(LogSpan span, LogEntry.Value expected) {
        if (span.bytes() > MAX_SPLIT_BYTES) {
            return sumInFrame(span, expected);
        }
        LogEntry entry = shortEntry(span).orElse(null);
        if (entry instanceof LogEntry.Split split) {
            return sumInFrame(split.content(), split.emptyContent())
                    .map(content -> LogEntry.ValueSum.of(split.before())
                            .followedBy(content)
                            .followedBy(LogEntry.ValueSum.of(split.after())));
        }
        return entry instanceof LogEntry.Value whole
                ? Optional.of(LogEntry.ValueSum.of(whole.value()))
                : Optional.empty();
    }

    private Optional<LogEntry.ValueSum> sumInFrame(LogSpan span, LogEntry expected) {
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

    /** Whether a row points into the segment, or may have its content there. Scans the tables, and the short entries of the log. */
    public boolean isNeeded(long segment) {
        String inSegment = " WHERE log_position >> 32 = ? LIMIT 1";
        return sql.exists("SELECT 1 FROM files" + inSegment, segment)
                || sql.exists("SELECT 1 FROM intents" + inSegment, segment)
                || mayHaveContent(segment);
    }

    private boolean mayHaveContent(long segment) {
        AtomicBoolean may = new AtomicBoolean();
        String query =
                "SELECT log_position, log_bytes FROM files WHERE log_position >> 32 > ? AND log_bytes <= ? AND length(value) = 0";
        sql.forEach(
                query,
                row -> {
                    LogEntry entry = shortEntry(row.span(1)).orElse(null);
                    if (entry == null
                            || (entry instanceof LogEntry.Split split
                                    && LogSpan.segment(split.content().position()) == segment)) {
                        may.set(true);
                    }
                },
                segment,
                MAX_SPLIT_BYTES);
        return may.get();
    }

    /** Removes the count of a segment. It always changes a row, so the log then ends behind that segment. */
    public int forget(long segment) {
        count(LogSpan.startOf(segment), 0);
        flush();
        return sql.update("DELETE FROM log_segments WHERE number = ?", segment);
    }
}
