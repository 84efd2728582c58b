package io.keplerfs.files.fast;

import io.keplerfs.base.async.Loop;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Optional;

/**
 * Tells whether a fast write is older than this node's present membership. A tombstone is removed only after every member has
 * agreed. So a member that finds no version knows that nothing was deleted. A node that left the cluster and rejoined cannot
 * know whether a missing file was deleted after the fast write or never existed. Thread-safe.
 *
 * <pre>
 * setting "fast writes since"     long since | long stamp     of the first fast write in the membership that began in that epoch
 * </pre>
 */
record FastWriteAgeCheck(Loop loop, Views views, NodeId self, Duration tombstoneRetention) {
    private static final String SETTING = "fast writes since";

    private record FirstWrite(long since, long firstStamp) {
        static Optional<FirstWrite> of(Store.Snapshot tables) {
            return tables.setting(SETTING).map(WireReader::new).map(in -> new FirstWrite(in.int64(), in.int64()));
        }
    }

    /** Called in the transaction of a fast write. */
    static void note(Store.Transaction tables, long stamp) {
        long since = Views.memberSince(tables);
        if (FirstWrite.of(tables).filter(first -> first.since() == since).isEmpty()) {
            tables.putSetting(
                    SETTING, new WireWriter().int64(since).int64(stamp).toBytes());
        }
    }

    /** The epoch in which this node had joined when it took the write. Empty if it has rejoined and written since. */
    static Optional<Long> since(Store.Snapshot tables, RegisterValue written) {
        return FirstWrite.of(tables)
                .filter(first -> first.firstStamp <= written.time())
                .map(FirstWrite::since);
    }

    /**
     * Whether a tombstone that is later than the write may have been removed. Half of the retention of tombstones is left as
     * room for clocks that disagree.
     *
     * @param since see {@link #since}
     */
    boolean mayHideDelete(Optional<Long> since, RegisterValue written) {
        return mayHideDelete(Manifest.writtenOf(written).clusterMillis())
                && (since.isEmpty() || !since.equals(memberSince()));
    }

    /** Whether a tombstone may have been removed that was written after this time. */
    boolean mayHideDelete(long millis) {
        return loop.time().millis() - millis > tombstoneRetention.toMillis() / 2;
    }

    private Optional<Long> memberSince() {
        return views.ownership().flatMap(known -> known.member(self)).map(ViewMember::joinedEpoch);
    }
}
