package io.keplerfs.follow.mirror;

import static io.keplerfs.follow.mirror.FileWalk.found;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.base.notes.FollowRule;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Compares each file of a bucket with its copy, and looks for copies without a file. It changes nothing. */
final class MirrorVerification {
    /** A mirror that runs needs a moment for a change. So a difference counts only if it stays for so many seconds. */
    private static final int LOOKS = 5;

    /** After so many differences that have stayed, waiting is of no use. */
    private static final int MOST_WAITS_IN_VAIN = 8;

    private final BucketInfo bucket;
    private final Bucket source;
    private final Site site;
    private final FileWalk walk;
    private final boolean readsBytes;
    private final boolean deletes;
    private final AtomicInteger waitsLeft;

    /** @param rule of the mirror, if the bucket has it */
    MirrorVerification(
            KeplerCluster cluster,
            BucketInfo bucket,
            Optional<FollowRule> rule,
            Site site,
            FileWalk walk,
            boolean readsBytes) {
        this.bucket = bucket;
        this.source = cluster.bucket(bucket.name());
        this.site = site;
        this.walk = walk;
        this.readsBytes = readsBytes;
        this.deletes = rule.map(found -> found.mirrorOptions().deletes()).orElse(true);
        this.waitsLeft = new AtomicInteger(rule.filter(found -> !found.paused()).isPresent() ? MOST_WAITS_IN_VAIN : 0);
    }

    MirrorCopy.Report run() throws IOException {
        try (BackupProof proof = new BackupProof(site, walk, Optional.empty())) {
            compareAll(proof);
            return walk.report(proof.completeAt());
        }
    }

    private void compareAll(BackupProof proof) throws IOException {
        // A wrong bucket or key fails here, and not with each file.
        walk.insist(() -> site.list(Optional.empty()));
        Optional<MirrorClaim> claim = walk.insist(() -> SiteCopy.claimAt(site));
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
                walk.submit(file.key(), () -> settle(file.key()));
            }
            next = page.next();
        }
        if (deletes) {
            walk.eachCopy(site, (key, copy) -> () -> source.exists(key) ? Optional.empty() : settle(key));
        }
    }

    private Optional<MirrorCopy.Finding> settle(String key) throws IOException {
        for (int look = 1; ; look++) {
            Optional<FileSnapshot> file = StoredContent.find(source, key);
            Optional<MirrorCopy.Finding> finding = compare(key, file);
            if (finding.isEmpty() || finding.get().outcome() == MirrorCopy.Outcome.EQUAL) {
                return finding;
            }
            boolean waits = look < LOOKS && waitsLeft.get() > 0;
            if (waits) {
                walk.pause(Duration.ofSeconds(1));
            }
            if (KeyCopy.hasChanged(source, key, file)) {
                return found(key, MirrorCopy.Outcome.CHANGING, "it was written during the call");
            } else if (!waits) {
                waitsLeft.updateAndGet(left -> Math.max(0, left - 1));
                return finding;
            }
        }
    }

    private Optional<MirrorCopy.Finding> compare(String key, Optional<FileSnapshot> file) throws IOException {
        Optional<Site.Entry> copy = site.stat(SiteKeys.ofCopy(key), Optional.empty());
        if (file.isEmpty()) {
            return copy.isEmpty() || !deletes
                    ? Optional.empty()
                    : found(key, MirrorCopy.Outcome.EXTRA, "only the target has it");
        } else if (copy.isEmpty()) {
            return found(key, MirrorCopy.Outcome.MISSING, "the target lacks it");
        } else if (copy.get().origin().isEmpty()) {
            return found(key, MirrorCopy.Outcome.DIFFERENT, "no mirror has written the file at the target");
        } else if (!CopyCheck.isSame(site, copy.get(), file.get())) {
            return found(key, MirrorCopy.Outcome.DIFFERENT, "the target has another version");
        }
        if (readsBytes) {
            try (InputStream bytes = CopyCheck.open(copy.get(), site.open(copy.get()))) {
                bytes.transferTo(OutputStream.nullOutputStream());
            }
        }
        return Optional.of(
                new MirrorCopy.Finding(key, MirrorCopy.Outcome.EQUAL, copy.get().sizeBytes(), ""));
    }
}
