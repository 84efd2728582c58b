package io.keplerfs.http;

import static io.keplerfs.http.Permission.ANY_KEY;
import static io.keplerfs.http.Permission.OPERATE;
import static io.keplerfs.http.Permission.OPTIONAL_KEY;
import static io.keplerfs.http.Permission.PUBLIC;
import static io.keplerfs.http.Permission.READ;
import static io.keplerfs.http.Permission.WRITE;

import com.google.common.collect.ImmutableMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The paths of the HTTP API with the methods that each supports, and who may call them. Metrics count requests by them. */
enum Endpoint {
    INDEX("/", Map.of("GET", PUBLIC)),
    ASSET("/ui/{path}", Map.of("GET", PUBLIC)),
    LIVE("/health/live", Map.of("GET", PUBLIC)),
    READY("/health/ready", Map.of("GET", PUBLIC)),
    REDUNDANT("/health/redundant", Map.of("GET", PUBLIC)),
    METRICS("/metrics", Map.of("GET", ANY_KEY)),
    BUCKETS("/v1/buckets", Map.of("GET", ANY_KEY)),
    BUCKET("/v1/buckets/{bucket}", Map.of("PUT", Permission.BUCKETS, "DELETE", Permission.BUCKETS)),
    LISTING("/v1/files/{bucket}", Map.of("GET", READ)),
    FILE("/v1/files/{bucket}/{key}", Map.of("GET", READ, "PUT", WRITE, "DELETE", WRITE)),
    UPLOADS("/v1/uploads/{bucket}", Map.of("GET", READ)),
    UPLOAD("/v1/uploads/{bucket}/{key}", Map.of("GET", WRITE, "PUT", WRITE, "POST", WRITE, "DELETE", WRITE)),
    /** The buckets are in the body, so the route checks the rights to read and to write. */
    COPIES("/v1/copies", Map.of("POST", ANY_KEY)),
    CONFLICTS("/v1/conflicts/{bucket}", Map.of("GET", READ)),
    CONFLICT("/v1/conflicts/{bucket}/{key}", Map.of("GET", READ, "DELETE", WRITE)),
    CLUSTER("/v1/cluster", Map.of("GET", ANY_KEY)),
    EVENTS("/v1/cluster/events", Map.of("GET", ANY_KEY)),
    SESSION("/v1/session", Map.of("GET", OPTIONAL_KEY)),
    /** The bucket is in the body, so the route checks the right to read. */
    LINKS("/v1/links", Map.of("POST", ANY_KEY)),
    ACCESS_KEYS("/v1/access-keys", Map.of("GET", OPERATE, "POST", OPERATE)),
    ACCESS_KEY("/v1/access-keys/{id}", Map.of("GET", OPERATE, "PATCH", OPERATE, "DELETE", OPERATE)),
    KEYS("/v1/keys", Map.of("GET", OPERATE, "POST", OPERATE)),
    KEY("/v1/keys/{fingerprint}", Map.of("PUT", OPERATE, "DELETE", OPERATE)),
    BACKUP("/v1/backup", Map.of("POST", OPERATE)),
    VIEW("/v1/cluster/view", Map.of("GET", ANY_KEY)),
    DRAIN("/v1/cluster/members/{node}/drain", Map.of("POST", OPERATE, "DELETE", OPERATE)),
    EVICT("/v1/cluster/members/{node}/evict", Map.of("POST", OPERATE)),
    FORCE_VIEW("/v1/cluster/force-view", Map.of("POST", OPERATE)),
    REPAIR("/v1/repair", Map.of("GET", ANY_KEY)),
    REPAIR_THROTTLE("/v1/repair/throttle", Map.of("POST", OPERATE)),
    REPAIR_START("/v1/repair/{work}/start", Map.of("POST", OPERATE)),
    REPAIR_PAUSE("/v1/repair/{work}/pause", Map.of("POST", OPERATE)),
    REPAIR_RESUME("/v1/repair/{work}/resume", Map.of("POST", OPERATE)),
    OWNERS("/v1/owners/{bucket}/{key}", Map.of("GET", READ)),
    FILE_CHUNKS("/v1/file-chunks/{bucket}/{key}", Map.of("GET", READ)),
    FILE_COPIES("/v1/file-copies/{bucket}/{key}", Map.of("GET", READ)),
    CHUNK("/v1/chunks/{id}", Map.of("GET", READ)),
    /** Every path outside the API. They share one name, so that a port scanner cannot fill the metrics. */
    NONE("none", Map.of());

    private final String template;
    private final ImmutableMap<String, Permission> methods;
    private final Pattern pattern;

    Endpoint(String template, Map<String, Permission> methods) {
        this.template = template;
        this.methods = ImmutableMap.copyOf(methods);
        // A key or path can contain slashes. The group "name" holds the key, or the value of any other placeholder.
        String regex = template.replace("{bucket}", "(?<bucket>[^/]*)")
                .replaceAll("\\{(key|path)}", "(?<name>.*)")
                .replaceAll("\\{\\w+}", "(?<name>[^/]*)");
        this.pattern = Pattern.compile(regex.contains("<name>") ? regex : regex + "(?<name>)", Pattern.DOTALL);
    }

    /** Finds the endpoint of an encoded path. Returns {@link #NONE} for an unknown path. */
    static Endpoint of(String path) {
        for (Endpoint endpoint : values()) {
            if (endpoint.pattern.matcher(path).matches()) {
                return endpoint;
            }
        }
        return NONE;
    }

    /** Matches a path of this endpoint. The group {@code bucket} exists only if the template has a bucket. */
    Matcher match(String path) {
        Matcher matcher = pattern.matcher(path);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(path + " is not a path of " + template);
        }
        return matcher;
    }

    String template() {
        return template;
    }

    /** Whether the path supports the method. HEAD works where GET does. */
    boolean supports(String method) {
        return permission(method).isPresent();
    }

    /** What a caller needs for this method. Empty if the path does not support it. */
    Optional<Permission> permission(String method) {
        return Optional.ofNullable(methods.get(method.equals("HEAD") ? "GET" : method));
    }

    /** Value of the Allow header. */
    String allowed() {
        return Stream.of("HEAD", "GET", "PUT", "POST", "PATCH", "DELETE")
                .filter(this::supports)
                .collect(Collectors.joining(", "));
    }
}
