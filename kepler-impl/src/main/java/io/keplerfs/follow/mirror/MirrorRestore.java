package io.keplerfs.follow.mirror;

import com.google.common.collect.Maps;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorCopy;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/** Copies the files of a site into a bucket. It never deletes, and passes over the files that are there. */
record MirrorRestore(KeplerCluster cluster, String name, Site site, FileWalk walk, MirrorCopy.RestoreOptions options) {
    /** This note of a bucket names the other bucket whose copy was restored into it. It lets that restore be repeated. */
    static final String RESTORED_FROM = "kepler.restored-from";

    /** This note of S3 comes last, so that its rules remove nothing while files still arrive. */
    private static final String LIFECYCLE_RULES = "s3.lifecycle";

    MirrorCopy.Report run() throws IOException {
        if (options.time().isPresent() && !walk.insist(site::keepsVersions)) {
            throw new InvalidRequestException(site.whyNoVersions() + ", so no earlier state can be restored");
        }
        Optional<MirrorClaim> claim = walk.insist(() -> SiteCopy.claimAt(site));
        Optional<String> other = claim.map(MirrorClaim::bucket).filter(owner -> !owner.equals(name));
        if (other.isPresent() && !options.overwrites() && walk.insist(() -> hasFilesNotFrom(other.get()))) {
            throw new PreconditionFailedException("the target holds the backup of " + other.get() + ", and " + name
                    + " has files of its own. Restore into a new bucket, or mix the files with --overwrite");
        }
        BucketSettings original = settings(claim);
        BucketSettings settings =
                other.map(from -> original.withNote(RESTORED_FROM, from)).orElse(original);
        addSettings(settings, Maps.filterKeys(settings.notes(), note -> !note.equals(LIFECYCLE_RULES)));
        BiFunction<String, Site.Listed, FileWalk.Job> jobs =
                (key, listed) -> () -> Optional.of(restore(key, listed, claim.isPresent()));
        if (options.time().isPresent()) {
            eachCopyAt(options.time().get(), jobs);
        } else {
            walk.eachCopy(site, jobs);
        }
        MirrorCopy.Report report = walk.report();
        addSettings(settings, settings.notes());
        return report;
    }

    private boolean hasFilesNotFrom(String other) throws IOException {
        try {
            return !other.equals(cluster.bucketInfo(name).settings().notes().get(RESTORED_FROM)) && hasFiles();
        } catch (NotFoundException absent) {
            return false;
        }
    }

    /** A page may be empty and still have a next one. */
    private boolean hasFiles() throws IOException {
        ListPage page = cluster.bucket(name).listPage(ListingComparison.after(""));
        while (page.files().isEmpty() && page.next().isPresent()) {
            page = cluster.bucket(name)
                    .listPage(ListingComparison.after(page.next().get()));
        }
        return !page.files().isEmpty();
    }

    /** Files are worth restoring even if their claim is gone. */
    private BucketSettings settings(Optional<MirrorClaim> claim) throws IOException {
        if (claim.isPresent()) {
            gapIn(claim.get().coverage())
                    .ifPresent(gap ->
                            walk.record(new MirrorCopy.Finding(SiteKeys.CLAIM, MirrorCopy.Outcome.MISSING, 0, gap)));
            return claim.get().settings();
        }
        Site.Page first = walk.insist(
                () -> options.time().isPresent() ? site.listVersions(Optional.empty()) : site.list(Optional.empty()));
        if (first.files().isEmpty() && first.next().isEmpty()) {
            throw new NotFoundException("the bucket at the target is empty. No mirror has written to it");
        }
        walk.record(new MirrorCopy.Finding(
                SiteKeys.CLAIM,
                MirrorCopy.Outcome.FAILED,
                0,
                "the claim is missing or damaged, so the settings of the bucket are not restored"));
        return BucketSettings.DEFAULTS;
    }

    /** Says why the site may lack files that the original had. */
    private Optional<String> gapIn(MirrorClaim.Coverage coverage) {
        Instant first = Instant.ofEpochMilli(coverage.firstCompleteMillis());
        if (options.time().isPresent() && coverage.firstCompleteMillis() > 0) {
            if (options.time().get().isBefore(first)) {
                return Optional.of(
                        "the backup was not whole then: files may be missing, because the target did not have all of them before "
                                + first);
            }
        } else if (!coverage.isComplete()) {
            return Optional.of(
                    "the backup is not whole: files may be missing, because the mirror has not ended its pass over all of them");
        }
        return coverage.hasFailedKeys()
                ? Optional.of(
                        "the backup is not whole: files may be missing or old, because the mirror has failed keys")
                : Optional.empty();
    }

    /** A bucket that exists keeps what it has. */
    private void addSettings(BucketSettings settings, Map<String, String> notes) throws IOException {
        UnaryOperator<BucketSettings> completed = now -> {
            Map<String, String> both = new HashMap<>(notes);
            both.putAll(now.notes());
            both.putAll(Maps.filterKeys(notes, RESTORED_FROM::equals));
            BucketSettings.Versioning versioning =
                    now.versioning() == BucketSettings.Versioning.OFF ? settings.versioning() : now.versioning();
            boolean holds = now.holds() || (settings.holds() && versioning == BucketSettings.Versioning.ON);
            return new BucketSettings(versioning, holds, both);
        };
        BucketSettings present = walk.insist(() -> cluster.createBucket(name, completed.apply(BucketSettings.DEFAULTS)))
                .settings();
        if (!completed.apply(present).equals(present)) {
            walk.insist(() -> cluster.changeBucket(name, completed));
        }
    }

    /** Takes of each key the newest version that had arrived by then. */
    private void eachCopyAt(Instant time, BiFunction<String, Site.Listed, FileWalk.Job> jobs) throws IOException {
        String chosenKey = "";
        String lastKey = "";
        Optional<String> next = Optional.empty();
        do {
            Optional<String> from = next;
            Site.Page page = walk.insist(() -> site.listVersions(from));
            for (Site.Listed version : page.files()) {
                if (!version.key().equals(lastKey)) {
                    reportUnlessChosen(lastKey, chosenKey);
                    lastKey = version.key();
                }
                if (!version.key().equals(chosenKey) && !version.arrivedAt().isAfter(time)) {
                    chosenKey = version.key();
                    if (!version.marker()) {
                        walk.submit(version, jobs);
                    }
                }
            }
            next = page.next();
        } while (next.isPresent());
        reportUnlessChosen(lastKey, chosenKey);
    }

    private void reportUnlessChosen(String siteKey, String chosenKey) {
        if (!siteKey.equals(chosenKey)) {
            SiteKeys.ofFile(siteKey)
                    .ifPresent(key -> walk.record(new MirrorCopy.Finding(
                            key, MirrorCopy.Outcome.LATER, 0, "the target has only later versions of it")));
        }
    }

    private MirrorCopy.Finding restore(String key, Site.Listed listed, boolean hasClaim) throws IOException {
        Bucket bucket = cluster.bucket(name);
        Optional<Site.Entry> found = site.stat(listed.key(), listed.version());
        if (found.isEmpty()) {
            return new MirrorCopy.Finding(
                    key, MirrorCopy.Outcome.MISSING, 0, "the target has listed it, and then did not have it");
        }
        Site.Entry copy = found.get();
        Optional<FileSnapshot> file = StoredContent.find(bucket, key);
        boolean isForeign = hasClaim && copy.origin().isEmpty();
        if (isForeign && file.isPresent()) {
            return foreign(key, "so the bucket keeps its file");
        } else if (file.isPresent()) {
            FileInfo info = file.get().info();
            boolean mayReplace =
                    options.overwrites() || KeyCopy.isOfVersion(copy, info) || CopyCheck.isOlder(info, copy, listed);
            try {
                if (CopyCheck.hasSameBytes(site, copy, file.get())) {
                    return new MirrorCopy.Finding(key, MirrorCopy.Outcome.EQUAL, copy.sizeBytes(), "");
                } else if (!mayReplace) {
                    return new MirrorCopy.Finding(
                            key, MirrorCopy.Outcome.KEPT, 0, "the bucket has a newer file with this key");
                }
            } catch (CorruptFileException | UnavailableException unreadable) {
                // A newer file may be back when its nodes are.
                if (!mayReplace
                        && (unreadable instanceof UnavailableException
                                || copy.origin().isEmpty())) {
                    throw unreadable;
                }
            }
        }
        Site.Content content = site.open(copy);
        try (InputStream bytes = CopyCheck.open(copy, content)) {
            StoredContent.write(
                    bucket,
                    key,
                    content.description(),
                    bytes,
                    file.map(seen -> seen.info().etag()));
        }
        return isForeign
                ? foreign(key, "and was restored unchecked")
                : new MirrorCopy.Finding(key, MirrorCopy.Outcome.RESTORED, copy.sizeBytes(), "");
    }

    private static MirrorCopy.Finding foreign(String key, String consequence) {
        return new MirrorCopy.Finding(
                key,
                MirrorCopy.Outcome.DIFFERENT,
                0,
                "the object at the target is foreign or has lost its metadata. It has no checksum of a mirror, "
                        + consequence);
    }
}
