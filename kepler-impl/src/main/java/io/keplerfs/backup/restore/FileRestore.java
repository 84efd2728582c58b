package io.keplerfs.backup.restore;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.FileVersion;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.backup.mirror.KeyCopy;
import io.keplerfs.backup.recovery.ClientDeletes;
import io.keplerfs.backup.recovery.ProgressMeter;
import io.keplerfs.backup.recovery.RecoveryMarks.Stage;
import io.keplerfs.backup.site.CopyCheck;
import io.keplerfs.backup.site.CopySeal;
import io.keplerfs.backup.site.HoldMerge;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.StoredContent;
import io.keplerfs.base.encryption.KeyProof;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.inner.Remark;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.restore.StateDate;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * Restores one file. A copy that is not proven may fill a gap, and never replaces a readable file. One that the cluster cannot decrypt is not
 * written at all. Thread-safe.
 *
 * @param stage tells whether a client can have deleted a file that the bucket lacks
 * @param keepsDeletes whether a file stays deleted if the bucket knows that a client has deleted it
 * @param isBackup whether a mirror has written to the site, as far as that can be told
 * @param isDrill whether it also reads the copies of the files that the bucket has
 * @param rebuiltBefore see {@link FileComparison#rebuiltBefore}
 */
record FileRestore(
        Bucket bucket,
        Site site,
        BackupProof proof,
        RestorePlan plan,
        RestoredGrants grants,
        RestoredHolds holds,
        Stage stage,
        ClientDeletes deletes,
        boolean keepsDeletes,
        ProgressMeter meter,
        FollowClock clock,
        boolean isBackup,
        boolean isDrill,
        Instant rebuiltBefore,
        MirrorCopy.RestoreOptions options) {
    /** The etag that matches every file. */
    private static final String ANY_FILE = "*";

    MirrorCopy.Finding run(String key, Site.Entry copy, Instant arrivedAt) throws IOException {
        try {
            return CopyCheck.steadily(site, copy, steady -> restore(key, steady, arrivedAt, FileInfo::etag));
        } catch (PreconditionFailedException changed) {
            if (!options.overwrites()) {
                throw changed;
            }
            // An application that keeps appending to the file would win every race.
            return CopyCheck.steadily(site, copy, steady -> restore(key, steady, arrivedAt, file -> ANY_FILE));
        }
    }

    /** @param condition gives the etag that the replaced file must have */
    private MirrorCopy.Finding restore(
            String key, Site.Entry copy, Instant arrivedAt, Function<FileInfo, String> condition) throws IOException {
        Optional<Present> file = Present.in(bucket, key);
        Optional<MirrorCopy.Finding> doubt =
                copy.origin().isPresent() ? proof.doubt(key, copy.origin().get()) : doubtOfForeign(key, copy);
        if (file.isPresent() && doubt.isPresent()) {
            boolean isOnlyOlder = copy.origin().isPresent() && doubt.get().outcome() == MirrorCopy.Outcome.DIFFERENT;
            if (!isOnlyOlder || file.get().isReadable()) {
                return with(doubt.get(), "so the bucket keeps its file");
            } else if (!options.overwrites()) {
                return with(doubt.get(), "so the bucket keeps its file, which is unreadable. --overwrite replaces it");
            }
        }
        if (file.isEmpty() && keepsDeletes && wasDeleted(key, copy)) {
            String stays =
                    "a client has deleted it, so it stays deleted. A restore that names this file brings it back";
            return doubt.map(found -> with(found, "and " + stays))
                    .orElse(new MirrorCopy.Finding(key, MirrorCopy.Outcome.KEPT, 0, stays));
        }
        Site.Content content = site.open(copy);
        Optional<MirrorCopy.Finding> left = file.isPresent() && doubt.isEmpty()
                ? reasonToKeep(copy, content, file.get(), arrivedAt)
                : Optional.empty();
        if (left.isPresent()) {
            return left.get();
        }
        Notes original = content.description().notes();
        CopySeal.Verdict verdict = checkIfPossible(key, copy, content);
        if (verdict.obstacle().isPresent()) {
            return refused(key, verdict.obstacle().get(), file.isPresent());
        } else if (file.filter(seen -> KeyCopy.isOfVersion(copy, seen.info())).isEmpty()
                && grants.publishes(key, original, proof.wasDeletedWhilePrivate(key, copy))) {
            return refused(
                    key,
                    "the policy of the bucket would make it public, and the backup does not show that it was."
                            + " Restore it into a new bucket, or confirm with --apply-settings, which also sets the settings of the backup",
                    file.isPresent());
        }
        String ofDelete = file.isEmpty() ? remarkOnGap(key) : "";
        Notes notes = plan.grantsOf(
                UserFiles.withoutOwnNotes(original),
                file.map(seen -> seen.info().notes()));
        notes = notes.withHold(holds.merge(notes, copy.origin(), clock.wall()).result());
        if (options.isDryRun()) {
            String replaces = file.isPresent() ? "it would replace the file in the bucket" : "";
            String remark = both(verdict.remark(), replaces);
            MirrorCopy.Finding planned = inOrder(key, MirrorCopy.Outcome.RESTORED, content, notes, remark, ofDelete);
            return doubt.map(found -> with(found, "which would be restored")).orElse(planned);
        }
        try (InputStream bytes = meter.counting(CopyCheck.open(copy, content))) {
            StoredContent.write(
                    bucket,
                    key,
                    content.description().withNotes(plan.withRetention(notes, clock.wall())),
                    bytes,
                    file.map(Present::info).map(condition),
                    put -> copy.origin()
                            .filter(origin -> !isRollback(file, origin))
                            .map(origin -> put.withVersion(StateDate.idOfRestored(
                                    bucket.name(),
                                    key,
                                    origin.writtenAt(),
                                    clock.clusterMillis(),
                                    options.time().isPresent())))
                            .orElse(put));
        }
        MirrorCopy.Finding restored = inOrder(
                key,
                MirrorCopy.Outcome.RESTORED,
                content,
                notes,
                verdict.remark(),
                file.map(this::remarkOnReplaced).orElse(ofDelete));
        return doubt.map(found ->
                        with(found, copy.origin().isPresent() ? "which was restored" : "and was restored unchecked"))
                .orElse(restored);
    }

    /** The earlier restore may have undone a delete that is later than this copy too. */
    private String remarkOnReplaced(Present file) {
        return switch (StateDate.of(file.info(), rebuiltBefore).writer()) {
            case MIRROR_RESTORE, MIRROR_RESTORE_TO_A_TIME -> "it has replaced the file of an earlier restore";
            default -> "";
        };
    }

    /** A marker that is older than the copy has come from a rebuild. */
    private boolean wasDeleted(String key, Site.Entry copy) throws KeplerException {
        Optional<FileVersion> marker = markerOf(key);
        Instant writtenAt = copy.origin().map(Origin::writtenAt).orElse(Instant.EPOCH);
        return marker.isPresent()
                ? StateDate.of(marker.get().file(), rebuiltBefore).time().isAfter(writtenAt)
                : deletes.of(key) == ClientDeletes.Answer.DELETED;
    }

    /** Even a bucket with versions has none after the removal of all versions of the file. */
    private Optional<FileVersion> markerOf(String key) throws KeplerException {
        return plan.present().versioning() == BucketSettings.Versioning.OFF
                ? Optional.empty()
                : bucket.versions().find(key, Optional.empty()).filter(FileVersion::marker);
    }

    /** Without a delete marker, a deleted file looks like one that the bucket has lost or never had. */
    private String remarkOnGap(String key) throws KeplerException {
        if (stage == Stage.NEW) {
            return "";
        }
        Optional<FileVersion> marker = markerOf(key);
        if (marker.isPresent()) {
            return Remark.UNDONE_DELETE.addTo(
                    "it was deleted at " + marker.get().file().modifiedAt());
        } else if (stage == Stage.LIVE) {
            return Remark.UNDONE_DELETE.addTo("it was lost or deleted");
        }
        String doubt = "it was not restored before, or a client has deleted it since";
        return switch (deletes.of(key)) {
            case DELETED -> Remark.UNDONE_DELETE.addTo("a client has deleted it");
            case NEVER_DELETED -> "";
            case UNKNOWN -> plan.followsAFullPass() ? Remark.UNDONE_DELETE.addTo(doubt) : doubt;
        };
    }

    /** Replacing a later state is a decision of the user. The file gets the present date, so that no other restore undoes it. */
    private boolean isRollback(Optional<Present> replaced, Origin copy) {
        return options.overwrites()
                && replaced.isPresent()
                && StateDate.of(replaced.get().info(), rebuiltBefore).time().isAfter(copy.writtenAt());
    }

    /** A dry run creates no bucket, and a node checks keys only for a bucket that exists. */
    private CopySeal.Verdict checkIfPossible(String key, Site.Entry copy, Site.Content content) throws IOException {
        try {
            return check(key, copy, content);
        } catch (NotFoundException noBucket) {
            if (!options.isDryRun()) {
                throw noBucket;
            }
            Optional<String> obstacle = Optional.of("a MAC is required, and it has none")
                    .filter(lack -> options.requiresMac() && !CopySeal.hasMac(copy));
            return new CopySeal.Verdict(
                    obstacle, false, "its key and its MAC were not checked, because the bucket does not exist");
        }
    }

    /**
     * The file that the bucket has.
     *
     * @param snapshot empty if the file is too damaged to be opened
     */
    private record Present(FileInfo info, Optional<FileSnapshot> snapshot) {
        static Optional<Present> in(Bucket bucket, String key) throws KeplerException {
            try {
                return StoredContent.find(bucket, key).map(file -> new Present(file.info(), Optional.of(file)));
            } catch (CorruptFileException damaged) {
                return bucket.versions()
                        .find(key, Optional.empty())
                        .filter(newest -> !newest.marker())
                        .map(newest -> new Present(newest.file(), Optional.empty()));
            }
        }

        FileSnapshot open() throws CorruptFileException {
            return snapshot.orElseThrow(
                    () -> new CorruptFileException("'" + info.key() + "' is damaged in the bucket"));
        }

        boolean isReadable() throws IOException {
            try (InputStream bytes = open().stream()) {
                bytes.transferTo(OutputStream.nullOutputStream());
                return true;
            } catch (CorruptFileException | UnavailableException unreadable) {
                return false;
            }
        }
    }

    /** A forger can also replace an encrypted copy with a plain one. So a demand for MACs makes no exception. */
    CopySeal.Verdict check(String key, Site.Entry copy, Site.Content content) throws IOException {
        CopySeal.Verdict found = CopySeal.check(bucket, copy, content);
        if (found.obstacle().isEmpty()
                && !options.isDryRun()
                && WrappedKey.isUnprotectedIn(content.description().notes())
                && plan.present().encryptionKey().isPresent()) {
            // A node that lacks the key of the bucket would store the data key as it is.
            found = new CopySeal.Verdict(KeyProof.obstacleToEncrypt(bucket, key), false, found.remark());
        }
        if (!options.requiresMac() || found.isAuthentic() || found.obstacle().isPresent()) {
            return found;
        }
        String why = found.remark().isEmpty() ? "it has none, because no key of the nodes encrypts it" : found.remark();
        return new CopySeal.Verdict(Optional.of("a MAC is required, and " + why), false, "");
    }

    private MirrorCopy.Finding inOrder(
            String key, MirrorCopy.Outcome outcome, Site.Content copy, Notes ofFile, String ofMac, String ofDelete) {
        String ofAcl = grants.record(key, copy.description().notes(), ofFile);
        String remark = both(ofMac, ofAcl);
        return new MirrorCopy.Finding(
                key,
                outcome,
                copy.sizeBytes(),
                both(
                        KeyProof.isOfClient(ofFile)
                                ? "only an S3 client has its key (SSE-C), so it was not decrypted"
                                : remark,
                        ofDelete));
    }

    private static MirrorCopy.Finding refused(String key, String obstacle, boolean hasFile) {
        return new MirrorCopy.Finding(
                key,
                MirrorCopy.Outcome.FAILED,
                0,
                obstacle + (hasFile ? ". The bucket keeps its file" : ". It was not written"));
    }

    private Optional<MirrorCopy.Finding> doubtOfForeign(String key, Site.Entry copy) throws IOException {
        // A promotion takes the origin out of each current copy. The index of an earlier time still has its checksum.
        if (options.time().isPresent() && site.wasPromoted() && proof.namesBytesOf(key, copy)) {
            return Optional.empty();
        }
        return Optional.of(new MirrorCopy.Finding(
                        key,
                        MirrorCopy.Outcome.DIFFERENT,
                        0,
                        "the object at the target is foreign or has lost its metadata. It has no checksum of a mirror"))
                .filter(foreign -> isBackup);
    }

    private static MirrorCopy.Finding with(MirrorCopy.Finding doubt, String consequence) {
        return new MirrorCopy.Finding(doubt.key(), doubt.outcome(), 0, doubt.detail() + ", " + consequence);
    }

    private Optional<MirrorCopy.Finding> reasonToKeep(
            Site.Entry copy, Site.Content content, Present file, Instant arrivedAt) throws IOException {
        FileInfo info = file.info();
        boolean hasChecksum = copy.origin().isPresent();
        FileComparison compared = new FileComparison(bucket, info, copy, same -> content);

        boolean isSame;
        try {
            isSame = compared.hasSameContent(file.open());
        } catch (CorruptFileException | UnavailableException unreadable) {
            // A newer file may be back when its nodes are.
            if ((unreadable instanceof UnavailableException || !hasChecksum)
                    && whyItStays(copy, info, compared, arrivedAt).isPresent()) {
                throw unreadable;
            }
            return Optional.empty();
        }
        if (isSame) {
            return KeyProof.obstacle(bucket, info).isEmpty()
                    ? Optional.of(ofEqual(copy, content, info, compared.withoutRevoked(rebuiltBefore)))
                    : Optional.empty();
        }
        Optional<String> why = whyItStays(copy, info, compared, arrivedAt);
        Notes notes = compared.withoutRevoked(rebuiltBefore);
        if (why.isPresent() && !notes.equals(info.notes()) && !options.isDryRun()) {
            bucket.versions().replaceNotes(info, notes, false);
        }
        String ofHold = copy.origin()
                .filter(origin -> origin.hasFirmerHoldThan(info, clock.wall()))
                .map(origin -> "its copy has a legal hold or retention that it lacks")
                .orElse("");
        String remark = both(lostGrants(info, notes), ofHold);
        return why.flatMap(detail -> FileWalk.found(info.key(), MirrorCopy.Outcome.KEPT, both(detail, remark)));
    }

    /** The remark on a file that stays in the bucket and gets these notes. Empty if it keeps all its grants. */
    private String lostGrants(FileInfo file, Notes notes) {
        return S3Notes.grantsIn(notes.pairs())
                        .containsAll(S3Notes.grantsIn(file.notes().pairs()))
                ? ""
                : (options.isDryRun() ? "it would lose" : "it has lost") + " the grants that its copy lacks";
    }

    private static String both(String remark, String other) {
        return remark + (remark.isEmpty() || other.isEmpty() ? "" : ". Also, ") + other;
    }

    /** Empty if the copy may replace the file. */
    private Optional<String> whyItStays(Site.Entry copy, FileInfo file, FileComparison compared, Instant arrivedAt)
            throws IOException {
        if (options.overwrites() || KeyCopy.isOfVersion(copy, file)) {
            return Optional.empty();
        } else if (copy.origin().isEmpty()) {
            return Optional.of("the bucket has another file with this key, and the object has no checksum of a mirror");
        }
        return switch (compared.age(rebuiltBefore, arrivedAt)) {
            case OLDER -> Optional.empty();
            case NEWER -> Optional.of("the bucket has a newer file with this key");
            case UNKNOWN ->
                Optional.of("the bucket has another file with this key, and the dates do not tell which is newer");
        };
    }

    /** After a rotation the file is readable, and its copy may not be. */
    private MirrorCopy.Finding ofEqual(Site.Entry copy, Site.Content content, FileInfo file, Notes unrevoked)
            throws IOException {
        Notes original = content.description().notes();
        boolean hasSameKey = Objects.equals(
                original.pairs().get(S3Notes.ENCRYPTION), file.notes().pairs().get(S3Notes.ENCRYPTION));
        HoldMerge hold = holds.mergeWithPresent(unrevoked, copy.origin(), clock.wall());
        Notes notes = grants.ofEqual(original, unrevoked).withHold(hold.result());
        if (isDrill) {
            CopyCheck.requireIntact(copy, content);
        }
        if (isDrill || options.requiresMac() || !hasSameKey || !notes.equals(file.notes())) {
            Optional<String> obstacle = check(file.key(), copy, content).obstacle();
            if (obstacle.isPresent()) {
                return refused(file.key(), obstacle.get(), true);
            }
        }
        if (!notes.equals(file.notes()) && !options.isDryRun()) {
            bucket.versions().replaceNotes(file, notes, hold.changesMode());
        }
        MirrorCopy.Finding equal =
                inOrder(file.key(), MirrorCopy.Outcome.EQUAL, content, notes, CopySeal.remarkOn(copy, original), "");
        String remark = both(equal.detail(), lostGrants(file, unrevoked));
        String detail = isDrill || copy.origin().isEmpty() ? remark : Remark.UNREAD.addTo(remark);
        return new MirrorCopy.Finding(equal.key(), equal.outcome(), equal.sizeBytes(), detail);
    }
}
