package io.keplerfs.backup.mirror;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.VersionPage;
import io.keplerfs.base.encryption.CopyNotes;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.util.Optional;

/**
 * Deactivates the ACLs of the replaced and deleted copies of one key at a KeplerFS target. A mirror follows only the newest version of
 * a file, so it would never learn that the source has revoked the grants of an older one.
 */
record ReplacedGrants(Bucket bucket, String key) {
    /** After a write, only the version before it is expected to have grants. */
    private static final int RECENT_VERSIONS = 4;

    private static final int PAGE_VERSIONS = 50;

    /** Deactivates the ACL of each version that has no origin. */
    static void deactivateOriginals(Bucket bucket) throws KeplerException {
        Optional<String> next = Optional.of("");
        Optional<VersionId> after = Optional.empty();
        while (next.isPresent()) {
            VersionPage page = bucket.versions().listPage(ListingComparison.after("", next.get()), after);
            for (FileVersion version : page.versions()) {
                FileInfo file = version.file();
                if (!version.marker()
                        && !file.notes().pairs().containsKey(CopyNotes.ORIGIN)
                        && grantsToOthers(file.notes())) {
                    deactivate(bucket, file);
                }
            }
            next = page.next();
            after = page.nextVersion();
        }
    }

    void deactivateRecent() throws KeplerException {
        deactivate(false, "");
    }

    /** Runs before the delete, because nothing would repeat it after a crash. */
    void deactivateForDelete(String etag) throws KeplerException {
        deactivate(false, etag);
    }

    void deactivateAll() throws KeplerException {
        deactivate(true, "");
    }

    /**
     * @param readsAll false to stop after a page without grants
     * @param leaving the etag of a version that counts as replaced even if it is the current one
     */
    private void deactivate(boolean readsAll, String leaving) throws KeplerException {
        ListOptions options = ListOptions.prefix(key).withPageSize(RECENT_VERSIONS);
        Optional<VersionId> after = Optional.empty();
        boolean isCurrent = true;
        while (true) {
            VersionPage page = bucket.versions().listPage(options, after);
            boolean hasFound = false;
            for (FileVersion version : page.versions()) {
                FileInfo copy = version.file();
                if (copy.key().equals(key) && (!isCurrent || copy.etag().equals(leaving)) && isShared(copy.notes())) {
                    hasFound = true;
                    deactivate(bucket, copy);
                }
                isCurrent = false;
            }
            if (!(readsAll || hasFound) || !page.next().equals(Optional.of(key))) {
                return;
            }
            options = options.withAfter(key).withPageSize(PAGE_VERSIONS);
            after = page.nextVersion();
        }
    }

    private static void deactivate(Bucket bucket, FileInfo copy) throws KeplerException {
        try {
            bucket.annotate(copy.key(), Optional.of(copy.version()), CopyNotes::withInactiveAcl);
        } catch (NotFoundException expired) {
            // Nobody can read this version any more.
        }
    }

    /** Whether a mirror has written the version, and its ACL names somebody besides its owner. */
    private static boolean isShared(Notes notes) {
        return notes.pairs().containsKey(CopyNotes.ORIGIN) && grantsToOthers(notes);
    }

    private static boolean grantsToOthers(Notes notes) {
        String ofOwner = ":" + notes.pairs().getOrDefault(S3Notes.OWNER, "");
        return S3Notes.grantsIn(notes.pairs()).stream().anyMatch(grant -> !grant.endsWith(ofOwner));
    }
}
