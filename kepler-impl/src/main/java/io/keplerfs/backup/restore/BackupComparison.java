package io.keplerfs.backup.restore;

import static io.keplerfs.backup.restore.FileWalk.found;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.CopyAccess;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.Hold;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.Notes;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorCopy.Finding;
import io.keplerfs.admin.MirrorCopy.Outcome;
import io.keplerfs.backup.mirror.KeyCopy;
import io.keplerfs.backup.mirror.ListingComparison;
import io.keplerfs.backup.mirror.MirrorClaim;
import io.keplerfs.backup.recovery.ProgressMeter;
import io.keplerfs.backup.recovery.SettingsRisk;
import io.keplerfs.backup.restore.FileComparison.Age;
import io.keplerfs.backup.site.CopySeal;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.backup.site.VersionList;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.restore.StateDate;
import io.keplerfs.text.S3Notes;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Compares a bucket with its backup, and changes nothing. The result has files, ACLs, settings and the age of the backup.
 *
 * <ul>
 *   <li>{@code EXTRA}, {@code DIFFERENT} and {@code FAILED}: a mirror would erase something that only the backup has, or may do so.
 *   <li>{@code MISSING}: the backup has lost something.
 *   <li>{@code KEPT}: the bucket has a file that is newer than its copy, or whose copy is not proven.
 *   <li>{@code EQUAL} with a remark: any other difference.
 * </ul>
 */
record BackupComparison(
        Bucket files, BucketInfo bucket, Optional<MirrorClaim> claim, Site site, FileWalk walk, BackupProof proof) {
    private static final String HOW_TO_REPAIR =
            ". To get the copy back, remove the client's versions with 'kepler rm --version'. --force keeps them";

    /**
     * How files are judged.
     *
     * @param rebuiltBefore see {@link FileComparison#rebuiltBefore}
     * @param hasLastWord whether the ACLs of the bucket are known to be later than those of the backup
     * @param hasLatestHolds the same for its holds, which no other backup can vouch for
     * @param readsNewer whether it names the files that are newer than their copies, for which it must read them
     */
    record Terms(Instant rebuiltBefore, boolean hasLastWord, boolean hasLatestHolds, boolean readsNewer) {}

    private interface Check {
        Optional<Finding> of(String key, Site.Entry copy, Instant arrivedAt) throws IOException;
    }

    /** For a bucket that is to become the source of the backup. */
    MirrorCopy.Report ofFiles(Terms terms, ProgressMeter meter) throws IOException {
        loadProof();
        meter.begin(proof.expectedFiles());
        eachCopy((key, copy, arrivedAt) -> ofFile(key, copy, arrivedAt, terms));
        if (claim.filter(saved -> saved.settings().versioning() != Versioning.OFF)
                .isPresent()) {
            Site.forEach(
                    next -> walk.insist(() -> site.listBelow(VersionList.LISTS, false, next)),
                    list -> walk.submit(list.key(), () -> ofOlderVersions(list.key()), false));
            walk.awaitIdle();
        }
        if (!terms.hasLastWord) {
            eachLeftover(terms.rebuiltBefore, walk::record);
        }
        MirrorCopy.Report report = result();
        meter.end();
        return report;
    }

    /** For a bucket that is the backup, and is to be promoted. */
    MirrorCopy.Report ofCopies() throws IOException {
        loadProof();
        eachCopy((key, copy, arrivedAt) -> {
            if (copy.origin().isEmpty()) {
                return proof.expects(key)
                        ? found(key, Outcome.DIFFERENT, "a client of this site has replaced the copy" + HOW_TO_REPAIR)
                        : found(
                                key,
                                Outcome.EQUAL,
                                "no mirror has written it, so it may not be a file of the first site");
            }
            Optional<String> obstacle =
                    CopySeal.check(files, copy, site.open(copy)).obstacle();
            if (obstacle.isEmpty() && proof.wasDeletedWhilePrivate(key, copy) && promotionPublishes(key, copy)) {
                return found(
                        key,
                        Outcome.FAILED,
                        "it was deleted while it was private, and the policy would make it public. Delete it in this bucket too, before you add --force");
            }
            return obstacle.isPresent() ? found(key, Outcome.FAILED, obstacle.get()) : doubt(key, copy);
        });
        findAppendedCopies();
        return result();
    }

    /** The append of a client keeps the origin of a copy, so only the version before it shows that the bytes have changed. */
    private void findAppendedCopies() throws IOException {
        Site.forEach(next -> walk.insist(() -> site.listVersions(next)), new Site.Visitor() {
            private Optional<Site.Listed> current = Optional.empty();
            private String key = "";

            @Override
            public void visit(Site.Listed version) throws IOException {
                if (!version.key().equals(key)) {
                    key = version.key();
                    current = Optional.of(version).filter(newest -> !newest.marker());
                } else if (current.isPresent()
                        && version.sizeBytes() != current.get().sizeBytes()) {
                    Site.Listed newest = current.get();
                    current = Optional.empty();
                    if (!version.marker() && version.sizeBytes() < newest.sizeBytes()) {
                        walk.submit(newest, (file, listed) -> () -> ofGrown(file, newest, version));
                    }
                }
            }
        });
    }

    private Optional<Finding> ofGrown(String key, Site.Listed newest, Site.Listed shorter) throws IOException {
        Optional<Origin> origin = site.stat(newest.key(), newest.version()).flatMap(Site.Entry::origin);
        return origin.isPresent()
                        && origin.equals(
                                site.stat(shorter.key(), shorter.version()).flatMap(Site.Entry::origin))
                ? found(key, Outcome.DIFFERENT, "a client of this site has appended to the copy" + HOW_TO_REPAIR)
                : Optional.empty();
    }

    private boolean promotionPublishes(String key, Site.Entry copy) throws IOException {
        MirrorClaim saved = claim.orElseThrow();
        return saved.bucket().equals(bucket.name())
                && new SettingsRisk(saved.bucket(), saved.settings(), bucket.name(), saved.settings())
                        .publishes(key, site.open(copy).description().notes(), true);
    }

    /** Adds the settings and the age to what the walk has found. */
    MirrorCopy.Report result() {
        MirrorCopy.Report found = walk.report(proof.completeAt());
        Map<String, String> settings = claim.map(saved -> RestorePlan.compare(saved.settings(), bucket.settings()))
                .orElse(Map.of());
        return new MirrorCopy.Report(found.counts(), found.bytes(), found.completeAt(), settings, List.of());
    }

    private void loadProof() throws IOException {
        if (claim.isPresent()) {
            proof.load(claim.map(MirrorClaim::coverage));
        }
    }

    private void eachCopy(Check check) throws IOException {
        walk.eachCopy(site, (key, listed) -> () -> {
            proof.see(key);
            Optional<Site.Entry> copy = site.stat(listed.key(), Optional.empty());
            return copy.isEmpty() ? Optional.empty() : check.of(key, copy.get(), listed.arrivedAt());
        });
        walk.awaitIdle();
        proof.eachUnseen(line -> walk.submit(
                line.key(),
                () -> files.exists(line.key())
                        ? Optional.empty()
                        : found(
                                line.key(),
                                Outcome.MISSING,
                                "the original bucket had it, and the backup has no copy")));
    }

    /** Names each file that a tool or a snapshot has brought back, and that the original bucket no longer had at the time of the backup. */
    void eachLeftover(Instant rebuiltBefore, Consumer<Finding> listener) throws IOException {
        for (Optional<String> next = proof.completeAt().map(any -> ""); next.isPresent(); ) {
            ListOptions options = ListingComparison.after(next.get());
            ListPage page = walk.insist(() -> files.listPage(options));
            for (FileInfo file : page.files()) {
                StateDate state = StateDate.of(file, rebuiltBefore);
                boolean isRestored = state.writer() != StateDate.Writer.USER;
                if ((isRestored || claim.filter(found -> found.isOf(bucket)).isPresent())
                        && state.time().isBefore(proof.completeAt().orElseThrow())
                        && !proof.expects(file.key())) {
                    listener.accept(new Finding(
                            file.key(),
                            Outcome.EQUAL,
                            0,
                            (isRestored
                                            ? "an earlier restore has written it, and the backup no longer has it"
                                            : "it is older than the backup, which lacks it")
                                    + ", so it may have been deleted"));
                }
            }
            next = page.next();
        }
    }

    private Optional<Finding> ofFile(String key, Site.Entry copy, Instant arrivedAt, Terms terms) throws IOException {
        Optional<FileSnapshot> file = StoredContent.find(files, key);
        if (file.isEmpty()) {
            return found(key, Outcome.EXTRA, "only the target has it");
        }
        FileInfo info = file.get().info();
        FileComparison compared = new FileComparison(files, info, copy, site::open);
        boolean lacksHold = !terms.hasLatestHolds
                && copy.origin()
                        .filter(origin ->
                                origin.hasFirmerHoldThan(info, walk.clock().wall()))
                        .isPresent();
        if (lacksHold) {
            return found(
                    key,
                    Outcome.DIFFERENT,
                    "its copy has a legal hold or retention that it lacks. Set that hold, or give it up with --force");
        } else if (KeyCopy.isOfVersion(copy, info)) {
            return Optional.empty();
        } else if (!compared.withoutRevoked(terms.rebuiltBefore).equals(info.notes())) {
            return found(key, Outcome.DIFFERENT, "the rebuilt file has grants that its copy lacks");
        }
        Age age = compared.age(terms.rebuiltBefore, arrivedAt);
        boolean isNewer = age == Age.NEWER;
        if ((isNewer && !terms.readsNewer) || compared.hasSameContent(file.get())) {
            Optional<Finding> ofAcl = ofAcl(info, copy, compared, terms);
            return ofAcl.isPresent() ? ofAcl : doubt(key, copy).flatMap(why -> found(key, Outcome.KEPT, why.detail()));
        } else if (isNewer) {
            return found(key, Outcome.KEPT, "the bucket has a newer file with this key");
        } else if (compared.isChosenOver(terms.rebuiltBefore, arrivedAt)) {
            return found(key, Outcome.KEPT, "it was restored to an earlier time, and the target has a later version");
        }
        return found(
                key,
                Outcome.DIFFERENT,
                age == Age.OLDER
                        ? "the target has a newer version"
                        : "the target has another version, which may be newer");
    }

    /** Only the setting {@code backup} saves older versions. Its mirror deletes the copy of each one that the bucket lacks. */
    private Optional<Finding> ofOlderVersions(String nameOfList) throws IOException {
        Optional<Site.Entry> stored = site.stat(nameOfList, Optional.empty());
        if (stored.isEmpty()) {
            return Optional.empty();
        }
        VersionList list = VersionList.read(stored.get(), site.open(stored.get()));
        int lacking = 0;
        boolean isHeld = false;
        for (VersionList.Line line : list.lines()) {
            Optional<VersionId> id = Optional.of(line.stamp().id());
            if (!line.isMarker()
                    && !id.equals(list.current())
                    && files.versions().find(list.key(), id).isEmpty()) {
                Hold hold = line.stamp().hold();
                lacking++;
                isHeld |= hold.legal() || hold.until().isAfter(walk.clock().wall());
            }
        }
        return lacking == 0
                ? Optional.empty()
                : found(
                        list.key(),
                        Outcome.EXTRA,
                        "only the target has " + lacking + " of its older versions"
                                + (isHeld ? ", also one under a hold" : "")
                                + ". Only an empty cluster with the setting 'backup' restores those");
    }

    /** An ACL has no date. It counts as a decision if a user has written the file after its copy, or has chosen its time. */
    private Optional<Finding> ofAcl(FileInfo file, Site.Entry copy, FileComparison compared, Terms terms)
            throws IOException {
        if (claim.isEmpty() || copy.origin().isEmpty() || KeyCopy.looksLike(copy, file)) {
            return Optional.empty();
        }
        StateDate state = StateDate.of(file, terms.rebuiltBefore);
        if (state.writer() == StateDate.Writer.USER
                && state.time().isAfter(copy.origin().get().writtenAt())) {
            return Optional.empty();
        }
        Notes saved = compared.notesOfCopy();
        Set<String> own = S3Notes.grantsIn(file.notes().pairs());
        if (own.equals(S3Notes.grantsIn(saved.pairs()))) {
            return Optional.empty();
        }
        Notes counting = CopyAccess.between(
                        claim.get().bucket(), claim.get().settings(), bucket.name(), bucket.settings())
                .notesOf(saved);
        // An owner that has gone back in time may also have missed a revocation.
        boolean isErased = !terms.hasLastWord
                && state.writer() != StateDate.Writer.MIRROR_RESTORE_TO_A_TIME
                && (claim.get().isOf(bucket) || !own.containsAll(S3Notes.grantsIn(counting.pairs())));
        return found(file.key(), isErased ? Outcome.DIFFERENT : Outcome.EQUAL, "its copy has another ACL");
    }

    private Optional<Finding> doubt(String key, Site.Entry copy) throws IOException {
        return copy.origin().isEmpty()
                ? Optional.empty()
                : proof.doubt(key, copy.origin().get());
    }
}
