package io.keplerfs.follow.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.CopyAccess;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.S3Notes;
import java.util.Optional;
import java.util.Set;

/** Chooses the ACL of each restored file, and counts the files whose ACL is not that of their copy. Thread-safe. */
final class RestoredGrants {
    private final CopyAccess access;
    private final boolean applies;
    private final boolean mayBePublic;

    @GuardedBy("this")
    private long differing;

    @GuardedBy("this")
    private String example = "";

    /**
     * @param applies whether the operator has asked for the ACLs of the backup
     * @param mayBePublic whether the backup is the last word of the owner on a file that the bucket lacks
     */
    RestoredGrants(CopyAccess access, boolean applies, boolean mayBePublic) {
        this.access = access;
        this.applies = applies;
        this.mayBePublic = mayBePublic;
    }

    /** The notes for a copy that is written. */
    Notes ofRestored(Notes copy, Optional<FileInfo> replaced) {
        Notes allowed = access.notesOf(copy);
        return applies || (mayBePublic && replaced.isEmpty())
                ? allowed
                : CopyAccess.withoutNewGrants(allowed, replaced.map(FileInfo::notes));
    }

    /** The notes for a file that equals its copy in all else. */
    Notes ofEqual(Notes copy, Notes file) {
        if (!applies || !differs(copy, file)) {
            return file;
        }
        String acl = access.notesOf(copy).pairs().get(S3Notes.ACL);
        return acl == null ? file.without(S3Notes.ACL) : file.with(S3Notes.ACL, acl);
    }

    private boolean differs(Notes copy, Notes file) {
        Set<String> grants = S3Notes.grantsIn(file.pairs());
        return !grants.equals(S3Notes.grantsIn(copy.pairs()))
                && !grants.equals(S3Notes.grantsIn(access.notesOf(copy).pairs()));
    }

    /** Counts a file that is done, and returns the detail of its finding. */
    synchronized String record(String key, Notes copy, Notes file) {
        if (!differs(copy, file)) {
            return "";
        }
        example = differing++ == 0 ? key : example;
        return "its copy has another ACL";
    }

    synchronized Optional<String> difference() {
        return differing == 0
                ? Optional.empty()
                : Optional.of("the backup has another one for '" + Excerpt.of(example) + "'"
                        + (differing == 1 ? "" : " and " + (differing - 1) + " more"));
    }
}
