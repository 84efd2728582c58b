package io.keplerfs.follow.mirror;

import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.base.encryption.KeyProof;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.restore.RestorePlan;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Restores one file. A copy that is not proven may fill a gap, and never replaces a file. One that the cluster cannot decrypt is not
 * written at all. Thread-safe.
 *
 * @param isBackup whether a mirror has written to the site, as far as that can be told
 */
record FileRestore(
        Bucket bucket,
        Site site,
        BackupProof proof,
        RestorePlan plan,
        RestoredGrants grants,
        FollowClock clock,
        boolean isBackup,
        MirrorCopy.RestoreOptions options) {
    MirrorCopy.Finding run(String key, Site.Entry copy, Instant arrivedAt) throws IOException {
        Optional<FileSnapshot> file = StoredContent.find(bucket, key);
        Optional<MirrorCopy.Finding> doubt =
                copy.origin().isPresent() ? proof.doubt(key, copy.origin().get()) : doubtOfForeign(key);
        if (file.isPresent() && doubt.isPresent()) {
            return with(doubt.get(), "so the bucket keeps its file");
        }
        Site.Content content = site.open(copy);
        Optional<MirrorCopy.Finding> left =
                file.isPresent() ? reasonToKeep(copy, content, file.get(), arrivedAt) : Optional.empty();
        if (left.isPresent()) {
            return left.get();
        }
        Notes original = content.description().notes();
        CopySeal.Verdict verdict = checkIfPossible(key, copy, content);
        if (verdict.obstacle().isPresent()) {
            return refused(key, verdict.obstacle().get(), file.isPresent());
        }
        Notes notes = plan.grantsOf(original, file.map(seen -> seen.info().notes()));
        if (options.isDryRun()) {
            String replaces = file.isPresent() ? "it would replace the file in the bucket" : "";
            String remark =
                    verdict.remark() + (verdict.remark().isEmpty() || replaces.isEmpty() ? "" : ". Also, ") + replaces;
            MirrorCopy.Finding planned = inOrder(key, MirrorCopy.Outcome.RESTORED, content, notes, remark);
            return doubt.map(found -> with(found, "which would be restored")).orElse(planned);
        }
        try (InputStream bytes = CopyCheck.open(copy, content)) {
            StoredContent.write(
                    bucket,
                    key,
                    content.description().withNotes(plan.withRetention(notes, clock.wall())),
                    bytes,
                    file.map(seen -> seen.info().etag()));
        }
        MirrorCopy.Finding restored = inOrder(key, MirrorCopy.Outcome.RESTORED, content, notes, verdict.remark());
        return doubt.map(found ->
                        with(found, copy.origin().isPresent() ? "which was restored" : "and was restored unchecked"))
                .orElse(restored);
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

    /** A forger can also replace an encrypted copy with a plain one. So a demand for MACs makes no exception. */
    private CopySeal.Verdict check(String key, Site.Entry copy, Site.Content content) throws IOException {
        CopySeal.Verdict found = CopySeal.check(bucket, key, copy, content);
        if (!options.requiresMac() || found.isAuthentic() || found.obstacle().isPresent()) {
            return found;
        }
        String why = found.remark().isEmpty() ? "it has none, because no key of the nodes encrypts it" : found.remark();
        return new CopySeal.Verdict(Optional.of("a MAC is required, and " + why), false, "");
    }

    private MirrorCopy.Finding inOrder(
            String key, MirrorCopy.Outcome outcome, Site.Content copy, Notes ofFile, String ofMac) {
        String ofAcl = grants.record(key, copy.description().notes(), ofFile);
        String remark = ofMac + (ofMac.isEmpty() || ofAcl.isEmpty() ? "" : ". Also, ") + ofAcl;
        return new MirrorCopy.Finding(
                key,
                outcome,
                copy.sizeBytes(),
                KeyProof.isOfClient(ofFile)
                        ? "only an S3 client has its key (SSE-C), so it was not decrypted"
                        : remark);
    }

    private static MirrorCopy.Finding refused(String key, String obstacle, boolean hasFile) {
        return new MirrorCopy.Finding(
                key,
                MirrorCopy.Outcome.FAILED,
                0,
                obstacle + (hasFile ? ". The bucket keeps its file" : ". It was not written"));
    }

    private Optional<MirrorCopy.Finding> doubtOfForeign(String key) {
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
            Site.Entry copy, Site.Content content, FileSnapshot file, Instant arrivedAt) throws IOException {
        FileInfo info = file.info();
        boolean hasChecksum = copy.origin().isPresent();
        boolean mayReplace = options.overwrites()
                || (hasChecksum && (KeyCopy.isOfVersion(copy, info) || CopyCheck.isOlder(info, copy, arrivedAt)));
        boolean isSame;
        try {
            isSame = hasSameContent(copy, content, file);
        } catch (CorruptFileException | UnavailableException unreadable) {
            // A newer file may be back when its nodes are.
            if (!mayReplace && (unreadable instanceof UnavailableException || !hasChecksum)) {
                throw unreadable;
            }
            return Optional.empty();
        }
        if (isSame) {
            return KeyProof.obstacle(bucket, info).isEmpty()
                    ? Optional.of(ofEqual(copy, content, info))
                    : Optional.empty();
        }
        return mayReplace
                ? Optional.empty()
                : FileWalk.found(
                        info.key(),
                        MirrorCopy.Outcome.KEPT,
                        hasChecksum
                                ? "the bucket has a newer file with this key"
                                : "the bucket has another file with this key, and the object has no checksum of a mirror");
    }

    /** After a rotation the file is readable, and its copy may not be. */
    private MirrorCopy.Finding ofEqual(Site.Entry copy, Site.Content content, FileInfo file) throws IOException {
        Notes original = content.description().notes();
        boolean hasSameKey = Objects.equals(
                original.pairs().get(S3Notes.ENCRYPTION), file.notes().pairs().get(S3Notes.ENCRYPTION));
        Notes notes = grants.ofEqual(original, file.notes());
        if (options.requiresMac() || !hasSameKey || !notes.equals(file.notes())) {
            Optional<String> obstacle = check(file.key(), copy, content).obstacle();
            if (obstacle.isPresent()) {
                return refused(file.key(), obstacle.get(), true);
            }
        }
        if (!notes.equals(file.notes()) && !options.isDryRun()) {
            bucket.versions().replaceNotes(file, notes, false);
        }
        return inOrder(file.key(), MirrorCopy.Outcome.EQUAL, content, notes, CopySeal.remarkOn(copy, original));
    }

    /** Who may read the file, and how the bucket has encrypted it, do not count. Of an object that no mirror has written, only the bytes do. */
    private boolean hasSameContent(Site.Entry copy, Site.Content content, FileSnapshot stored) throws IOException {
        FileInfo info = stored.info();
        Site.Description ofFile = new Site.Description(info.contentType(), info.metadata(), info.notes(), List.of());
        if (copy.sizeBytes() != info.sizeBytes()
                || (copy.origin().isPresent() && !essence(content.description()).equals(essence(ofFile)))) {
            return false;
        }
        try {
            FileSnapshot file = StoredContent.isEncrypted(content.description()) || !info.isEncrypted()
                    ? stored
                    : bucket.versions().snapshot(info.key(), info.version(), GetOptions.defaults());
            return CheckedStream.sha256(StoredContent.of(file))
                    .equals(copy.origin().isPresent() ? copy.origin().get().sha256() : CheckedStream.sha256(content));
        } catch (ForbiddenException withoutKey) {
            return false;
        }
    }

    private static String essence(Site.Description file) {
        Notes notes = file.notes().without(S3Notes.ACL).without(S3Notes.OWNER);
        for (String name : S3Notes.OF_STORED_BYTES) {
            notes = notes.without(name);
        }
        return Fingerprint.of(file.withNotes(notes));
    }
}
