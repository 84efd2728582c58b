package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.Channels;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.spi.FileSystemProvider;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Serves the scheme {@code kepler}. The JDK finds this class as a service. Applications call {@link KeplerFileSystems}.
 *
 * <p>It has no state, so all instances serve the same file systems. As on a disk, its calls ignore interrupts.
 *
 * <p>Internal: it is public only for the JDK, and is not for applications.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public final class KeplerFileSystemProvider extends FileSystemProvider {
    static final String SCHEME = "kepler";

    /** All file systems name this one, because the JDK hands a copy to a provider only if both paths have the same. */
    static final KeplerFileSystemProvider SHARED = new KeplerFileSystemProvider();

    /** For the service loader. */
    public KeplerFileSystemProvider() {}

    @Override
    public String toString() {
        return "FileSystemProvider[" + SCHEME + "]";
    }

    @Override
    public String getScheme() {
        return SCHEME;
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
        return RegisteredNode.find(uri, true).getFileSystem();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        return getPath(uri).getFileSystem();
    }

    @Override
    public Path getPath(URI uri) {
        return RegisteredNode.find(uri, false);
    }

    @Override
    public SeekableByteChannel newByteChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        return new OpenRequest(AsyncWriters.stored(path), options, OpenRequest.Kind.BYTE_CHANNEL)
                .openByteChannel(attributes);
    }

    @Override
    public OutputStream newOutputStream(Path path, OpenOption... options) throws IOException {
        Optional<OutputStream> ofTrial = StreamCopy.trialTarget();
        if (ofTrial.isPresent()) {
            return ofTrial.get();
        }
        OpenRequest.Kind kind = NewFile.kindOfStream(path, List.of(options));
        boolean replaces = kind == OpenRequest.Kind.REPLACING_COPY;
        Set<OpenOption> all =
                new HashSet<>(replaces || options.length == 0 ? List.of(CREATE, TRUNCATE_EXISTING) : List.of(options));
        if (all.contains(READ)) {
            throw new IllegalArgumentException("an output stream cannot be opened with READ");
        }
        all.add(WRITE);
        return Channels.newOutputStream(new OpenRequest(AsyncWriters.stored(path), all, kind).openByteChannel());
    }

    @Override
    public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        return new OpenRequest(AsyncWriters.stored(path), options, OpenRequest.Kind.FILE_CHANNEL)
                .openFileChannel(attributes);
    }

    @Override
    public AsynchronousFileChannel newAsynchronousFileChannel(
            Path path,
            Set<? extends OpenOption> options,
            @Nullable ExecutorService executor,
            FileAttribute<?>... attributes)
            throws IOException {
        if (options.contains(APPEND)) {
            throw new UnsupportedOperationException("an asynchronous channel cannot append. Use FileChannel.open");
        }
        OpenRequest request = new OpenRequest(AsyncWriters.stored(path), options, OpenRequest.Kind.FILE_CHANNEL);
        return new BucketAsyncChannel(request.openFileChannel(attributes), executor);
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path directory, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        return Interrupts.deferred(
                () -> DirectoryListing.open(BucketPath.of(directory), Objects.requireNonNull(filter, "filter")));
    }

    @Override
    public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
        Interrupts.runDeferred(
                () -> FileTree.createDirectory(BucketPath.of(directory), AttributeNames.ofNewEntry(attributes)));
    }

    @Override
    public void createSymbolicLink(Path link, Path target, FileAttribute<?>... attributes) {
        throw noLinks();
    }

    @Override
    public void createLink(Path link, Path existing) {
        throw noLinks();
    }

    @Override
    public Path readSymbolicLink(Path link) {
        throw noLinks();
    }

    private static UnsupportedOperationException noLinks() {
        return new UnsupportedOperationException(
                "a bucket has no links. Use Files.copy, which moves no byte and takes no room");
    }

    @Override
    public void delete(Path path) throws IOException {
        delete(path, false);
    }

    private static void delete(Path path, boolean mayBeMissing) throws IOException {
        if (Interrupts.mustStop() && NewFile.isCalledByCopy() && entry(path).size() > 0) {
            // The source of a cancelled copy may fail, and the old content would then be gone.
            throw new ClosedByInterruptException();
        }
        Interrupts.runDeferred(() -> FileTree.delete(AsyncWriters.stored(path), mayBeMissing));
    }

    @Override
    public boolean deleteIfExists(Path path) throws IOException {
        boolean existed = true;
        try {
            delete(path, true);
        } catch (NoSuchFileException missing) {
            existed = false;
        }
        NewFile.noteDelete(path);
        return existed;
    }

    @Override
    public void copy(Path source, Path target, CopyOption... options) throws IOException {
        Interrupts.runDeferred(
                () -> FileCopy.copy(AsyncWriters.stored(source), AsyncWriters.stored(target), List.of(options)));
    }

    @Override
    public void move(Path source, Path target, CopyOption... options) throws IOException {
        Interrupts.runDeferred(
                () -> FileCopy.move(AsyncWriters.stored(source), AsyncWriters.stored(target), List.of(options)));
    }

    @Override
    public boolean isSameFile(Path path, Path other) throws IOException {
        return path.equals(Objects.requireNonNull(other))
                || (other instanceof BucketPath && entry(path).isSameAs(entry(other)));
    }

    @Override
    public boolean isHidden(Path path) {
        Path name = path.getFileName();
        return name != null && name.toString().startsWith(".");
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
        return entry(path).path().getFileSystem().store();
    }

    /** Does not look at the rights of an access key. */
    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        Entry entry = entry(path);
        if (List.of(modes).contains(AccessMode.EXECUTE)
                && entry.isRegularFile()
                && !entry.permissions().contains(PosixFilePermission.OWNER_EXECUTE)) {
            throw new AccessDeniedException(path.toString());
        }
    }

    @Override
    public <V extends FileAttributeView> @Nullable V getFileAttributeView(
            Path path, Class<V> type, LinkOption... options) {
        String name = AttributeView.NAMES.get(type);
        return name == null ? null : type.cast(new AttributeView(BucketPath.of(path), name));
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        if (!type.equals(BasicFileAttributes.class) && !type.equals(PosixFileAttributes.class)) {
            throw new UnsupportedOperationException(
                    "a bucket has no " + type.getSimpleName() + ". Ask for PosixFileAttributes");
        }
        return type.cast(DirectoryListing.attributesOf(AsyncWriters.stored(path)));
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options) throws IOException {
        return AttributeNames.parse(attributes).read(DirectoryListing.attributesOf(AsyncWriters.stored(path)));
    }

    @Override
    public void setAttribute(Path path, String attribute, Object value, LinkOption... options) throws IOException {
        AttributeNames.parse(attribute).set(BucketPath.of(path), value);
    }

    private static Entry entry(Path path) throws IOException {
        return Interrupts.deferred(() -> FileTree.require(BucketPath.of(path)));
    }
}
