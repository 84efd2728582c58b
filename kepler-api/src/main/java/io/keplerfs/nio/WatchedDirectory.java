package io.keplerfs.nio;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;

import io.keplerfs.Change;
import io.keplerfs.FileInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Turns changes of keys into the events of one watch key. The feed does not say whether a file is new, and may repeat itself. So
 * this class compares each change with the entries that it knows. Guarded by the dispatch lock of the {@link WatchFeed}.
 *
 * <p>Events of different files have no order. A file that is created and deleted between two polls causes both events, as the
 * delete of a missing key can, but such a subdirectory causes none. A file that is deleted and created again counts as modified.
 * A gap in the feed causes {@code OVERFLOW}.
 *
 * <p>A key becomes invalid when its directory or bucket is deleted, its node or client is closed, or its access key is refused.
 * The key of a directory that never had a marker outlasts its last file.
 */
final class WatchedDirectory {
    private final BucketWatchKey key;
    private final String prefix;
    private final Map<String, VersionId> files = new HashMap<>();

    /** For each subdirectory, a key below it, if one is known. The delete of any other key cannot be the end of the subdirectory. */
    private final Map<String, Optional<String>> subdirectories = new HashMap<>();

    /** A time of the cluster before the listing. */
    private Instant listedAt = Instant.EPOCH;

    private Marker marker = Marker.NEVER_SEEN;

    /** A directory that never had a marker comes back with its next file. So a key ends only after the delete of a marker. */
    private enum Marker {
        NEVER_SEEN,
        PRESENT,
        DELETED
    }

    WatchedDirectory(BucketWatchKey key) {
        this.key = key;
        this.prefix = key.watchable().prefix();
    }

    BucketWatchKey key() {
        return key;
    }

    /**
     * Reads the entries anew, and reports no event.
     *
     * @return whether the directory exists
     */
    boolean list(Instant now) throws IOException {
        listedAt = now;
        files.clear();
        subdirectories.clear();
        marker = marker == Marker.NEVER_SEEN ? marker : Marker.DELETED;
        boolean exists = prefix.isEmpty();
        ListOptions options = ListOptions.prefix(prefix).withDelimiter("/");
        Optional<ListOptions> next = Optional.of(options);
        while (next.isPresent()) {
            ListPage page = FileTree.list(key.watchable(), next.get());
            exists |= !page.files().isEmpty() || !page.commonPrefixes().isEmpty();
            for (FileInfo file : page.files()) {
                nameOf(file.key()).ifPresent(name -> files.put(name, file.version()));
                marker = file.key().equals(prefix) ? Marker.PRESENT : marker;
            }
            page.commonPrefixes()
                    .forEach(below -> nameOf(below).ifPresent(name -> subdirectories.put(name, Optional.empty())));
            next = page.next().map(options::withAfter);
        }
        return exists;
    }

    /** The entry that a key is, or lies below. Empty if no path can name it. */
    private Optional<String> nameOf(String fileKey) {
        int slash = fileKey.indexOf('/', prefix.length());
        return Optional.of(fileKey.substring(prefix.length(), slash < 0 ? fileKey.length() : slash))
                .filter(BucketPath::isName)
                .filter(name -> !prefix.isEmpty() || !name.equals(ReservedKeys.DIRECTORY));
    }

    /** Takes a change of any key that begins with the prefix of the directory. */
    void apply(Change change) throws IOException {
        Optional<String> name = nameOf(change.key());
        if (name.isEmpty()) {
            if (change.key().equals(prefix)) {
                marker = change.deleted() ? Marker.DELETED : Marker.PRESENT;
            }
        } else if (change.key().equals(prefix + name.get())) {
            applyToFile(name.get(), change);
        } else {
            applyToSubdirectory(name.get(), change);
        }
        if (change.deleted()) {
            endIfDeleted();
        }
    }

    void endIfDeleted() throws IOException {
        if (marker == Marker.DELETED && firstKeyBelow(prefix).isEmpty()) {
            // The feed has no order between keys, so the deletes of some entries may still be on their way.
            Stream.concat(files.keySet().stream(), subdirectories.keySet().stream())
                    .distinct()
                    .forEach(entry -> key.report(ENTRY_DELETE, entry));
            key.end();
        }
    }

    private void applyToFile(String name, Change change) {
        boolean isAlsoDirectory = subdirectories.containsKey(name);
        VersionId known = change.deleted() ? files.remove(name) : files.put(name, change.version());
        if (!change.deleted()) {
            if (!change.version().equals(known)) {
                key.reportWrite(name, known == null);
            }
        } else if (known != null) {
            key.report(ENTRY_DELETE, name);
            if (isAlsoDirectory) {
                key.report(ENTRY_CREATE, name);
            }
        } else if (!isAlsoDirectory
                && change.newestSince().filter(listedAt::isBefore).isPresent()) {
            // The file came and went between two reads of the feed.
            key.report(ENTRY_CREATE, name);
            key.report(ENTRY_DELETE, name);
        }
    }

    /** A file hides a directory of the same name. */
    private void applyToSubdirectory(String name, Change change) throws IOException {
        boolean existed = subdirectories.containsKey(name);
        if (!change.deleted()) {
            subdirectories.put(name, Optional.of(change.key()));
        } else if (existed
                && subdirectories
                        .getOrDefault(name, Optional.empty())
                        .map(change.key()::equals)
                        .orElse(true)) {
            Optional<String> remaining = firstKeyBelow(prefix + name + "/");
            subdirectories.compute(name, (same, before) -> remaining.isPresent() ? remaining : null);
        }
        if (existed != subdirectories.containsKey(name) && !files.containsKey(name)) {
            key.report(existed ? ENTRY_DELETE : ENTRY_CREATE, name);
        }
    }

    private Optional<String> firstKeyBelow(String start) throws IOException {
        return FileTree.list(key.watchable(), ListOptions.prefix(start).withPageSize(1)).files().stream()
                .map(FileInfo::key)
                .findFirst();
    }
}
