package io.keplerfs.files.format;

import io.keplerfs.values.VersionId;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Numbers the versions of a key, from format level 7 on. An ordinal never changes, and an older version never has a higher one. So a
 * listing finds its place although the version that it has listed last is gone. Ids cannot tell that place, because writers choose them.
 *
 * <p>A history from before that level has no ordinals. A listing and the next commit compute the same ones for it, and the commit stores
 * them. The versions of an older page get theirs from the range that the history has for that page.
 */
public final class Ordinals {
    /** Stands for a version or a page that has no ordinal yet. */
    public static final long NONE = 0;

    /** Leaves room below the oldest version for those that a merge brings. */
    private static final long LEAST_OF_NEWEST = 1L << 40;

    /** The room between two puts. A merge fills it, and a key cannot have more versions than this. */
    private static final long GAP = 1L << 24;

    /** A page cannot have more versions. */
    private static final long OF_PAGE = 1L << 14;

    /** A new ordinal is at least the date, shifted by so many bits. So one that was removed does not come again. */
    private static final int DATE_SHIFT = 20;

    private static final long LATEST_DATE_MILLIS = 1L << 42;

    /** The first half of a cursor. The second half is the ordinal. */
    private static final long CURSOR = 0x0000_6f72_6469_8e61L;

    private Ordinals() {}

    /** Gives each item that has no ordinal one between those of its neighbours. If these leave no room, it shares that of the older one. */
    public static History number(History history) {
        if (history.items().stream().allMatch(item -> item.ordinal() != NONE)) {
            return history;
        }
        List<History.Item> items = new ArrayList<>(history.items());
        long below = NONE;
        for (int at = 0, end = 0; at < items.size(); at++) {
            History.Item item = items.get(at);
            if (item.ordinal() != NONE) {
                continue;
            } else if (at >= end) {
                end = endOfUnnumbered(items, at);
                below = end < items.size() ? items.get(end).ordinal() : 1;
            }
            long highest = at == 0
                    ? ofNewest(item, below)
                    : Math.max(below, items.get(at - 1).lowestOrdinal() - 1);
            items.set(
                    at,
                    item instanceof HistoryPage page
                            ? page.withOrdinals(highest, Math.max(below, highest - OF_PAGE))
                            : ((StoredVersion) item).withOrdinal(highest));
        }
        return new History(items);
    }

    private static int endOfUnnumbered(List<History.Item> items, int from) {
        return IntStream.range(from, items.size())
                .filter(at -> items.get(at).ordinal() != NONE)
                .findFirst()
                .orElse(items.size());
    }

    private static long ofNewest(History.Item newest, long below) {
        long dateMillis = Math.min(newest.manifest().written().dateMillis(), LATEST_DATE_MILLIS);
        return Math.max(Math.max(LEAST_OF_NEWEST, below + GAP), Math.max(0, dateMillis) << DATE_SHIFT);
    }

    /** The stored versions of a page with their ordinals. Those that the page itself has do not count if they are of another history. */
    public static List<StoredVersion> ofPage(HistoryPage page, List<StoredVersion> stored) {
        boolean areOwn = stored.get(0).ordinal() == page.ordinal()
                && stored.get(stored.size() - 1).ordinal() == page.lowestOrdinal();
        return areOwn
                ? stored
                : IntStream.range(0, stored.size())
                        .mapToObj(at -> stored.get(at).withOrdinal(Math.max(page.lowestOrdinal(), page.ordinal() - at)))
                        .toList();
    }

    /** Where a listing goes on behind this ordinal. It has the type of an id, because callers may also name a version instead. */
    public static VersionId cursorBehind(long ordinal) {
        return new VersionId(new UUID(CURSOR, ordinal));
    }

    /** Empty for the id of a version. */
    public static OptionalLong inCursor(VersionId cursor) {
        return cursor.uuid().getMostSignificantBits() == CURSOR
                ? OptionalLong.of(cursor.uuid().getLeastSignificantBits())
                : OptionalLong.empty();
    }
}
