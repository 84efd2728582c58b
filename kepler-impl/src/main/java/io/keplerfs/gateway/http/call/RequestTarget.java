package io.keplerfs.gateway.http.call;

import io.keplerfs.base.wire.BucketNames;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.gateway.web.message.RefusedRequestException;
import io.keplerfs.gateway.web.message.RequestText;
import java.util.Map;
import java.util.Optional;

/**
 * Names and query parameters of a request, parsed from the target in its first line.
 *
 * @param bucket name of the bucket, or empty if the endpoint has none
 * @param key key of the file, or the name for which the endpoint has another placeholder, or empty
 */
public record RequestTarget(String bucket, String key, QueryParameters query) {
    private static final String KEY = "key";

    /** See {@link io.keplerfs.Bucket}. */
    private static final int KEY_BYTES = 1024;

    /** The target of a request until it is parsed. */
    static final RequestTarget NONE = new RequestTarget("", "", new QueryParameters(Map.of()));

    /** This target with names that were not in the path, for the audit log. */
    public RequestTarget about(String otherBucket, String otherKey) {
        return new RequestTarget(otherBucket, otherKey, query);
    }

    /** Parses a request target. Nothing is normalised, so that every key keeps exactly its bytes. */
    public static RequestTarget of(Endpoint endpoint, String target) throws RefusedRequestException {
        String path = path(target);
        // Health probes and metrics scrapers add parameters of their own.
        QueryParameters query = QueryParameters.parse(path.startsWith("/v1/") ? query(target) : "");
        Endpoint.Names names = endpoint.match(path).orElseThrow();
        String bucket = endpoint.template().contains("{bucket}") ? bucket(decode("bucket", names.bucket())) : "";
        String name = decode(KEY, names.name());
        if (!endpoint.template().contains("{key}")) {
            return new RequestTarget(bucket, name, query);
        }
        // Many clients remove the path segments "." and "..", so these keys come as a parameter.
        Optional<String> parameter = name.isEmpty() ? query.text(KEY) : Optional.empty();
        if (parameter.filter(text -> !text.equals(".") && !text.equals("..")).isPresent()) {
            // Any other key would get round the rules that a proxy has for paths.
            throw RefusedRequestException.invalid(
                    "the parameter key takes only . and .. Write every other key in the path");
        }
        return parameter.isPresent()
                ? new RequestTarget(bucket, key(parameter.get()), query.without(KEY))
                : new RequestTarget(bucket, key(name), query);
    }

    private static String decode(String name, String encoded) throws RefusedRequestException {
        return RequestText.parse(name, encoded, PercentEncoding::decode);
    }

    static String bucket(String name) throws RefusedRequestException {
        if (!BucketNames.isValid(name)) {
            throw RefusedRequestException.invalid("'" + RequestText.printable(name) + "'" + BucketNames.REFUSAL);
        }
        return name;
    }

    static String key(String key) throws RefusedRequestException {
        int bytes = PercentEncoding.utf8(key).length;
        if (bytes < 1 || bytes > KEY_BYTES) {
            throw RefusedRequestException.invalid("the key has " + bytes + " bytes of UTF-8. Allowed are 1 to "
                    + KEY_BYTES + (bytes == 0 ? ". To list the bucket, leave out the last slash" : ""));
        }
        return key;
    }

    private static String query(String target) {
        int mark = target.indexOf('?');
        return mark < 0 ? "" : target.substring(mark + 1);
    }

    /** Path of a target. Servers must also accept the absolute form {@code http://host/path} (RFC 9112, section 3.2.2). */
    public static String path(String target) {
        int mark = target.indexOf('?');
        String path = mark < 0 ? target : target.substring(0, mark);
        if (path.startsWith("/")) {
            return path;
        }
        int authority = path.indexOf("://");
        int slash = authority < 0 ? -1 : path.indexOf('/', authority + 3);
        return slash >= 0 ? path.substring(slash) : authority >= 0 ? "/" : path;
    }
}
