package io.keplerfs.folder;

import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.folder.FileResult.Action;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies or moves a folder within a cluster. If one folder lies inside the other, the inner one is no part of the outer one. So the
 * call never reads what it has written, and never overwrites what it has yet to read.
 */
final class FolderCopy {
    private final FolderRun run;
    private final FolderOptions options;
    private final Folder source;
    private final Folder target;

    /** Writes one file. */
    interface Write {
        FileResult run() throws IOException;
    }

    private enum Mode {
        COPY,
        MOVE,
        SYNC
    }

    FolderCopy(FolderRun run, Folder source, Folder target) {
        if (source.toString().equals(target.toString())) {
            throw new IllegalArgumentException("source and target are the same folder, " + source);
        }
        this.run = run;
        this.options = run.options();
        this.source = source;
        this.target = target;
    }

    /** Skips a file that the options of the puts do not let replace another. */
    static FileResult unlessPresent(FolderRun run, Folder target, String name, Write write) throws IOException {
        boolean keeps = run.options().putOptions().onlyIfAbsent();
        try {
            if (!keeps || !run.options().dryRun() || !target.bucket().exists(target.keyOf(name))) {
                return write.run();
            }
        } catch (PreconditionFailedException refused) {
            if (!keeps || !target.bucket().exists(target.keyOf(name))) {
                throw refused;
            }
        }
        return FileResult.targetExists(name);
    }

    void copyAll() throws IOException {
        submitAll(Mode.COPY);
    }

    void moveAll() throws IOException {
        run.guards().confirmOverwrites(this::countOverwrites);
        submitAll(Mode.MOVE);
    }

    /** Returns -1 if the key may write the target, but not list it. */
    private long countOverwrites() throws IOException {
        source.requireSource();
        StoredFiles files = new StoredFiles(source, options.filter());
        StoredFiles present = new StoredFiles(target, NameFilter.ALL);
        long count = 0;
        for (FileInfo file = nextOf(files); file != null; file = nextOf(files)) {
            try {
                FileInfo old = present.find(source.nameOf(file));
                count += old == null || StoredFiles.isMarker(old) || isInInner(target, source, old.key()) ? 0 : 1;
            } catch (UncheckedIOException failure) {
                if (failure.getCause() instanceof ForbiddenException) {
                    return -1;
                }
                throw failure;
            }
        }
        return count;
    }

    private boolean hasNoFile() {
        StoredFiles files = new StoredFiles(source, options.filter());
        FileInfo file = nextOf(files);
        while (file != null && StoredFiles.isMarker(file)) {
            file = nextOf(files);
        }
        return file == null;
    }

    void sync() throws IOException {
        run.guards().confirmIfEmpty(this::hasNoFile);
        submitAll(Mode.SYNC);
        if (run.awaitRightToDelete()) {
            deleteExtras();
        }
    }

    private void submitAll(Mode mode) throws IOException {
        source.requireSource();
        target.requireBucket();
        run.count(this::count);
        StoredFiles files = new StoredFiles(source, options.filter());
        StoredFiles copies = new StoredFiles(target, NameFilter.ALL);
        for (FileInfo next = nextOf(files); next != null; next = nextOf(files)) {
            FileInfo file = next;
            String name = source.nameOf(file);
            FileInfo old = mode == Mode.SYNC ? copies.find(name) : null;
            run.submit(name, file.sizeBytes(), sent -> mode == Mode.MOVE ? move(name, file) : copy(name, file, old));
        }
    }

    private void count(LongConsumer sizes) {
        StoredFiles files = new StoredFiles(source, options.filter());
        for (FileInfo file = nextOf(files); file != null; file = nextOf(files)) {
            sizes.accept(file.sizeBytes());
        }
    }

    private @Nullable FileInfo nextOf(StoredFiles files) {
        FileInfo file = files.next();
        while (file != null && isInInner(source, target, file.key())) {
            file = files.next();
        }
        return file;
    }

    /** Whether a key of the outer folder belongs to the inner one. False if they do not lie in each other like this. */
    private static boolean isInInner(Folder outer, Folder inner, String key) {
        return inner.toString().startsWith(outer.toString()) && key.startsWith(inner.prefix());
    }

    private FileResult copy(String name, FileInfo file, @Nullable FileInfo old) throws IOException {
        String key = target.keyOf(name);
        if (key.isEmpty() && file.sizeBytes() == 0) {
            return FileResult.of(name, Action.UNCHANGED, 0); // the top of a bucket needs no marker
        } else if (isInInner(target, source, key)) {
            throw new InvalidRequestException(
                    "its copy " + key + " would be in the source. Go through a folder outside of " + source);
        } else if (options.isRehearsal() || (old != null && isSame(file, old))) {
            return FileResult.of(name, Action.UNCHANGED, file.sizeBytes());
        }
        return unlessPresent(run, target, name, () -> {
            if (!options.dryRun()) {
                target.bucket().join(key, List.of(Piece.of(file)), options.putOptions());
            }
            return FileResult.of(name, Action.TRANSFERRED, file.sizeBytes());
        });
    }

    private boolean isSame(FileInfo original, FileInfo copy) throws IOException {
        return DescriptionCheck.fitsCopy(original, copy, options.putOptions())
                && ContentCheck.isSame(source, original, target, copy, options);
    }

    private FileResult move(String name, FileInfo file) throws IOException {
        FileResult copied = copy(name, file, null);
        if (copied.action() != Action.SKIPPED && !options.dryRun()) {
            try {
                source.bucket().delete(file.key(), options.deleteOptions().withIfMatch(file.etag()));
            } catch (PreconditionFailedException changed) {
                throw new IOException(
                        "the target is written, but somebody has replaced or deleted the source meanwhile", changed);
            } catch (UnavailableException | ForbiddenException refused) {
                throw new IndeterminateException(
                        "the target is written, but the source stays. Its delete failed: " + refused.getMessage(),
                        VersionId.NONE,
                        refused);
            }
        }
        return copied;
    }

    private void deleteExtras() throws IOException {
        source.requireSource();
        StoredFiles originals = new StoredFiles(source, NameFilter.ALL);
        StoredFiles copies = new StoredFiles(target, options.filter());
        FolderRemoval removal = new FolderRemoval(run, target);
        for (FileInfo copy = copies.next(); copy != null; copy = copies.next()) {
            String name = target.nameOf(copy);
            if (!name.isEmpty() && !isInInner(target, source, copy.key()) && originals.find(name) == null) {
                removal.deleteExtra(copy);
            }
        }
    }
}
