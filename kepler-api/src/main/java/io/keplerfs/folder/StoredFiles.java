package io.keplerfs.folder;

import io.keplerfs.FileInfo;
import java.util.Iterator;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the files of a folder that pass a filter, in the order of their keys. It holds one page. A page that cannot be read is an
 * {@link java.io.UncheckedIOException}, which stops the call. For one thread.
 */
final class StoredFiles {
    private final Folder folder;
    private final Predicate<String> filter;
    private final Iterator<FileInfo> listing;
    private @Nullable FileInfo head;
    private String passed = "";

    StoredFiles(Folder folder, Predicate<String> filter) {
        this.folder = folder;
        this.filter = filter;
        this.listing = folder.bucket().list(folder.prefix()).iterator();
    }

    /** Compares as listings do, by the bytes of UTF-8. {@link String#compareTo} puts surrogates before U+E000. */
    static int compare(String first, String second) {
        int length = Math.min(first.length(), second.length());
        for (int index = 0; index < length; index++) {
            if (first.charAt(index) != second.charAt(index)) {
                return Integer.compare(first.codePointAt(index), second.codePointAt(index));
            }
        }
        return Integer.compare(first.length(), second.length());
    }

    boolean hasNext() {
        return peek() != null;
    }

    /** Reads on until it finds a file that is no directory marker. */
    boolean hasOnlyMarkers() {
        FileInfo file = next();
        while (file != null && isMarker(file)) {
            file = next();
        }
        return file == null;
    }

    static boolean isMarker(FileInfo file) {
        return file.key().endsWith("/") && file.sizeBytes() == 0;
    }

    /** Null after the last file. */
    @Nullable
    FileInfo next() {
        FileInfo file = peek();
        head = null;
        return file;
    }

    /** Passes over all files before this name. Null if no file has it. */
    @Nullable
    FileInfo find(String name) {
        String key = folder.keyOf(name);
        for (FileInfo file = peek(); file != null; file = peek()) {
            if (compare(file.key(), key) >= 0) {
                return file.key().equals(key) ? file : null;
            }
            passed = file.key();
            head = null;
        }
        return null;
    }

    /** Whether a file lies below this directory, which must contain the name of the last {@link #find}. */
    boolean hasFileBelow(String directory) {
        FileInfo ahead = peek();
        String prefix = folder.keyOf(directory);
        return passed.startsWith(prefix) || (ahead != null && ahead.key().startsWith(prefix));
    }

    void count(LongConsumer sizes) {
        for (FileInfo file = next(); file != null; file = next()) {
            sizes.accept(file.sizeBytes());
        }
    }

    private @Nullable FileInfo peek() {
        while (head == null && listing.hasNext()) {
            FileInfo file = listing.next();
            head = filter.test(folder.nameOf(file)) ? file : null;
        }
        return head;
    }
}
