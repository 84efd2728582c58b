package io.keplerfs.backup.restore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.Notes;
import io.keplerfs.backup.recovery.SettingsRisk;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.S3Notes;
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
    boolean publishes(String key, Notes copy, boolean predatesPolicy) {
        return !plan.appliesSettings()
                && risk.filter(known -> known.publishes(key, copy, predatesPolicy))
                        .isPresent();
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
