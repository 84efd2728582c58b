package io.keplerfs.backup.mirror;

import io.keplerfs.KeplerCluster;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.inner.BucketRevision;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** Writes the claim of a backup again as 0.1.0-M8 does after a downgrade. The bucket then has the note {@code set-by}. */
public final class LastReleaseClaim {
    private LastReleaseClaim() {}

    public static boolean isAt(KeplerCluster target, String bucket) throws IOException {
        return SiteClaim.at(new KeplerSite(target, bucket)).orElseThrow().bypassesCatalog();
    }

    public static void write(KeplerCluster target, String bucket, Instant now) throws IOException {
        Site site = new KeplerSite(target, bucket);
        MirrorClaim last = MirrorClaim.at(site).orElseThrow();
        new MirrorClaim(
                        last.bucket(),
                        last.createdMillis(),
                        last.settings().withNote("set-by", "the last release"),
                        last.mark(),
                        last.serial(),
                        last.forcedEpoch(),
                        last.coverage(),
                        last.ownerTags(),
                        false,
                        BucketRevision.UNKNOWN)
                .write(site, site.stat(SiteKeys.CLAIM, Optional.empty()), now);
    }
}
