package io.keplerfs.cluster.register.level6;

import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.register.value.RegisterValue.PastWrite;
import io.keplerfs.cluster.register.value.WriteHistory;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Keeps the list in a {@link WriteHistory}: the latest {@value #CAPACITY} writes that an owner has accepted, themselves or as ancestors. The
 * order of learning does not matter, so owners that know the same writes have equal bytes.
 */
public final class AcceptedWrites {
    /** Takes at most 1.5 KB per register. A retry is in doubt only after this many later writes of the same key. */
    static final int CAPACITY = 64;

    private static final Comparator<PastWrite> LATEST_FIRST =
            Comparator.comparingLong(PastWrite::time).reversed().thenComparing(PastWrite::id);

    private AcceptedWrites() {}

    public static boolean remembers(WriteHistory history, VersionId id) {
        for (PastWrite write : history.writes()) {
            if (write.id().equals(id)) {
                return true;
            }
        }
        return false;
    }

    /** Whether the owner of this row remembers the write with this very time. */
    public static boolean remembers(RegisterRow row, PastWrite write) {
        return WriteHistory.decode(row.memory()).writes().contains(write);
    }

    /** Returns the history after the owner has accepted a value without a ledger. */
    public static WriteHistory voted(WriteHistory history, RegisterValue value) {
        List<PastWrite> learned = new ArrayList<>(value.ancestors());
        if (!value.isNone()) {
            learned.add(value.asPastWrite());
        }
        return merged(history, new WriteHistory(learned, value.forgottenUpTo(), false, value.fence()), false);
    }

    /**
     * Returns the union of both histories, without the oldest writes that do not fit.
     *
     * @param nowInherited whether the accepted value is inherited after the merge
     */
    public static WriteHistory merged(WriteHistory one, WriteHistory other, boolean nowInherited) {
        List<PastWrite> all = new ArrayList<>(one.writes());
        other.writes().forEach(write -> learn(all, write));
        long forgotten = Math.max(one.forgottenUpTo(), other.forgottenUpTo());
        while (all.size() > CAPACITY) {
            forgotten = Math.max(forgotten, all.remove(all.size() - 1).latestTime());
        }
        return new WriteHistory(
                all,
                forgotten,
                nowInherited,
                Math.max(one.fence(), other.fence()),
                Math.max(one.hiddenUpToMillis(), other.hiddenUpToMillis()));
    }

    /** Keeps the list in order, with the latest time of each id. Most ancestors of a value are known already. */
    private static void learn(List<PastWrite> known, PastWrite write) {
        int found = Collections.binarySearch(known, write, LATEST_FIRST);
        if (found >= 0) {
            return;
        }
        int place = -found - 1;
        for (int at = 0; at < known.size(); at++) {
            if (known.get(at).id().equals(write.id())) {
                if (at < place) {
                    return;
                }
                known.remove(at);
                break;
            }
        }
        known.add(place, write);
    }
}
