package io.keplerfs.follow.mirror;

import io.keplerfs.Bucket;
import io.keplerfs.CopyAccess;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Optional;

/**
 * Restores one file. A copy that is not proven may fill a gap, and never replaces a file. Thread-safe.
 *
 * @param isBackup whether a mirror has written to the site, as far as that can be told
 */
record FileRestore(
        Bucket bucket, Site site, BackupProof proof, CopyAccess access, boolean isBackup, boolean overwrites) {
    MirrorCopy.Finding run(String key, Site.Entry copy, Instant arrivedAt) throws IOException {
        Optional<FileSnapshot> file = StoredContent.find(bucket, key);
        Optional<MirrorCopy.Finding> doubt =
                copy.origin().isPresent() ? proof.doubt(key, copy.origin().get()) : doubtOfForeign(key);
        if (file.isPresent()) {
            Optional<MirrorCopy.Finding> left = doubt.isPresent()
                    ? Optional.of(with(doubt.get(), "so the bucket keeps its file"))
                    : reasonToKeep(key, copy, comparable(copy, file.get()), arrivedAt);
            if (left.isPresent()) {
                return left.get();
            }
        }
        Site.Content content = site.open(copy);
        try (InputStream bytes = CopyCheck.open(copy, content)) {
            StoredContent.write(
                    bucket,
                    key,
                    restored(content),
                    bytes,
                    file.map(seen -> seen.info().etag()),
                    isContent(copy, content) ? options -> options : PutOptions::withStoredBytes);
        }
        return doubt.map(found ->
                        with(found, copy.origin().isPresent() ? "which was restored" : "and was restored unchecked"))
                .orElseGet(() -> new MirrorCopy.Finding(key, MirrorCopy.Outcome.RESTORED, copy.sizeBytes(), ""));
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

    private Optional<MirrorCopy.Finding> reasonToKeep(String key, Site.Entry copy, FileSnapshot file, Instant arrivedAt)
            throws IOException {
        FileInfo info = file.info();
        boolean hasChecksum = copy.origin().isPresent();
        boolean mayReplace = overwrites
                || (hasChecksum && (KeyCopy.isOfVersion(copy, info) || CopyCheck.isOlder(info, copy, arrivedAt)));
        try {
            if (CopyCheck.hasSameBytes(site, copy, file) || wasRestoredWithFewerGrants(copy, file)) {
                return Optional.of(new MirrorCopy.Finding(key, MirrorCopy.Outcome.EQUAL, copy.sizeBytes(), ""));
            } else if (!mayReplace) {
                return Optional.of(
                        new MirrorCopy.Finding(
                                key,
                                MirrorCopy.Outcome.KEPT,
                                0,
                                hasChecksum
                                        ? "the bucket has a newer file with this key"
                                        : "the bucket has another file with this key, and the object has no checksum of a mirror"));
            }
        } catch (CorruptFileException | UnavailableException unreadable) {
            // A newer file may be back when its nodes are.
            if (!mayReplace && (unreadable instanceof UnavailableException || !hasChecksum)) {
                throw unreadable;
            }
        }
        return Optional.empty();
    }

    private boolean wasRestoredWithFewerGrants(Site.Entry copy, FileSnapshot file) throws IOException {
        if (copy.origin().isEmpty()
                || copy.sizeBytes() != file.info().sizeBytes()
                || KeyCopy.looksLike(copy, file.info())) {
            return false;
        }
        return Fingerprint.describeAlike(Fingerprint.of(restored(site.open(copy))), Fingerprint.of(file.info()))
                && CheckedStream.sha256(StoredContent.of(file))
                        .equals(copy.origin().get().sha256());
    }

    private Site.Description restored(Site.Content content) {
        Site.Description copy = content.description();
        return new Site.Description(copy.contentType(), copy.metadata(), access.notesOf(copy.notes()), copy.parts());
    }

    /** An object of another store is encrypted as the bucket says. What a mirror has written comes back as it was stored. */
    private boolean isContent(Site.Entry copy, Site.Content content) {
        return !isBackup
                && copy.origin().isEmpty()
                && !content.description().notes().pairs().containsKey(S3Notes.ENCRYPTION);
    }

    /** The file with the bytes that the copy would have. */
    private FileSnapshot comparable(Site.Entry copy, FileSnapshot stored) throws IOException {
        FileInfo file = stored.info();
        try {
            return file.isEncrypted() && copy.origin().isEmpty() && isContent(copy, site.open(copy))
                    ? bucket.versions().snapshot(file.key(), file.version(), GetOptions.defaults())
                    : stored;
        } catch (ForbiddenException withoutKey) {
            return stored;
        }
    }
}
