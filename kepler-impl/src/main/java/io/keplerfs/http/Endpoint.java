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
    SETTINGS("/v1/buckets/{bucket}/settings", Map.of("GET", READ, "PUT", Permission.BUCKETS)),
    LISTING("/v1/files/{bucket}", Map.of("GET", READ)),
    FILE("/v1/files/{bucket}/{key}", Map.of("GET", READ, "PUT", WRITE, "DELETE", WRITE)),
    VERSIONS("/v1/versions/{bucket}", Map.of("GET", READ)),
    NOTES("/v1/notes/{bucket}/{key}", Map.of("GET", READ, "PUT", WRITE)),
    UPLOADS("/v1/uploads/{bucket}", Map.of("GET", READ)),
    UPLOAD("/v1/uploads/{bucket}/{key}", Map.of("GET", WRITE, "PUT", WRITE, "POST", WRITE, "DELETE", WRITE)),
    /** The buckets are in the body, so the route checks the rights to read and to write. */
    COPIES("/v1/copies", Map.of("POST", ANY_KEY)),
    CHANGES("/v1/changes/{bucket}", Map.of("GET", READ)),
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

    /** The template up to its first placeholder, and after its last one. */
    private final String before;

    private final String after;
    private final boolean hasBucket;
    private final boolean hasName;
    private final boolean nameHasSlashes;

    /** The encoded values of the placeholders: of {@code {bucket}}, and of any other. Empty if there is no such placeholder. */
    record Names(String bucket, String name) {}

    Endpoint(String template, Map<String, Permission> methods) {
        this.template = template;
        this.methods = ImmutableMap.copyOf(methods);
        int first = template.indexOf('{');
        this.before = first < 0 ? template : template.substring(0, first);
        this.after = first < 0 ? "" : template.substring(template.lastIndexOf('}') + 1);
        this.hasBucket = template.contains("{bucket}");
        this.hasName = template.replace("{bucket}", "").contains("{");
        this.nameHasSlashes = template.endsWith("{key}") || template.endsWith("{path}");
    }

    /** Finds the endpoint of an encoded path. Returns {@link #NONE} for an unknown path. */
    static Endpoint of(String path) {
        for (Endpoint endpoint : values()) {
            if (endpoint.match(path).isPresent()) {
                return endpoint;
            }
        }
        return NONE;
    }

    /** Empty if the path is not one of this endpoint. */
    Optional<Names> match(String path) {
        int end = path.length() - after.length();
        if (end < before.length() || !path.startsWith(before) || !path.endsWith(after)) {
            return Optional.empty();
        }
        String values = path.substring(before.length(), end);
        int slash = values.indexOf('/');
        if (hasBucket && hasName) {
            return slash < 0
                    ? Optional.empty()
                    : Optional.of(new Names(values.substring(0, slash), values.substring(slash + 1)));
        }
        boolean fits = (hasBucket || hasName) ? slash < 0 || nameHasSlashes : values.isEmpty();
        return fits ? Optional.of(hasBucket ? new Names(values, "") : new Names("", values)) : Optional.empty();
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
