package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Interrupts;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lists a directory, and reads one page at a time. It leaves out keys that no path can name. Thread-safe.
 *
 * <p>A walk of the JDK asks for the attributes of each entry. It gets them from the page, for as long as it is at that entry. Other
 * callers, and those that keep a path for later, get fresh attributes. A walk opens a directory right after it has asked for its
 * attributes, so the first page of that directory serves both calls.
 */
final class DirectoryListing implements DirectoryStream<Path> {
    /** As long as an NFS client trusts attributes at least. Beside the work of a slower walk, a lookup does not count. */
    private static final Duration PAGE_TRUSTED_FOR = Duration.ofSeconds(3);

    /** The JDK tells a provider in no other way that a listing is part of a walk. */
    private static final String WALKER = "java.nio.file.FileTreeWalker";

    private static final int FRAMES_TO_WALKER = 8;

    private final BucketPath directory;
    private final BucketFileSystem fileSystem;
    private final Filter<? super Path> filter;
    private final ListOptions options;
    private final boolean isOfWalk;

    /** The entries that were read and not yet returned. */
    private final Deque<Listed> entries = new ArrayDeque<>();

    /** Keys of files that a directory of the same name may still follow. Such a name is listed once. */
    private final Set<String> files = new HashSet<>();

    private Optional<String> nextPage = Optional.empty();
    private @Nullable Listed accepted;
    private @Nullable BucketPath returned;
    private boolean iterated;
    private boolean open = true;

    /** Whether the walk has opened one of the entries. Until then, it may be at its greatest depth, and need none of their pages. */
    private volatile boolean walkDescends;

    /**
     * An entry as its page shows it.
     *
     * @param file empty for a directory
     * @param changeCount that of the file system before the page was read
     */
    record Listed(DirectoryListing parent, BucketPath path, Optional<FileInfo> file, long changeCount, long readNanos) {
        boolean isTrusted() {
            BucketFileSystem fileSystem = path.getFileSystem();
            return fileSystem.isOpen()
                    && changeCount == fileSystem.changeCount()
                    && fileSystem.repeats().environment().nanoTime() - readNanos < PAGE_TRUSTED_FOR.toNanos();
        }
    }

    private DirectoryListing(BucketPath directory, Filter<? super Path> filter, boolean isOfWalk) {
        this.directory = directory;
        this.fileSystem = directory.getFileSystem();
        this.filter = filter;
        this.options = entriesOf(directory);
        this.isOfWalk = isOfWalk;
    }

    private static ListOptions entriesOf(BucketPath directory) {
        return ListOptions.prefix(directory.prefix()).withDelimiter("/");
    }

    private static boolean isCalledByWalk() {
        return StackWalker.getInstance()
                .walk(frames -> frames.limit(FRAMES_TO_WALKER)
                        .anyMatch(frame -> frame.getClassName().equals(WALKER)));
    }

    static DirectoryListing open(BucketPath directory, Filter<? super Path> filter) throws IOException {
        DirectoryListing listing = new DirectoryListing(directory, filter, isCalledByWalk());
        Optional<DirectoryPage> first = Optional.ofNullable(directory.firstPage)
                .map(SoftReference::get)
                .filter(page -> listing.isOfWalk && page.reader().equals(Thread.currentThread()));
        directory.firstPage = null;
        Optional<Listed> asDirectory = trusted(directory).filter(listed -> listed.file.isEmpty());
        if (listing.isOfWalk && asDirectory.isPresent()) {
            asDirectory.get().parent.walkDescends = true;
        }
        Retry.Call<Optional<FileInfo>> ofSameName =
                asDirectory.isPresent() || first.isPresent() ? Optional::empty : ParallelReads.file(directory);
        boolean hasKeys =
                first.isPresent() ? listing.addPage(first.get(), listing.options) : listing.read(listing.options);
        Optional<FileInfo> file = ofSameName.run();
        if (file.isPresent() && FileTree.settle(directory, file.get()).isPresent()) {
            throw new NotDirectoryException(directory.toString());
        } else if (!hasKeys && !directory.isRoot()) {
            throw new NoSuchFileException(directory.toString());
        }
        listing.fileSystem.listed().add(directory);
        return listing;
    }

    /** Finds an entry, without a lookup if a walk is at it. A page does not have the attributes of a directory. */
    static Entry attributesOf(BucketPath path) throws IOException {
        path.firstPage = null;
        Optional<Listed> listed = trusted(path);
        boolean mayBeOpened = listed.isPresent()
                ? listed.get().file.isEmpty() && listed.get().parent.walkDescends
                : path.isRoot() || path.getFileSystem().hints().wasDirectory(path);
        if (mayBeOpened && isCalledByWalk()) {
            return Interrupts.deferred(() -> findWithFirstPage(path, listed.isPresent()));
        }
        Optional<Entry> known = listed.isPresent() && listed.get().file.isEmpty()
                ? Interrupts.deferred(() -> FileTree.findDirectory(path))
                : listed.flatMap(Listed::file).map(file -> Entry.file(path, file));
        return known.isPresent() ? known.get() : Interrupts.deferred(() -> FileTree.require(path));
    }

    /** Finds what is probably a directory. If it is none, an ordinary lookup decides. */
    private static Entry findWithFirstPage(BucketPath path, boolean isListedAsDirectory) throws IOException {
        Retry.Call<Optional<FileInfo>> ofSameName = isListedAsDirectory ? Optional::empty : ParallelReads.file(path);
        DirectoryPage first;
        try {
            first = DirectoryPage.read(path, entriesOf(path));
        } catch (IOException failure) {
            if (ofSameName.run().isEmpty()) {
                throw failure;
            }
            return FileTree.require(path);
        }
        Optional<Entry> directory = FileTree.directoryIn(first, path);
        if (directory.isEmpty() || ofSameName.run().isPresent()) {
            return FileTree.require(path);
        }
        path.firstPage = new SoftReference<>(first);
        return directory.get();
    }

    private static Optional<Listed> trusted(BucketPath path) {
        return Optional.ofNullable(path.listed).filter(Listed::isTrusted);
    }

    /** Reads one page, and returns whether it had a key. */
    private synchronized boolean read(ListOptions wanted) throws IOException {
        return addPage(DirectoryPage.read(directory, wanted), wanted);
    }

    private synchronized boolean addPage(DirectoryPage found, ListOptions wanted) throws IOException {
        long changeCount = found.changeCount();
        ListPage page = found.keys();
        Set<VersionId> moved = completeMoves(page);
        if (!moved.isEmpty()) {
            // Their targets may belong on this page.
            changeCount = fileSystem.changeCount();
            page = FileTree.list(directory, wanted);
            moved.addAll(completeMoves(page));
        }
        long readNanos = fileSystem.repeats().environment().nanoTime();
        for (FileInfo file : page.files()) {
            if (!moved.contains(file.version())) {
                files.add(file.key());
                add(file.key(), Optional.of(file), changeCount, readNanos);
            }
        }
        for (String prefix : page.commonPrefixes()) {
            String key = prefix.substring(0, prefix.length() - 1);
            if (!files.contains(key) && !key.equals(ReservedKeys.DIRECTORY)) {
                add(key, Optional.empty(), changeCount, readNanos);
            }
        }
        nextPage = page.next();
        // Every key between "a" and "a/" begins with "a".
        files.removeIf(key -> !nextPage.orElse("").startsWith(key));
        return found.hasKeys();
    }

    /** Returns the versions of the page that have moved away, and left nothing in their place. */
    private Set<VersionId> completeMoves(ListPage page) throws IOException {
        Set<VersionId> moved = new HashSet<>();
        for (FileInfo file : page.files()) {
            if (MoveClaim.on(file).isPresent()
                    && FileTree.settle(directory.child(nameOf(file.key())), file)
                            .isEmpty()) {
                moved.add(file.version());
            }
        }
        return moved;
    }

    private String nameOf(String key) {
        return key.substring(options.prefix().length());
    }

    private void add(String key, Optional<FileInfo> file, long changeCount, long readNanos) {
        String name = nameOf(key);
        if (BucketPath.isName(name)) {
            entries.add(new Listed(this, directory.child(name), file, changeCount, readNanos));
        }
    }

    @Override
    public String toString() {
        return "DirectoryStream[" + directory + "]";
    }

    @Override
    public synchronized Iterator<Path> iterator() {
        if (!open || iterated) {
            throw new IllegalStateException(
                    "the listing of " + directory + (open ? " has one iterator only" : " is closed"));
        }
        iterated = true;
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return findNext();
            }

            @Override
            public Path next() {
                return takeNext();
            }
        };
    }

    private synchronized boolean findNext() {
        try {
            while (accepted == null && open && (!entries.isEmpty() || nextPage.isPresent())) {
                Listed entry = entries.poll();
                if (entry == null) {
                    Interrupts.deferred(() -> read(options.withAfter(nextPage.orElseThrow())));
                } else if (filter.accept(entry.path)) {
                    accepted = entry;
                }
            }
        } catch (IOException failure) {
            throw new DirectoryIteratorException(failure);
        }
        return accepted != null;
    }

    private synchronized Path takeNext() {
        Listed next = findNext() ? accepted : null;
        if (next == null) {
            throw new NoSuchElementException();
        }
        accepted = null;
        leaveEntry();
        if (isOfWalk) {
            returned = next.path;
            returned.listed = next;
        }
        return next.path;
    }

    private void leaveEntry() {
        if (returned != null) {
            returned.listed = null;
        }
    }

    @Override
    public synchronized void close() {
        open = false;
        leaveEntry();
    }
}
