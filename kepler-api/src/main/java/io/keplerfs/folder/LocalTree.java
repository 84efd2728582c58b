package io.keplerfs.folder;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.keplerfs.folder.LocalEntry.Opaque;
import io.keplerfs.folder.LocalEntry.Regular;
import io.keplerfs.folder.LocalEntry.Subdirectory;
import io.keplerfs.text.FileKinds;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a local tree in the order of keys, so that it can be compared with a listing. Use either {@link #nextFile} or {@link #find}.
 * For one thread.
 */
final class LocalTree implements Closeable {
    private final NameFilter filter;
    private final boolean followsLinks;
    private final Consumer<FileResult> omitted;
    private final Consumer<Path> temporary;
    private final Deque<Level> levels = new ArrayDeque<>();

    /**
     * Reads the root.
     *
     * @param omitted hears of what passes the filter, but is no file that can be stored
     * @param temporary gets the temporary files of downloads, when their directory is entered
     */
    LocalTree(
            Path root, NameFilter filter, boolean followsLinks, Consumer<FileResult> omitted, Consumer<Path> temporary)
            throws IOException {
        this.filter = filter;
        this.followsLinks = followsLinks;
        this.omitted = omitted;
        this.temporary = temporary;
        levels.push(new Level("", root));
    }

    /** The next regular file that passes the filter. Null after the last one. */
    @Nullable
    Regular nextFile() throws IOException {
        for (LocalEntry entry = peek(); entry != null; entry = peek()) {
            drop();
            if (entry instanceof Regular file && filter.test(file.name())) {
                return file;
            } else if (entry instanceof Subdirectory directory && !filter.excludes(directory.name())) {
                if (enter(directory) && levels.getFirst().peek() == null) {
                    omit(FileResult.skipped(directory.name(), "an empty directory"));
                }
            } else if (entry instanceof Opaque opaque
                    && opaque.name().equals(opaque.result().name())) {
                omit(opaque.result());
            }
        }
        return null;
    }

    /**
     * Passes over all before this name, and enters only the directories on the way to it. Names must come in order.
     *
     * @return the entry with exactly this name, or an opaque one above it. Null if there is neither
     */
    @Nullable
    LocalEntry find(String name) throws IOException {
        for (LocalEntry entry = peek(); entry != null; entry = peek()) {
            boolean above = entry.name().endsWith("/") && name.startsWith(entry.name());
            if (entry.name().equals(name) || (above && entry instanceof Opaque)) {
                return entry;
            } else if (StoredFiles.compare(entry.name(), name) > 0) {
                return null;
            }
            drop();
            if (above && entry instanceof Subdirectory directory) {
                enter(directory);
            }
        }
        return null;
    }

    /** What cannot be read may be a directory with included files. */
    private void omit(FileResult result) {
        if (result.failure().isPresent() ? !filter.excludes(result.name()) : filter.test(result.name())) {
            omitted.accept(result);
        }
    }

    /** If the directory cannot be read, an opaque entry takes its place. */
    private boolean enter(Subdirectory directory) {
        try {
            if (followsLinks) {
                requireNoLoop(directory.path());
            }
            levels.push(new Level(directory.name(), directory.path()));
            return true;
        } catch (IOException failure) {
            levels.getFirst().ahead.add(new Opaque(directory.name(), FileResult.failed(directory.name(), failure)));
            return false;
        }
    }

    private void requireNoLoop(Path directory) throws IOException {
        for (Level above : levels) {
            if (Files.isSameFile(above.path, directory)) {
                throw new FileSystemException(directory.toString(), null, "a link leads back to a directory above it");
            }
        }
    }

    private @Nullable LocalEntry peek() throws IOException {
        while (!levels.isEmpty()) {
            LocalEntry entry = levels.getFirst().peek();
            if (entry != null) {
                return entry;
            }
            levels.pop().names.close();
        }
        return null;
    }

    private void drop() {
        levels.getFirst().ahead.remove();
    }

    @Override
    public void close() throws IOException {
        while (!levels.isEmpty()) {
            levels.pop().names.close();
        }
    }

    /** One open directory. */
    private final class Level {
        final String prefix;
        final Path path;
        final SortedNames names;

        /** The directory {@code a} waits here for {@code a.txt}, because its keys begin with {@code a/}. */
        final PriorityQueue<LocalEntry> ahead =
                new PriorityQueue<>(Comparator.comparing(LocalEntry::name, StoredFiles::compare));

        Level(String prefix, Path path) throws IOException {
            this.prefix = prefix;
            this.path = path;
            this.names = new SortedNames(
                    path,
                    SortedNames.BUDGET_BYTES,
                    Path.of(System.getProperty("java.io.tmpdir")),
                    stray -> report(prefix, stray));
        }

        @Nullable
        LocalEntry peek() throws IOException {
            for (String part = names.peek(); part != null; part = names.peek()) {
                if (!ahead.isEmpty() && StoredFiles.compare(ahead.element().name(), prefix + part) < 0) {
                    break;
                }
                names.drop();
                add(prefix + part, LocalNames.entryOf(path, part));
            }
            return ahead.peek();
        }

        private void add(String name, Path entry) {
            try {
                BasicFileAttributes found = followsLinks
                        ? Files.readAttributes(entry, BasicFileAttributes.class)
                        : Files.readAttributes(entry, BasicFileAttributes.class, NOFOLLOW_LINKS);
                if (FileKinds.isLink(entry, found)) {
                    addOpaque(FileResult.skipped(name, "a link"));
                } else if (found.isDirectory()) {
                    ahead.add(new Subdirectory(name + "/", entry));
                } else if (FileKinds.isFile(entry, found)) {
                    ahead.add(new Regular(name, entry, found));
                } else {
                    addOpaque(FileResult.skipped(name, "a device, pipe or socket"));
                }
            } catch (IOException failure) {
                addOpaque(FileResult.failed(name, failure));
            }
        }

        /** It may be a file or a directory, so it stands in the places of both. */
        private void addOpaque(FileResult result) {
            ahead.add(new Opaque(result.name(), result));
            ahead.add(new Opaque(result.name() + "/", result));
        }
    }

    private void report(String prefix, Path stray) {
        String name = prefix + stray.getFileName();
        if (LocalNames.isTemporary(stray.getFileName().toString())) {
            temporary.accept(stray);
        } else {
            String why =
                    "the name is no text in the encoding of this system. Rename the file, or set the locale that it was named in";
            omit(FileResult.failed(name, new FileSystemException(stray.toString(), null, why)));
        }
    }
}
