package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.ListOptions;
import io.keplerfs.Waiting;
import io.keplerfs.work.Interrupts;
import java.io.File;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.net.URI;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A path with the rules of Unix. A relative one begins at the root. Its names are immutable. */
final class BucketPath implements Path {
    private static final int URI_WAIT_SECONDS = 2;

    private final BucketFileSystem fileSystem;
    private final boolean absolute;

    /** None is empty. The root and the empty path have none. */
    private final List<String> names;

    /** What the listing of a walk knows of this entry, while the walk is at it. */
    volatile DirectoryListing.@Nullable Listed listed;

    /** The first page of this directory, from when a walk reads its attributes until it opens it. A walk of depth 0 never does that. */
    volatile @Nullable SoftReference<DirectoryPage> firstPage;

    private BucketPath(BucketFileSystem fileSystem, boolean absolute, List<String> names) {
        this.fileSystem = fileSystem;
        this.absolute = absolute;
        this.names = names;
    }

    static BucketPath parse(BucketFileSystem fileSystem, String text) {
        if (!isText(text)) {
            throw new InvalidPathException(text, "a path cannot contain the character 0 or a lone surrogate");
        }
        List<String> names =
                Stream.of(text.split("/")).filter(name -> !name.isEmpty()).toList();
        return new BucketPath(fileSystem, text.startsWith("/"), names);
    }

    private static boolean isText(String text) {
        return text.codePoints().noneMatch(c -> c == 0 || Character.getType(c) == Character.SURROGATE);
    }

    /** Whether a path can name this part of a key. */
    static boolean isName(String part) {
        return !part.isEmpty() && !part.equals(".") && !part.equals("..") && isText(part);
    }

    static BucketPath of(Path path) {
        if (Objects.requireNonNull(path, "path") instanceof BucketPath ours) {
            return ours;
        }
        throw new ProviderMismatchException(path + " is not a path in a bucket");
    }

    Bucket bucket() {
        return fileSystem.bucket();
    }

    /** The key of the file at this path. Empty for the root. */
    String key() {
        return String.join("/", toAbsolutePath().normalize().names);
    }

    /** The start of every key below this path. */
    String prefix() {
        return isRoot() ? "" : key() + "/";
    }

    /** Whether this path leads to the root, as {@code /}, {@code .} and {@code /a/..} do. */
    boolean isRoot() {
        return key().isEmpty();
    }

    /** The entry with this {@linkplain #isName name} in this directory. */
    BucketPath child(String name) {
        List<String> longer = new ArrayList<>(names);
        longer.add(name);
        return with(absolute, longer);
    }

    /** The directory that contains the entry at this path. */
    BucketPath directory() {
        return resolve(with(false, List.of(".."))).toAbsolutePath().normalize();
    }

    private BucketPath with(boolean isAbsolute, List<String> newNames) {
        return new BucketPath(fileSystem, isAbsolute, newNames);
    }

    /** The empty path counts as one empty name. */
    private List<String> elements() {
        return names.isEmpty() && !absolute ? List.of("") : names;
    }

    @Override
    public BucketFileSystem getFileSystem() {
        return fileSystem;
    }

    @Override
    public boolean isAbsolute() {
        return absolute;
    }

    @Override
    public @Nullable Path getRoot() {
        return absolute ? with(true, List.of()) : null;
    }

    @Override
    public @Nullable Path getFileName() {
        return getNameCount() == 0 ? null : getName(getNameCount() - 1);
    }

    @Override
    public @Nullable Path getParent() {
        return names.size() > (absolute ? 0 : 1) ? with(absolute, names.subList(0, names.size() - 1)) : null;
    }

    @Override
    public int getNameCount() {
        return elements().size();
    }

    @Override
    public Path getName(int index) {
        return subpath(index, index + 1);
    }

    @Override
    public Path subpath(int begin, int end) {
        if (begin < 0 || end <= begin || end > getNameCount()) {
            throw new IllegalArgumentException("'" + this + "' has no names from " + begin + " to " + end);
        }
        return names.isEmpty() ? this : with(false, names.subList(begin, end));
    }

    @Override
    public boolean startsWith(Path other) {
        return fileSystem.equals(other.getFileSystem())
                && absolute == other.isAbsolute()
                && hasAt(0, of(other).elements());
    }

    @Override
    public boolean endsWith(Path other) {
        return other.isAbsolute()
                ? equals(other)
                : fileSystem.equals(other.getFileSystem())
                        && hasAt(
                                getNameCount() - other.getNameCount(), of(other).elements());
    }

    private boolean hasAt(int index, List<String> some) {
        int end = index + some.size();
        return index >= 0
                && end <= getNameCount()
                && elements().subList(index, end).equals(some);
    }

    @Override
    public BucketPath normalize() {
        List<String> kept = new ArrayList<>();
        for (String name : names) {
            boolean up = name.equals("..");
            if (up && !kept.isEmpty() && !kept.get(kept.size() - 1).equals("..")) {
                kept.remove(kept.size() - 1);
            } else if (!name.equals(".") && !(up && absolute)) {
                kept.add(name);
            }
        }
        return with(absolute, kept);
    }

    @Override
    public BucketPath resolve(Path other) {
        BucketPath child = of(other);
        return child.absolute
                ? child
                : with(
                        absolute,
                        Stream.concat(names.stream(), child.names.stream()).toList());
    }

    @Override
    public Path relativize(Path other) {
        if (absolute != of(other).absolute) {
            throw new IllegalArgumentException("only one of '" + this + "' and '" + other + "' is absolute");
        } else if (toString().isEmpty()) {
            return other;
        }
        List<String> from = normalize().names;
        List<String> to = of(other).normalize().names;
        int shared = 0;
        while (shared < Math.min(from.size(), to.size()) && from.get(shared).equals(to.get(shared))) {
            shared++;
        }
        if (from.subList(shared, from.size()).contains("..")) {
            throw new IllegalArgumentException("no path leads from '" + this + "' to '" + other + "'");
        }
        List<String> steps = new ArrayList<>(Collections.nCopies(from.size() - shared, ".."));
        steps.addAll(to.subList(shared, to.size()));
        return with(false, steps);
    }

    /** As on a disk, the URI of a directory ends with a slash. A class loader takes any other URL for that of a jar. */
    @Override
    public URI toUri() {
        return fileSystem.uriOf("/" + (Interrupts.deferred(this::isKnownAsDirectory) ? prefix() : key()));
    }

    /** False if the cluster does not tell soon, because a URI is also made for messages, and must never fail. */
    private boolean isKnownAsDirectory() {
        DirectoryListing.Listed known = listed;
        if (isRoot()) {
            return true;
        } else if (known != null && known.isTrusted()) {
            return known.file().isEmpty();
        }
        try {
            ListOptions firstKey = ListOptions.prefix(prefix()).withPageSize(1);
            Bucket direct = Waiting.withoutCallbackExecutor(bucket());
            return direct.findAsync(key())
                            .get(URI_WAIT_SECONDS, TimeUnit.SECONDS)
                            .isEmpty()
                    && !direct.listPageAsync(firstKey)
                            .get(URI_WAIT_SECONDS, TimeUnit.SECONDS)
                            .files()
                            .isEmpty();
        } catch (InterruptedException interrupt) {
            Thread.currentThread().interrupt();
            return !Interrupts.mustStop() && isKnownAsDirectory();
        } catch (ExecutionException | TimeoutException | IllegalStateException unknown) {
            return false;
        }
    }

    @Override
    public File toFile() {
        throw new UnsupportedOperationException(this + " is in a bucket, and a java.io.File is always on a local disk."
                + " Pass the path or a stream instead, or copy the file to the disk");
    }

    @Override
    public BucketPath toAbsolutePath() {
        return with(true, names);
    }

    @Override
    public Path toRealPath(LinkOption... options) throws IOException {
        Interrupts.deferred(() -> FileTree.require(this));
        return toAbsolutePath().normalize();
    }

    @Override
    public WatchKey register(WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers)
            throws IOException {
        return BucketWatchService.register(this, watcher, events, modifiers);
    }

    @Override
    public int compareTo(Path other) {
        return toString().compareTo(((BucketPath) other).toString());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BucketPath path
                && fileSystem.equals(path.fileSystem)
                && absolute == path.absolute
                && names.equals(path.names);
    }

    @Override
    public int hashCode() {
        return Objects.hash(absolute, names);
    }

    @Override
    public String toString() {
        return (absolute ? "/" : "") + String.join("/", names);
    }
}
