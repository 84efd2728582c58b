package io.keplerfs.spring;

import com.google.common.net.UrlEscapers;
import io.keplerfs.Bucket;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.PutOptions;
import io.keplerfs.spring.serving.RequestValues;
import io.keplerfs.text.BucketAndKey;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.AbstractResource;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.io.WritableResource;
import org.springframework.util.StringUtils;

/**
 * A file as a resource of Spring. {@code @Value} and {@link ResourceLoader} make one of {@code kepler:<bucket>/<key>}. Thread-safe.
 *
 * <p>Each call asks for the current version, unless {@link #createRelative} has made the resource. So a length and a stream can be of
 * different versions. To serve a file that may change, use {@link KeplerTemplate#respond}.
 */
public final class KeplerResource extends AbstractResource implements WritableResource {
    static final String PROTOCOL = "kepler:";

    /** Spring has a cache of static resources that never expires, and WebFlux binds no request to its threads. So a version must end. */
    private static final Duration KEEP_VERSION = Duration.ofSeconds(10);

    private record Found(FileSnapshot version, long nanos, boolean isMeasured) {}

    /** Keeps the version that was last measured or opened. */
    private static final class Place {
        final boolean expires;
        volatile @Nullable Found last;

        Place(boolean expires) {
            this.expires = expires;
        }

        Optional<Found> found() {
            return Optional.ofNullable(last)
                    .filter(found -> !expires || System.nanoTime() - found.nanos() <= KEEP_VERSION.toNanos());
        }
    }

    private final Bucket bucket;
    private final String key;
    private volatile boolean keepsVersion;
    private volatile boolean isLocation;
    private final Place outsideRequests = new Place(/* expires= */ true);

    /** Does no I/O. */
    public KeplerResource(Bucket bucket, String key) {
        this.bucket = Objects.requireNonNull(bucket, "bucket");
        this.key = Objects.requireNonNull(key, "key");
    }

    static KeplerResource at(String location, KeplerCluster cluster) {
        BucketAndKey name = BucketAndKey.parse(location);
        if (name.key().isEmpty() && !location.endsWith("/")) {
            throw new IllegalArgumentException(
                    "'" + location + "' is not kepler:<bucket>/<key>, such as kepler:files/logo.png");
        }
        return new KeplerResource(cluster.bucket(name.bucket()), name.key());
    }

    /** @throws UncheckedIOException if the cluster cannot tell, because false might make the caller replace the file */
    @Override
    public boolean exists() {
        try {
            return bucket.find(key).isPresent();
        } catch (InvalidRequestException impossibleName) {
            return false;
        } catch (KeplerException unknown) {
            throw new UncheckedIOException(unknown);
        }
    }

    @Override
    public long contentLength() throws IOException {
        return measured().info().sizeBytes();
    }

    @Override
    public long lastModified() throws IOException {
        return measured().info().modifiedAt().toEpochMilli();
    }

    /** Opens one version of the file. The stream skips without reading. */
    @Override
    public InputStream getInputStream() throws IOException {
        if (!keepsVersion) {
            return current().stream();
        }
        Place place = place();
        Found found = place.found().filter(Found::isMeasured).orElse(null);

        if (found == null) {
            found = new Found(current(), System.nanoTime(), /* isMeasured= */ false);
            place.last = found;
        }
        return found.version().stream();
    }

    /** The version whose length or time a caller learns. Its bytes must fit, whether it opens them before or afterwards. */
    private FileSnapshot measured() throws IOException {
        if (!keepsVersion) {
            return current();
        }
        Place place = place();
        Found before = place.found().orElse(null);
        Found found = before == null
                ? new Found(current(), System.nanoTime(), /* isMeasured= */ true)
                : new Found(
                        before.version(),
                        before.isMeasured() ? before.nanos() : System.nanoTime(),
                        /* isMeasured= */ true);
        place.last = found;
        if (outsideRequests.found().isEmpty()) {
            outsideRequests.last = found; // Another thread may send what a request has measured.
        }
        return found.version();
    }

    /** Spring's cache of static resources gives one object to all requests, so each request keeps a version of its own. */
    private Place place() {
        return RequestValues.of(this, () -> new Place(/* expires= */ false)).orElse(outsideRequests);
    }

    private FileSnapshot current() throws IOException {
        try {
            return bucket.snapshot(key, GetOptions.defaults());
        } catch (NotFoundException missing) {
            FileNotFoundException expected =
                    new FileNotFoundException(getDescription() + " does not exist" + hintAtTrimmedKey());
            expected.initCause(missing);
            throw expected;
        }
    }

    /** A location is literal, so it keeps a blank or a comment that a setting has brought along. */
    private String hintAtTrimmedKey() {
        try {
            String trimmed = BucketAndKey.locationInSetting(getDescription())
                    .map(location -> BucketAndKey.parse(location).key())
                    .orElse(key);
            return !trimmed.equals(key) && bucket.exists(trimmed)
                    ? ", but '" + trimmed + "' does. The key '" + key
                            + "' ends with whitespace or a comment. Remove that from the location"
                    : "";
        } catch (KeplerException | IllegalArgumentException noHint) {
            // The caller must still learn that its file is missing.
            return "";
        }
    }

    /**
     * Opens a stream whose {@code close()} replaces the file in one step, and throws what {@link Bucket#put} throws. The content type
     * follows from the ending of the key. More than 8 MiB are sent in parts.
     *
     * <p>The stream cannot know that its writer has failed, and stores what it has got. If the writer may fail, use
     * {@link Bucket#write}.
     */
    @Override
    public OutputStream getOutputStream() {
        keepsVersion = false; // A writer must read what it has written.
        return new PutAtClose(bucket, key, PutOptions.defaults().withContentTypeOf(key));
    }

    /**
     * Replaces the end of the key, after its last slash. Dots have no special meaning in a key.
     *
     * <p>Spring makes such a resource for each request for a static file. So once the result has told a length or a time, it keeps that
     * version, and its bytes fit them. Each request of a servlet keeps its own version until it ends, and other callers share one for 10 s.
     */
    @Override
    public KeplerResource createRelative(String relativePath) {
        if (!relativePath.endsWith("/")) {
            isLocation = true; // Spring also makes the root of one pattern from that of another.
        }
        KeplerResource relative = new KeplerResource(bucket, StringUtils.applyRelativePath(key, relativePath));
        relative.keepsVersion = true;
        return relative;
    }

    /**
     * Spring compares URLs to see that a static resource lies below its location.
     *
     * @throws IOException for a folder in which {@link #createRelative} has named no file. Spring asks for that URL to
     *     match a pattern, and takes each later failure for an empty folder
     */
    @Override
    public URL getURL() throws IOException {
        if (getFilename().isEmpty() && !isLocation) {
            throw new IOException(
                    "Spring cannot match a pattern below " + getDescription() + ". Use Bucket.list to find its files");
        }
        URLStreamHandler opener = new URLStreamHandler() {
            @Override
            protected URLConnection openConnection(URL url) throws IOException {
                throw new IOException(url + " cannot be opened as a URL. Use getInputStream of its resource");
            }
        };
        String path = UrlEscapers.urlPathSegmentEscaper()
                .escape(bucket.name() + "/" + key)
                .replace("%2F", "/");
        return new URL("kepler", "", -1, path, opener);
    }

    @Override
    public String getFilename() {
        return key.substring(key.lastIndexOf('/') + 1);
    }

    @Override
    public String getDescription() {
        return PROTOCOL + bucket.name() + "/" + key;
    }
}
