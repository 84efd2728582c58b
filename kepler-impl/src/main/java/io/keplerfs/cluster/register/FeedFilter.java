package io.keplerfs.cluster.register;

import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.RegisterAnswer.Stamped;
import io.keplerfs.spi.StampedRegister;
import io.keplerfs.spi.Store;
import io.keplerfs.work.FeedQuery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The part of a {@link FeedQuery} that the owners apply.
 *
 * @param waits whether the asking node wants a {@linkplain FeedWakeups wake-up} when one of these keys changes
 */
public record FeedFilter(List<String> prefixes, boolean waits) {
    /** One request reads at most so many pages of the store, so that other reads do not wait long. */
    static final int MAX_PAGES = 32;

    /** A cursor that passes a stamp costs the owner an fsync and two messages. So it may lag this far behind a few other keys. */
    private static final long LONGEST_LAG =
            StampedRegister.stampAt(Duration.ofMinutes(1).toMillis());

    static FeedFilter read(WireReader in) {
        FeedFilter filter = new FeedFilter(in.list(WireReader::text), in.bool());
        if (filter.prefixes.size() > FeedQuery.MAX_PREFIXES) {
            throw new MalformedMessageException("a change feed has " + filter.prefixes.size() + " prefixes");
        }
        return filter;
    }

    WireWriter write(WireWriter out) {
        return out.list(prefixes, WireWriter::text).bool(waits);
    }

    /**
     * Finds the matching registers above a stamp. A floor always matches, because the tombstones that it stands for may have.
     *
     * @param wakes whether this owner has remembered the filter
     */
    Stamped scan(Store.Snapshot tables, String bucket, long stamp, boolean wakes) {
        List<StampedRegister> rows = new ArrayList<>();
        long upTo = 0;
        int scanned = 0;
        boolean more = true;
        for (int pages = 0; more && pages < MAX_PAGES && rows.size() < ChangeBatch.SIZE; pages++) {
            List<StampedRegister> page = tables.stampedAfter(bucket, Math.max(stamp, upTo), ChangeBatch.SIZE);
            for (StampedRegister row : page) {
                if (BallotFloor.isFloor(row.key())
                        || FeedQuery.matches(prefixes, row.key().key())) {
                    rows.add(row);
                }
                upTo = row.stamp();
            }
            scanned += page.size();
            more = page.size() >= ChangeBatch.SIZE;
        }
        boolean isWorthPassing = !rows.isEmpty() || scanned >= ChangeBatch.SIZE || upTo - stamp >= LONGEST_LAG;
        return new Stamped(
                rows,
                Optional.empty(),
                false,
                Optional.of(new Stamped.Scanned(isWorthPassing ? upTo : 0, more, wakes)));
    }
}
