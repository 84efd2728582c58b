package io.keplerfs.backend.disk.tables;

import com.google.common.collect.Lists;
import io.keplerfs.backend.disk.log.LogEntry;
import io.keplerfs.backend.disk.log.LogSpan;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.StampedRegister;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps registers in the table {@code files}. A row points to its value in the {@link io.keplerfs.backend.disk.log.CommitLog}. A short value is in the row
 * too. So is every value in a backup, and in a row of an earlier release until it is converted.
 *
 * @param cache only the writer's connection reads it, because the others see an older state
 */
public record RegisterTable(SqlConnection sql, DigestTable digests, LoggedValues values, RegisterCache cache) {
    /** Tombstones, locks, buckets and the manifests of a few chunks are shorter. */
    static final int MAX_VALUE_IN_ROW = 512;

    public static final String OF_EVERY_SCHEMA =
            "bucket, shard, key, promised_time, promised_node, accepted_time, accepted_node, value, memory";
    public static final String COLUMNS = OF_EVERY_SCHEMA + ", listed_bytes, checksum, log_position, log_bytes";
    public static final String THIS_KEY = " WHERE bucket = ?1 AND shard = ?2 AND key = ?3";

    /** Where {@link #COLUMNS} has them. */
    private static final int ACCEPTED = 6;

    private static final int VALUE = 8;
    private static final int CHECKSUM = 11;
    private static final int SPAN = 12;

    /** Where {@link #OUTLINE} has it. */
    private static final int LISTED = 14;

    /** The bit in the second byte of a value by which {@code RegisterValue} tells that it has a ledger. */
    private static final int OF_LEVEL_SEVEN = 8;

    private static final String SELECT = "SELECT " + COLUMNS + " FROM files ";
    private static final String OUTLINE = "SELECT " + COLUMNS + ", listed FROM files ";
    private static final String ORDER = " ORDER BY bucket, shard, key LIMIT ?";
    private static final String ABOVE = "(bucket, shard, key) > (?, ?, ?)" + ORDER;
    private static final String ALL = SELECT + "WHERE " + ABOVE;

    /** Names the index, because SQLite may otherwise scan the whole table with every live register in it. */
    private static final String NOT_LIVE = SELECT + "INDEXED BY files_not_live WHERE listed_bytes = 0 AND " + ABOVE;

    /** The stamp of a new value, given the stamp of the present time as ?15. That is 0 if the value stays. */
    private static final String NEXT_STAMP =
            "(SELECT max(?15, coalesce(max(stamp), 0) + 1) FROM files WHERE bucket = ?1 AND stamp > 0)";

    private static final String INSERT = "INSERT INTO files(" + COLUMNS + ", listed, stamp, cell)"
            + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, iif(?15, " + NEXT_STAMP + ", 0), ?16)";

    /** SQLite rewrites an index if a statement sets one of its columns. So these two set only what changes. */
    private static final String ACCEPT =
            "UPDATE files SET (promised_time, promised_node, accepted_time, accepted_node, value, memory,"
                    + " listed_bytes, checksum, log_position, log_bytes, listed, stamp)"
                    + " = (?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, iif(?15, " + NEXT_STAMP + ", stamp))"
                    + THIS_KEY;

    private static final String PROMISE =
            "UPDATE files SET promised_time = ?4, promised_node = ?5, checksum = ?6" + THIS_KEY;

    /** SQLite seeks to the first of two lower bounds. The second one is only there because the partial index needs it. */
    private static final String STAMPED_ABOVE = " FROM files WHERE bucket = ?1 AND stamp > ?2 AND stamp > 0";

    private static final String STAMPED = "SELECT bucket, shard, key, accepted_time, accepted_node, stamp"
            + STAMPED_ABOVE
            + " AND stamp <= (SELECT max(stamp) FROM (SELECT stamp" + STAMPED_ABOVE + " ORDER BY stamp LIMIT ?3))"
            + " ORDER BY stamp";

    private static final int NOWHERE = -1;
    private static final byte[] NONE = new byte[0];

    /**
     * A register and the place of its value in the log.
     *
     * @param isSplit whether that entry is a {@link LogEntry.Split}
     */
    public record Stored(RegisterRow row, LogSpan span, boolean exists, boolean isSplit) {
        /** For a row with its whole value, which is longer than its entry only if that is a split. */
        Stored(RegisterRow row, LogSpan span, boolean exists) {
            this(row, span, exists, !span.isNone() && row.value().length > span.bytes());
        }

        static Stored absent(RegisterKey key) {
            return new Stored(RegisterRow.untouched(key), LogSpan.NONE, false);
        }

        public Stored withValue(byte[] value) {
            return new Stored(
                    new RegisterRow(row.key(), row.promised(), row.accepted(), value, row.memory(), row.listedBytes()),
                    span,
                    exists,
                    isSplit);
        }
    }

    /**
     * The state of a row.
     *
     * @param isUnlogged whether the row is sound and has a value that the log lacks
     * @param replacement see {@link io.keplerfs.spi.Store#damagedRegisters}. Empty if the row is sound, or if nobody knows what it
     *     has promised
     */
    public record Check(RegisterKey key, boolean isSound, boolean isUnlogged, Optional<RegisterRow> replacement) {}

    /** Reads the table, and not the cache. */
    public Stored find(RegisterKey key) {
        return byKey(key, row -> stored(key, row)).orElseGet(() -> Stored.absent(key));
    }

    /** As {@link #find}, but a live value may end with its listed bytes. That spares the read of a file's content. */
    public Stored findListed(RegisterKey key) {
        return sql.first(OUTLINE + THIS_KEY, row -> listed(key, row), key).orElseGet(() -> Stored.absent(key));
    }

    private Stored listed(RegisterKey key, SqlRow row) throws SQLException {
        RegisterOutline unread = withoutReadingValue(row).orElse(null);
        LogSpan span = row.span(SPAN);
        return unread == null
                ? stored(key, row)
                : new Stored(unread.cut(), span, true, unread.valueBytes() > span.bytes());
    }

    Stored findRecent(RegisterKey key) {
        if (sql.batch().isEmpty()) {
            return find(key);
        }
        return cache.row(key)
                .flatMap(row -> cache.withValue(row).or(() -> withLoggedValue(row)))
                .orElseGet(() -> {
                    Stored stored = find(key);
                    cache.put(stored);
                    return stored;
                });
    }

    /** Empty if the log is damaged. The row may have the value too. */
    private Optional<Stored> withLoggedValue(Stored row) {
        try {
            Stored stored = row.withValue(values.read(row.span()).value());
            cache.putValue(stored);
            return Optional.of(stored);
        } catch (SQLException damaged) {
            cache.forget(row.row().key());
            return Optional.empty();
        }
    }

    /** Runs a statement whose first three values are the key. Every change of a row goes through here. */
    private int change(String statement, RegisterKey key, Object... others) {
        cache.noteChange(key);
        cache.forget(key);
        return sql.update(statement, Lists.asList(key, others).toArray());
    }

    /** The cache may know a row that the table has lost. The log would then lack the statement. */
    private void changeOne(String statement, RegisterKey key, Object... others) {
        if (change(statement, key, others) != 1) {
            throw sql.remember(statement, damaged(key));
        }
    }

    private <T> Optional<T> byKey(RegisterKey key, SqlConnection.RowMapper<T> mapper) {
        return sql.first(SELECT + THIS_KEY, mapper, key);
    }

    List<RegisterRow> after(@Nullable RegisterKey cursor, int limit) {
        return page(ALL, this::fromRow, cursor, limit);
    }

    RegisterOutline outline(RegisterKey key) {
        return sql.first(OUTLINE + THIS_KEY, this::outlineOf, key)
                .orElseGet(() -> RegisterOutline.of(RegisterRow.untouched(key)));
    }

    List<RegisterOutline> outlinesAfter(@Nullable RegisterKey cursor, int limit) {
        return page(OUTLINE + "WHERE " + ABOVE, this::outlineOf, cursor, limit);
    }

    /** If anything does not fit, the whole value is read, which tells whether the row is damaged. */
    private RegisterOutline outlineOf(SqlRow row) throws SQLException {
        Optional<RegisterOutline> unread = withoutReadingValue(row);
        return unread.isPresent() ? unread.get() : RegisterOutline.of(fromRow(row));
    }

    /** The checksum of the row covers the value. The checksum of its entry in the log stands in for that. */
    private Optional<RegisterOutline> withoutReadingValue(SqlRow row) throws SQLException {
        LogSpan span = row.span(SPAN);
        if (span.isNone() || row.bytes(VALUE).length > 0) {
            return Optional.empty();
        }
        RegisterKey key = row.register(1);
        Ballot accepted = row.ballot(6);
        int listedBytes = Math.abs(row.int32(10));
        Optional<RegisterRow> listed = RegisterListing.fromColumn(key, row.bytes(LISTED))
                .filter(begin -> begin.accepted().equals(accepted) && begin.listedBytes() == listedBytes);
        if (listed.isEmpty()) {
            return Optional.empty();
        }
        RegisterRow cut =
                new RegisterRow(key, row.ballot(4), accepted, listed.get().value(), row.bytes(9));
        byte[] checksum = row.bytes(CHECKSUM);
        return values.sumOf(span, new LogEntry.Accepted(key, accepted, NONE))
                .filter(value -> RegisterChecksum.fits(checksum, cut, value))
                .map(value -> new RegisterOutline(cut, value.bytes()));
    }

    List<RegisterRow> notLiveAfter(@Nullable RegisterKey cursor, int limit) {
        return page(NOT_LIVE, this::fromRow, cursor, limit);
    }

    private <T> List<T> page(String query, SqlConnection.RowMapper<T> mapper, @Nullable RegisterKey cursor, int limit) {
        RegisterKey above = cursor == null ? new RegisterKey("", -1, "") : cursor;
        return sql.list(query, mapper, above, limit);
    }

    boolean isEmpty() {
        return sql.number("SELECT EXISTS(SELECT 1 FROM files)") == 0;
    }

    long stampOf(RegisterKey key) {
        return sql.number("SELECT stamp FROM files" + THIS_KEY, key);
    }

    List<StampedRegister> stampedAfter(String bucket, long stamp, int limit) {
        return sql.list(
                STAMPED,
                row -> new StampedRegister(row.register(1), row.ballot(4), row.int64(6)),
                bucket,
                stamp,
                limit);
    }

    void restamp(RegisterKey key, long stamp) {
        change("UPDATE files SET stamp = ?4" + THIS_KEY, key, stamp);
    }

    /** Returns whether it has replaced a value. */
    boolean put(RegisterRow row, long nowMillis) {
        // Under a new ballot, the old value does not matter.
        Stored before = cache.row(row.key())
                .filter(known -> !known.row().accepted().equals(row.accepted()))
                .orElseGet(() -> findRecent(row.key()));
        RegisterRow old = before.row();
        if (!row.accepted().equals(old.accepted()) || !Arrays.equals(row.value(), old.value())) {
            long stamp = row.accepted().equals(old.accepted()) ? 0 : Math.max(1, StampedRegister.stampAt(nowMillis));
            write(row, log(row, before), before, stamp);
            return !before.span().isNone();
        } else if (before.exists()
                && row.listedBytes() == old.listedBytes()
                && Arrays.equals(row.memory(), old.memory())) {
            changeOne(PROMISE, row.key(), row.promised(), RegisterChecksum.of(row));
            cache.putRow(new Stored(row, before.span(), true));
        } else {
            write(row, before.span(), before, 0);
        }
        return false;
    }

    private LogSpan log(RegisterRow row, Stored replaced) {
        Optional<LogEntry.Split> old = replacedSplit(row.key(), replaced.span(), replaced.isSplit());
        LogSpan span = LogSpan.NONE;
        if (row.value().length == 0) {
            values.release(row.key(), replaced.span());
        } else {
            LogEntry.Accepted whole = new LogEntry.Accepted(row.key(), row.accepted(), row.value());
            Optional<LogEntry.Split> split =
                    maySplit(row) ? values.split(whole, row.listedBytes(), old) : Optional.empty();
            span = values.append(split.isPresent() ? split.get() : whole, replaced.span());
        }
        old.ifPresent(values::releaseContent);
        return span;
    }

    /**
     * Only a value of format level 7 proves that no earlier release will open the log again. The mark of the directory does not, because
     * it falls again if a rise is given up.
     */
    private static boolean maySplit(RegisterRow row) {
        return row.live() && row.value().length > 1 && (row.value()[1] & OF_LEVEL_SEVEN) != 0;
    }

    /** If the split is damaged, its content stays in the count of an unknown segment. The wiper finds that one by its wrong count. */
    private Optional<LogEntry.Split> replacedSplit(RegisterKey key, LogSpan span, boolean mayBeSplit) {
        Optional<LogEntry.Split> split = mayBeSplit ? values.splitAt(key, span) : Optional.empty();
        if (mayBeSplit && split.isEmpty()) {
            WipeTable.forgetAll(sql);
        }
        return split;
    }

    private void write(RegisterRow row, LogSpan span, Stored before, long stamp) {
        RegisterKey key = row.key();
        DigestCell cell = DigestCell.of(key);
        int counted = DigestCell.counts(row) ? cell.index() : NOWHERE;
        digests.registerChanged(cell, key, before.row().accepted(), row.accepted());
        byte[] inRow = span.isNone() || row.value().length <= MAX_VALUE_IN_ROW ? row.value() : NONE;
        List<Object> columns = Lists.newArrayList(row.promised(), row.accepted(), inRow, row.memory());
        Collections.addAll(
                columns, RegisterListing.listedBytes(row), RegisterChecksum.of(row), span.position(), span.bytes());
        Collections.addAll(columns, RegisterListing.column(row), stamp);
        if (!before.exists()) {
            columns.add(counted);
        }
        changeOne(before.exists() ? ACCEPT : INSERT, key, columns.toArray());
        if (before.exists() && DigestCell.counts(row) != DigestCell.counts(before.row())) {
            change("UPDATE files SET cell = ?4" + THIS_KEY, key, counted);
        }
        if (before.exists()) {
            cache.put(new Stored(row, span, true));
        } else {
            cache.putNew(new Stored(row, span, true));
        }
    }

    /** Appends the content to the log once more, if the row still has it at this place. */
    public void moveContent(LogEntry.Content content, LogSpan from) {
        values.userOf(content, from).ifPresent(user -> {
            moveNow(user.split().withContent(values.log(content)), user.span());
            values.releaseContent(user.split());
        });
    }

    /** The entry has the same length at its new place. */
    private void moveNow(LogEntry.Kept value, LogSpan from) {
        long to = values.append(value, from).position();
        change("UPDATE files SET log_position = ?4" + THIS_KEY, value.key(), to);
    }

    /** Appends a whole value or a split to the log once more, if the row still points to this place. */
    public void move(LogEntry.Kept value, LogSpan from) {
        RegisterKey key = value.key();
        boolean replaced = cache.row(key)
                .filter(known -> known.span().position() != from.position())
                .isPresent();
        if (!replaced && sql.number("SELECT log_position FROM files" + THIS_KEY, key) == from.position()) {
            moveNow(value, from);
            if (value instanceof LogEntry.Split split) {
                values.releaseContent(split);
            }
        }
    }

    /** Gives the log the value that the row has. */
    public void logAgain(RegisterKey key) {
        Stored stored = find(key);
        if (stored.exists()) {
            write(stored.row(), log(stored.row(), stored), stored, 0);
        }
    }

    /** Returns whether there was a row. */
    boolean remove(RegisterKey key) {
        Stored stored = findRecent(key);
        if (stored.exists()) {
            digests.registerChanged(DigestCell.of(key), key, stored.row().accepted(), Ballot.ZERO);
            delete(key, stored.span(), stored.isSplit());
        }
        return stored.exists();
    }

    private void delete(RegisterKey key, LogSpan span, boolean mayBeSplit) {
        change("DELETE FROM files" + THIS_KEY, key);
        values.release(key, span);
        replacedSplit(key, span, mayBeSplit).ifPresent(values::releaseContent);
    }

    /** Returns whether there was a row. */
    boolean setAside(RegisterKey key) {
        Stored stored = findRecent(key);
        if (stored.exists()) {
            new AsideTable(sql).put(stored.row());
            remove(key);
        }
        return stored.exists();
    }

    /** Checks the rows above the cursor, and their values in the log. */
    public List<Check> check(@Nullable RegisterKey cursor, int limit) {
        return page(ALL, this::check, cursor, limit);
    }

    private Check check(SqlRow row) throws SQLException {
        RegisterKey key = row.register(1);
        try {
            LogSpan span = stored(key, row).span();
            return new Check(key, true, row.bytes(VALUE).length > 0 && !values.isWhole(span), Optional.empty());
        } catch (SQLException damaged) {
            cache.forget(key);
            Optional<RegisterRow> replacement = RegisterChecksum.highestTime(row.bytes(CHECKSUM))
                    .map(time ->
                            new RegisterRow(key, new Ballot(time + 1, Ballot.ZERO.node()), Ballot.ZERO, NONE, NONE));
            return new Check(key, false, false, replacement);
        }
    }

    /**
     * The damaged row as it was, if this value from the log or from another owner fits its checksum. That owner may have the same value
     * under another ballot, so the ballot in the row is tried too.
     */
    Optional<RegisterRow> restored(LogEntry.Accepted entry) {
        return restored(entry, row -> entry.ballot()).or(() -> restored(entry, row -> row.ballot(ACCEPTED)));
    }

    private Optional<RegisterRow> restored(LogEntry.Accepted entry, SqlConnection.RowMapper<Ballot> accepted) {
        return byKey(entry.key(), row -> {
                    try {
                        return Optional.of(checked(entry.key(), row, accepted.map(row), entry.value()));
                    } catch (SQLException stillDamaged) {
                        return Optional.<RegisterRow>empty();
                    }
                })
                .flatMap(restored -> restored);
    }

    /**
     * Whether the register was damaged, and this row may replace it. Its digest must be counted again. The cache may have let the
     * damaged row promise more since the replacement was made.
     */
    boolean removeDamaged(RegisterRow replacement, boolean isOriginal) {
        RegisterKey key = replacement.key();
        boolean damaged = byKey(key, this::check)
                .flatMap(Check::replacement)
                .filter(needed -> isOriginal || needed.promised().compareTo(replacement.promised()) <= 0)
                .isPresent();
        if (damaged) {
            delete(key, byKey(key, row -> row.span(SPAN)).orElseThrow(), /* mayBeSplit= */ true);
        }
        return damaged;
    }

    public RegisterRow fromRow(SqlRow row) throws SQLException {
        return stored(row.register(1), row).row();
    }

    private Stored stored(RegisterKey key, SqlRow row) throws SQLException {
        LogSpan span = row.span(SPAN);
        byte[] inRow = row.bytes(VALUE);
        byte[] value =
                inRow.length > 0 || span.isNone() ? inRow : values.read(span).value();
        return new Stored(checked(key, row, row.ballot(ACCEPTED), value), span, true);
    }

    private static RegisterRow checked(RegisterKey key, SqlRow row, Ballot accepted, byte[] value) throws SQLException {
        RegisterRow register =
                new RegisterRow(key, row.ballot(4), accepted, value, row.bytes(9), Math.abs(row.int32(10)));
        if (!RegisterChecksum.fits(row.bytes(CHECKSUM), register)) {
            throw damaged(key);
        }
        return register;
    }

    static SQLException damaged(RegisterKey key) {
        return new SQLException(
                "meta.db is damaged: the row of " + key.bucket() + "/" + key.key() + " does not match its checksum");
    }
}
