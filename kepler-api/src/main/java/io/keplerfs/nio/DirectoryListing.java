package io.keplerfs.nio;

import io.keplerfs.FileInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Lists a directory, and reads one page at a time. It leaves out keys that no path can name. Thread-safe. */
final class DirectoryListing implements DirectoryStream<Path> {
    private final BucketPath directory;
    private final Filter<? super Path> filter;
    private final ListOptions options;

    /** The entries that were read and not yet returned. */
    private final Deque<Path> entries = new ArrayDeque<>();

    /** Keys of files that a directory of the same name may still follow. Such a name is listed once. */
    private final Set<String> files = new HashSet<>();

    private Optional<String> nextPage = Optional.empty();
    private @Nullable Path accepted;
    private boolean iterated;
    private boolean open = true;

    private DirectoryListing(BucketPath directory, Filter<? super Path> filter) {
        this.directory = directory;
        this.filter = filter;
        this.options = ListOptions.prefix(directory.prefix()).withDelimiter("/");
    }

    static DirectoryListing open(BucketPath directory, Filter<? super Path> filter) throws IOException {
        if (FileTree.findFile(directory).isPresent()) {
            throw new NotDirectoryException(directory.toString());
        }
        DirectoryListing listing = new DirectoryListing(directory, filter);
        ListPage first = FileTree.list(directory, listing.options);
        if (first.files().isEmpty() && first.commonPrefixes().isEmpty() && !directory.isRoot()) {
            throw new NoSuchFileException(directory.toString());
        }
        listing.add(first);
        return listing;
    }

    private synchronized void add(ListPage page) {
        for (FileInfo file : page.files()) {
            files.add(file.key());
            add(file.key());
        }
        page.commonPrefixes().stream()
                .map(prefix -> prefix.substring(0, prefix.length() - 1))
                .filter(key -> !files.contains(key))
                .forEach(this::add);
        nextPage = page.next();
        // Every key between "a" and "a/" begins with "a".
        files.removeIf(key -> !nextPage.orElse("").startsWith(key));
    }

    private void add(String key) {
        String name = key.substring(options.prefix().length());
        if (BucketPath.isName(name)) {
            entries.add(directory.resolve(name));
        }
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
                Path entry = entries.poll();
                if (entry == null) {
                    add(FileTree.list(directory, options.withAfter(nextPage.orElseThrow())));
                } else if (filter.accept(entry)) {
                    accepted = entry;
                }
            }
        } catch (IOException failure) {
            throw new DirectoryIteratorException(failure);
        }
        return accepted != null;
    }

    private synchronized Path takeNext() {
        Path next = findNext() ? accepted : null;
        if (next == null) {
            throw new NoSuchElementException();
        }
        accepted = null;
        return next;
    }

    @Override
    public synchronized void close() {
        open = false;
    }
}
