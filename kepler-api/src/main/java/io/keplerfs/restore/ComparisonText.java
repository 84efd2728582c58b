package io.keplerfs.restore;

import io.keplerfs.admin.MirrorCopy;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/** Puts the comparison of a bucket with its backup into words, which are the same for every command. */
public final class ComparisonText {
    /** Is among the differing settings if files have replaced their originals, and may lack the holds of those. */
    public static final String HOLDS = "hold of files";

    public static final String LOST_HOLDS =
            "some files may lack the legal hold or the retention of their originals, and could then be removed. Their copies do not tell"
                    + " the latest one, or this bucket could not take it. Compare the holds with your own records before applications start";

    private ComparisonText() {}

    /** A sentence without its full stop. */
    public static String age(Optional<Instant> completeAt) {
        return completeAt
                .map(time -> "The backup is as of " + time.truncatedTo(ChronoUnit.SECONDS))
                .orElse("The backup has no index, so its age is unknown, and so is whether the target has lost files");
    }

    /** One line for each setting that differs. */
    public static List<String> settings(MirrorCopy.Report report) {
        return report.differingSettings().entrySet().stream()
                .map(setting -> setting.getKey() + " differs: " + setting.getValue())
                .toList();
    }

    public static String withoutMirror(String bucket) {
        return bucket
                + " has no mirror that runs, so its changes are not backed up. 'kepler mirror list' shows a paused or"
                + " stopped one, and 'kepler mirror add " + bucket + " TARGET' adds one";
    }

    /** It names single keys, because a restore of a whole bucket that is in use would undo deletes. */
    public static String howToFetch(String bucket, String target) {
        return "Fetch each file that you need with 'kepler mirror restore " + target + " " + bucket + "/KEY'";
    }

    /** Follows a sentence that names settings or ACLs which only the backup has. */
    public static String howToTakeSettings(String bucket, String target) {
        return "'kepler mirror restore " + target + " " + bucket
                + "/KEY --apply-settings' takes all settings and the ACL of that"
                + " file. If no client has used the bucket, leave out /KEY. " + RestorePlan.RISK_OF_APPLYING
                + ". After a restore with --to, repeat that option, or the later files come back";
    }
}
