package io.keplerfs.folder;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The files of a bucket whose keys begin with one prefix, such as {@code photos/2026/}. The rest of its key is the <i>name</i> of a
 * file. A folder is a handle: making one does no I/O. Thread-safe. See docs/java/folders.md.
 *
 * <pre>{@code
 * Folder site = Folder.of(bucket, "site/");
 * site.upload(pages);
 * site.syncFrom(pages, FolderOptions.defaults().withDelete().withExclude("*.tmp"));
 * site.copyTo(Folder.of(archive, "2026/site/"));
 * }</pre>
 *
 * <ul>
 *   <li>A call works on several files at a time, and needs no more memory for a larger folder. Each file appears whole or not at all.
 *   <li>A call goes on past a file that fails, and throws a {@link FolderException} at its end. It stops early if the cluster
 *       refuses one file after another.
 *   <li>A call that fails before its first file throws the cause itself, such as {@link NotFoundException} or {@link
 *       java.nio.file.NoSuchFileException}.
 *   <li>To cancel a call, interrupt its thread. No work goes on after a call has returned or thrown, and every call can be repeated.
 * </ul>
 *
 * <p><b>Comparing.</b> A sync compares the SHA-256 of a local file with the note {@code folder-sha256}, which an upload stores.
 * Without that note, it uses the MD5 of an S3 upload, or else reads the stored content. From a directory, it leaves alone the type,
 * metadata and notes that the options do not set. Between buckets, it removes an S3 grant that the source has lost, but may not add
 * a new one to an existing copy.
 *
 * <p><b>Names.</b> Local names are in the encoding of the locale, or in UTF-8 under {@code LC_ALL=C}, and one that cannot be decoded
 * fails. A download fails for {@code ../a}, {@code /a}, {@code a//b}, {@code ./a}, NUL and names that are too long, and on Windows
 * for {@code a\b}, {@code C:a}, {@code CON}, {@code a.} and {@code a?}. An empty file {@code a/} becomes a directory and counts as
 * skipped, and one with content fails. The names {@code a} and {@code a/b} collide, as do letter cases and Unicode forms on some
 * disks. The name that exists locally then wins, or else the first in the listing, and the other file fails.
 *
 * <p><b>Local files.</b> A replaced file keeps its mode and group, and under root its owner. A link or special file in the target
 * stays, and keys at or below it fail. A download stays inside its directory unless another program replaces a directory there with
 * a link meanwhile.
 */
public final class Folder {
    private final Bucket bucket;
    private final String prefix;

    private Folder(Bucket bucket, String prefix) {
        this.bucket = Objects.requireNonNull(bucket, "bucket");
        this.prefix = prefix;
    }

    /** All files of a bucket. */
    public static Folder of(Bucket bucket) {
        return new Folder(bucket, "");
    }

    /**
     * The files below a prefix.
     *
     * @param prefix gets a slash at its end if it has none, so {@code log} never means {@code logo.png}. Empty for the whole bucket
     */
    public static Folder of(Bucket bucket, String prefix) {
        return new Folder(bucket, prefix.isEmpty() || prefix.endsWith("/") ? prefix : prefix + "/");
    }

    /** The bucket that has the files. */
    public Bucket bucket() {
        return bucket;
    }

    /** The start of every key. It is empty, or ends with a slash. */
    public String prefix() {
        return prefix;
    }

    /** As {@link #upload(Path, FolderOptions)}, with the default options. */
    public FolderReport upload(Path directory) throws IOException {
        return upload(directory, FolderOptions.defaults());
    }

    /**
     * Puts all files below a local directory into this folder. Each gets the content type of its name. Links, special files and empty
     * directories are {@linkplain FileResult.Action#SKIPPED skipped}.
     */
    public FolderReport upload(Path directory, FolderOptions options) throws IOException {
        return FolderRun.execute(
                "upload " + directory + " to " + this,
                forTransfer(withoutDelete(options)),
                run -> new FolderUpload(run, directory, this).sendAll());
    }

    /** As {@link #download(Path, FolderOptions)}, with the default options. */
    public FolderReport download(Path directory) throws IOException {
        return download(directory, FolderOptions.defaults());
    }

    /**
     * Writes all files of this folder below a local directory, which is created if it is missing. It writes nothing outside, and follows
     * no link inside. A file fails if its name is not legal there, or if it collides with another.
     *
     * @throws NotFoundException if no key begins with the prefix. An empty bucket is an empty folder
     */
    public FolderReport download(Path directory, FolderOptions options) throws IOException {
        return FolderRun.execute(
                "download " + this + " to " + directory,
                forTransfer(withoutDelete(options)),
                run -> new FolderDownload(run, this, directory).fetchAll());
    }

    /** As {@link #syncFrom(Path, FolderOptions)}, with the default options. */
    public FolderReport syncFrom(Path directory) throws IOException {
        return syncFrom(directory, FolderOptions.defaults());
    }

    /** {@linkplain #upload(Path, FolderOptions) Uploads} the files that are missing here, that have other bytes, or that lack the content type, metadata or notes of {@link FolderOptions#withPuts}. */
    public FolderReport syncFrom(Path directory, FolderOptions options) throws IOException {
        refuseEmptyPath(directory, options);
        return FolderRun.execute(
                "sync " + directory + " to " + this,
                forTransfer(options),
                run -> new FolderUpload(run, directory, this).sync());
    }

    /** As {@link #syncTo(Path, FolderOptions)}, with the default options. */
    public FolderReport syncTo(Path directory) throws IOException {
        return syncTo(directory, FolderOptions.defaults());
    }

    /** {@linkplain #download(Path, FolderOptions) Downloads} the files that are missing there, or that have other bytes. */
    public FolderReport syncTo(Path directory, FolderOptions options) throws IOException {
        refuseEmptyPath(directory, options);
        return FolderRun.execute(
                "sync " + this + " to " + directory,
                forTransfer(options),
                run -> new FolderDownload(run, this, directory).sync());
    }

    /** As {@link #syncTo(Folder, FolderOptions)}, with the default options. */
    public FolderReport syncTo(Folder target) throws IOException {
        return syncTo(target, FolderOptions.defaults());
    }

    /** {@linkplain #copyTo(Folder, FolderOptions) Copies} the files that are missing there, or that differ in bytes, content type, metadata or notes. */
    public FolderReport syncTo(Folder target, FolderOptions options) throws IOException {
        return FolderRun.execute(
                "sync " + this + " to " + target,
                forTransfer(options, target),
                run -> new FolderCopy(run, this, target).sync());
    }

    /** As {@link #copyTo(Folder, FolderOptions)}, with the default options. */
    public FolderReport copyTo(Folder target) throws IOException {
        return copyTo(target, FolderOptions.defaults());
    }

    /**
     * Copies all files into a folder of any bucket of the same cluster, as {@link Bucket#copy} does. If the target lies inside this folder, its files
     * are left out. If this folder lies inside the target, a file fails whose copy would be in this folder.
     *
     * @throws NotFoundException if no key begins with the prefix of this folder
     * @throws IllegalArgumentException if the target is this folder
     */
    public FolderReport copyTo(Folder target, FolderOptions options) throws IOException {
        return FolderRun.execute(
                "copy " + this + " to " + target,
                forTransfer(withoutDelete(options), target),
                run -> new FolderCopy(run, this, target).copyAll());
    }

    /** As {@link #moveTo(Folder, FolderOptions)}, with the default options. */
    public FolderReport moveTo(Folder target) throws IOException {
        return moveTo(target, FolderOptions.defaults());
    }

    /**
     * {@linkplain #copyTo(Folder, FolderOptions) Copies} each file, and then deletes the version that was copied. A file that somebody
     * replaces meanwhile stays, and counts as failed. A moved file keeps the modification time that a download and a file system show.
     */
    public FolderReport moveTo(Folder target, FolderOptions options) throws IOException {
        if (options.maxDelete().isPresent()) {
            throw new IllegalArgumentException(
                    "a move deletes only what it has copied, so it takes no withMaxDelete()");
        }
        return FolderRun.execute(
                "move " + this + " to " + target,
                forTransfer(withoutDelete(options), target),
                run -> new FolderCopy(run, this, target).moveAll());
    }

    /** As {@link #delete(FolderOptions)}, with the default options. */
    public FolderReport delete() throws IOException {
        return delete(FolderOptions.defaults());
    }

    /** Deletes all files of this folder. A bucket that keeps versions adds a marker for each. */
    public FolderReport delete(FolderOptions options) throws IOException {
        return FolderRun.execute("delete " + this, options, run -> new FolderRemoval(run, this).deleteAll());
    }

    /** As {@link #delete(Iterable, FolderOptions)}, with the default options. */
    public FolderReport delete(Iterable<String> names) throws IOException {
        return delete(names, FolderOptions.defaults());
    }

    /**
     * Deletes some files of this folder. One that does not exist is {@linkplain FileResult.Action#UNCHANGED unchanged}.
     *
     * @param names keys without the prefix. They are read once, while the call runs. A limit of deletes holds them in memory
     */
    public FolderReport delete(Iterable<String> names, FolderOptions options) throws IOException {
        Iterable<String> all = options.maxDelete().isPresent() ? inMemory(names) : names;
        return FolderRun.execute("delete in " + this, options, run -> new FolderRemoval(run, this).delete(all));
    }

    /** A transfer must neither copy nor delete the locks and drafts of a file system. */
    FolderOptions forTransfer(FolderOptions options) {
        return prefix.isEmpty() ? options.withFilter(options.filter().withoutReserved()) : options;
    }

    private FolderOptions forTransfer(FolderOptions options, Folder target) {
        return (prefix.isEmpty() ? this : target).forTransfer(options);
    }

    private static List<String> inMemory(Iterable<String> names) {
        List<String> all = new ArrayList<>();
        names.forEach(all::add);
        return all;
    }

    /** As {@link #purge(FolderOptions)}, with the default options. */
    public FolderReport purge() throws IOException {
        return purge(FolderOptions.defaults());
    }

    /**
     * Removes everything in this folder <b>for good</b>: files, older versions, markers, conflicts and unfinished uploads. The report
     * counts each of them. A version that is held fails. A bucket that was purged can be deleted.
     */
    public FolderReport purge(FolderOptions options) throws IOException {
        return FolderRun.execute("purge " + this, options, run -> new FolderRemoval(run, this).purge());
    }

    /**
     * Lists the files that match, in the order of their keys. The stream is that of {@link Bucket#stream(String)}.
     *
     * @throws NotFoundException if no key begins with the prefix
     */
    public Stream<FileInfo> find(FileQuery query) throws KeplerException {
        requireKeys();
        return bucket.stream(prefix).filter(file -> query.matches(nameOf(file), file));
    }

    /** As {@link #usage(int, Consumer)}, for the sum alone. */
    public FolderUsage usage() throws IOException {
        return usage(0, inner -> {});
    }

    /**
     * Counts the files of this folder and their bytes, in one listing.
     *
     * @param inner gets each folder down to {@code depth} levels below this one, after the folders in it
     * @throws NotFoundException if no key begins with the prefix
     */
    public FolderUsage usage(int depth, Consumer<FolderUsage> inner) throws IOException {
        UsageSums sums = new UsageSums(prefix, depth, inner);
        try {
            find(FileQuery.ALL).forEach(sums::add);
        } catch (UncheckedIOException failure) {
            throw Objects.requireNonNull(failure.getCause());
        }
        return sums.finish();
    }

    /**
     * Visits files and folders down to a depth, in the order of their keys. A folder comes before its entries.
     *
     * @throws NotFoundException if no key begins with the prefix
     */
    public void walk(int depth, Consumer<TreeEntry> visitor) throws KeplerException {
        walk(new FolderWalk(bucket, depth, true, visitor));
    }

    /** As {@link #walk(int, Consumer)}, without the files. */
    public void walkFolders(int depth, Consumer<TreeEntry> visitor) throws KeplerException {
        walk(new FolderWalk(bucket, depth, false, visitor));
    }

    private void walk(FolderWalk walk) throws KeplerException {
        if (walk.maxDepth() < 1) {
            throw new IllegalArgumentException("depth is " + walk.maxDepth() + ", it must be 1 or more");
        }
        requireKeys();
        walk.visit(prefix, 1);
    }

    /** As {@link #requireSource}, with a checked exception for a listing that fails. */
    private void requireKeys() throws KeplerException {
        try {
            requireSource();
        } catch (UncheckedIOException failure) {
            if (failure.getCause() instanceof KeplerException outcome) {
                throw outcome;
            }
            throw failure;
        }
    }

    /** Java reads an empty path as the working directory, but it mostly comes from a setting that is missing. */
    private static void refuseEmptyPath(Path directory, FolderOptions options) {
        if (options.deletes() && directory.toString().isEmpty()) {
            throw new IllegalArgumentException("the path of a sync with delete is empty. The working directory is '.'");
        }
    }

    private static FolderOptions withoutDelete(FolderOptions options) {
        if (options.deletes()) {
            throw new IllegalArgumentException("only a sync takes withDelete(). Call syncFrom or syncTo");
        }
        return options;
    }

    String keyOf(String name) {
        return prefix + name;
    }

    String nameOf(FileInfo file) {
        return file.key().substring(prefix.length());
    }

    /** Fails once for a missing bucket, where each of its files would fail. */
    void requireBucket() throws KeplerException {
        try {
            bucket.listPage(ListOptions.prefix(prefix).withPageSize(1));
        } catch (ForbiddenException mayStillWrite) {
            // An access key may have the right to write, and none to list.
        }
    }

    /** A mistyped source must not pass for an empty one, or a sync would delete its whole target. */
    void requireSource() throws KeplerException {
        if (!new StoredFiles(this, NameFilter.ALL).hasNext() && !prefix.isEmpty()) {
            throw new NotFoundException(
                    "there is no folder " + this + ": no key begins with '" + prefix + "'" + hintAtFile());
        }
    }

    private String hintAtFile() {
        String key = prefix.substring(0, prefix.length() - 1);
        try {
            return !key.isEmpty() && bucket.exists(key) ? ". " + bucket.name() + "/" + key + " is a file" : "";
        } catch (KeplerException mayOnlyList) {
            return "";
        }
    }

    /** The bucket and the prefix, such as {@code photos/2026/}. */
    @Override
    public String toString() {
        return bucket.name() + "/" + prefix;
    }
}
