package io.keplerfs.spring;

import io.keplerfs.Bucket;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import org.springframework.core.io.Resource;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;

/**
 * Serves files from controllers. It is a bean if the application has spring-web. Thread-safe.
 *
 * <p>Its calls block. In WebFlux, make them on a scheduler for blocking work.
 */
public class KeplerTemplate {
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
        return new FileResponse(bucket.snapshot(key, GetOptions.defaults()), request).build();
    }

    @Override
    public String toString() {
        return "KeplerTemplate[" + cluster + "]";
    }
}
