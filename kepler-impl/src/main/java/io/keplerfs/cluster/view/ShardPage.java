package io.keplerfs.cluster.view;

import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One page of the registers in some shards. Ownership depends only on bucket and shard. So a change of ownership reads the
 * shards that move, and seeks past each other shard with one row. The registers that decide views never move.
 *
 * @param rows few enough for one transaction or message
 * @param next the cursor for the next page, empty after the last one. A page without rows may have one too
 */
record ShardPage(List<RegisterRow> rows, Optional<RegisterKey> next) {
    /** Most rows read for a page, in wanted shards and others. */
    static final int MAX_ROWS = 500;

    /** A page also ends with the row that brings it above this size. */
    private static final int FULL_BYTES = 1 << 20;

    /** Rows per query. The last query of a wanted shard reads up to so many rows in vain. */
    private static final int BATCH = 50;

    /**
     * @param cursor null from the start
     * @param partitions the wanted partitions of the ring
     */
    static ShardPage read(Store.Snapshot tables, @Nullable RegisterKey cursor, Ring ring, IntPredicate partitions) {
        Predicate<RegisterKey> wanted = key -> !key.bucket().equals(OwnerLookup.VIEW_BUCKET)
                && partitions.test(ring.partitionOf(key.bucket(), key.shard()));
        List<RegisterRow> rows = new ArrayList<>();
        int read = 0;
        int bytes = 0;
        List<RegisterRow> batch = after(tables, cursor, wanted);
        while (!batch.isEmpty()) {
            for (RegisterRow row : batch) {
                if (wanted.test(row.key())) {
                    rows.add(row);
                    bytes += row.value().length + row.memory().length;
                }
                if (++read == MAX_ROWS || bytes > FULL_BYTES) {
                    return new ShardPage(rows, Optional.of(row.key()));
                }
            }
            batch = after(tables, batch.get(batch.size() - 1).key(), wanted);
        }
        return new ShardPage(rows, Optional.empty());
    }

    /** Returns the next rows of a wanted shard, or else the first row of the next shard. */
    private static List<RegisterRow> after(
            Store.Snapshot tables, @Nullable RegisterKey cursor, Predicate<RegisterKey> wanted) {
        if (cursor == null) {
            return tables.registersAfter(null, 1);
        } else if (wanted.test(cursor)) {
            return tables.registersAfter(cursor, BATCH);
        }
        // A shard begins with the empty key, whose promise is the floor of the shard.
        RegisterRow floor = tables.register(new RegisterKey(cursor.bucket(), cursor.shard() + 1, ""));
        return floor.promised().isZero() ? tables.registersAfter(floor.key(), 1) : List.of(floor);
    }
}
