package io.keplerfs.files.commit;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.files.format.StoredVersion;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Decides which versions of a history move into a page, and how many a key may have.
 *
 * <p>Each change writes the whole register with its list of pages, and a change of an old version also writes one page. The sum is
 * least if a page is as large as that list. So pages are small until a key has about 10,000 versions, and then grow with the root of
 * their number.
 */
public record HistoryPaging(History history) {

    /** The largest page. A register has room for one that is open, beside the list of all others. */
    public static final int MOST_PAGE_BYTES = 256 << 10;

    /** What the pages of a key may hold. Their list then takes two thirds of a register. */
    public static final long MOST_PAGED_BYTES = 1L << 30;

    /** Each change writes the whole register. So a put moves older versions into pages when they have more bytes than this. */
    static final int MOST_OLDER_BYTES = 64 << 10;

    /** It moves {@link #FEW_VERSIONS} or more from this size on, while the list of pages is short. */
    static final int LEAST_OLDER_BYTES = 24 << 10;

    /** Above this, every put moves them. */
    static final int OVERDUE_BYTES = MOST_OLDER_BYTES * 3 / 2;

    /** The most recent versions are the ones that are read and removed most often, so they stay in the register. */
    private static final int RECENT_BYTES = 4 << 10;

    private static final int LEAST_PAGE_BYTES = 16 << 10;

    /** Large versions get larger pages, or the list would have an entry for each of them. */
    private static final int LEAST_PAGE_VERSIONS = 64;

    /** So many versions are worth an entry in a short list. To join the page behind them would send its bytes again. */
    private static final int FEW_VERSIONS = 6;

    /** What the register holds of a page. */
    private static final int LISTED_PAGE_BYTES = 133;

    /** Whether the versions that are in no page make a put too expensive. */
    boolean isCrowded() {
        return exceedsLimit(1, 1);
    }

    /**
     * Whether the put that added the newest version should move older ones into pages. That falls to the put that crosses the limit.
     * Puts through other nodes meanwhile would send the same versions again, so they step in only when the first seems to have failed.
     */
    boolean isDueAfterPut() {
        return isCrowded() && (!exceedsLimit(2, 1) || exceedsLimit(1, 2));
    }

    /**
     * Whether the versions from this place on exceed a multiple of the limit. Each change also writes the list of pages, so small pages
     * pay only while that list is short.
     */
    private boolean exceedsLimit(int from, int times) {
        History older =
                new History(history.items().subList(from, history.items().size()));
        int bytes = bytesOf(from, history.items().size());
        long early = LEAST_OLDER_BYTES + 4 * history.pages().count() * LISTED_PAGE_BYTES;
        return bytes > Math.min(times * MOST_OLDER_BYTES, OVERDUE_BYTES)
                || (bytes > times * early && older.versions().count() >= (long) times * FEW_VERSIONS);
    }

    /** Whether the key takes no further version. */
    boolean isFull() {
        return history.pages().mapToLong(page -> page.chunk().sizeBytes()).sum() >= MOST_PAGED_BYTES;
    }

    static InvalidRequestException tooManyVersions() {
        return new InvalidRequestException("the older versions of the key have reached the limit of "
                + (MOST_PAGED_BYTES >> 30) + " GiB of manifests. Remove some");
    }

    /** The items of the next page that is worth its commit. Empty if only recent versions are in no page. */
    List<History.Item> nextPage() {
        int to = endOfRun(history.items().size());
        int from = startOfRun(to);
        return to > 1 && (from > 1 || bytesOf(from, to) > 2 * RECENT_BYTES) ? anyPage() : List.of();
    }

    /** The same for a register that has no room: even a recent version may go. Never the newest one. */
    List<History.Item> anyPage() {
        int to = endOfRun(history.items().size());
        return to > 1 ? oldestOf(Math.max(startOfRun(to), Math.min(to - 1, endOfRecent())), to) : List.of();
    }

    /** The oldest of these neighbours that fill a page, and the page behind them if there is room for it too. */
    private List<History.Item> oldestOf(int first, int to) {
        List<History.Item> items = history.items();
        int all = bytesOf(first, to);
        long least = Math.max(LEAST_PAGE_BYTES, history.pages().count() * LISTED_PAGE_BYTES);
        long usual = Math.max(least, (long) LEAST_PAGE_VERSIONS * all / (to - first));
        // A small rest would get a page of its own.
        long room = Math.min(MOST_PAGE_BYTES, all <= usual * 3 / 2 ? Math.max(all, usual) : usual);
        int from = to;
        int bytes = 0;
        while (from > first && bytes < room) {
            bytes += bytesOf(from - 1, from);
            from--;
        }
        long joinedRoom = to - from < FEW_VERSIONS || bytes < least ? room : Math.min(least, room);
        boolean joinsPage = to < items.size()
                && bytes + ((HistoryPage) items.get(to)).chunk().sizeBytes() <= joinedRoom;
        return items.subList(from, joinsPage ? to + 1 : to);
    }

    /** The place behind the last version before this place. 1 if there is only the newest. */
    private int endOfRun(int before) {
        int to = before;
        while (to > 1 && history.items().get(to - 1) instanceof HistoryPage) {
            to--;
        }
        return to;
    }

    private int startOfRun(int to) {
        int from = to;
        while (from > 1 && history.items().get(from - 1) instanceof StoredVersion) {
            from--;
        }
        return from;
    }

    private int endOfRecent() {
        List<History.Item> items = history.items();
        int end = 1;
        for (int bytes = 0; end < items.size() && items.get(end) instanceof StoredVersion; end++) {
            bytes += bytesOf(end, end + 1);
            if (bytes > RECENT_BYTES) {
                break;
            }
        }
        return end;
    }

    /** What these older versions take in the register. */
    private int bytesOf(int from, int to) {
        List<History.Item> items = history.items();
        return IntStream.range(from, to)
                .map(at -> items.get(at) instanceof StoredVersion version
                        ? HistoryFormat.sizeAfter(items.get(at - 1), version)
                        : 0)
                .sum();
    }
}
