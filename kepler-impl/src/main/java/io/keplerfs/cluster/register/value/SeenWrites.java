package io.keplerfs.cluster.register.value;

import com.google.common.collect.Lists;
import io.keplerfs.cluster.register.value.RegisterValue.PastWrite;
import io.keplerfs.values.VersionId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the writes of one register from the values that this node builds on. So a write that has waited for more others than a value
 * names need not ask the owners whether it is among them. Thread-safe.
 */
public final class SeenWrites {
    /** Takes about 100 KB. */
    private static final int MOST_WRITES = 1024;

    /** The oldest comes first. */
    private final Map<VersionId, PastWrite> writes = new LinkedHashMap<>();

    private VersionId newest = VersionId.NONE;
    private long newestTime;

    /** A write of this time or before may be missing. */
    private long missingUpTo;

    public synchronized void add(RegisterValue value) {
        if (value.time() <= newestTime) {
            return;
        }
        List<PastWrite> ancestors = Lists.reverse(value.ancestors());
        // Times do not prove that a value continues the line. A forced view or a merge can bring another one.
        if (!value.names(newest)) {
            long oldest = ancestors.isEmpty() ? value.time() : ancestors.get(0).time();
            missingUpTo = Math.max(missingUpTo, Math.max(Math.max(oldest, newestTime + 1), value.forgottenUpTo()));
        }
        ancestors.forEach(write -> writes.putIfAbsent(write.id(), write));
        writes.putIfAbsent(value.id(), value.asPastWrite());
        newest = value.id();
        newestTime = value.time();
        for (Iterator<PastWrite> oldest = writes.values().iterator(); writes.size() > MOST_WRITES; oldest.remove()) {
            missingUpTo = Math.max(missingUpTo, oldest.next().latestTime());
        }
    }

    public synchronized boolean contains(VersionId write) {
        return writes.containsKey(write);
    }

    /** As {@link RegisterValue#rulesOut}, with all writes that were seen up to this value. */
    public boolean rulesOut(VersionId write, RegisterValue upTo, long nowMillis) {
        long madeMillis = write.notBeforeMillis().orElse(0);
        return madeMillis <= nowMillis + RegisterValue.CLOCKS_DIFFER_MILLIS
                && !upTo.mayHaveOverwritten(write)
                && rulesOutSince(write, HybridClock.stamp(madeMillis), upTo);
    }

    /** Whether this write is none of those from this time up to the value. */
    public synchronized boolean rulesOutSince(VersionId write, long since, RegisterValue upTo) {
        return missingUpTo < since && contains(upTo.id()) && !contains(write);
    }
}
