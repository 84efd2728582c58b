package io.keplerfs.follow.mirror;

import io.keplerfs.BucketInfo;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.follow.targets.OperatorNeededException;
import java.io.IOException;
import java.util.Optional;

/** Finds out whether a site would take a mirror, and changes nothing. The {@link ClaimGuard} has the last word. */
public final class MirrorTrial {
    private MirrorTrial() {}

    /** Fails as a {@link Site} does, or with an {@link OperatorNeededException}. */
    public static void run(Site site, BucketInfo source, String target, MirrorOptions options) throws IOException {
        requireHistory(site, options);
        // A mirror writes its claim before any file. So in this order, one that begins meanwhile is not taken for a
        // stranger.
        Site.Page first = site.list(Optional.empty());
        Optional<MirrorClaim> claim = SiteCopy.claimAt(site);
        if (claim.isPresent()) {
            ClaimGuard.requireClaimOf(source, claim.get(), target);
        } else {
            for (Site.Listed listed : first.files()) {
                ClaimGuard.requireNoFile(listed, source, target);
            }
        }
        site.tryWriting();
    }

    /** Says that the access key can destroy the backup. Empty if it cannot, or if that is unknown. */
    public static Optional<String> keyWarning(Site site, String bucket, String target) throws IOException {
        return site.adviceIfKeyRemovesVersions()
                .map(advice -> "the access key of target '" + target + "' can remove versions, so an intruder on a node"
                        + " could destroy the backup of " + bucket + ". " + advice);
    }

    static void requireHistory(Site site, MirrorOptions options) throws IOException {
        if (options.deletes() && options.history() && !site.keepsVersions()) {
            throw new OperatorNeededException(site.whyNoVersions() + ", so a delete would destroy the copy"
                    + " too. Turn versioning on there, or add the mirror with --no-deletes or --no-history");
        }
    }
}
