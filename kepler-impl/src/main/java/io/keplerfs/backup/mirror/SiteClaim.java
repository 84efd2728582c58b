package io.keplerfs.backup.mirror;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.backup.site.CopyCheck;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.inner.BucketRevision;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** What the catalog of a cluster needs to know of the {@link MirrorClaim} at a site. */
@NullMarked
public final class SiteClaim {
    private final MirrorClaim claim;
    private final Site.Entry entry;

    private SiteClaim(MirrorClaim claim, Site.Entry entry) {
        this.claim = claim;
        this.entry = entry;
    }

    /** Empty if the site has no claim, or none that this release can read. */
    public static Optional<SiteClaim> at(Site site) throws IOException {
        Optional<Site.Entry> entry = site.stat(SiteKeys.CLAIM, Optional.empty());
        if (entry.isEmpty()) {
            return Optional.empty();
        }
        return CopyCheck.steadily(site, entry.get(), file -> MirrorClaim.read(site.open(file)))
                .map(claim -> new SiteClaim(claim, entry.get()));
    }

    /** The bucket whose copies the site holds. */
    public BucketInfo bucket() {
        return new BucketInfo(claim.bucket(), Instant.ofEpochMilli(claim.createdMillis()), claim.settings());
    }

    public boolean isOf(BucketInfo source) {
        return claim.isOf(source);
    }

    /** Whether a holder of one of these secrets has written it. See {@link SourceNode.BackupOwner}. */
    public boolean hasOneOf(List<String> ownerTags) {
        return !Collections.disjoint(claim.ownerTags(), ownerTags);
    }

    /** Whether 0.1.0-M8 has written it for its setting {@code backup}, and no mirror has seen the catalog brought up to date since. */
    public boolean bypassesCatalog() {
        return claim.bypassesCatalog();
    }

    /** Empty if a release or a command that stores no revision may have written later settings than those of the catalog. */
    public OptionalLong revision() {
        return claim.keepsCatalog() || claim.revision() != BucketRevision.UNKNOWN
                ? OptionalLong.of(claim.revision())
                : OptionalLong.empty();
    }

    /** Whether a mirror of this very cluster has written it, also for a bucket that is gone. */
    public boolean isWrittenBy(KeplerCluster cluster, Target target) throws IOException {
        return MirrorRuns.Stored.in(cluster, claim.bucket(), target.name())
                .read()
                .has(claim.mark());
    }

    /** Whether a mirror has ever ended a pass over all files to this site. */
    public boolean wasComplete() {
        return claim.coverage().firstCompleteMillis() > 0;
    }

    public Instant writtenAt() {
        return entry.origin().map(Origin::writtenAt).orElse(Instant.EPOCH);
    }

    /** The claim keeps its date, which is that of its mirror. It fails if the claim has changed since it was read. */
    public void replaceSettings(Site site, BucketSettings settings) throws IOException {
        claim.withSettings(settings).write(site, Optional.of(entry), writtenAt());
    }

    /** Names its bucket for an operator. */
    public String describe() {
        return claim.owner();
    }
}
