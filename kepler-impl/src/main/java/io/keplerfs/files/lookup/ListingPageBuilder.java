package io.keplerfs.files.lookup;

import io.keplerfs.FileInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.Notes;
import io.keplerfs.spi.Fold;
import io.keplerfs.spi.RegisterKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds one page of a listing from files in key order. It names each folder once, stops at the limit, and tells where the
 * next page begins. Not thread-safe.
 */
public final class ListingPageBuilder {
    /** A page ends early at so many characters of keys and metadata. A thousand files could otherwise be 30 MB of JSON. */
    public static final int FULL_WEIGHT = 256 << 10;

    /** What an entry of metadata weighs besides its characters. */
    private static final int ENTRY_WEIGHT = 16;

    private final ListOptions options;
    private final Fold fold;
    private final List<FileInfo> files = new ArrayList<>();
    private final List<String> prefixes = new ArrayList<>();
    private @Nullable String lastName;
    private int weight;
    private boolean overflowed;

    ListingPageBuilder(ListOptions options) {
        this.options = options;
        this.fold = new Fold(options.prefix(), options.delimiter().orElse(""));
    }

    /** Where the search begins, but never within a prefix that an earlier page has named. */
    Optional<String> start() {
        return options.after().map(after -> after.startsWith(fold.prefix()) ? fold.beyond(after) : after);
    }

    boolean isFull() {
        return overflowed;
    }

    /** Adds the next file in order, whose key does not fold. Does nothing if the page is full. */
    void addFile(FileInfo file) {
        if (admit(file.key())) {
            files.add(file);
            weight += weight(file);
        }
    }

    /** Adds the folder of the next key in order. Does nothing if the page is full, or if the folder was shown before. */
    void addFolder(String folder) {
        if (!isShown(folder) && admit(folder)) {
            prefixes.add(folder);
            weight += folder.length();
        }
    }

    private boolean admit(String name) {
        overflowed = files.size() + prefixes.size() == options.pageSize() || weight >= FULL_WEIGHT;
        if (!overflowed) {
            lastName = name;
        }
        return !overflowed;
    }

    private boolean isShown(String folder) {
        return folder.equals(lastName)
                || RegisterKey.compareKeys(folder, options.after().orElse("")) <= 0;
    }

    public static int weight(FileInfo file) {
        return weight(file.key(), file.metadata(), file.notes());
    }

    public static int weight(String key, Map<String, String> metadata, Notes notes) {
        return key.length() + weight(metadata) + notes.tag().length() + weight(notes.pairs());
    }

    private static int weight(Map<String, String> pairs) {
        int weight = 0;
        for (Map.Entry<String, String> pair : pairs.entrySet()) {
            weight += ENTRY_WEIGHT + pair.getKey().length() + pair.getValue().length();
        }
        return weight;
    }

    /** Where the search continues after a key: behind all keys that fold into the same prefix. */
    String resumeAfter(String key) {
        return fold.beyond(key);
    }

    ListPage page() {
        return new ListPage(files, prefixes, overflowed ? Optional.ofNullable(lastName) : Optional.empty());
    }
}
