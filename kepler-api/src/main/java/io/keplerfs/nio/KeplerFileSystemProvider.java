package io.keplerfs.nio;

import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.spi.FileSystemProvider;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Serves the scheme {@code kepler}. The JDK finds this class as a service. Applications call {@link KeplerFileSystems}.
 *
 * <p>It has no state, so all instances serve the same file systems.
 */
public final class KeplerFileSystemProvider extends FileSystemProvider {
    static final String SCHEME = "kepler";

    /** All file systems name this one, because the JDK hands a copy to a provider only if both paths have the same. */
    static final KeplerFileSystemProvider SHARED = new KeplerFileSystemProvider();

    /** For the service loader. */
    public KeplerFileSystemProvider() {}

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
        OpenRequest request = new OpenRequest(BucketPath.of(path), options);
        return request.writes() ? request.write(attributes) : request.read();
    }

    /** Opens a temporary copy on the local disk, for reading only. */
    @Override
    public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        return new OpenRequest(BucketPath.of(path), options).readLocalCopy();
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path directory, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        return DirectoryListing.open(BucketPath.of(directory), Objects.requireNonNull(filter, "filter"));
    }

    @Override
    public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
        if (attributes.length > 0) {
            throw new UnsupportedOperationException("a directory cannot have the attribute " + attributes[0].name());
        }
        FileTree.createDirectory(BucketPath.of(directory));
    }

    @Override
    public void delete(Path path) throws IOException {
        FileTree.delete(entry(path));
    }

    @Override
    public void copy(Path source, Path target, CopyOption... options) throws IOException {
        FileCopy.copy(BucketPath.of(source), BucketPath.of(target), List.of(options));
    }

    @Override
    public void move(Path source, Path target, CopyOption... options) throws IOException {
        FileCopy.move(BucketPath.of(source), BucketPath.of(target), List.of(options));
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
        if (entry(path).isRegularFile() && List.of(modes).contains(AccessMode.EXECUTE)) {
            throw new AccessDeniedException(path.toString());
        }
    }

    @Override
    public <V extends FileAttributeView> @Nullable V getFileAttributeView(
            Path path, Class<V> type, LinkOption... options) {
        return type.equals(BasicFileAttributeView.class) ? type.cast(new BasicView(BucketPath.of(path))) : null;
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        if (!type.equals(BasicFileAttributes.class)) {
            throw new UnsupportedOperationException("a bucket has no " + type.getSimpleName());
        }
        return type.cast(entry(path));
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options) throws IOException {
        return AttributeNames.parse(attributes).read(entry(path));
    }

    @Override
    public void setAttribute(Path path, String attribute, Object value, LinkOption... options) throws IOException {
        AttributeNames.parse(attribute).requireTime();
        new BasicView(BucketPath.of(path)).setTimes((FileTime) value, null, null);
    }

    private static Entry entry(Path path) throws IOException {
        return FileTree.require(BucketPath.of(path));
    }

    private record BasicView(BucketPath path) implements BasicFileAttributeView {
        @Override
        public String name() {
            return "basic";
        }

        @Override
        public BasicFileAttributes readAttributes() throws IOException {
            return FileTree.require(path);
        }

        /** Changes nothing. It must not refuse, because the JDK then undoes every move from another file system. */
        @Override
        public void setTimes(@Nullable FileTime modified, @Nullable FileTime accessed, @Nullable FileTime created)
                throws IOException {
            FileTree.require(path);
        }
    }
}
