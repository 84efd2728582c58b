package io.keplerfs.follow.mirror;

import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.ForbiddenException;
import io.keplerfs.GetOptions;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.restore.UserFiles;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/** Tells how a file and its copy differ. Thread-safe. */
final class CopyCheck {
    private CopyCheck() {}

    /** Whether the copy has the bytes and the description of the file. It reads the file only if their ids differ. */
    static boolean isSame(Site site, Site.Entry copy, FileSnapshot file) throws IOException {
        return KeyCopy.isOfVersion(copy, file.info())
                || hasSameBytes(site, copy, file)
                || isSameButForOwnNotes(site, copy, file);
    }

    /** As {@link #isSame}, but it says yes only after it has read the file. */
    static boolean hasSameBytes(Site site, Site.Entry copy, FileSnapshot file) throws IOException {
        if (copy.origin().isPresent()) {
            return KeyCopy.looksLike(copy, file.info())
                    && CheckedStream.sha256(StoredContent.of(file))
                            .equals(copy.origin().get().sha256());
        }
        // Of a file that no mirror has written, only the bytes count.
        return copy.sizeBytes() == file.info().sizeBytes()
                && CheckedStream.sha256(StoredContent.of(file)).equals(CheckedStream.sha256(site.open(copy)));
    }

    /** Who may read the file, and how the bucket has encrypted it, do not count. Of an object that no mirror has written, only the bytes do. */
    static boolean hasSameContent(Bucket bucket, Site.Entry copy, Site.Content content, FileSnapshot stored)
            throws IOException {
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
        Notes notes =
                UserFiles.withoutOwnNotes(file.notes()).without(S3Notes.ACL).without(S3Notes.OWNER);
        for (String name : S3Notes.OF_STORED_BYTES) {
            notes = notes.without(name);
        }
        return Fingerprint.of(file.withNotes(notes));
    }

    /** Whether the file has the bytes and the description of its copy, apart from the notes of moves and rebuilds. */
    static boolean isSameButForOwnNotes(Site site, Site.Entry copy, FileSnapshot file) throws IOException {
        if (copy.origin().isEmpty()
                || copy.sizeBytes() != file.info().sizeBytes()
                || KeyCopy.looksLike(copy, file.info())) {
            return false;
        }
        StoredContent stored = StoredContent.of(file);
        Site.Description ofCopy = site.open(copy).description();
        return Fingerprint.describeAlike(copy.origin().get().fingerprint(), Fingerprint.of(ofCopy))
                && withoutOwnNotes(ofCopy).equals(withoutOwnNotes(stored.description()))
                && CheckedStream.sha256(stored).equals(copy.origin().get().sha256());
    }

    private static String withoutOwnNotes(Site.Description file) {
        return Fingerprint.of(file.withNotes(UserFiles.withoutOwnNotes(file.notes())));
    }

    /** Does something with one copy. */
    interface Use<T> {
        T of(Site.Entry copy) throws IOException;
    }

    /** If the mirror replaces the copy during its use, this takes the next one by the id of its version, which no mirror changes. */
    static <T> T steadily(Site site, Site.Entry copy, Use<T> use) throws IOException {
        try {
            return use.of(copy);
        } catch (PreconditionFailedException changed) {
            if (copy.version().isPresent()) {
                throw changed;
            }
            try {
                return use.of(site.statPinned(copy.key()).orElseThrow(() -> changed));
            } catch (ForbiddenException mayNotReadVersions) {
                changed.addSuppressed(mayNotReadVersions);
                throw changed;
            }
        }
    }

    /** Reads the whole copy, and fails unless all is as the mirror wrote it. */
    static void requireIntact(Site.Entry copy, Site.Content content) throws IOException {
        try (InputStream bytes = open(copy, content)) {
            bytes.transferTo(OutputStream.nullOutputStream());
        }
    }

    /** Opens the whole copy. The call or the stream fails with a CorruptFileException unless all is as the mirror wrote it. */
    static InputStream open(Site.Entry copy, Site.Content content) throws IOException {
        if (copy.origin().isEmpty()) {
            return content.sizeBytes() == 0 ? InputStream.nullInputStream() : content.stream(0, content.sizeBytes());
        }
        requireDescription(copy, content);
        return CheckedStream.open(copy.key(), content, copy.origin().get().sha256());
    }

    /** Makes the checks that need neither the bytes nor a key. */
    static void requireDescription(Site.Entry copy, Site.Content content) throws CorruptFileException {
        if (copy.origin().isEmpty()) {
            return;
        }
        Origin origin = copy.origin().get();
        if (!Fingerprint.describeAlike(origin.fingerprint(), Fingerprint.of(content.description()))) {
            throw new CorruptFileException(
                    "the copy of '" + copy.key() + "' has other notes, metadata or another type than the"
                            + " original had. A KeplerFS target shows all notes only to a key with the rights read, write and buckets");
        }
        CopySeal.checkWithoutKey(copy, content);
    }
}
