package io.keplerfs.files.lookup;

import io.keplerfs.FileInfo;
import io.keplerfs.values.VersionId;
import java.util.List;

/**
 * Chooses the end of a page whose last version has no ordinal of its own. That happens at every format level, because versions can share
 * one. The caller may remove the last version before it asks for the next page,
 * which then begins at the first lower id. Writes that overlap are not in the order of their ids. So a page ends a little earlier if the
 * next version has a higher id.
 */
final class PageEnds {
    private PageEnds() {}

    /**
     * Returns the number of versions that stay in the page.
     *
     * @param offered the versions that fit, and perhaps the next one
     */
    static int before(int fitting, List<FileInfo> offered) {
        int end = fitting;
        while (end > 0 && end < offered.size() && rises(offered.get(end - 1), offered.get(end))) {
            end--;
        }
        return end == fitting
                        || end == 0
                        || !offered.get(end - 1).key().equals(offered.get(end).key())
                ? fitting
                : end;
    }

    private static boolean rises(FileInfo one, FileInfo next) {
        return one.key().equals(next.key())
                && one.version().compareTo(next.version()) < 0
                && !isOfSameMillisecond(one.version(), next.version());
    }

    /** Such ids tell no order, even of writes that came one after the other. */
    static boolean isOfSameMillisecond(VersionId one, VersionId other) {
        return one.notBeforeMillis().isPresent() && one.notBeforeMillis().equals(other.notBeforeMillis());
    }
}
