package io.keplerfs.files.fast;

import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.register.Acceptor;
import io.keplerfs.cluster.register.Registers;
import io.keplerfs.cluster.register.value.HybridClock;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.Manifest;
import io.keplerfs.files.lookup.CurrentVersionReader;
import io.keplerfs.files.lookup.SeenVersions;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.spi.Store;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Finds the versions that a fast write names as its ancestors. Thread-safe. */
record FastWriteAncestors(Loop loop, SeenVersions seen) {
    /** So many overwritten writes of a register stay pending at most. The list of ancestors must name them all. */
    private static final int MOST_WAITING = 12;

    /**
     * Whether a write replaces this pending one even before the owners have told that it is no repetition. That is so if its id is
     * younger than the pending write.
     */
    static boolean replacesAtOnce(RegisterValue written, PendingWriteRow pending) {
        long takenMillis =
                Manifest.writtenOf(RegisterValue.decode(pending.value())).clusterMillis();
        return written.descendsFrom(pending.id())
                && (takenMillis <= written.id().notBeforeMillis().orElse(0)
                        || written.ancestors().stream()
                                .skip(MOST_WAITING)
                                .anyMatch(known -> known.id().equals(pending.id())));
    }

    /** The ancestors that were written before the id was made. They precede the write even if it is a repetition. */
    static List<RegisterValue.PastWrite> certain(RegisterValue written) {
        long madeMillis = written.id().notBeforeMillis().orElse(0);
        return written.ancestors().stream()
                .filter(known -> HybridClock.upperBoundMillis(known.time()) <= madeMillis)
                .toList();
    }

    /** @param isRetry whether the write may have been done before */
    List<RegisterValue.PastWrite> of(Store.Snapshot tables, RegisterKey key, RegisterValue written, boolean isRetry) {
        // A proxy has repeated the request. Its writer knew nothing of the writes that have followed the first one.
        boolean isRepetition = CurrentVersionReader.localValue(tables, key).descendsFrom(written.id())
                || Acceptor.remembers(tables.register(key), written.id());
        return isRepetition ? List.of() : known(tables, key, latestKnown(written, isRetry));
    }

    /**
     * If the request comes late, this node can know versions that are newer. The clocks of nodes differ a little. A write that was
     * taken just now follows all versions, also those whose ballots stand in for their times.
     */
    private long latestKnown(RegisterValue written, boolean isRetry) {
        long latest = Manifest.writtenOf(written).clusterMillis() + (isRetry ? 0 : Registers.NEW.toMillis() / 2);
        return latest >= loop.time().millis() ? Long.MAX_VALUE : latest;
    }

    /** The versions that the writer has probably seen, latest first: the one that this node shows, and those before it. */
    private List<RegisterValue.PastWrite> known(Store.Snapshot tables, RegisterKey key, long latestMillis) {
        Set<RegisterValue.PastWrite> versions = new LinkedHashSet<>();
        RegisterValue shown = CurrentVersionReader.localValue(tables, key);
        if (!shown.isNone()) {
            versions.add(shown.asPastWrite());
        }
        // During a delivery, the register can show the write already. Only its pending row names the writes that wait
        // behind it.
        CurrentVersionReader.pendingWrite(tables, key, shown.id()).ifPresent(pending -> {
            versions.addAll(RegisterValue.decode(pending.value()).ancestors());
            versions.addAll(shown.ancestors());
        });
        if (shown.writtenMillis() > latestMillis) {
            // The versions before it have no time. One that is left out by mistake costs only a conflict.
            versions.removeIf(version ->
                    version.id().equals(shown.id()) || HybridClock.upperBoundMillis(version.time()) > latestMillis);
        }
        seen.of(key, latestMillis).ifPresent(versions::add);
        List<RegisterValue.PastWrite> known = new ArrayList<>(versions);
        while (known.size() > RegisterValue.MAX_ANCESTORS) {
            // The last version came from the owners. The others were written here since.
            known.remove(known.size() - 2);
        }
        return known;
    }
}
