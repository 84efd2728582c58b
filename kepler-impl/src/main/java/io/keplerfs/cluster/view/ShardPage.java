package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Thresholds;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One page of the registers in some shards. Ownership depends only on bucket and shard. So a change of ownership reads the
 * shards that move, and seeks past the others. The registers that decide views never move.
 *
 * @param rows few enough for one transaction or message, also with their whole values
 * @param next the cursor for the next page, empty after the last one. A page without rows may have one too
 */
record ShardPage(List<RegisterOutline> rows, Optional<RegisterKey> next) {
    /** Most rows read for a page, in wanted shards and others. */
    static final int MAX_ROWS = 500;

    /** A page also ends with the row that brings it above this size. */
    private static final int FULL_BYTES = 1 << 20;

    /** Most rows per query. The last query of a wanted shard reads rows in vain, so queries grow only with the rows that were wanted. */
    private static final int BATCH = 50;

    /** Most shards that one seek passes. A bucket does not tell here how many it has. */
    private static final int LONGEST_SEEK = 64;

    /**
     * @param cursor null from the start
     * @param partitions the wanted partitions of the ring
     */
    static ShardPage read(
            Store.Snapshot tables,
            @Nullable RegisterKey cursor,
            Ring ring,
            IntPredicate partitions,
            Thresholds thresholds) {
        Predicate<RegisterKey> wanted = key -> !key.bucket().equals(OwnerLookup.VIEW_BUCKET)
                && partitions.test(ring.partitionOf(key.bucket(), key.shard()));
        List<RegisterOutline> rows = new ArrayList<>();
        int read = 0;
        int bytes = 0;
        int wantedInARow = 0;
        List<RegisterOutline> batch = after(tables, cursor, wanted, 1);
        while (!batch.isEmpty()) {
            for (RegisterOutline row : batch) {
                wantedInARow = wanted.test(row.key()) ? wantedInARow + 1 : 0;
                if (wantedInARow > 0) {
                    rows.add(row);
                    bytes += row.valueBytes() + row.cut().memory().length;
                }
                if (++read == thresholds.pageRows(MAX_ROWS) || bytes > FULL_BYTES) {
                    return new ShardPage(rows, Optional.of(row.key()));
                }
            }
            batch = after(tables, batch.get(batch.size() - 1).key(), wanted, Math.min(BATCH, wantedInARow + 1));
        }
        return new ShardPage(rows, Optional.empty());
    }

    /** Returns the next rows of a wanted shard, or else the first row at or after the next wanted one. */
    private static List<RegisterOutline> after(
            Store.Snapshot tables, @Nullable RegisterKey cursor, Predicate<RegisterKey> wanted, int limit) {
        if (cursor == null) {
            return tables.outlinesAfter(null, 1);
        } else if (wanted.test(cursor)) {
            return tables.outlinesAfter(cursor, limit);
        }
        // A shard begins with the empty key, whose promise is the floor of the shard.
        RegisterKey next = new RegisterKey(cursor.bucket(), cursor.shard() + 1, "");
        while (next.shard() < cursor.shard() + LONGEST_SEEK && !wanted.test(next)) {
            next = new RegisterKey(next.bucket(), next.shard() + 1, "");
        }
        RegisterOutline floor = tables.outline(next);
        return floor.cut().promised().isZero() ? tables.outlinesAfter(floor.key(), 1) : List.of(floor);
    }
}
