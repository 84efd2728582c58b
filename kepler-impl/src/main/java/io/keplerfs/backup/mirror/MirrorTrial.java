package io.keplerfs.backup.mirror;

import io.keplerfs.BucketInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.text.Excerpt;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Finds out whether a site would take a mirror, and changes nothing. The {@link ClaimGuard} has the last word. */
public final class MirrorTrial {
    private MirrorTrial() {}

    /** Fails as a {@link Site} does, or with an {@link OperatorNeededException}. */
    public static void run(Site site, BucketInfo source, Target target, MirrorOptions options) throws IOException {
        requireHistory(site, target, options);
        // A mirror writes its claim before any file. So in this order, one that begins meanwhile is not taken for a
        // stranger.
        Site.Page first = site.list(Optional.empty());
        Optional<MirrorClaim> claim = MirrorClaim.at(site);
        if (claim.isPresent()) {
            ClaimGuard.requireClaimOf(source, claim.get(), target.name());
        } else {
            requireOwnFolder(site, target);
            for (Site.Listed listed : first.files()) {
                ClaimGuard.requireNoFile(listed, source, target.name());
            }
        }
        site.tryWriting();
    }

    /**
     * Says why the site does not take a backup until an operator acts. It leaves no object there.
     *
     * @return empty if the site takes one
     * @throws IOException if the site is down or full, and so has not told
     */
    public static Optional<Refusal> refusal(Site site, Target target, MirrorOptions options) throws IOException {
        try {
            site.tryWriting();
            // A mirror also needs the permission to list.
            var unused = site.listBelow(SiteKeys.CLAIM, false, Optional.empty());
            requireHistory(site, target, options);
            requireOwnFolder(site, target);
            return Optional.empty();
        } catch (IOException failure) {
            return Optional.of(Refusal.in(failure).orElseThrow(() -> failure));
        }
    }

    /**
     * An answer of a site that does not change without an operator, as an outage may.
     *
     * @param reason says what to do
     */
    public record Refusal(String reason, boolean lacksBucket) {
        /** Empty if this failure of a trial is an outage. */
        public static Optional<Refusal> in(Throwable failure) {
            boolean isRefusal = failure instanceof OperatorNeededException
                    || failure instanceof ForbiddenException
                    || failure instanceof NotFoundException
                    || failure instanceof InvalidRequestException;
            return isRefusal
                    ? Optional.of(
                            new Refusal(String.valueOf(failure.getMessage()), failure instanceof NotFoundException))
                    : Optional.empty();
        }
    }

    /** The mirror of the outer backup would take the objects of this one for copies of deleted files. */
    static void requireOwnFolder(Site site, Target target) throws IOException {
        Optional<String> outer = target.prefix().isEmpty() ? Optional.empty() : site.enclosingBackup();
        if (outer.isPresent()) {
            throw new OperatorNeededException("the prefix " + target.prefix() + " of target '" + target.name()
                    + "' lies within the backup that has written " + outer.get()
                    + ", whose mirror would delete the copies. Choose a prefix beside that backup, or another bucket");
        }
    }

    /** Says that the access key can destroy the backup. Empty if it cannot, or if that is unknown. */
    public static Optional<String> keyWarning(Site site, String bucket, String target) throws IOException {
        return site.adviceIfKeyRemovesVersions()
                .map(advice -> "the access key of target '" + target + "' can remove versions, so an intruder on a node"
                        + " could destroy the backup of " + bucket + ". " + advice);
    }

    static void requireHistory(Site site, Target target, MirrorOptions options) throws IOException {
        if (target.keepsHistory() && options.deletes() && options.history() && !site.keepsVersions()) {
            throw new OperatorNeededException(site.whyNoVersions() + ", so a delete would destroy the copy"
                    + " too. Turn versioning on there. To accept that risk, give the target the field \"history\": false,"
                    + " or add the mirror with --no-deletes or --no-history");
        }
    }

    /**
     * Says whose backup a site holds, as far as a cluster without any state can tell.
     *
     * @param description what is there, for an operator
     * @param wasComplete whether a mirror has ever ended a pass over all files to this site
     */
    public record SiteOwner(Kind kind, String description, boolean wasComplete) {
        /** The answers. */
        public enum Kind {
            NOBODY,
            /** The claim has a tag that only a holder of this cluster's secret can make. */
            THIS_CLUSTER,
            OTHER_CLUSTER,
            /** The site has objects, and no claim that this release can read. */
            UNKNOWN
        }

        /** Changes nothing. It lists the site, because a missing bucket or a wrong key can look like a missing claim. */
        public static SiteOwner of(Site site, String bucket, List<String> ownerTags) throws IOException {
            Optional<String> object = firstObject(site);
            Optional<MirrorClaim> claim = MirrorClaim.at(site);
            if (claim.isEmpty()) {
                return object.map(key -> new SiteOwner(Kind.UNKNOWN, "the object '" + Excerpt.of(key) + "'", false))
                        .orElse(new SiteOwner(Kind.NOBODY, "nothing", false));
            }
            boolean isOwn = claim.get().bucket().equals(bucket)
                    && !Collections.disjoint(claim.get().ownerTags(), ownerTags);
            return new SiteOwner(
                    isOwn ? Kind.THIS_CLUSTER : Kind.OTHER_CLUSTER,
                    claim.get().owner(),
                    claim.get().coverage().firstCompleteMillis() > 0);
        }

        private static Optional<String> firstObject(Site site) throws IOException {
            Site.Page page = site.list(Optional.empty());
            while (page.files().isEmpty() && page.next().isPresent()) {
                page = site.list(page.next());
            }
            return page.files().stream().map(Site.Listed::key).findFirst();
        }

        /** Fails unless a mirror with the default options could write to this site. It leaves no object there. */
        public static void requireFitForBackup(Site site, Target target) throws IOException {
            requireHistory(site, target, MirrorOptions.defaults());
            requireOwnFolder(site, target);
            site.tryWriting();
        }
    }
}
