package io.keplerfs.nio.content;

import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Tracks the ranges of bytes that a writer has skipped, and has not filled since. Not thread-safe. */
public final class SkippedRanges {
    /** Keeps the memory below 1 MiB. With more ranges, the tracking stops, and they count as never filled. */
    private static final int MOST_RANGES = 10_000;

    /** The exclusive end of each range, by its start. */
    private final NavigableMap<Long, Long> ends = new TreeMap<>();

    /** Adds a range that is not empty, and overlaps no other. */
    public void add(long from, long to) {
        if (ends.size() <= MOST_RANGES) {
            ends.put(from, to);
        }
    }

    public void remove(long from, long to) {
        if (!isEmpty() && from < to && ends.size() <= MOST_RANGES) {
            splitAt(from);
            splitAt(to);
            ends.subMap(from, to).clear();
        }
    }

    private void splitAt(long offset) {
        Map.Entry<Long, Long> range = ends.lowerEntry(offset);
        if (range != null && range.getValue() > offset) {
            ends.put(offset, range.getValue());
            ends.put(range.getKey(), offset);
        }
    }

    public boolean isEmpty() {
        return ends.isEmpty();
    }

    /** The exclusive end of each range, by its start. Once the tracking has stopped, all from the first range on counts as skipped. */
    Map<Long, Long> ranges() {
        return ends.size() > MOST_RANGES ? Map.of(ends.firstKey(), Long.MAX_VALUE) : Collections.unmodifiableMap(ends);
    }
}
