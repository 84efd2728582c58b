package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.inner.PathChange;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.nio.protocol.Repeats;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Finds, creates and deletes files and directories among the flat keys of a bucket.
 *
 * <p>The directory {@code /a} exists while a key begins with {@code a/}. Its marker, the empty file {@code a/}, keeps it when it
 * has no entries. If the key {@code a} exists too, the path names that file.
 *
 * <p>A marker that a caller has asked for counts as a file. An implicit one takes no quota, causes no webhook event, and does not
 * keep anybody from deleting the bucket. Listings and the change feed show both kinds. A file and a directory that are created at
 * once can get the same name, and the move of an empty directory can fail after it has created its target.
 */
final class FileTree {
    private static final PutOptions MARKER = PutOptions.defaults().withContentType(ReservedKeys.MARKER_TYPE);

    /** A larger directory gets no marker yet, because programs that list its keys may not expect one. */
    private static final int FEW_KEYS = 32;

    /** More than the clocks of a client and of the nodes usually differ. */
    private static final Duration CLOCK_MARGIN = Duration.ofSeconds(1);

    private FileTree() {}

    /** May not tell whether a directory has entries. */
    static Optional<Entry> find(BucketPath path) throws IOException {
        return find(
                path, path.getFileSystem().hints().hadMarker(path) ? startFindMarked(path) : () -> findDirectory(path));
    }

    private static Optional<Entry> find(BucketPath path, Retry.Call<Optional<Entry>> directory) throws IOException {
        Optional<Entry> file = findFile(path);
        return file.isPresent() ? file : directory.run();
    }

    /** As {@link #require}, for a caller that will remove a directory only if it has no entries. */
    static Entry requireToMove(BucketPath path) throws IOException {
        return find(path, () -> findDirectory(path)).orElseThrow(() -> new NoSuchFileException(path.toString()));
    }

    static Entry require(BucketPath path) throws IOException {
        return find(path).orElseThrow(() -> new NoSuchFileException(path.toString()));
    }

    static Optional<Entry> findFile(BucketPath path) throws IOException {
        Optional<FileInfo> found =
                path.isRoot() ? Optional.empty() : path.bucket().find(path.key());
        return (found.isPresent() ? settle(path, found.get()) : found).map(file -> Entry.file(path, file));
    }

    /** Completes the move that has claimed a file, unless a listing would miss its target. Returns what is left at its path. */
    static Optional<FileInfo> settle(BucketPath path, FileInfo file) throws IOException {
        return settle(path, file, path.getFileSystem().listed()::wouldMiss);
    }

    private static Optional<FileInfo> settle(BucketPath path, FileInfo file, Predicate<MoveClaim> isLeft)
            throws IOException {
        if (MoveClaim.on(file).isEmpty()) {
            return Optional.of(file);
        }
        BucketFileSystem files = path.getFileSystem();
        Optional<FileInfo> left = files.change(() -> files.moves().settle(file, isLeft));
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

    /**
     * Sends the reads of {@link #findToChange} for a name that the caller will write, and returns a call that waits for the result.
     *
     * @param listsAtOnce whether to send the listing too, which only a name without a file needs
     */
    static Retry.Call<Optional<Entry>> startFindToWrite(BucketPath path, LookupHints.Write call, boolean listsAtOnce) {
        Retry.Call<Optional<FileInfo>> read = ParallelReads.file(path);
        Retry.Call<Optional<Entry>> directory = listsAtOnce ? startFindDirectory(path) : () -> findDirectory(path);
        return () -> {
            Optional<FileInfo> found = read.run();
            Optional<FileInfo> file = found.isPresent() ? prepareChange(path, found.get()) : found;
            path.getFileSystem().hints().sawName(call, file.isPresent());
            return file.isPresent() ? Optional.of(Entry.file(path, file.get())) : directory.run();
        };
    }

    static Optional<FileInfo> findFileToChange(BucketPath path) throws IOException {
        Optional<FileInfo> found =
                path.isRoot() ? Optional.empty() : path.bucket().find(path.key());
        return found.isPresent() ? prepareChange(path, found.get()) : found;
    }

    /** Completes the moves from and to a file that a lookup has found, and returns what is left at its path. */
    static Optional<FileInfo> prepareChange(BucketPath path, FileInfo found) throws IOException {
        Optional<FileInfo> file = settle(path, found, claim -> false);
        if (file.isPresent()) {
            path.getFileSystem().moves().prepareChange(file.get());
        }
        return file;
    }

    static Optional<Entry> findDirectory(BucketPath path) throws IOException {
        return findDirectory(path, () -> list(path, firstKeysOf(path)));
    }

    private static Retry.Call<Optional<Entry>> startFindDirectory(BucketPath path) {
        Retry.Call<ListPage> page = ParallelReads.page(path, firstKeysOf(path));
        return () -> findDirectory(path, page);
    }

    /** A policy refuses the listing if it hides any key below the directory. Its marker still proves it, and the root needs none. */
    private static Optional<Entry> findDirectory(BucketPath path, Retry.Call<ListPage> firstKeys) throws IOException {
        try {
            return directoryIn(firstKeys.run().files(), path);
        } catch (ForbiddenException denied) {
            // For the root, the read only shows that the caller may use the bucket.
            Optional<FileInfo> marker = path.bucket()
                    .find(path.isRoot() ? ReservedKeys.reservationOf("") : path.prefix())
                    .filter(file -> isMarkerOf(path, file));
            if (marker.isEmpty() && !path.isRoot()) {
                throw denied;
            }
            return Optional.of(new Entry(path, true, marker, true));
        }
    }

    /** Lists only if the marker is gone. */
    private static Retry.Call<Optional<Entry>> startFindMarked(BucketPath path) {
        Retry.Call<Optional<FileInfo>> read = ParallelReads.marker(path);
        return () -> {
            Optional<FileInfo> marker = read.run().filter(file -> isMarkerOf(path, file));
            return marker.isPresent() ? Optional.of(new Entry(path, true, marker, true)) : findDirectory(path);
        };
    }

    /** The marker comes first. A second key shows that the directory has entries. */
    private static ListOptions firstKeysOf(BucketPath directory) {
        return ListOptions.prefix(directory.prefix()).withPageSize(2);
    }

    private static Optional<Entry> directoryIn(List<FileInfo> first, BucketPath path) {
        path.getFileSystem().hints().sawKeys(path, first);
        if (first.isEmpty() && !path.isRoot()) {
            return Optional.empty();
        }
        Optional<FileInfo> marker =
                first.stream().filter(file -> isMarkerOf(path, file)).findFirst();
        return Optional.of(new Entry(path, true, marker, first.size() > (marker.isPresent() ? 1 : 0)));
    }

    /** Finds a directory in the first page of its entries. */
    static Optional<Entry> directoryIn(DirectoryPage first, BucketPath path) {
        List<FileInfo> files = first.keys().files();
        if (files.isEmpty() && first.hasKeys()) {
            return Optional.of(new Entry(path, true, Optional.empty(), true));
        }
        return directoryIn(files, path).map(found -> new Entry(path, true, found.stored(), true));
    }

    /** A key that ends with a slash and has content is somebody's data, and must not be deleted as a marker. */
    private static boolean isMarkerOf(BucketPath directory, FileInfo file) {
        return file.key().equals(directory.prefix()) && file.sizeBytes() == 0;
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
        requireParent(path, ParallelReads.exists(path.directory()));
    }

    /** @param isProven a read of {@link ParallelReads#exists} */
    static void requireParent(BucketPath path, Retry.Call<Boolean> isProven) throws IOException {
        BucketPath parent = path.directory();
        if (!isProven.run() && findDirectory(parent).isEmpty()) {
            throw findFile(parent).isPresent()
                    ? new FileSystemException(path.toString(), null, parent + " is not a directory")
                    : new NoSuchFileException(path.toString(), null, "its directory does not exist. Create it first");
        }
    }

    /** Checks that no writer has opened the name of a new entry with {@code CREATE_NEW}. */
    static void requireUnreserved(BucketPath path) throws IOException {
        path.getFileSystem().reservations().requireFree(path.key(), path.toString());
    }

    static void createDirectory(BucketPath path, Notes attributes) throws IOException {
        Optional<Entry> old = find(
                path, path.getFileSystem().hints().hadMarker(path) ? startFindMarked(path) : startFindDirectory(path));
        if (old.isPresent()) {
            if (old.get().isDirectory() && old.get().stored().isEmpty() && !path.isRoot()) {
                // The caller relies on this directory, so it must outlive files that expire.
                tryPutMarker(path);
            }
            throw new FileAlreadyExistsException(path.toString());
        }
        requireParent(path);
        requireUnreserved(path);
        putMarker(path, attributes);
    }

    static void putMarker(BucketPath directory, Notes attributes) throws IOException {
        FileInfo marker = putEmpty(directory, directory.prefix(), MARKER.withNotes(attributes));
        directory.getFileSystem().hints().sawKeys(directory, List.of(marker));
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

    /**
     * Deletes what a path names. The writers that this file system has open for it store nothing any more. A running copy loses only its
     * reservation, because it must not return normally without a file.
     */
    static void delete(BucketPath path, boolean mayBeMissing) throws IOException {
        List<OpenFile> ended = path.getFileSystem().writersOf(path).stream()
                .filter(writer -> !writer.request().isCopy())
                .toList();
        OpenFile.whilePaused(
                ended,
                () -> deleteWith(
                        ended.stream().filter(writer -> writer.isWriterOf(path)).toList(), path, mayBeMissing));
    }

    private static void deleteWith(List<OpenFile> writers, BucketPath path, boolean mayBeMissing) throws IOException {
        // A node does not tell which file it has deleted, and only the writers of that one end.
        Optional<Entry> deleted = writers.isEmpty() ? Optional.empty() : deleteIf(path, any -> true);
        boolean existed = writers.isEmpty() ? deleteEntry(path, mayBeMissing) : deleted.isPresent();
        path.getFileSystem().hints().sawDelete(mayBeMissing, existed);
        List<OpenFile> ended = writers.stream()
                .filter(writer -> writer.endsWith(deleted.flatMap(Entry::stored)))
                .toList();
        if (!existed && !path.getFileSystem().reservations().cancel(path.key()) && ended.isEmpty()) {
            throw new NoSuchFileException(path.toString());
        }
        ended.forEach(OpenFile::unlink);
        if (existed && !InnerBucket.keepsFileIdsIn(path.bucket())) {
            // Nothing tells whether these have appended to the deleted file, or to an earlier one.
            writers.stream()
                    .filter(writer ->
                            writer.isLinkedWriter() && writer.request().appends())
                    .forEach(
                            writer -> writer.discard(new NoSuchFileException(path.toString(), null, "it was deleted")));
        }
    }

    /** Returns false if the path names nothing. */
    private static boolean deleteEntry(BucketPath path, boolean mayBeMissing) throws IOException {
        BucketFileSystem files = path.getFileSystem();
        if (files.hints().expectsMissingFile(mayBeMissing)
                && files.declinesSlowly()
                && findFile(path).isEmpty()) {
            Optional<Entry> directory = findDirectory(path);
            return directory.isPresent()
                    && (tryDelete(directory.get())
                            || deleteIf(path, any -> true).isPresent());
        }
        return files.offerToNode(path, new PathChange.Delete()).isPresent()
                || deleteIf(path, any -> true).isPresent();
    }

    /** Deletes one version of a file or of a marker, beginning with what a lookup has found. Returns false if it is no longer there. */
    static boolean deleteVersion(Entry found, VersionId version) throws IOException {
        if (found.hasVersion(version) && tryDelete(found)) {
            return true;
        }
        return deleteVersion(found.path(), version);
    }

    static boolean deleteVersion(BucketPath path, VersionId version) throws IOException {
        return deleteIf(path, current -> current.hasVersion(version)).isPresent();
    }

    /**
     * Returns the entry that it has deleted. Empty if the path names no such entry.
     *
     * <p>The marker of its directory is read in parallel with the entry. That answer counts only for an entry that is older than both
     * reads. A newer one may have brought its directory back without a marker.
     */
    private static Optional<Entry> deleteIf(BucketPath path, Predicate<Entry> isMeant) throws IOException {
        Repeats repeats = path.getFileSystem().repeats();
        return repeats.untilWon(path, () -> {
            Instant before = repeats.environment().now().minus(CLOCK_MARGIN);
            Retry.Call<Boolean> wasMarked = ParallelReads.isMarked(path.directory());
            Optional<Entry> entry = findToChange(path).filter(isMeant);
            if (entry.isEmpty()) {
                return Optional.of(entry);
            }
            // A version that is undeleted comes back with its old time.
            boolean isOlder = entry.get()
                    .stored()
                    .filter(file -> !file.versioned() && file.modifiedAt().isBefore(before))
                    .isPresent();
            return (isOlder ? tryDelete(entry.get(), wasMarked) : tryDelete(entry.get()))
                    ? Optional.of(entry)
                    : Optional.empty();
        });
    }

    /** Deletes a file or an empty directory. Returns false if somebody has replaced, deleted or claimed it since the lookup. */
    static boolean tryDelete(Entry entry) throws IOException {
        return tryDelete(entry, ParallelReads.isMarked(entry.path().directory()));
    }

    private static boolean tryDelete(Entry entry, Retry.Call<Boolean> hasMarker) throws IOException {
        requireRemovable(entry);
        BucketFileSystem files = entry.path().getFileSystem();
        FileInfo version = entry.stored().orElseThrow();
        return takeOut(
                        entry.path(),
                        hasMarker,
                        () -> files.change(() -> files.moves().deleteUnclaimed(version))
                                ? Optional.of(version)
                                : Optional.empty())
                .isPresent();
    }

    /**
     * Runs a step that removes an entry from its directory, and has a result if it has. The directory gets its marker first, so that it
     * exists at every moment, also if others remove its remaining entries at the same time, and after a crash.
     *
     * @param hasMarker a read of {@link ParallelReads#isMarked}, which has happened while the entry existed
     */
    static <T> Optional<T> takeOut(BucketPath entry, Retry.Call<Boolean> hasMarker, Repeats.Race<T> step)
            throws IOException {
        boolean isMarked = isCertain(hasMarker) || mark(entry.directory(), FEW_KEYS);
        Optional<T> result = step.run();
        if (result.isPresent() && !isMarked) {
            keep(entry.directory());
        }
        return result;
    }

    static void requireRemovable(Entry entry) throws IOException {
        if (entry.path().isRoot()) {
            throw new FileSystemException(entry.path().toString(), null, "the root directory cannot be removed");
        } else if (entry.mayHaveChildren()) {
            throw new DirectoryNotEmptyException(entry.path().toString());
        }
    }

    /** Gives a directory a marker if it has lost its last key. Code that deletes a tree expects to find it empty. */
    private static void keep(BucketPath directory) {
        if (!isCertain(ParallelReads.exists(directory))) {
            mark(directory, 0);
        }
    }

    /** A delete must not fail for a read of its directory. */
    private static boolean isCertain(Retry.Call<Boolean> read) {
        try {
            return read.run();
        } catch (IOException unknown) {
            return false;
        }
    }

    /** Gives a directory a marker, unless it has more than so many keys. Returns whether it needs none any more. */
    private static boolean mark(BucketPath directory, int mostKeys) {
        try {
            ListOptions options = ListOptions.prefix(directory.prefix()).withPageSize(mostKeys + 1);
            List<FileInfo> first = list(directory, options).files();
            directory.getFileSystem().hints().sawKeys(directory, first);
            if (!first.isEmpty() && first.get(0).key().equals(directory.prefix())) {
                return true;
            }
            // A directory without keys before the step was deleted by somebody else, and must not come back.
            boolean isDue = first.size() <= mostKeys && (mostKeys == 0 || !first.isEmpty());
            return isDue && (findFile(directory).isPresent() || tryPutMarker(directory));
        } catch (IOException ignored) {
            // The delete must not fail for this. Only an empty directory is lost, as after Bucket.delete.
            return false;
        }
    }

    /** Returns false if the caller may not write, the bucket is full, or the cluster does not answer. */
    private static boolean tryPutMarker(BucketPath directory) {
        try {
            putMarker(directory, FileNotes.with(Notes.NONE, ReservedKeys.IMPLICIT_MARKER_NOTES));
            return true;
        } catch (IOException failure) {
            return failure instanceof FileAlreadyExistsException;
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
