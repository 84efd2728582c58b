package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import io.keplerfs.Piece;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.values.VersionId;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A file or a directory, as a lookup found it.
 *
 * <p>Access and creation time equal the modification time until they are set.
 *
 * @param stored the version of the file, or the marker of the directory if it has one
 * @param mayHaveChildren false if a listing has shown that no other key than the marker lies below the directory
 */
record Entry(BucketPath path, boolean isDirectory, Optional<FileInfo> stored, boolean mayHaveChildren)
        implements PosixFileAttributes {
    /** The owner and the group of an entry that was given none. */
    private static final String NOBODY = "kepler";

    private static final Pattern PERMISSIONS = Pattern.compile("([r-][w-][x-]){3}");

    static Entry file(BucketPath path, FileInfo version) {
        return new Entry(path, false, Optional.of(version), false);
    }

    boolean hasVersion(VersionId version) {
        return stored.filter(file -> file.version().equals(version)).isPresent();
    }

    /** Two file systems may show the same bucket. Only the id of a version tells, because names repeat in other clusters. */
    boolean isSameAs(Entry other) {
        return path.key().equals(other.path.key())
                && (path.getFileSystem().equals(other.path.getFileSystem())
                        || (stored.isPresent() && stored.map(Piece::of).equals(other.stored.map(Piece::of))));
    }

    @Override
    public String toString() {
        return "FileAttributes[" + path + (isDirectory ? ", directory]" : ", " + size() + " bytes]");
    }

    @Override
    public FileTime lastModifiedTime() {
        return FileTime.from(stored.map(FileNotes::modifiedAt).orElseGet(() -> DefaultAttributes.modifiedAt(path)));
    }

    @Override
    public FileTime lastAccessTime() {
        return time(FileNotes.ACCESSED_AT);
    }

    @Override
    public FileTime creationTime() {
        return time(FileNotes.CREATED_AT);
    }

    private FileTime time(String note) {
        return stored.flatMap(file -> FileNotes.time(file.notes(), note))
                .map(FileTime::from)
                .orElseGet(this::lastModifiedTime);
    }

    @Override
    public UserPrincipal owner() {
        return new Principals.User(note(FileNotes.OWNER).orElse(NOBODY));
    }

    @Override
    public GroupPrincipal group() {
        return new Principals.Group(note(FileNotes.GROUP).orElse(NOBODY));
    }

    @Override
    public Set<PosixFilePermission> permissions() {
        return note(FileNotes.PERMISSIONS)
                .filter(PERMISSIONS.asMatchPredicate())
                .map(PosixFilePermissions::fromString)
                .orElseGet(() -> DefaultAttributes.permissions(isDirectory));
    }

    private Optional<String> note(String name) {
        return stored.map(file -> file.notes().pairs().get(name));
    }

    @Override
    public boolean isRegularFile() {
        return !isDirectory;
    }

    @Override
    public boolean isSymbolicLink() {
        return false;
    }

    @Override
    public boolean isOther() {
        return false;
    }

    @Override
    public long size() {
        return stored.map(FileInfo::sizeBytes).orElse(0L);
    }

    @Override
    public @Nullable Object fileKey() {
        return stored.map(FileInfo::etag).orElse(null);
    }
}
