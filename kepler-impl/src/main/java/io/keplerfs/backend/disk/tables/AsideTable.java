package io.keplerfs.backend.disk.tables;

import com.google.common.primitives.Longs;
import io.keplerfs.base.wire.AsideKeys;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps registers for operators in the table {@code files_aside}, until they are old enough.
 *
 * <p>Earlier releases must open the table, so its rows have no time. One setting has it for all. A node that returns sets its rows
 * aside before it is sure of the cluster's time, so the next purge sets it.
 *
 * <p>If a register is set aside again, its earlier rows are numbered from 1 in the upper 16 bits of {@code shard}. A
 * row whose data a comparison has found in the cluster has the setting {@code aside covered in} as its {@code memory}:
 * {@code uuid cluster | long lineage}.
 */
record AsideTable(SqlConnection sql) {
    /** Setting of a long: the time from which the age counts. Missing if only earlier releases have set rows aside. */
    private static final String SINCE = "aside since";

    private static final long NOT_YET = 0;

    /** Rows have up to 1 MiB, and other writes wait for the transaction. */
    private static final int PURGED_AT_ONCE = 64;

    private static final String PUT = "INSERT OR REPLACE INTO files_aside(" + RegisterTable.OF_EVERY_SCHEMA
            + ") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)";

    private static final String AFTER = "SELECT " + RegisterTable.OF_EVERY_SCHEMA
            + " FROM files_aside WHERE (bucket, shard, key) > (?, ?, ?) ORDER BY bucket, shard, key LIMIT ?";

    /** SQLite 3.55 scans the whole table unless the limited query is nested once more. */
    private static final String PURGE = "DELETE FROM files_aside WHERE (bucket, shard, key) IN (SELECT * FROM"
            + " (SELECT bucket, shard, key FROM files_aside ORDER BY bucket, shard, key LIMIT ?))";

    private static final String MOVE =
            "UPDATE files_aside SET shard = ?4" + RegisterTable.THIS_KEY + " AND length(value) > 0 AND value != ?5";

    private static final String MARK = "UPDATE files_aside SET memory = ?6" + RegisterTable.THIS_KEY
            + " AND accepted_time = ?4 AND accepted_node = ?5";

    /** An earlier row with another value stays under {@linkplain AsideKeys another key}, because the cluster may lack its data. */
    void put(RegisterRow row) {
        if (has(row.key())) {
            int number = 1;
            while (has(AsideKeys.earlier(row.key(), number))) {
                number++;
            }
            sql.update(MOVE, row.key(), AsideKeys.earlier(row.key(), number).shard(), row.value());
        }
        sql.update(PUT, row.key(), row.promised(), row.accepted(), row.value(), row.memory());
        if (!since().equals(Optional.of(NOT_YET))) {
            setSince(NOT_YET);
        }
    }

    private boolean has(RegisterKey key) {
        return sql.exists("SELECT 1 FROM files_aside" + RegisterTable.THIS_KEY, key);
    }

    /** See {@link io.keplerfs.spi.Store.Transaction#markSetAside}. */
    void mark(RegisterKey key, Ballot accepted, byte[] mark) {
        sql.update(MARK, key, accepted, mark);
    }

    List<RegisterRow> after(@Nullable RegisterKey cursor, int limit) {
        return sql.list(
                AFTER,
                row -> new RegisterRow(row.register(1), row.ballot(4), row.ballot(6), row.bytes(8), row.bytes(9)),
                cursor == null ? new RegisterKey("", -1, "") : cursor,
                limit);
    }

    /** See {@link io.keplerfs.spi.Store.Transaction#purgeSetAside}. */
    int purge(long nowMillis, Duration keptFor, boolean olderReleases) {
        Optional<Long> since = since();
        if (!sql.exists("SELECT 1 FROM files_aside LIMIT 1")) {
            // After a downgrade, new rows must not inherit this time.
            since.ifPresent(over -> sql.update("DELETE FROM settings WHERE name = ?", SINCE));
            return 0;
        } else if (since.isEmpty() && olderReleases) {
            return sql.update(PURGE, PURGED_AT_ONCE);
        } else if (since.orElse(NOT_YET) == NOT_YET) {
            setSince(Math.max(1, nowMillis));
            return 0;
        }
        return nowMillis - since.orElseThrow() >= keptFor.toMillis() ? sql.update(PURGE, PURGED_AT_ONCE) : 0;
    }

    private Optional<Long> since() {
        return new SettingTable(sql).find(SINCE).map(Longs::fromByteArray);
    }

    private void setSince(long millis) {
        new SettingTable(sql).put(SINCE, Longs.toByteArray(millis));
    }
}
