package io.keplerfs.client;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.access.StoredKey;
import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Target;
import io.keplerfs.values.VersionId;
import java.util.Objects;
import okhttp3.HttpUrl;

/**
 * Builds the URLs of docs/reference/http.md, with a placeholder for the host that each attempt replaces.
 *
 * <p>All methods throw IllegalArgumentException for an invalid name.
 */
final class ApiUrls {
    /** See {@link io.keplerfs.Bucket}. */
    private static final int MAX_KEY_BYTES = 1024;

    private static final HttpUrl ANY_GATEWAY = HttpUrl.get("http://any-gateway.invalid/");

    private ApiUrls() {}

    static HttpUrl member(NodeId node, String operation) {
        return path("v1/cluster/members/" + node + "/" + operation);
    }

    static HttpUrl upgrade(String operation) {
        return path("v1/cluster/upgrade/" + operation);
    }

    /** @param operation empty, or a slash and a word */
    static HttpUrl mirror(String bucket, String target, String operation) throws InvalidRequestException {
        try {
            return path("v1/mirrors/" + checkedBucket(bucket) + "/" + Target.checkName(target) + operation);
        } catch (IllegalArgumentException invalid) {
            throw new InvalidRequestException(String.valueOf(invalid.getMessage()), invalid);
        }
    }

    static HttpUrl accessKeys() {
        return path("v1/access-keys");
    }

    static HttpUrl accessKey(String id) throws InvalidRequestException {
        StoredKey.checkId(id);
        return path("v1/access-keys/" + id);
    }

    static HttpUrl secrets() {
        return path("v1/keys");
    }

    static HttpUrl secret(String fingerprint) {
        return secrets().newBuilder().addPathSegment(fingerprint).build();
    }

    static HttpUrl buckets() {
        return path("v1/buckets");
    }

    static HttpUrl ofBucket(String route, String bucket) {
        return path(route + checkedBucket(bucket));
    }

    static HttpUrl bucket(String bucket) {
        return path("v1/buckets/" + checkedBucket(bucket));
    }

    static HttpUrl settings(String bucket) {
        return path("v1/buckets/" + checkedBucket(bucket) + "/settings");
    }

    static HttpUrl usage(String bucket) {
        return path("v1/buckets/" + checkedBucket(bucket) + "/usage");
    }

    static HttpUrl quota(String bucket) {
        return path("v1/buckets/" + checkedBucket(bucket) + "/quota");
    }

    static HttpUrl notes(String bucket, String key) {
        return ofKey("v1/notes/", bucket, key);
    }

    static HttpUrl file(String bucket, String key) {
        return ofKey("v1/files/", bucket, key);
    }

    static HttpUrl snapshot(String bucket, String key) {
        return ofKey("v1/snapshots/", bucket, key);
    }

    static HttpUrl upload(String bucket, String key) {
        return ofKey("v1/uploads/", bucket, key);
    }

    static HttpUrl owners(String bucket, String key) {
        return ofKey("v1/owners/", bucket, key);
    }

    static HttpUrl conflict(String bucket, String key, VersionId loser) {
        return withVersion(ofKey("v1/conflicts/", bucket, key), loser);
    }

    static HttpUrl withVersion(HttpUrl file, VersionId version) {
        return file.newBuilder()
                .setEncodedQueryParameter("version", version.toString())
                .build();
    }

    static HttpUrl ofKey(String route, String bucket, String key) {
        String directory = route + checkedBucket(bucket) + "/";
        check(key);
        return Objects.requireNonNull(ANY_GATEWAY.resolve(directory + PercentEncoding.ofKey(key)));
    }

    static HttpUrl path(String encoded) {
        return ANY_GATEWAY.newBuilder().addEncodedPathSegments(encoded).build();
    }

    private static String checkedBucket(String bucket) {
        if (!BucketNames.isValid(bucket)) {
            throw new IllegalArgumentException("'" + bucket + "'" + BucketNames.REFUSAL);
        }
        return bucket;
    }

    static void check(String key) {
        int bytes = PercentEncoding.utf8(key).length;
        if (bytes < 1 || bytes > MAX_KEY_BYTES) {
            throw new IllegalArgumentException(
                    "the key has " + bytes + " bytes of UTF-8. Allowed are 1 to " + MAX_KEY_BYTES);
        }
    }
}
