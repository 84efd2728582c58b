package io.keplerfs.folder;

import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.folder.FileResult.Action;
import io.keplerfs.folder.LocalEntry.Opaque;
import io.keplerfs.folder.LocalEntry.Regular;
import io.keplerfs.work.SourceFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Sends a local directory to a folder. */
final class FolderUpload {
    /** A file up to this size is read once, into memory. A larger one is read for its hash, and again for its put. */
    static final int IN_MEMORY_BYTES = 256 << 10;

    /** Only a larger file can have left an upload in parts that is worth a search. */
    private static final long RESUMED_ABOVE_BYTES = 64 << 20;

    private final FolderRun run;
    private final FolderOptions options;
    private final Path source;
    private final Folder target;

    FolderUpload(FolderRun run, Path source, Folder target) {
        this.run = run;
        this.options = run.options();
        this.source = source;
        this.target = target;
    }

    void sendAll() throws IOException {
        send(null);
    }

    void sync() throws IOException {
        run.guards().confirmIfEmpty(this::hasNoFile);
        send(new StoredFiles(target, NameFilter.ALL));
        if (run.awaitRightToDelete()) {
            try (LocalTree tree = tree(toldBefore -> {}, toldBefore -> {})) {
                deleteExtras(tree);
            }
        }
    }

    private boolean hasNoFile() throws IOException {
        requireDirectory();
        try (LocalTree tree = tree(toldLater -> {}, toldLater -> {})) {
            return tree.nextFile() == null;
        }
    }

    private void requireDirectory() throws IOException {
        if (!Files.readAttributes(source, BasicFileAttributes.class).isDirectory()) {
            throw new FileSystemException(source.toString(), null, "this is no directory");
        }
    }

    /** @param stored null to send the files without a comparison */
    private void send(@Nullable StoredFiles stored) throws IOException {
        requireDirectory();
        if (options.putOptions().durability() != Durability.FAST) { // fast puts work where a listing does not
            target.requireBucket();
        }
        run.count(this::count);
        try (LocalTree tree = tree(run::record, this::skipTemporary)) {
            for (Regular next = tree.nextFile(); next != null; next = tree.nextFile()) {
                Regular file = next;
                FileInfo old = stored == null ? null : stored.find(file.name());
                run.submit(file.name(), file.attributes().size(), sent -> update(file, old, sent));
            }
        }
    }

    private void count(LongConsumer sizes) throws IOException {
        try (LocalTree tree = tree(toldLater -> {}, toldLater -> {})) {
            for (Regular file = tree.nextFile(); file != null; file = tree.nextFile()) {
                sizes.accept(file.attributes().size());
            }
        }
    }

    private LocalTree tree(Consumer<FileResult> omitted, Consumer<Path> temporary) throws IOException {
        return new LocalTree(source, options.filter(), options.followsLinks(), omitted, temporary);
    }

    private void skipTemporary(Path file) {
        String name =
                source.relativize(file).toString().replace(file.getFileSystem().getSeparator(), "/");
        if (options.filter().test(name)) {
            run.record(FileResult.skipped(name, "the temporary file of a download"));
        }
    }

    private FileResult update(Regular file, @Nullable FileInfo old, LongConsumer sent) throws IOException {
        long sizeBytes = file.attributes().size();
        if (options.isRehearsal() || (old != null && bringUpToDate(file, old))) {
            return FileResult.of(file.name(), Action.UNCHANGED, sizeBytes);
        } else if (old != null && options.putOptions().onlyIfAbsent()) {
            return FileResult.targetExists(file.name());
        }
        String key = target.keyOf(file.name());
        return FolderCopy.unlessPresent(run, target, file.name(), () -> {
            long storedBytes =
                    options.dryRun() ? sizeBytes : put(key, file, sent).sizeBytes();
            return FileResult.of(file.name(), Action.TRANSFERRED, storedBytes);
        });
    }

    /** False if that takes a put. Another time alone needs no new version. */
    private boolean bringUpToDate(Regular file, FileInfo old) throws IOException {
        PutOptions put = options.putOptions();
        if (!DescriptionCheck.fitsUpload(old, put) || !ContentCheck.isSame(file, target, old, options)) {
            return false;
        }
        try {
            if (ContentCheck.differsInTime(file, old) && !options.dryRun() && !put.onlyIfAbsent()) {
                target.bucket()
                        .annotate(old.key(), Optional.of(old.version()), notes -> ContentCheck.withTimeOf(file, notes));
            }
            return true;
        } catch (NotFoundException replaced) {
            return false;
        } catch (ForbiddenException mayOnlyPut) {
            return true; // a put would drop what an S3 client has added, such as an ACL, for the sake of a time
        }
    }

    private FileInfo put(String key, Regular found, LongConsumer sent) throws IOException {
        Regular file = new Regular(found.name(), found.path(), attributesOf(found));
        if (file.attributes().size() <= IN_MEMORY_BYTES) {
            byte[] content = readSmall(file);
            if (content.length <= IN_MEMORY_BYTES) {
                return target.bucket().put(key, content, described(file, ContentCheck.sha256(content)));
            }
        }
        PutOptions put = described(file, ContentCheck.sha256(file.path())).withProgress((done, total) -> {
            requireUnchanged(file);
            sent.accept(done);
        });
        return wasBegun(key, file)
                ? target.bucket().partUploads().resume(key, file.path(), put)
                : target.bucket().put(key, file.path(), put);
    }

    /** Reads one byte too many if the file has grown beyond the limit. */
    private static byte[] readSmall(Regular file) throws IOException {
        try (InputStream content = new SourceFile(file.path(), file.attributes()).open()) {
            return content.readNBytes(IN_MEMORY_BYTES + 1);
        }
    }

    private PutOptions described(Regular file, String sha256) {
        PutOptions put = options.putOptions();
        return put.withContentTypeOf(file.name()).withNotes(ContentCheck.describe(put.notes(), file, sha256));
    }

    private static BasicFileAttributes attributesOf(Regular file) throws IOException {
        return Files.readAttributes(file.path(), BasicFileAttributes.class);
    }

    /** Ends the put of a file that would be stored as a mix of two contents, or with the hash of another. */
    private static void requireUnchanged(Regular file) {
        try {
            new SourceFile(file.path(), file.attributes()).requireUnchanged();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private boolean wasBegun(String key, Regular file) throws KeplerException {
        try {
            return file.attributes().size() > RESUMED_ABOVE_BYTES
                    && options.putOptions().durability() != Durability.FAST
                    && target
                            .bucket()
                            .partUploads()
                            .listPage(ListOptions.prefix(key).withPageSize(1))
                            .uploads()
                            .stream()
                            .anyMatch(upload -> upload.key().equals(key));
        } catch (ForbiddenException mayStillWrite) {
            return false;
        }
    }

    private void deleteExtras(LocalTree tree) throws IOException {
        StoredFiles stored = new StoredFiles(target, options.filter());
        FolderRemoval removal = new FolderRemoval(run, target);
        for (FileInfo file = stored.next(); file != null; file = stored.next()) {
            String name = target.nameOf(file);
            if (name.isEmpty()) {
                continue; // the marker of the folder itself
            }
            try {
                LocalNames.resolve(source, name);
            } catch (FileSystemException illegal) {
                run.record(FileResult.skipped(name, "not deleted, because " + illegal.getReason()));
                continue;
            }
            LocalEntry local = tree.find(name);
            if (local == null) {
                removal.deleteExtra(file);
            } else if (local instanceof Opaque opaque) {
                run.record(opaque.result()
                        .failure()
                        .map(failure -> FileResult.failed(name, failure))
                        .orElseGet(() -> FileResult.skipped(
                                name,
                                "not deleted, because its source is "
                                        + opaque.result().reason())));
            }
        }
        removal.flush();
    }
}
