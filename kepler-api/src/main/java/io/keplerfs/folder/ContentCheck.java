package io.keplerfs.folder;

import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.folder.LocalEntry.Regular;
import io.keplerfs.text.AttributeNotes;
import io.keplerfs.work.Hashes;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Says whether two files have the same bytes, and owns the two notes by which an upload makes that cheap.
 *
 * <p>Size and time prove nothing about a local file: reproducible builds give every file the same time. So a hash decides, or
 * the bytes themselves if the stored file has none.
 *
 * <p>An upload stores {@code folder-sha256}, the hash of the content in hex, and {@code folder-modified-at}, the time
 * of the local file in ISO 8601.
 */
final class ContentCheck {
    private static final String SHA256 = "folder-sha256";
    private static final String MODIFIED_AT = AttributeNotes.MODIFIED_AT;
    private static final Pattern MD5 = Pattern.compile("[0-9a-f]{32}");
    private static final int BUFFER_BYTES = 64 << 10;

    private ContentCheck() {}

    static Notes describe(Notes notes, Regular file, String sha256) {
        return withTimeOf(file, notes.with(SHA256, sha256));
    }

    /** The time that a local copy gets. */
    static Instant timeOf(FileInfo file) {
        String noted = file.notes().pairs().get(MODIFIED_AT);
        try {
            return noted == null ? file.modifiedAt() : Instant.parse(noted);
        } catch (DateTimeException foreignNote) {
            return file.modifiedAt();
        }
    }

    /** Whether an upload has noted another time than the local file has. The time of a write says nothing about a local file. */
    static boolean differsInTime(Regular local, FileInfo stored) {
        return stored.notes().pairs().containsKey(MODIFIED_AT) && !timeOf(local).equals(timeOf(stored));
    }

    static Notes withTimeOf(Regular file, Notes notes) {
        return notes.with(MODIFIED_AT, timeOf(file).toString());
    }

    private static Instant timeOf(Regular file) {
        return file.attributes().lastModifiedTime().toInstant();
    }

    static boolean isSame(Regular local, Folder folder, FileInfo stored, FolderOptions options) throws IOException {
        String sha256 = stored.notes().pairs().get(SHA256);
        if (local.attributes().size() != stored.sizeBytes()) {
            return false;
        } else if (options.trustsTimes() && timeOf(local).equals(timeOf(stored))) {
            return true;
        } else if (sha256 != null) {
            return sha256.equals(sha256(local.path()));
        } else if (hasMd5(local, stored.notes().tag())) {
            return true;
        }
        try (InputStream content = Files.newInputStream(local.path())) {
            return hasBytes(folder, stored, content, options);
        }
    }

    static boolean isSame(Folder source, FileInfo original, Folder target, FileInfo copy, FolderOptions options)
            throws IOException {
        String first = original.notes().pairs().get(SHA256);
        String second = copy.notes().pairs().get(SHA256);
        if (original.sizeBytes() != copy.sizeBytes()) {
            return false;
        } else if (first != null && second != null) {
            return first.equals(second);
        }
        try (InputStream content = source.bucket().open(original.key(), options.getOptions())) {
            return hasBytes(target, copy, content, options);
        }
    }

    /** The tag of an S3 upload is often its MD5, which spares a download. Another tag proves no difference. */
    private static boolean hasMd5(Regular local, String tag) throws IOException {
        try {
            return MD5.matcher(tag).matches() && tag.equals(hash(local.path(), MessageDigest.getInstance("MD5")));
        } catch (NoSuchAlgorithmException disabled) {
            return false;
        }
    }

    /** A stored file that cannot be read counts as different, so that a sync replaces it. */
    private static boolean hasBytes(Folder folder, FileInfo stored, InputStream expected, FolderOptions options)
            throws IOException {
        try (InputStream actual = folder.bucket().open(stored.key(), options.getOptions())) {
            while (true) {
                byte[] piece = expected.readNBytes(BUFFER_BYTES);
                if (!Arrays.equals(piece, actual.readNBytes(BUFFER_BYTES))) {
                    return false;
                } else if (piece.length < BUFFER_BYTES) {
                    return true;
                }
            }
        } catch (NotFoundException | CorruptFileException | ForbiddenException unreadable) {
            return false;
        }
    }

    static String sha256(byte[] content) {
        return HexFormat.of().formatHex(Hashes.sha256().digest(content));
    }

    static String sha256(Path file) throws IOException {
        return hash(file, Hashes.sha256());
    }

    private static String hash(Path file, MessageDigest digest) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        try (InputStream content = Files.newInputStream(file)) {
            for (int count = content.read(buffer); count >= 0; count = content.read(buffer)) {
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedIOException("the call was interrupted");
                }
                digest.update(buffer, 0, count);
            }
        }
        return HexFormat.of().formatHex(digest.digest());
    }
}
