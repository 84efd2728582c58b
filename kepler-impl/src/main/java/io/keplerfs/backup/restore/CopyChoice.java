package io.keplerfs.backup.restore;

import static io.keplerfs.backup.restore.FileWalk.found;

import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.index.IndexLine;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.restore.UserFiles;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** Chooses the copies for a restore, and names the files for which the site has none. */
record CopyChoice(Site site, FileWalk walk, SelectedCopies copies, BackupProof proof, FileRestore files) {
    void restoreCurrent() throws IOException {
        for (Site.Listing listing : copies.listings(false)) {
            Site.forEach(listing, copy -> walk.submit(copy, this::job));
        }
        walk.awaitIdle();
        restoreUnlisted(site, walk, proof, (key, copy) -> Optional.of(files.run(key, copy, Instant.EPOCH)));
    }

    /** Restores one current copy. */
    interface Restorer {
        Optional<MirrorCopy.Finding> restore(String key, Site.Entry copy) throws IOException;
    }

    /** Asks for each file of the index that was not seen, because a listing may pass over an object that is there. */
    static void restoreUnlisted(Site site, FileWalk walk, BackupProof proof, Restorer files) throws IOException {
        proof.eachUnseen(line -> walk.submit(line.key(), () -> {
            Optional<Site.Entry> copy = site.stat(SiteKeys.ofCopy(line.key()), Optional.empty());
            if (copy.isEmpty()) {
                if (proof.isLost(line.key())) {
                    return missing(line, "the mirror has sent it, and the target no longer has it");
                }
                // A log that is rotated is gone only for a moment.
                copy = site.stat(SiteKeys.ofCopy(line.key()), Optional.empty());
            }
            return copy.isPresent() ? files.restore(line.key(), copy.get()) : Optional.empty();
        }));
    }

    /** Takes of each key the newest version that had arrived by then. */
    void restoreAt(Instant time) throws IOException {
        for (Site.Listing versions : copies.listings(true)) {
            restoreAt(time, versions);
        }
        walk.awaitIdle();
        proof.eachUnseen(line -> missing(line, "beyond retention: the target has no version of that time left")
                .ifPresent(walk::record));
    }

    private void restoreAt(Instant time, Site.Listing versions) throws IOException {
        Site.Listed last = null;
        boolean isChosen = false;
        Optional<String> next = Optional.empty();
        do {
            Site.Page page = versions.page(next);
            for (Site.Listed version : page.files()) {
                if (last != null && !version.key().equals(last.key())) {
                    reportUnlessChosen(last, isChosen);
                    isChosen = false;
                }
                last = version;
                if (!isChosen && !version.arrivedAt().isAfter(time)) {
                    isChosen = true;
                    walk.submit(version, version.marker() ? this::checkOfDelete : this::job);
                }
            }
            next = page.next();
        } while (next.isPresent());
        if (last != null) {
            reportUnlessChosen(last, isChosen);
        }
    }

    /** @param oldest of the versions of its key */
    private void reportUnlessChosen(Site.Listed oldest, boolean isChosen) throws IOException {
        Optional<String> key = SiteKeys.ofFile(oldest.key());
        if (isChosen
                || key.isEmpty()
                || !UserFiles.includes(key.get(), oldest.sizeBytes())
                || proof.expects(key.get())) {
            return;
        }
        walk.record(
                oldest.marker() && !proof.hasIndex()
                        ? new MirrorCopy.Finding(
                                key.get(),
                                MirrorCopy.Outcome.MISSING,
                                0,
                                "beyond retention: it was deleted later, and the target has no version of it left")
                        : new MirrorCopy.Finding(
                                key.get(), MirrorCopy.Outcome.LATER, 0, "the target has only later versions of it"));
    }

    private FileWalk.Job checkOfDelete(String key, Site.Listed marker) {
        return () -> {
            proof.see(key);
            return proof.expects(key)
                    ? found(
                            key,
                            MirrorCopy.Outcome.MISSING,
                            "the bucket had it, but its copy was deleted at the target at " + marker.arrivedAt())
                    : Optional.empty();
        };
    }

    private FileWalk.Job job(String key, Site.Listed listed) {
        return new FileWalk.Job() {
            /** The file is reported, so it is not missed later. */
            @Override
            public void failed() throws IOException {
                proof.see(key);
            }

            @Override
            public Optional<MirrorCopy.Finding> run() throws IOException {
                Optional<Site.Entry> copy = site.stat(listed.key(), listed.version());
                if (copy.isEmpty()) {
                    // The index judges a file that it names. Any other current copy has come and gone since the index
                    // was read.
                    return proof.expects(key)
                                    || (proof.hasIndex() && listed.version().isEmpty())
                            ? Optional.empty()
                            : found(
                                    key,
                                    MirrorCopy.Outcome.MISSING,
                                    "the target has listed it, and then did not have it");
                }
                proof.see(key);
                return Optional.of(files.run(key, copy.get(), listed.arrivedAt()));
            }
        };
    }

    private static Optional<MirrorCopy.Finding> missing(IndexLine line, String why) {
        return found(line.key(), MirrorCopy.Outcome.MISSING, line.isRefused() ? "the mirror could not copy it" : why);
    }
}
