package io.keplerfs.follow.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.follow.recovery.SettingsRisk;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.restore.StateDate;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.S3Notes;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/** Gives a file that is there already the ACL that the plan allows, and counts the files whose ACL is not that of their copy. Thread-safe. */
final class RestoredGrants {
    private final RestorePlan plan;
    private final Optional<SettingsRisk> risk;

    @GuardedBy("this")
    private long differing;

    @GuardedBy("this")
    private String example = "";

    /** @param risk has the settings under which the restored files were saved. Empty if the backup has no claim */
    RestoredGrants(RestorePlan plan, Optional<SettingsRisk> risk) {
        this.plan = plan;
        this.risk = risk;
    }

    /** Whether writing this copy would make a private file public without the operator's consent. */
    boolean publishes(String key, Notes copy) {
        return !plan.appliesSettings()
                && risk.filter(known -> known.publishes(key, copy)).isPresent();
    }

    /**
     * Whether the copy may have a later ACL than the file. A rebuild brings back the ACL of the time of its backup, and an ACL has no
     * date. In the bucket that owns the backup, the file has the last word.
     *
     * @param rebuiltBefore see {@link FileAge#rebuiltBefore}
     */
    static boolean mayBeRevoked(FileInfo file, Site.Entry copy, Instant rebuiltBefore) {
        StateDate state = StateDate.of(file, rebuiltBefore);
        return file.notes().pairs().containsKey(S3Notes.ACL)
                && !rebuiltBefore.equals(Instant.EPOCH)
                && state.writer() == StateDate.Writer.REBUILD
                && copy.origin()
                        .filter(origin ->
                                state.time().isBefore(origin.writtenAt().plus(StateDate.USUAL_WRITE)))
                        .isPresent();
    }

    /** The notes of a file, without the grants to others that {@linkplain #mayBeRevoked may be revoked} and that its copy lacks. */
    static Notes withoutRevoked(FileInfo file, Site.Entry copy, Site.Content content, Instant rebuiltBefore)
            throws CorruptFileException {
        Notes notes = file.notes();
        Set<String> ofCopy = S3Notes.grantsIn(content.description().notes().pairs());
        String ofOwner = ":" + notes.pairs().getOrDefault(S3Notes.OWNER, "");
        Set<String> grants = new LinkedHashSet<>(S3Notes.grantsIn(notes.pairs()));
        grants.removeIf(grant -> !ofCopy.contains(grant) && !grant.endsWith(ofOwner));
        if (!mayBeRevoked(file, copy, rebuiltBefore) || grants.equals(S3Notes.grantsIn(notes.pairs()))) {
            return notes;
        }
        // A target may hide the ACL from this access key.
        CopyCheck.requireDescription(copy, content);
        return ofCopy.isEmpty() || grants.isEmpty()
                ? notes.without(S3Notes.ACL)
                : notes.with(S3Notes.ACL, String.join(",", grants));
    }

    /** The notes for a file that equals its copy in all else. */
    Notes ofEqual(Notes copy, Notes file) {
        if (!plan.appliesSettings() || !differs(copy, file)) {
            return file;
        }
        String acl = plan.countingGrants(copy).pairs().get(S3Notes.ACL);
        return acl == null ? file.without(S3Notes.ACL) : file.with(S3Notes.ACL, acl);
    }

    private boolean differs(Notes copy, Notes file) {
        Set<String> grants = S3Notes.grantsIn(file.pairs());
        return !grants.equals(S3Notes.grantsIn(copy.pairs()))
                && !grants.equals(S3Notes.grantsIn(plan.countingGrants(copy).pairs()));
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
