package io.keplerfs.backup.restore;

import static io.keplerfs.backup.restore.FileWalk.found;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.mirror.KeyCopy;
import io.keplerfs.backup.mirror.ListingComparison;
import io.keplerfs.backup.mirror.MirrorClaim;
import io.keplerfs.backup.site.CopyCheck;
import io.keplerfs.backup.site.CopySeal;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.PlainView;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.base.encryption.KeyProof;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.inner.Remark;
import io.keplerfs.restore.UserFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Compares each file of a bucket with its copy, and looks for copies without a file. It changes no file. */
final class MirrorVerification {
    /** A mirror that runs needs a moment for a change. So a difference counts only if it stays for so many seconds. */
    private static final int LOOKS = 5;

    /** A log that has waited may be large, and its copy begins only on request. */
    private static final int LOOKS_AFTER_REQUEST = 30;

    /** After so many differences that have stayed, waiting is of no use. */
    private static final int MOST_WAITS_IN_VAIN = 8;

    private final KeplerCluster cluster;
    private final BucketInfo bucket;
    private final Bucket source;
    private final Site site;
    private final FileWalk walk;
    private final boolean readsBytes;
    private final boolean deletes;
    private final AtomicInteger waitsLeft;
    private final WaitingFiles waiting;

    /** Whether a node has shown that it has the key with which the bucket encrypts. */
    private volatile boolean canEncrypt;

    /** @param rule of the mirror, if the bucket has it */
    MirrorVerification(
            KeplerCluster cluster,
            BucketInfo bucket,
            Optional<FollowRule> rule,
            Site site,
            FileWalk walk,
            boolean readsBytes) {
        this.cluster = cluster;
        this.bucket = bucket;
        this.source = cluster.bucket(bucket.name());
        this.site = site;
        this.walk = walk;
        this.waiting = new WaitingFiles(cluster, bucket.name(), rule, walk.clock());
        this.readsBytes = readsBytes;
        this.deletes = rule.map(found -> found.mirrorOptions().deletes()).orElse(true);
        this.waitsLeft = new AtomicInteger(rule.filter(found -> !found.paused()).isPresent() ? MOST_WAITS_IN_VAIN : 0);
    }

    MirrorCopy.Report run() throws IOException {
        try (BackupProof proof = new BackupProof(site, walk, Optional.empty())) {
            compareAll(proof);
            if (readsBytes && walk.report(Optional.empty()).isClean()) {
                checkAsARestoreDoes(proof);
            }
            walk.awaitIdle();
            return withSettings(proof);
        }
    }

    /** Only a revoked grant fails the check, because a restore or a promotion would bring it back. */
    private MirrorCopy.Report withSettings(BackupProof proof) throws IOException {
        for (int look = 1; ; look++) {
            BucketInfo now = walk.insist(() -> cluster.bucketInfo(bucket.name()));
            Optional<MirrorClaim> claim = walk.insist(() -> MirrorClaim.at(site));
            Optional<MirrorClaim> own = claim.filter(found -> found.isOf(now));
            BackupComparison comparison = new BackupComparison(source, now, claim, site, walk, proof);
            if (comparison.result().differingSettings().isEmpty() || own.isEmpty()) {
                return comparison.result();
            } else if (look == LOOKS || waitsLeft.get() == 0) {
                if (own.get().riskFor(now).hasRevokedGrants()) {
                    walk.record(new MirrorCopy.Finding(
                            SiteKeys.CLAIM,
                            MirrorCopy.Outcome.DIFFERENT,
                            0,
                            "the policy or the ACL in the backup has grants that the bucket has revoked"));
                }
                return comparison.result();
            }
            walk.pause(Duration.ofSeconds(1));
        }
    }

    private void compareAll(BackupProof proof) throws IOException {
        // A wrong bucket or key fails here, and not with each file.
        walk.insist(() -> site.list(Optional.empty()));
        Optional<MirrorClaim> claim = walk.insist(() -> MirrorClaim.at(site));
        // The files themselves show whether the pass has ended, and which keys have failed.
        proof.loadIndex(claim.map(MirrorClaim::coverage)).ifPresent(proof::recordGap);
        if (claim.isEmpty()) {
            walk.record(new MirrorCopy.Finding(
                    SiteKeys.CLAIM, MirrorCopy.Outcome.MISSING, 0, "the target has no claim for " + bucket.name()));
        }
        Optional<String> next = Optional.of("");
        while (next.isPresent()) {
            ListOptions options = ListingComparison.after(next.get());
            ListPage page = walk.insist(() -> source.listPage(options));
            for (FileInfo file : page.files()) {
                if (UserFiles.includes(file)) {
                    walk.submit(file.key(), () -> settle(file.key(), proof));
                }
            }
            next = page.next();
        }
        // A restore also brings back the copies that a mirror without deletes has kept.
        if (deletes || readsBytes) {
            walk.eachCopy(site, (key, copy) -> () -> source.exists(key) ? Optional.empty() : settle(key, proof));
        }
    }

    /** Finds what fails a restore although all files are equal to their copies. */
    private void checkAsARestoreDoes(BackupProof proof) throws IOException {
        walk.insist(() -> MirrorClaim.at(site))
                .flatMap(claim -> proof.gapIn(claim.coverage()))
                .ifPresent(proof::recordGap);
        proof.eachUnseen(line -> walk.submit(
                line.key(),
                () -> site.stat(SiteKeys.ofCopy(line.key()), Optional.empty()).isPresent() || !proof.isLost(line.key())
                        ? Optional.empty()
                        : found(
                                line.key(),
                                MirrorCopy.Outcome.MISSING,
                                "the index names it, and the target lacks it")));
    }

    private Optional<MirrorCopy.Finding> settle(String key, BackupProof proof) throws IOException {
        proof.see(key);
        boolean isRequested = false;
        for (int look = 1; ; look++) {
            Optional<FileSnapshot> file = PlainView.findFor(site, source, key);
            Optional<MirrorCopy.Finding> finding = compare(key, file, proof);
            if (finding.isEmpty() || finding.get().outcome() == MirrorCopy.Outcome.EQUAL) {
                return finding;
            }
            boolean waits =
                    look < (isRequested && waiting.mayRequest() ? LOOKS_AFTER_REQUEST : LOOKS) && waitsLeft.get() > 0;
            if (waits) {
                walk.pause(Duration.ofSeconds(1));
            }
            if (KeyCopy.hasChanged(source, key, file)) {
                return changing(key, proof, "it was written during the call");
            } else if (!waits) {
                waitsLeft.updateAndGet(left -> Math.max(0, left - 1));
                return mayBePaced(file, proof) && waiting.mayStillWait()
                        ? changing(key, proof, "the mirror has yet to send its last change")
                        : finding;
            } else if (look == 1 && mayBePaced(file, proof)) {
                waiting.requestSending();
                isRequested = true;
            }
        }
    }

    /** Whether the file has just grown, and the target has the earlier copy that the mirror has last sent. */
    private boolean mayBePaced(Optional<FileSnapshot> file, BackupProof proof) throws IOException {
        if (file.isEmpty() || !waiting.mayInclude(file.get().info())) {
            return false;
        }
        FileInfo info = file.get().info();
        Optional<Origin> copy = site.stat(SiteKeys.ofCopy(info.key()), Optional.empty())
                .filter(shorter -> shorter.sizeBytes() < info.sizeBytes())
                .flatMap(Site.Entry::origin);
        return copy.isPresent()
                && copy.get().writtenAt().isBefore(info.modifiedAt())
                && proof.doubt(info.key(), copy.get()).isEmpty();
    }

    /** The copy of a file that changes cannot be compared with it. A restore would still take that copy, so it gets the same checks. */
    private Optional<MirrorCopy.Finding> changing(String key, BackupProof proof, String why) throws IOException {
        Optional<MirrorCopy.Finding> flaw = readsBytes ? flawOfCopy(key, proof) : Optional.empty();
        return flaw.or(() -> found(key, MirrorCopy.Outcome.CHANGING, why));
    }

    private Optional<MirrorCopy.Finding> flawOfCopy(String key, BackupProof proof) throws IOException {
        Optional<Site.Entry> copy = site.stat(SiteKeys.ofCopy(key), Optional.empty());
        if (copy.isEmpty()) {
            return proof.expects(key) && proof.isLost(key)
                    ? found(key, MirrorCopy.Outcome.MISSING, "the target lacks it")
                    : Optional.empty();
        } else if (copy.get().origin().isEmpty()) {
            return found(key, MirrorCopy.Outcome.DIFFERENT, "no mirror has written the file at the target");
        }
        MirrorCopy.Finding read = CopyCheck.steadily(site, copy.get(), steady -> read(key, steady, Optional.empty()));
        return read.outcome().needsALook()
                ? Optional.of(read)
                : proof.doubt(key, copy.get().origin().get());
    }

    private Optional<MirrorCopy.Finding> compare(String key, Optional<FileSnapshot> file, BackupProof proof)
            throws IOException {
        Optional<Site.Entry> copy = site.stat(SiteKeys.ofCopy(key), Optional.empty());
        return copy.isEmpty()
                ? compare(key, file, copy, proof)
                : CopyCheck.steadily(site, copy.get(), steady -> compare(key, file, Optional.of(steady), proof));
    }

    private Optional<MirrorCopy.Finding> compare(
            String key, Optional<FileSnapshot> file, Optional<Site.Entry> copy, BackupProof proof) throws IOException {
        if (file.isEmpty() && (copy.isEmpty() || deletes)) {
            return copy.isEmpty() ? Optional.empty() : found(key, MirrorCopy.Outcome.EXTRA, "only the target has it");
        } else if (copy.isEmpty()) {
            return found(key, MirrorCopy.Outcome.MISSING, "the target lacks it");
        } else if (copy.get().origin().isEmpty()) {
            return found(key, MirrorCopy.Outcome.DIFFERENT, "no mirror has written the file at the target");
        } else if (file.isEmpty() && !readsBytes) {
            return Optional.empty();
        } else if (file.isEmpty()) {
            Optional<MirrorCopy.Finding> doubt =
                    proof.doubt(key, copy.get().origin().get());
            return doubt.isPresent()
                    ? doubt
                    : Optional.of(read(key, copy.get(), file))
                            .filter(kept -> kept.outcome().needsALook() || kept.lacksMac());
        } else if (!new FileComparison(source, file.get().info(), copy.get(), site::open).isExact(file.get())) {
            return found(
                    key,
                    MirrorCopy.Outcome.DIFFERENT,
                    KeyCopy.isOfVersion(copy.get(), PlainView.storedInfo(file.get()))
                            ? "the target encrypts, and this copy has an unprotected data key. 'kepler mirror resume --from all' replaces it"
                            : "the target has another version");
        } else if (!KeyCopy.hasHoldOf(copy.get(), file.get().info())) {
            return found(
                    key,
                    MirrorCopy.Outcome.DIFFERENT,
                    "the copy has another legal hold or retention. 'kepler mirror resume --from all' replaces it");
        } else if (readsBytes && proof.doubt(key, copy.get().origin().get()).isPresent()) {
            return found(
                    key,
                    MirrorCopy.Outcome.DIFFERENT,
                    "the index lacks this copy, so a restore would refuse it. 'kepler mirror resume --from all' makes the index anew");
        }
        return Optional.of(
                readsBytes
                        ? read(key, copy.get(), file)
                        : new MirrorCopy.Finding(
                                key, MirrorCopy.Outcome.EQUAL, copy.get().sizeBytes(), ""));
    }

    /** Makes the checks of a restore. */
    private MirrorCopy.Finding read(String key, Site.Entry copy, Optional<FileSnapshot> file) throws IOException {
        Site.Content content = site.open(copy);
        CopyCheck.requireIntact(copy, content);
        CopySeal.Verdict verdict = checkKey(copy, content, file);
        if (verdict.obstacle().isEmpty() && !StoredContent.isEncrypted(content.description())) {
            verdict = checkEncryption(key);
        }
        if (verdict.obstacle().isPresent()) {
            return new MirrorCopy.Finding(
                    key, MirrorCopy.Outcome.FAILED, 0, verdict.obstacle().get());
        } else if (!verdict.isAuthentic()
                && file.isPresent()
                && file.get().info().isEncrypted()
                && !StoredContent.of(file.get())
                        .description()
                        .parts()
                        .equals(content.description().parts())) {
            return new MirrorCopy.Finding(
                    key,
                    MirrorCopy.Outcome.DIFFERENT,
                    0,
                    "the copy has another table of parts, so it would be decrypted wrongly");
        }
        return new MirrorCopy.Finding(key, MirrorCopy.Outcome.EQUAL, copy.sizeBytes(), verdict.remark());
    }

    /** A restore encrypts a plain copy if its bucket encrypts. */
    private CopySeal.Verdict checkEncryption(String key) throws IOException {
        Optional<String> obstacle = Optional.empty();
        try {
            if (!canEncrypt && bucket.settings().encryptionKey().isPresent()) {
                obstacle = KeyProof.obstacleToEncrypt(source, key);
                canEncrypt = obstacle.isEmpty();
            }
            return new CopySeal.Verdict(obstacle, false, "");
        } catch (ForbiddenException mayNotWrite) {
            return new CopySeal.Verdict(
                    obstacle, false, "it is unknown whether a restore could encrypt it: " + mayNotWrite.getMessage());
        }
    }

    /** If the caller lacks the rights for the check, the file stands in for its copy, which has the same data key. */
    private CopySeal.Verdict checkKey(Site.Entry copy, Site.Content content, Optional<FileSnapshot> file)
            throws IOException {
        try {
            return CopySeal.check(source, copy, content);
        } catch (ForbiddenException mayNotWrite) {
            return new CopySeal.Verdict(
                    file.isEmpty()
                            ? Optional.empty()
                            : KeyProof.obstacle(source, file.get().info()),
                    false,
                    Remark.WITHOUT_MAC.addTo("the node has refused the check: " + mayNotWrite.getMessage()));
        }
    }
}
