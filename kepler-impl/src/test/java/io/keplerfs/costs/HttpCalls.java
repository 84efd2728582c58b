package io.keplerfs.costs;

import static io.keplerfs.costs.PublicCall.prepared;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import io.keplerfs.gateway.http.RealGateways;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Lists the routes of the HTTP API. */
final class HttpCalls {

    private static final String OTHER_SECRET = "{\"secret\":\"another horse with another staple\"}";

    private static final String COPY = """
            {"from":{"bucket":"box","key":"chunked"},"to":{"bucket":"box","key":"copy"}}""";

    private interface Target {
        String on(FilledNode node) throws Exception;
    }

    private HttpCalls() {}

    static Stream<PublicCall> all() {
        return Stream.of(files(), uploads(), access(), operating()).flatMap(List::stream);
    }

    private static List<PublicCall> files() {
        return List.of(
                route("GET /v1/buckets", "?limit=10"),
                route("PUT /v1/buckets/{bucket}", node -> "/v1/buckets/" + node.newName(), "", 201),
                route("DELETE /v1/buckets/{bucket}", node -> "/v1/buckets/" + node.newBucket(), "", 204),
                route("GET /v1/buckets/{bucket}/settings", ""),
                replacement(
                        "PUT /v1/buckets/{bucket}/settings",
                        node -> "/v1/buckets/" + node.newBucket() + "/settings",
                        "{\"notes\":{\"a\":\"b\"}}"),
                route("GET /v1/buckets/{bucket}/expiry", ""),
                route(
                        "PUT /v1/buckets/{bucket}/expiry",
                        node -> "/v1/buckets/" + node.newBucket() + "/expiry",
                        "{\"rules\":[]}",
                        200),
                route("GET /v1/buckets/{bucket}/expiry/dry-run", "?age=1d").ofAll(),
                route("GET /v1/usage", "?limit=10"),
                route("GET /v1/buckets/{bucket}/usage", ""),
                route("POST /v1/buckets/{bucket}/usage", "").ofAll(),
                route(
                        "PUT /v1/buckets/{bucket}/quota",
                        node -> "/v1/buckets/" + node.newBucket() + "/quota",
                        "{\"files\":10}",
                        200),
                route("DELETE /v1/buckets/{bucket}/quota", ""),
                route("GET /v1/files/{bucket}", "?limit=10"),
                route("GET /v1/files/{bucket}/{key}", ""),
                route("PUT /v1/files/{bucket}/{key}", node -> "/v1/files/box/file", "content", 200),
                route("DELETE /v1/files/{bucket}/{key}", node -> "/v1/files/box/" + node.newFile(), "", 204),
                route(
                        "DELETE /v1/files/{bucket}/{key}, a version",
                        node -> "/v1/files/history/key?version=" + node.oldVersion(),
                        "",
                        200),
                route("POST /v1/appends/{bucket}/{key}", node -> "/v1/appends/box/log", "line", 200),
                prepared("POST /v1/snapshots/{bucket}/{key}", node -> {
                    String snapshot = node.gateways
                            .get(0, "/v1/files/box/chunked?show=snapshot", RealGateways.ROOT)
                            .text();
                    return request(node, "POST /v1/snapshots", "/v1/snapshots/box/chunked", snapshot, 200);
                }),
                route("POST /v1/deletes/{bucket}", node -> "/v1/deletes/box", "{\"files\":[\"missing\"]}", 200),
                route("GET /v1/versions/{bucket}", node -> "/v1/versions/history?prefix=key&limit=10", "", 200),
                route("GET /v1/notes/{bucket}/{key}", ""),
                replacement(
                        "PUT /v1/notes/{bucket}/{key}",
                        node -> "/v1/notes/history/key?version=" + node.oldVersion(),
                        "{\"tag\":\"new\"}"),
                route(
                        "POST /v1/moves/{bucket}/{key}",
                        node -> "/v1/moves/box/" + fileInDirectory(node),
                        "{\"to\":\"moved\",\"replace\":true}",
                        200),
                route("POST /v1/unlinks/{bucket}/{key}", node -> "/v1/unlinks/box/" + fileInDirectory(node), "{}", 200),
                route(
                        "POST /v1/attributes/{bucket}/{key}",
                        node -> "/v1/attributes/box/" + node.newFile(),
                        "{\"pairs\":{\"nio-owner\":\"ann\"}}",
                        200),
                route("POST /v1/copies", node -> "/v1/copies", COPY, 200),
                route(
                        "POST /v1/copies/{bucket}",
                        node -> "/v1/copies/box",
                        "{\"files\":[{\"key\":\"copy\",\"source\":\"chunked\"}]}",
                        200),
                route("POST /v1/key-checks/{bucket}", node -> "/v1/key-checks/box", "{\"wrappedKey\":\"none\"}", 200),
                route("GET /v1/changes/{bucket}", node -> "/v1/changes/box?cursor=" + node.recentCursor(), "", 200),
                route("GET /v1/conflicts/{bucket}", "?limit=10"),
                route("GET /v1/conflicts/{bucket}/{key}", HttpCalls::conflict, "", 200),
                route("DELETE /v1/conflicts/{bucket}/{key}", HttpCalls::conflict, "", 204),
                route("GET /v1/times/{bucket}", ""),
                route("GET /v1/times/{bucket}/{key}", "?version=" + "1".repeat(32)),
                route("GET /v1/owners/{bucket}/{key}", ""),
                route("GET /v1/file-chunks/{bucket}/{key}", node -> "/v1/file-chunks/box/chunked", "", 200),
                route("GET /v1/file-copies/{bucket}/{key}", node -> "/v1/file-copies/box/chunked", "", 200),
                route(
                        "GET /v1/chunks/{id}",
                        node -> "/v1/chunks/"
                                + node.admin.chunks("box", "chunked", 0, 1).get(0),
                        "",
                        200));
    }

    private static List<PublicCall> uploads() {
        Target longUpload = node -> "/v1/uploads/box/many-parts?upload=" + node.longUpload.id();
        Target newUpload = node ->
                "/v1/uploads/box/upload?upload=" + node.upload("upload", 1).id();
        return List.of(
                route("GET /v1/uploads/{bucket}", "?limit=10"),
                route("GET /v1/uploads/{bucket}/{key}", node -> longUpload.on(node) + "&limit=10", "", 200),
                route("PUT /v1/uploads/{bucket}/{key}", node -> longUpload.on(node) + "&part=1", "content", 200),
                route("POST /v1/uploads/{bucket}/{key}", node -> "/v1/uploads/box/upload", "", 201),
                route("POST /v1/uploads/{bucket}/{key}, the completion", newUpload, "", 200),
                route("DELETE /v1/uploads/{bucket}/{key}", newUpload, "", 204));
    }

    private static List<PublicCall> access() {
        Target newKey = node -> "/v1/access-keys/" + node.newKey();
        return List.of(
                route("GET /v1/session", ""),
                route("POST /v1/links", node -> "/v1/links", "{\"bucket\":\"box\",\"key\":\"file\"}", 201),
                route(
                        "POST /v1/upload-links",
                        node -> "/v1/upload-links",
                        "{\"bucket\":\"box\",\"key\":\"file\",\"maxBytes\":1}",
                        201),
                route("GET /v1/access-secrets", "").ofAll(),
                route("GET /v1/access-keys", "?limit=10"),
                route("POST /v1/access-keys", node -> "/v1/access-keys", "{\"name\":\"some\"}", 201),
                route("GET /v1/access-keys/{id}", newKey, "", 200),
                route("PATCH /v1/access-keys/{id}", newKey, "{\"disabled\":true}", 200),
                route("DELETE /v1/access-keys/{id}", newKey, "", 204),
                route("GET /v1/keys", ""),
                route("POST /v1/keys", node -> "/v1/keys", OTHER_SECRET, 200),
                route(
                        "PUT /v1/keys/{fingerprint}",
                        node -> "/v1/keys/" + fingerprint(node, "GET", "fingerprint"),
                        "",
                        200),
                route(
                        "DELETE /v1/keys/{fingerprint}",
                        node -> "/v1/keys/" + fingerprint(node, "POST", "added"),
                        "",
                        200));
    }

    /** A single node in memory refuses some. Their work is to copy or move all that a node has. */
    private static List<PublicCall> operating() {
        return List.of(
                route("GET /", ""),
                route("GET /ui/{path}", node -> "/ui/missing", "", 404),
                route("GET /health/live", ""),
                // The fast writes that wait on this node keep it from getting ready.
                route("GET /health/ready", node -> "/health/ready", "", 503),
                route("GET /health/redundant", node -> "/health/redundant", "", 503),
                route("GET /metrics", "").ofAll(),
                route("GET /v1/cluster", ""),
                route("GET /v1/cluster/events", ""),
                route("GET /v1/cluster/view", ""),
                route("GET /v1/cluster/former-members", ""),
                route("POST /v1/data-keys/rewrap", node -> "/v1/data-keys/rewrap", "{}", 200),
                route(
                        "POST /v1/backup",
                        node -> "/v1/backup?to=" + node.localFile.toUri().getRawPath(),
                        "",
                        503),
                route("POST /v1/cluster/members/{node}/drain", node -> "/v1/cluster/members/n0/drain", "", 412),
                route("DELETE /v1/cluster/members/{node}/drain", node -> "/v1/cluster/members/n0/drain", "", 200),
                route("POST /v1/cluster/members/{node}/evict", node -> "/v1/cluster/members/n0/evict", "", 412),
                route(
                        "POST /v1/cluster/force-view",
                        node -> "/v1/cluster/force-view?survivors=n0&accept-data-loss=true",
                        "",
                        412),
                route("POST /v1/cluster/merge", node -> "/v1/cluster/merge?cluster=0-0-0-0-1", "", 412),
                route("POST /v1/cluster/shrink", node -> "/v1/cluster/shrink?keep=n0", "", 200),
                route("GET /v1/cluster/upgrade", ""),
                route("POST /v1/cluster/upgrade/hold", ""),
                route("DELETE /v1/cluster/upgrade/hold", ""),
                route("POST /v1/cluster/upgrade/finish", ""),
                route("GET /v1/mirrors", ""),
                mirror("GET", "/failed"),
                mirror("GET", "/key-warning"),
                mirror("PUT", ""),
                route("PUT /v1/mirrors/{bucket}/{target}/webhook", node -> "/v1/mirrors/box/offsite/webhook", "", 200),
                route(
                        "PUT /v1/mirrors/{bucket}/{target}/rule",
                        node -> "/v1/mirrors/box/offsite/rule",
                        "{\"kind\":\"webhook\",\"paused\":false,\"options\":{}}",
                        200),
                mirror("POST", "/pause"),
                mirror("POST", "/resume"),
                mirror("POST", "/restart"),
                route(
                        "DELETE /v1/mirrors/{bucket}/{target}",
                        node -> "/v1/mirrors/" + node.newMirror() + "/offsite",
                        "",
                        200),
                route("GET /v1/repair", ""),
                route("GET /v1/repair/missing", ""),
                route("GET /v1/repair/missing/files", ""),
                route("POST /v1/repair/throttle", "?bytesPerSecond=1000000000"),
                route("POST /v1/repair/{work}/start", node -> "/v1/repair/queue/start", "", 200),
                route("POST /v1/repair/{work}/pause", node -> "/v1/repair/scrub/pause", "", 200),
                route("POST /v1/repair/{work}/resume", node -> "/v1/repair/queue/resume", "", 200));
    }

    private static PublicCall mirror(String method, String operation) {
        return route(
                method + " /v1/mirrors/{bucket}/{target}" + operation,
                node -> "/v1/mirrors/history/offsite" + operation,
                "",
                200);
    }

    /** A node takes a file out of a directory only if a marker keeps that directory. */
    private static String fileInDirectory(FilledNode node) throws IOException {
        node.box.put("files/", new byte[0]);
        return node.newFile();
    }

    private static String conflict(FilledNode node) throws IOException {
        FileInfo loser = node.newConflict();
        return "/v1/conflicts/box/" + loser.key() + "?version=" + loser.version();
    }

    /** The first value of this field in the answer about the cluster secrets. */
    private static String fingerprint(FilledNode node, String method, String field) throws IOException {
        String answer = node.gateways
                .send(method, node.gateways.url(0) + "/v1/keys", RealGateways.ROOT, OTHER_SECRET)
                .text();
        return answer.replaceFirst("(?s).*?\"" + field + "\": ?\"(\\w+)\".*", "$1");
    }

    /** A route about {@code box/file}, without a body. */
    private static PublicCall route(String name, String query) {
        String path =
                name.substring(name.indexOf('/')).replace("{bucket}", "box").replace("{key}", "file");
        return route(name, node -> path + query, "", 200);
    }

    private static PublicCall route(String name, Target target, String body, int status) {
        return prepared(name, node -> request(node, name, target.on(node), body, status));
    }

    /** A put that needs the ETag of a get. */
    private static PublicCall replacement(String name, Target target, String body) {
        return prepared(name, node -> {
            String path = target.on(node);
            String etag =
                    node.gateways.get(0, path, RealGateways.ROOT).headers().get("ETag");
            return request(node, name, path, body, 200, "If-Match", Objects.requireNonNull(etag));
        });
    }

    private static PublicCall.Action request(
            FilledNode node, String name, String path, String body, int status, String... headers) {
        String method = name.substring(0, name.indexOf(' '));
        return () -> {
            var answer = node.gateways.send(method, node.gateways.url(0) + path, RealGateways.ROOT, body, headers);
            assertThat(answer.status()).as(answer.text()).isEqualTo(status);
        };
    }
}
