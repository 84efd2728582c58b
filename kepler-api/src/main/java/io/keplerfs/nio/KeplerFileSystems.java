package io.keplerfs.nio;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import java.io.Closeable;
import java.nio.file.FileSystem;
import java.nio.file.attribute.FileAttribute;

/**
 * Makes file systems out of buckets. The path {@code /a/b} is the key {@code a/b}.
 *
 * <pre>{@code
 * try (FileSystem files = KeplerFileSystems.of(bucket)) {
 *     Path year = Files.createDirectories(files.getPath("/reports/2026"));
 *     Files.writeString(year.resolve("q3.txt"), "hello");
 *     Files.copy(year.resolve("q3.txt"), year.resolve("q4.txt")); // moves no byte
 * }
 * }</pre>
 *
 * <p>A reader sees one version of a file, and can seek in it. A writer can write anywhere, and others see its changes after
 * {@code close()} or {@code force()}, as one atomic put. If a call of the writer fails, the old version stays. Appends, atomic moves,
 * locks and watch services work across the cluster.
 *
 * <p><b>A writer does not see the exceptions of its caller.</b> So try-with-resources stores what was written before such an
 * exception, as it does on a disk. To replace a file only by a complete one, write under another name and move, or call {@link
 * Bucket#put(String, java.io.InputStream)}.
 *
 * <p>Calls throw the exceptions of the JDK, and a {@link KeplerException} for trouble in the cluster. docs/java/nio.md lists the
 * differences from a disk.
 */
public final class KeplerFileSystems {
    private KeplerFileSystems() {}

    /**
     * Makes a thread-safe file system over a bucket of a node or of a remote client. Does no I/O. Closing it stores the bytes of open
     * appenders, discards what other open writers have written, and leaves the node or the client open. Its URIs and URLs work in this JVM
     * while it is open.
     */
    public static FileSystem of(Bucket bucket) {
        return new BucketFileSystem("", bucket);
    }

    /**
     * Lets {@link java.nio.file.Path#of(java.net.URI)} find the files of a node as {@code kepler://<label>/<bucket>/<key>}.
     *
     * @return ends the registration and closes its file systems. Close it before the node
     * @throws java.nio.file.FileSystemAlreadyExistsException if a node with this label is registered
     */
    public static Closeable register(KeplerNode node) {
        return RegisteredNode.register(node);
    }

    /** The attribute {@code kepler:contentType}, for a file that is opened for writing. */
    public static FileAttribute<String> contentType(String value) {
        return new Attribute("kepler:contentType", value);
    }

    /** The attribute {@code kepler:meta:<name>}, for a file that is opened for writing. The name is kept in lower case. */
    public static FileAttribute<String> metadata(String name, String value) {
        return new Attribute("kepler:meta:" + name, value);
    }

    private record Attribute(String name, String value) implements FileAttribute<String> {}
}
