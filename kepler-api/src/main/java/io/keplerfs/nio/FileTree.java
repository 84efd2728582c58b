package io.keplerfs.nio;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.nio.protocol.MoveClaim;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;

/**
 * Finds, creates and deletes files and directories among the flat keys of a bucket.
 *
 * <p>The directory {@code /a} exists while a key begins with {@code a/}. Its marker, the empty file {@code a/}, keeps it when it
 * has no entries. If the key {@code a} exists too, the path names that file.
 */
final class FileTree {
    private static final PutOptions MARKER = PutOptions.defaults().withContentType("application/x-directory");

    private FileTree() {}

    static Optional<Entry> find(BucketPath path) throws IOException {
        Optional<Entry> file = findFile(path);
        return file.isPresent() ? file : findDirectory(path);
    }

    static Entry require(BucketPath path) throws IOException {
        return find(path).orElseThrow(() -> new NoSuchFileException(path.toString()));
    }

    static Optional<Entry> findFile(BucketPath path) throws IOException {
        Optional<FileInfo> found =
                path.isRoot() ? Optional.empty() : path.bucket().find(path.key());
        return (found.isPresent() ? settle(path, found.get()) : found).map(file -> Entry.file(path, file));
    }

    /** Completes the move that has claimed a file, and returns what is left at its path. */
    static Optional<FileInfo> settle(BucketPath path, FileInfo file) throws IOException {
        if (MoveClaim.on(file).isEmpty()) {
            return Optional.of(file);
        }
        Optional<FileInfo> left =
                path.getFileSystem().change(() -> path.getFileSystem().moves().settle(file));
        if (left.isEmpty()) {
            keep(path.directory());
        }
        return left;
    }

    /** As {@link #find}, for a caller that will change, replace or delete what it finds. */
    static Optional<Entry> findToChange(BucketPath path) throws IOException {
        Optional<Entry> file = findFileToChange(path).map(version -> Entry.file(path, version));
        return file.isPresent() ? file : findDirectory(path);
    }

    static Entry requireToChange(BucketPath path) throws IOException {
        return findToChange(path).orElseThrow(() -> new NoSuchFileException(path.toString()));
    }

    static Optional<FileInfo> findFileToChange(BucketPath path) throws IOException {
        Optional<FileInfo> file = findFile(path).flatMap(Entry::stored);
        if (file.isPresent()) {
            path.getFileSystem().moves().prepareChange(file.get());
        }
        return file;
    }

    static Optional<Entry> findDirectory(BucketPath path) throws IOException {
        String prefix = path.prefix();
        // The marker comes first. A second key shows that the directory has entries.
        List<FileInfo> first =
                list(path, ListOptions.prefix(prefix).withPageSize(2)).files();
        if (first.isEmpty() && !path.isRoot()) {
            return Optional.empty();
        }
        // A key that ends with a slash and has content is somebody's data, and must not be deleted as a marker.
        Optional<FileInfo> marker = first.stream()
                .filter(file -> file.key().equals(prefix) && file.sizeBytes() == 0)
                .findFirst();
        return Optional.of(new Entry(path, true, marker, first.size() > (marker.isPresent() ? 1 : 0)));
    }

    static ListPage list(BucketPath directory, ListOptions options) throws IOException {
        try {
            return directory.bucket().listPage(options);
        } catch (NotFoundException noBucket) {
            throw translate(noBucket, directory, false);
        }
    }

    /** Checks that the directory for a new entry exists. */
    static void requireParent(BucketPath path) throws IOException {
        BucketPath parent = path.directory();
        if (!parent.isRoot() && findDirectory(parent).isEmpty()) {
            throw findFile(parent).isPresent()
                    ? new FileSystemException(path.toString(), null, parent + " is not a directory")
                    : new NoSuchFileException(path.toString(), null, "its directory does not exist. Create it first");
        }
    }

    static void createDirectory(BucketPath path, Notes attributes) throws IOException {
        if (find(path).isPresent()) {
            throw new FileAlreadyExistsException(path.toString());
        }
        requireParent(path);
        putMarker(path, attributes);
    }

    static void putMarker(BucketPath directory, Notes attributes) throws IOException {
        putEmpty(directory, directory.prefix(), MARKER.withNotes(attributes));
    }

    /** Creates the empty file or the marker of a path. */
    static FileInfo putEmpty(BucketPath path, String key, PutOptions description) throws IOException {
        BucketFileSystem files = path.getFileSystem();
        try {
            return files.change(() -> files.repeats()
                    .untilKnown(
                            description.withIfAbsent(), options -> path.bucket().put(key, new byte[0], options)));
        } catch (KeplerException failure) {
            throw translate(failure, path, true);
        }
    }

    /** Deletes what a path names. The writers that this file system has open for it store nothing any more. */
    static void delete(BucketPath path) throws IOException {
        List<OpenFile> writers = path.getFileSystem().writersOf(path);
        Optional<Entry> entry = findToChange(path);
        if (entry.isPresent()) {
            delete(entry.get());
        } else if (writers.isEmpty()) {
            throw new NoSuchFileException(path.toString());
        }
        writers.forEach(OpenFile::unlink);
    }

    static void deleteFileIfExists(BucketPath path) throws IOException {
        try {
            Optional<FileInfo> file = findFileToChange(path);
            if (file.isPresent()) {
                delete(Entry.file(path, file.get()));
            }
        } catch (NoSuchFileException gone) {
            // Somebody else was faster.
        }
    }

    /** Deletes a file, whichever version it has by now, or an empty directory. */
    static void delete(Entry entry) throws IOException {
        delete(entry, DeleteOptions.defaults());
    }

    static void delete(Entry entry, DeleteOptions options) throws IOException {
        requireRemovable(entry);
        BucketPath path = entry.path();
        if (!path.getFileSystem()
                .change(() -> path.bucket().delete(entry.stored().orElseThrow().key(), options))) {
            throw new NoSuchFileException(path.toString());
        }
        keep(path.directory());
    }

    static void requireRemovable(Entry entry) throws IOException {
        if (entry.path().isRoot()) {
            throw new FileSystemException(entry.path().toString(), null, "the root directory cannot be removed");
        } else if (entry.hasChildren()) {
            throw new DirectoryNotEmptyException(entry.path().toString());
        }
    }

    /** Gives a directory a marker if it has lost its last key. Code that deletes a tree expects to find it empty. */
    static void keep(BucketPath directory) {
        try {
            if (!directory.isRoot() && find(directory).isEmpty()) {
                putMarker(directory, Notes.NONE);
            }
        } catch (IOException ignored) {
            // The delete has happened, so it must not fail. Only an empty directory is lost, as after Bucket.delete.
        }
    }

    /**
     * Returns the exception of the JDK for a failure, or the failure itself if the JDK has none.
     *
     * @param ifAbsent whether the call had the condition that the path does not exist
     */
    static IOException translate(KeplerException failure, BucketPath path, boolean ifAbsent) {
        IOException translated;
        if (failure instanceof NotFoundException) {
            translated = new NoSuchFileException(path.toString(), null, failure.getMessage());
        } else if (failure instanceof PreconditionFailedException) {
            translated = ifAbsent
                    ? new FileAlreadyExistsException(path.toString())
                    : new FileSystemException(path.toString(), null, failure.getMessage());
        } else {
            return failure;
        }
        translated.initCause(failure);
        return translated;
    }
}
