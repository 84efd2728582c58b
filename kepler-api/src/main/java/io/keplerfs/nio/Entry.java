package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import io.keplerfs.Piece;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A file or a directory, as a lookup found it.
 *
 * @param stored the version of the file, or the marker of the directory if it has one
 * @param hasChildren whether other keys than the marker lie below the directory
 */
record Entry(BucketPath path, boolean isDirectory, Optional<FileInfo> stored, boolean hasChildren)
        implements BasicFileAttributes {
    static Entry file(BucketPath path, FileInfo version) {
        return new Entry(path, false, Optional.of(version), false);
    }

    /** Two file systems may show the same bucket. Only the id of a version tells, because names repeat in other clusters. */
    boolean isSameAs(Entry other) {
        return path.key().equals(other.path.key())
                && (path.getFileSystem().equals(other.path.getFileSystem())
                        || (stored.isPresent() && stored.map(Piece::of).equals(other.stored.map(Piece::of))));
    }

    @Override
    public FileTime lastModifiedTime() {
        return FileTime.from(stored.map(FileInfo::modifiedAt).orElse(Instant.EPOCH));
    }

    @Override
    public FileTime lastAccessTime() {
        return lastModifiedTime();
    }

    @Override
    public FileTime creationTime() {
        return lastModifiedTime();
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
