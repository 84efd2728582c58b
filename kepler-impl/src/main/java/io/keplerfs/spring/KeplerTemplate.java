package io.keplerfs.spring;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.base.wire.FileNames;
import io.keplerfs.inner.SweptPath;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.Resource;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.util.ClassUtils;
import org.springframework.web.multipart.MultipartFile;

/**
 * Stores uploads, deletes them and serves them. Thread-safe.
 *
 * <p>Call {@link #store} in the transaction that writes the row with the file's key, and set {@code kepler.uploads}. Then the rows decide
 * which files stay, and the application deletes none. Without that setting, call {@link #deleteAfterCommit}. See
 * docs/java/spring.md#files-and-transactions.
 *
 * <p>It is a bean if the application has spring-web. Without that module, Spring cannot inspect this class, so call the constructor and
 * keep the object in a field.
 *
 * <p>Its calls block. In WebFlux, make them on a scheduler for blocking work.
 */
public class KeplerTemplate {
    /** With the UUID and a prefix of up to 68 bytes, a key then fits JPA's default column of 255 characters. */
    private static final int MAX_NAME_BYTES_IN_KEY = 150;

    /** Common file systems allow no longer name. */
    private static final int MAX_DOWNLOAD_NAME_BYTES = 255;

    /** A media type without wildcards that a put accepts. */
    private static final Pattern USABLE_TYPE = Pattern.compile("(?=[ -~]{1,255}$)[\\w.+-]+/[\\w!#$&^.+-]+ *(;.*)?");

    private static final boolean HAS_TRANSACTIONS = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronization",
            KeplerTemplate.class.getClassLoader());

    private final KeplerCluster cluster;

    /** Does no I/O. */
    public KeplerTemplate(KeplerCluster cluster) {
        this.cluster = Objects.requireNonNull(cluster, "cluster");
    }

    /** Returns a bucket without checking that it exists. Does no I/O. */
    public Bucket bucket(String name) {
        return cluster.bucket(name);
    }

    /** Returns a file as a resource without checking that it exists. Does no I/O. */
    public KeplerResource resource(String bucket, String key) {
        return new KeplerResource(bucket(bucket), key);
    }

    /**
     * Stores an upload under a new key, with its name and type, as {@link #storeStream} describes. An empty part becomes an empty file.
     *
     * @throws UncheckedIOException if the upload cannot be read or stored
     */
    public FileInfo store(Bucket bucket, String prefix, MultipartFile file) {
        try (InputStream content = file.getInputStream()) {
            return storeStream(bucket, prefix, file.getOriginalFilename(), file.getContentType(), content);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /**
     * Stores a stream under a new key, and never replaces a file. On return, the file is durable and can be read. If the thread is in a
     * transaction that then rolls back, this version is removed for good. If the commit fails, the file stays, because the database may
     * have committed.
     *
     * @param prefix the start of the key, such as {@code "invoices/"}, or empty. A random UUID follows it
     * @param name any text, which ends the key after a hyphen unless it is null or blank. Slashes, backslashes, control characters and
     *     what XML cannot carry become underscores, and a name of more than 150 bytes loses its middle
     * @param contentType if it is null, malformed or {@code application/octet-stream}, the ending of the name decides
     * @param content is read to its end and not closed
     * @return the new file. Write its {@linkplain FileInfo#key() key} into your row
     * @throws UncheckedIOException around a {@link KeplerException} or the failure of the stream, so that {@code @Transactional} rolls back
     */
    public FileInfo storeStream(
            Bucket bucket, String prefix, @Nullable String name, @Nullable String contentType, InputStream content) {
        String ending = name == null || name.isBlank() ? "" : "-" + FileNames.sanitize(name, MAX_NAME_BYTES_IN_KEY);
        String key = Objects.requireNonNull(prefix, "prefix") + UUID.randomUUID() + ending;
        // The UUID makes the key new. With ifAbsent, the put would take up to two more round trips.
        PutOptions options = contentType != null && isInformative(contentType)
                ? PutOptions.defaults().withContentType(contentType.strip())
                : PutOptions.defaults().withContentTypeOf(ending);
        try {
            FileInfo stored = bucket.put(key, content, options);
            removeAfterRollback(bucket, key, stored.version());
            return stored;
        } catch (IOException failure) {
            if (failure instanceof IndeterminateException unknown) {
                removeAfterRollback(bucket, key, unknown.version());
            }
            throw new UncheckedIOException(failure);
        }
    }

    private static boolean isInformative(String contentType) {
        return USABLE_TYPE.matcher(contentType).matches() && !contentType.equals(FileInfo.DEFAULT_CONTENT_TYPE);
    }

    private void removeAfterRollback(Bucket bucket, String key, VersionId version) {
        if (isInTransaction()) {
            TransactionFiles.removeAfterRollback(bucket, key, version, isSwept(bucket, key));
        }
    }

    /**
     * Deletes a file once the transaction of this thread has committed, or at once if there is none. A missing file is no error. A bucket
     * that keeps versions adds a marker. Call it after you have changed the row, because a checked or caught exception in between would
     * commit the delete alone.
     *
     * <p>In a transaction, this call looks up the present version, which needs the right to read. If the file is written again before
     * the commit, it stays. If the delete fails after the commit, the log names the file, and nothing is thrown. The file also
     * stays, and the log names it, if the commit is uncertain, as after a caught deadlock or while a second database has not committed.
     *
     * <p>Below a path of {@code kepler.uploads}, or of a running {@link io.keplerfs.jdbc.UploadSweeper}, this call does nothing. The sweep
     * removes the file once no row names it.
     *
     * <p><b>Elsewhere, give a JPA entity that holds a key a {@code @Version} attribute.</b> Hibernate writes every column of an entity. Without a
     * version, a concurrent transaction that changes another column writes the old key back (a lost update), and that file is gone.
     *
     * @param key if it is null, as for a row without a file, the call does nothing
     * @throws UncheckedIOException around a {@link KeplerException}, if the lookup or the immediate delete fails
     * @throws IllegalStateException in a read-only transaction
     */
    public void deleteAfterCommit(Bucket bucket, @Nullable String key) {
        if (key == null || isSwept(bucket, key)) {
            return;
        }
        try {
            if (isInTransaction()) {
                TransactionFiles.deleteAfterCommit(bucket, key);
            } else if (!HAS_TRANSACTIONS || !TransactionFiles.keepIfUnreported(bucket, key)) {
                bucket.delete(key);
            }
        } catch (KeplerException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private boolean isSwept(Bucket bucket, String key) {
        return SweptPath.covers(cluster, bucket, key);
    }

    private static boolean isInTransaction() {
        return HAS_TRANSACTIONS && TransactionFiles.isInTransaction();
    }

    /**
     * Returns an address to which a browser can PUT one file, past this application. It needs a gateway: {@code kepler.http-port}, or
     * the client mode. See {@link AccessKeys#signUpload}.
     */
    public URI signUpload(String bucket, String key, long maxBytes, Duration lifetime) throws KeplerException {
        return ClusterAdmin.of(cluster).accessKeys().signUpload(bucket, key, maxBytes, lifetime);
    }

    /**
     * Answers a GET or HEAD request for a file. Return the result from a controller. The caller then gets 200, 206, 304, 412 or 416,
     * as the conditions and ranges of the request demand (RFC 9110). All headers and bytes are of one version of the file.
     *
     * <p>The response has the headers of an {@link io.keplerfs.HttpAnswer}. One is {@code Content-Security-Policy: sandbox}, so that an uploaded page
     * or picture runs no script in the origin of the application.
     *
     * @param request a parameter of the controller's method, which Spring MVC fills in
     * @throws NotFoundException if the file does not exist
     */
    public ResponseEntity<Resource> respond(Bucket bucket, String key, RequestEntity<?> request)
            throws KeplerException {
        return new FileResponse(snapshot(bucket, key), request, null).build();
    }

    /**
     * As {@link #respond(Bucket, String, RequestEntity)}, but a browser saves the file instead of showing it.
     *
     * @param downloadName any text. Slashes, backslashes and control characters become underscores, and a name of more than 255 bytes loses
     *     its middle. If it is null or blank, the last segment of the key is the name
     */
    public ResponseEntity<Resource> respond(
            Bucket bucket, String key, RequestEntity<?> request, @Nullable String downloadName) throws KeplerException {
        String name =
                downloadName == null || downloadName.isBlank() ? key.substring(key.lastIndexOf('/') + 1) : downloadName;
        String disposition = FileNames.attachment(name, MAX_DOWNLOAD_NAME_BYTES);
        return new FileResponse(snapshot(bucket, key), request, disposition).build();
    }

    private static FileSnapshot snapshot(Bucket bucket, String key) throws KeplerException {
        try {
            return bucket.snapshot(key, GetOptions.defaults());
        } catch (NotFoundException missing) {
            SweptPath.reportMiss(bucket, key);
            throw missing;
        }
    }

    @Override
    public String toString() {
        return "KeplerTemplate[" + cluster + "]";
    }
}
