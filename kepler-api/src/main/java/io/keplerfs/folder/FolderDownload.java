package io.keplerfs.folder;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.keplerfs.FileInfo;
import io.keplerfs.FileStream;
import io.keplerfs.KeplerException;
import io.keplerfs.folder.FileResult.Action;
import io.keplerfs.folder.LocalEntry.Opaque;
import io.keplerfs.folder.LocalEntry.Regular;
import io.keplerfs.text.FileKinds;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.text.Normalizer;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a folder into a local directory.
 *
 * <p>The caller's thread finds the place of each file, and makes its directories. A place is either an entry that the directory lists
 * under exactly this name, or it must be free. That one rule keeps a download from following a link, and from taking one name for
 * another on a disk that ignores letter case or Unicode forms.
 */
final class FolderDownload {
    /** With less room than this, a failed write means a full disk, in whatever language the system says so. */
    private static final long FULL_BELOW_BYTES = 64 << 10;

    /** {@link FileStream#saveTo} copies the ACL of a file in a temporary directory, which has no lock. */
    private static final Duration LONGEST_LOCAL_COPY = Duration.ofDays(1);

    private final FolderRun run;
    private final FolderOptions options;
    private final Folder source;
    private final Path target;
    private final Instant begunAt = Instant.now();

    /** The names of the new files that are on their way, in the form in which a disk may take two of them for one. */
    private final Set<String> arriving = ConcurrentHashMap.newKeySet();

    /** Null in a dry run whose target does not exist. */
    private @Nullable LocalTree tree;

    /** The directory of the last file. It and all above it are known to be real directories. */
    private String ready = "";

    FolderDownload(FolderRun run, Folder source, Path target) {
        this.run = run;
        this.options = run.options();
        this.source = source;
        this.target = target;
    }

    void fetchAll() throws IOException {
        fetch(false);
    }

    void sync() throws IOException {
        run.guards().confirmIfEmpty(() -> new StoredFiles(source, options.filter()).hasOnlyMarkers());
        fetch(true);
    }

    private void fetch(boolean compares) throws IOException {
        source.requireSource();
        if (Files.exists(target) && !Files.isDirectory(target)) {
            throw new FileSystemException(target.toString(), null, "this is no directory");
        } else if (!options.dryRun() && !Files.isDirectory(target)) {
            Files.createDirectories(target);
        }
        run.count(new StoredFiles(source, options.filter())::count);
        if (Files.isDirectory(target)) {
            if (options.deletes()) {
                deleteExtras();
            }
            if (options.isRehearsal()) {
                return;
            }
            tree = new LocalTree(target, NameFilter.ALL, false, hasNoKey -> {}, this::removeIfAbandoned);
        }
        try {
            StoredFiles files = new StoredFiles(source, options.filter());
            for (FileInfo file = files.next(); file != null; file = files.next()) {
                submit(file, compares);
            }
        } finally {
            if (tree != null) {
                tree.close();
            }
        }
    }

    private void submit(FileInfo file, boolean compares) throws IOException {
        String name = source.nameOf(file);
        FolderRun.Task task;
        try {
            task = name.isEmpty() || name.endsWith("/") ? makeDirectory(name, file) : place(name, file, compares);
        } catch (IOException failure) {
            task = sent -> FileResult.failed(name, failure);
        }
        run.submit(name, file.sizeBytes(), task);
    }

    private FolderRun.Task makeDirectory(String name, FileInfo marker) throws IOException {
        if (marker.sizeBytes() > 0) {
            throw new FileSystemException(name, null, "no local file can have this name: it ends with a slash");
        } else if (!name.isEmpty()) {
            LocalNames.resolve(target, name);
            makeDirectories(name);
        }
        return sent -> FileResult.skipped(name, "the marker of a folder, for which there is a directory");
    }

    private FolderRun.Task place(String name, FileInfo file, boolean compares) throws IOException {
        Path path = LocalNames.resolve(target, name);
        makeDirectories(name.substring(0, name.lastIndexOf('/') + 1));
        if (find(name) instanceof Regular old) {
            return sent -> {
                if (compares && ContentCheck.isSame(old, source, file, options)) {
                    return keep(old, file);
                }
                return options.noClobber() ? FileResult.targetExists(name) : write(name, file, path, sent);
            };
        }
        requireFree(name, path);
        arriving.add(folded(name));
        return sent -> {
            FileResult written = write(name, file, path, sent);
            arriving.remove(folded(name));
            return written;
        };
    }

    private FileResult keep(Regular local, FileInfo stored) throws IOException {
        if (ContentCheck.differsInTime(local, stored) && !options.dryRun() && !options.noClobber()) {
            setTime(local.path(), stored);
        }
        return FileResult.of(local.name(), Action.UNCHANGED, stored.sizeBytes());
    }

    private void makeDirectories(String directory) throws IOException {
        for (int slash = directory.indexOf('/'); slash >= 0; slash = directory.indexOf('/', slash + 1)) {
            String above = directory.substring(0, slash + 1);
            if (!ready.startsWith(above)) {
                if (find(above) == null) {
                    Path path = LocalNames.resolve(target, above);
                    requireFree(directory.substring(0, slash), path);
                    if (!options.dryRun()) {
                        Files.createDirectory(path);
                    }
                }
                ready = above;
            }
        }
    }

    /** Returns a regular file or a directory of exactly this name, or null. */
    private @Nullable LocalEntry find(String name) throws IOException {
        LocalEntry found = tree == null ? null : tree.find(name);
        if (found instanceof Opaque opaque) {
            FileResult obstacle = opaque.result();
            throw obstacle.failure().orElseGet(() -> inTheWay(obstacle.name(), obstacle.reason()));
        }
        return found;
    }

    private void requireFree(String name, Path path) throws IOException {
        // A file that has failed stays in the set, so the set is emptied before it grows large.
        if (arriving.contains(folded(name)) || arriving.size() > 4 * FolderOptions.MAX_PARALLELISM) {
            run.awaitIdle();
            arriving.clear();
        }
        try {
            BasicFileAttributes found = Files.readAttributes(path, BasicFileAttributes.class, NOFOLLOW_LINKS);
            if (!options.deletes() || !(options.dryRun() || (found.isDirectory() && removeIfEmpty(name, path)))) {
                throw inTheWay(name, found.isDirectory() ? "a directory" : "a file");
            }
        } catch (NoSuchFileException free) {
            // That is what the caller needs.
        } catch (FileSystemException failure) {
            if (!options.dryRun() || !options.deletes()) { // the deletes of a dry run have not made way
                throw failure;
            }
        }
    }

    private boolean removeIfEmpty(String name, Path directory) throws IOException {
        return options.filter().test(name + "/") && removeIfEmpty(directory);
    }

    private static boolean removeIfEmpty(Path directory) throws IOException {
        try {
            Files.delete(directory);
            return true;
        } catch (DirectoryNotEmptyException inUse) {
            return false;
        }
    }

    private static FileSystemException inTheWay(String name, String obstacle) {
        return new FileSystemException(
                name,
                null,
                obstacle + " is in the way. It has the name '" + name + "', or one that this disk takes for it");
    }

    private static String folded(String name) {
        return Normalizer.normalize(name, Normalizer.Form.NFKD)
                .toUpperCase(Locale.ROOT)
                .toLowerCase(Locale.ROOT);
    }

    private FileResult write(String name, FileInfo file, Path path, LongConsumer sent) throws IOException {
        if (options.dryRun()) {
            return FileResult.of(name, Action.TRANSFERRED, file.sizeBytes());
        }
        try (FileStream content = source.bucket().open(file.key(), options.getOptions())) {
            FileStream watched = new FileStream(content.info(), watch(content, sent));
            if (!options.noClobber()) {
                watched.saveTo(path);
            } else if (!watched.saveIfAbsent(path)) {
                return FileResult.targetExists(name);
            }
            setTime(path, content.info());
            return FileResult.of(name, Action.TRANSFERRED, content.info().sizeBytes());
        } catch (IOException failure) {
            if (!(failure instanceof KeplerException) && isFull()) {
                run.stop(failure);
            }
            throw failure;
        }
    }

    private static void setTime(Path path, FileInfo file) throws IOException {
        try {
            Files.setLastModifiedTime(path, FileTime.from(ContentCheck.timeOf(file)));
        } catch (FileSystemException keepsNoTimes) {
            // Some network shares refuse it. The file is whole, and the next sync compares its bytes.
        }
    }

    private boolean isFull() {
        try {
            return Files.getFileStore(target).getUsableSpace() < FULL_BELOW_BYTES;
        } catch (IOException unknown) {
            return false;
        }
    }

    private static InputStream watch(InputStream content, LongConsumer sent) {
        return new FilterInputStream(content) {
            private long readBytes;

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                int count = super.read(buffer, offset, length);
                readBytes += Math.max(count, 0);
                sent.accept(readBytes);
                return count;
            }
        };
    }

    /** Removes the temporary file of a download that was killed. One that still runs holds a lock on its file. */
    private void removeIfAbandoned(Path file) {
        try {
            BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class, NOFOLLOW_LINKS);
            Instant changedAt = found.lastModifiedTime().toInstant();
            if (options.dryRun()) {
                return;
            } else if (FileKinds.isFile(file, found) && changedAt.isBefore(begunAt) && isUnlocked(file)) {
                Files.delete(file);
            } else if (found.isDirectory() && changedAt.isBefore(begunAt.minus(LONGEST_LOCAL_COPY))) {
                Files.deleteIfExists(file.resolve("copy"));
                Files.delete(file);
            }
        } catch (IOException | OverlappingFileLockException inUseOrGone) {
            // It harms no file of this call.
        }
    }

    private static boolean isUnlocked(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            return channel.tryLock(0, Long.MAX_VALUE, true) != null;
        }
    }

    /** Links, special files and empty directories stay, because no upload stores them. */
    private void deleteExtras() throws IOException {
        StoredFiles stored = new StoredFiles(source, NameFilter.ALL);
        try (LocalTree local =
                new LocalTree(target, options.filter(), false, this::recordFailure, this::removeIfAbandoned)) {
            for (Regular file = local.nextFile(); file != null; file = local.nextFile()) {
                run.requireRunning();
                if (stored.find(file.name()) == null) {
                    run.record(delete(file, stored));
                }
            }
        }
    }

    private void recordFailure(FileResult omitted) {
        if (omitted.failure().isPresent()) {
            run.record(omitted);
        }
    }

    /** Also removes the directories that it leaves empty, unless the folder has files for them. */
    private FileResult delete(Regular file, StoredFiles stored) {
        String name = file.name();
        try {
            if (!options.dryRun()) {
                run.guards().claimDelete();
                Files.deleteIfExists(file.path());
                Path directory = file.path().getParent();
                int slash = name.lastIndexOf('/');
                while (slash >= 0
                        && directory != null
                        && !stored.hasFileBelow(name.substring(0, slash + 1))
                        && removeIfEmpty(directory)) {
                    directory = directory.getParent();
                    slash = name.lastIndexOf('/', slash - 1);
                }
            }
            return FileResult.of(name, Action.DELETED, file.attributes().size());
        } catch (IOException failure) {
            return FileResult.failed(name, failure);
        }
    }
}
