package io.keplerfs.follow.mirror;

import com.google.common.collect.Maps;
import io.keplerfs.BucketSettings;
import io.keplerfs.CopyAccess;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.text.ExpiryNote;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Copies the files of a site into a bucket. It never deletes, and passes over the files that are there. */
record MirrorRestore(
        KeplerCluster cluster, String name, Site site, FileWalk walk, MirrorCopy.RestoreOptions options, Instant now) {
    /** This note of a bucket names the other bucket whose copy was restored into it. It lets that restore be repeated. */
    static final String RESTORED_FROM = "kepler.restored-from";

    MirrorCopy.Report run() throws IOException {
        if (options.time().isPresent() && !walk.insist(site::keepsVersions)) {
            throw new InvalidRequestException(site.whyNoVersions() + ", so no earlier state can be restored");
        }
        Optional<MirrorClaim> claim = Optional.empty();
        Optional<String> refusal = Optional.empty();
        try {
            claim = walk.insist(() -> SiteCopy.claimAt(site));
        } catch (IOException failure) {
            if (!SiteIndexObjects.isRefusal(failure)) {
                throw failure;
            }
            refusal = Optional.of(String.valueOf(failure.getMessage()));
        }
        try (BackupProof proof = new BackupProof(site, walk, options.time())) {
            return run(claim, refusal, proof);
        }
    }

    /** @param refusal why the site has not given its claim */
    private MirrorCopy.Report run(Optional<MirrorClaim> claim, Optional<String> refusal, BackupProof proof)
            throws IOException {
        Optional<String> other = claim.map(MirrorClaim::bucket).filter(owner -> !owner.equals(name));
        if (other.isPresent() && !options.overwrites() && walk.insist(() -> hasFilesNotFrom(other.get()))) {
            throw new PreconditionFailedException("the target holds the backup of " + other.get() + ", and " + name
                    + " has files of its own. Restore into a new bucket, or mix the files with --overwrite");
        }
        BucketSettings original = claim.isPresent() ? claim.get().settings() : settingsWithoutClaim(refusal);
        proof.load(claim.map(MirrorClaim::coverage));
        options.maxAge()
                .ifPresent(age ->
                        proof.requireCompleteSince(options.time().orElse(now).minus(age)));
        // A policy names its bucket. Under another name, a wildcard could let its grants match, and not its denials.
        BucketSettings settings = other.map(
                        from -> original.withNote(RESTORED_FROM, from).withoutNote(S3Notes.POLICY))
                .orElse(original);
        addSettings(settings, Maps.filterKeys(settings.notes(), note -> !ExpiryNote.hasRules(note)));
        BucketSettings present = walk.insist(() -> cluster.bucketInfo(name)).settings();
        CopyAccess access = claim.map(of -> CopyAccess.between(of.bucket(), of.settings(), name, present))
                .orElse(CopyAccess.UNKNOWN_SOURCE);
        boolean isBackup = claim.isPresent() || refusal.isPresent() || proof.hasIndex();
        CopyChoice copies = new CopyChoice(
                site,
                walk,
                proof,
                new FileRestore(cluster.bucket(name), site, proof, access, isBackup, options.overwrites()));
        if (options.time().isPresent()) {
            copies.restoreAt(options.time().get());
        } else {
            copies.restoreCurrent();
        }
        MirrorCopy.Report report = walk.report(proof.completeAt());
        // The claim has only the latest rules, and one of them may have deleted what this restore has brought back.
        if (options.time().isEmpty()) {
            addSettings(settings, settings.notes());
        }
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
    private BucketSettings settingsWithoutClaim(Optional<String> refusal) throws IOException {
        Site.Page first = walk.insist(
                () -> options.time().isPresent() ? site.listVersions(Optional.empty()) : site.list(Optional.empty()));
        if (first.files().isEmpty() && first.next().isEmpty()) {
            throw new NotFoundException("the bucket at the target is empty. No mirror has written to it");
        }
        walk.record(new MirrorCopy.Finding(
                SiteKeys.CLAIM,
                MirrorCopy.Outcome.FAILED,
                0,
                refusal.map(why -> "the claim cannot be read, so the settings of the bucket are not restored: " + why)
                        .orElse("the claim is missing or damaged, so the settings of the bucket are not restored")));
        return BucketSettings.DEFAULTS;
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
}
