package io.keplerfs.cluster.view;

import io.keplerfs.base.async.Thresholds;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.OwnerLookup;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.RegisterOutline;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the registers that this node owned in a cluster that has joined another one, until their files are in that
 * cluster. They lie in pages, so that no transaction is large and the tables hold only registers of the present cluster.
 *
 * <p>Each register has several owners, and each of them has a rank. The pages begin with the registers for which this
 * node comes first. So the owners share the work, and find it done when they come to the rest. The records of buckets
 * come first on every owner, because all files wait for them.
 *
 * <pre>
 * setting "former rows"        long first page | long end, exclusive
 * setting "former rows/n"      uuid cluster | list of rows, as {@link MovedRow} sends them. Empty when it is done
 * </pre>
 */
public final class FormerClusterRows {
    private static final String PAGES = "former rows";

    /** The reserved bucket with the records of buckets. Its name sorts before all others, so its registers begin the pages. */
    private static final String BUCKET_RECORDS = OwnerLookup.BUCKET_RECORDS;

    private FormerClusterRows() {}

    /**
     * Registers of a cluster that has ended.
     *
     * @param cluster that cluster
     */
    public record Page(UUID cluster, List<RegisterRow> rows) {}

    /**
     * How far {@link #moveSome} has come.
     *
     * @param rank it moves the registers for which this node has this rank
     * @param cursor last register that it looked at, null before the first
     */
    record Progress(int rank, @Nullable RegisterKey cursor) {
        static final Progress NONE = new Progress(0, null);
    }

    private record Range(long first, long end) {
        static Range of(Store.Snapshot tables) {
            return tables.setting(PAGES)
                    .map(WireReader::new)
                    .map(in -> new Range(in.int64(), in.int64()))
                    .orElseGet(() -> new Range(0, 0));
        }

        void store(Store.Transaction tables) {
            tables.putSetting(PAGES, new WireWriter().int64(first).int64(end).toBytes());
        }
    }

    /** Whether any page is left. It reads none of them. */
    public static boolean exist(Store.Snapshot tables) {
        Range range = Range.of(tables);
        return range.first() != range.end();
    }

    /** The page to hand over next. Empty if nothing is left. */
    public static Optional<Page> first(Store.Snapshot tables) {
        Range range = Range.of(tables);
        return range.first() == range.end()
                ? Optional.empty()
                : tables.setting(PAGES + "/" + range.first())
                        .map(WireReader::new)
                        .map(in -> new Page(in.uuid(), in.list(MovedRow::readRow)));
    }

    /** Ends the work on the first page, because every file of it is in the new cluster or waits for its delivery. */
    public static void removeFirst(Store.Transaction tables) {
        Range range = Range.of(tables);
        tables.putSetting(PAGES + "/" + range.first(), new byte[0]);
        boolean last = range.first() + 1 == range.end();
        new Range(last ? 0 : range.first() + 1, last ? 0 : range.end()).store(tables);
    }

    /**
     * Moves some registers to a new page. The registers that decide views stay, because this node is still a voter.
     *
     * @param end how the cluster has ended
     * @return where to go on, empty if no register is left
     */
    static Optional<Progress> moveSome(
            Store.Transaction tables, NodeId self, Ownership end, Progress from, Thresholds thresholds) {
        Ring ring = end.current().ring();
        List<RegisterRow> moved = new ArrayList<>();
        ShardPage looked = ShardPage.read(tables, from.cursor(), ring, partition -> true, thresholds);
        for (RegisterOutline row : looked.rows()) {
            int partition = ring.partitionOf(row.key().bucket(), row.key().shard());
            int turn = rankOf(self, end, partition);
            if (turn < 0 || (end.isSynced(partition) && !end.synced().contains(self))) {
                // Other owners have the newest version. This one may have been replaced or deleted without this node.
                tables.setAsideRegister(row.key());
            } else if (turn == from.rank() || row.key().bucket().equals(BUCKET_RECORDS)) {
                moved.add(tables.register(row.key()));
                tables.removeRegister(row.key());
            }
        }
        if (!moved.isEmpty()) {
            Range range = Range.of(tables);
            WireWriter page = new WireWriter().uuid(end.current().clusterId()).list(moved, MovedRow::writeRow);
            tables.putSetting(PAGES + "/" + range.end(), page.toBytes());
            new Range(range.first(), range.end() + 1).store(tables);
        }
        if (looked.next().isPresent()) {
            return Optional.of(new Progress(from.rank(), looked.next().get()));
        }
        int next = from.rank() + 1;
        return next < end.current().replication() ? Optional.of(new Progress(next, null)) : Optional.empty();
    }

    /**
     * Returns -1 if the node leaves the partition to its owners. If too few of them have answered, a draining node or a former owner may
     * have the last replicas, and comes last.
     */
    private static int rankOf(NodeId self, Ownership end, int partition) {
        View view = end.current();
        int rank = view.ring().owners(partition).indexOf(self);
        return rank < 0 && view.has(self) && !end.isSynced(partition) ? view.replication() - 1 : rank;
    }
}
