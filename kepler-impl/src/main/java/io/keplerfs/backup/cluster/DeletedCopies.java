package io.keplerfs.backup.cluster;

import io.keplerfs.backup.index.Coverage;
import io.keplerfs.backup.index.IndexObjects;
import io.keplerfs.backup.index.IndexWriter;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteIndexObjects;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.base.rules.MirrorBookkeeping;
import io.keplerfs.follow.targets.FollowClock;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Deletes the copies of a deleted bucket as its mirror would have, so they stay as old versions. A call returns false if the time has run
 * out, and the next one goes on.
 */
record DeletedCopies(FollowClock clock, long untilNanos) {
    private static final String EMPTY_INDEX = "0000000000000000";

    static boolean anyIn(Site site) throws IOException {
        return hasCopy(site::list);
    }

    /** Also counts the copies that are old versions. */
    static boolean everIn(Site site) throws IOException {
        return site.keepsVersions() ? hasCopy(site::listVersions) : anyIn(site);
    }

    private static boolean hasCopy(Site.Listing listing) throws IOException {
        Site.Page page = listing.page(Optional.empty());
        while (copiesIn(page).isEmpty() && page.next().isPresent()) {
            page = listing.page(page.next());
        }
        return !copiesIn(page).isEmpty();
    }

    private static List<String> copiesIn(Site.Page page) {
        return page.files().stream()
                .map(Site.Listed::key)
                .filter(key -> SiteKeys.isListed(key, "")
                        && !key.equals(SiteKeys.CLAIM)
                        && !key.startsWith(MirrorBookkeeping.INDEX))
                .toList();
    }

    boolean hasTime() {
        return !clock.isDue(untilNanos);
    }

    /** Leaves the claim and an index without files, so that a restore misses nothing, and one to a time gets the settings. */
    boolean delete(Site site) throws IOException {
        IndexObjects objects = new SiteIndexObjects(site);
        IndexWriter index = new IndexWriter();
        index.load(objects);
        if (!index.id().equals(EMPTY_INDEX)) {
            writeEmpty(index, objects);
        }
        if (!deleteCopies(site)) {
            return false;
        }
        // Only the writer of the newest head learns which objects are garbage.
        writeEmpty(index, objects);
        return deleteIndex(site, index.audit(objects));
    }

    /** With step 0, a copy that is still there counts as later than the index. */
    private void writeEmpty(IndexWriter index, IndexObjects objects) throws IOException {
        index.restart(EMPTY_INDEX);
        index.useNumber(0);
        index.commit(objects, new Coverage(true, clock.clusterMillis(), 0, false));
    }

    /** Frees the site for another bucket. The claim goes last, because it tells the next attempt whose objects these are. */
    boolean deleteWithClaim(Site site) throws IOException {
        if (!deleteCopies(site) || !deleteIndex(site, new SiteIndexObjects(site).list())) {
            return false;
        }
        BackupHome.delete(site, SiteKeys.CLAIM);
        return true;
    }

    private boolean deleteCopies(Site site) throws IOException {
        Optional<String> next = Optional.empty();
        do {
            Site.Page page = site.list(next);
            if (!deleteAll(site, copiesIn(page))) {
                return false;
            }
            next = page.next();
        } while (next.isPresent());
        return true;
    }

    private boolean deleteIndex(Site site, List<String> names) throws IOException {
        return deleteAll(
                site, names.stream().map(name -> MirrorBookkeeping.INDEX + name).toList());
    }

    /** It deletes at least one, so that a slow target is emptied too. */
    private boolean deleteAll(Site site, List<String> keys) throws IOException {
        for (String key : keys) {
            BackupHome.delete(site, key);
            if (!hasTime()) {
                return false;
            }
        }
        return true;
    }
}
