package io.keplerfs.nio;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.FileStream;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.CopyOption;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Copies or moves one file or one empty directory, also between buckets and clusters. A file replaces a file in one put, so a failure
 * leaves the old target. A move deletes only the version that it has copied.
 */
record FileCopy(Entry source, BucketPath target, boolean replace) {
    static void copy(BucketPath from, BucketPath to, List<CopyOption> options) throws IOException {
        FileCopy copy = of(from, to, options, Set.of(REPLACE_EXISTING, NOFOLLOW_LINKS, COPY_ATTRIBUTES));
        Optional<Entry> old = FileTree.find(to);
        if (old.filter(copy.source::isSameAs).isEmpty()) {
            copy.over(old);
        }
    }

    static void move(BucketPath from, BucketPath to, List<CopyOption> options) throws IOException {
        if (options.contains(ATOMIC_MOVE)) {
            throw new AtomicMoveNotSupportedException(
                    from.toString(),
                    to.toString(),
                    "a move is a copy and a delete. Without this option, it still replaces the target in one step");
        }
        FileCopy copy = of(from, to, options, Set.of(REPLACE_EXISTING, NOFOLLOW_LINKS));
        Optional<Entry> old = FileTree.find(to);
        if (old.filter(copy.source::isSameAs).isEmpty()) {
            copy.requireMovable();
            copy.deleteSource(copy.over(old));
        }
    }

    private static FileCopy of(BucketPath from, BucketPath to, List<CopyOption> options, Set<CopyOption> allowed)
            throws IOException {
        if (!allowed.containsAll(options)) {
            throw new UnsupportedOperationException("this call takes the options " + allowed + ", not " + options);
        }
        return new FileCopy(FileTree.require(from), to, options.contains(REPLACE_EXISTING));
    }

    private void requireMovable() throws IOException {
        BucketPath from = source.path();
        if (source.isDirectory()
                && from.getFileSystem().equals(target.getFileSystem())
                && target.key().startsWith(from.prefix())) {
            throw new FileSystemException(from.toString(), target.toString(), "a directory cannot move into itself");
        }
        FileTree.requireRemovable(source);
    }

    /** Writes the target, and returns the source as it was copied. */
    private Entry over(Optional<Entry> old) throws IOException {
        if (old.isEmpty()) {
            FileTree.requireParent(target);
        } else if (!replace) {
            throw new FileAlreadyExistsException(target.toString());
        } else if (source.isDirectory() || old.get().isDirectory()) {
            FileTree.delete(old.get());
        }
        if (source.isDirectory()) {
            FileTree.putMarker(target);
            return source;
        }
        try {
            return Entry.file(source.path(), copyFile(replace ? PutOptions.defaults() : PutOptions.ifAbsent()));
        } catch (KeplerException failure) {
            throw FileTree.translate(failure, target, !replace);
        }
    }

    private FileInfo copyFile(PutOptions options) throws IOException {
        FileInfo version = source.stored().orElseThrow();
        try {
            target.bucket().join(target.key(), List.of(Piece.of(version)), options);
            return version;
        } catch (NotFoundException | ForbiddenException outOfReach) {
            // The source is in another cluster, needs another access key, or has changed since the lookup.
            return copyBytes(options);
        }
    }

    private FileInfo copyBytes(PutOptions options) throws IOException {
        try (FileStream content = openSource()) {
            FileInfo version = content.info();
            PutOptions alike = options.withContentType(version.contentType()).withMetadata(version.metadata());
            target.bucket().put(target.key(), content, alike);
            return version;
        }
    }

    private FileStream openSource() throws IOException {
        try {
            return source.path().bucket().open(source.path().key());
        } catch (NotFoundException gone) {
            throw FileTree.translate(gone, source.path(), false);
        }
    }

    /** The cause of a failure may say that nothing has changed, which is not true of the move. */
    private void deleteSource(Entry copied) throws IOException {
        try {
            FileTree.delete(
                    copied, DeleteOptions.ifMatch(copied.stored().orElseThrow().etag()));
        } catch (KeplerException failure) {
            String why = failure instanceof PreconditionFailedException
                    ? "somebody has replaced or deleted the source meanwhile"
                    : "the source may still exist: " + failure.getMessage();
            IOException halfDone = new FileSystemException(
                    source.path().toString(), target.toString(), "the target is written, but " + why);
            halfDone.initCause(failure);
            throw halfDone;
        }
    }
}
