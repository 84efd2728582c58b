package io.keplerfs.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Credentials;
import io.keplerfs.admin.Right;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls each route with each right. A new route fails the test until {@link #needed} says who may call it. */
@Tag("long")
@Tag("promise")
class RightsOfRoutesTest {
    private static String needed(String path, boolean reads) {
        return switch (path) {
            case "/", "/ui/{path}", "/health/live", "/health/ready", "/health/redundant", "/v1/session" -> "nothing";
            case "/metrics",
                    "/v1/buckets",
                    "/v1/usage",
                    "/v1/cluster",
                    "/v1/cluster/events",
                    "/v1/cluster/view",
                    "/v1/cluster/former-members",
                    "/v1/cluster/upgrade",
                    "/v1/mirrors",
                    "/v1/repair",
                    "/v1/repair/missing" -> "a key";
            case "/v1/files/{bucket}",
                    "/v1/buckets/{bucket}/usage",
                    "/v1/buckets/{bucket}/expiry/dry-run",
                    "/v1/versions/{bucket}",
                    "/v1/changes/{bucket}",
                    "/v1/conflicts/{bucket}",
                    "/v1/snapshots/{bucket}/{key}",
                    "/v1/owners/{bucket}/{key}",
                    "/v1/times/{bucket}",
                    "/v1/times/{bucket}/{key}",
                    "/v1/file-chunks/{bucket}/{key}",
                    "/v1/file-copies/{bucket}/{key}",
                    "/v1/mirrors/{bucket}/{target}/failed",
                    "/v1/links" -> "read box";
            case "/v1/files/{bucket}/{key}", "/v1/conflicts/{bucket}/{key}" -> reads ? "read box" : "write box";
            // See NoteRightsTest.
            case "/v1/notes/{bucket}/{key}", "/v1/buckets/{bucket}/settings", "/v1/buckets/{bucket}/expiry" ->
                reads ? "read box" : "several rights";
            case "/v1/key-checks/{bucket}" -> "several rights";
            case "/v1/appends/{bucket}/{key}",
                    "/v1/moves/{bucket}/{key}",
                    "/v1/unlinks/{bucket}/{key}",
                    "/v1/attributes/{bucket}/{key}" -> "several rights";
            case "/v1/uploads/{bucket}" -> "read box";
            case "/v1/uploads/{bucket}/{key}", "/v1/upload-links", "/v1/deletes/{bucket}" -> "write box";
            case "/v1/copies" -> "a key"; // PartRoutesTest checks the buckets of its body
            case "/v1/copies/{bucket}" -> "write box"; // BulkCopyTest checks the source
            case "/v1/chunks/{id}", "/v1/repair/missing/files" -> "read *";
            case "/v1/buckets/{bucket}" -> "buckets box";
            case "/v1/access-secrets" -> "the root key";
            case "/v1/keys",
                    "/v1/keys/{fingerprint}",
                    "/v1/access-keys",
                    "/v1/access-keys/{id}",
                    "/v1/buckets/{bucket}/quota",
                    "/v1/backup",
                    "/v1/data-keys/rewrap",
                    "/v1/cluster/members/{node}/drain",
                    "/v1/cluster/members/{node}/evict",
                    "/v1/cluster/force-view",
                    "/v1/cluster/merge",
                    "/v1/cluster/shrink",
                    "/v1/cluster/upgrade/hold",
                    "/v1/cluster/upgrade/finish",
                    "/v1/mirrors/{bucket}/{target}",
                    "/v1/mirrors/{bucket}/{target}/key-warning",
                    "/v1/mirrors/{bucket}/{target}/pause",
                    "/v1/mirrors/{bucket}/{target}/resume",
                    "/v1/mirrors/{bucket}/{target}/restart",
                    "/v1/mirrors/{bucket}/{target}/webhook",
                    "/v1/mirrors/{bucket}/{target}/rule",
                    "/v1/repair/throttle",
                    "/v1/repair/{work}/start",
                    "/v1/repair/{work}/pause",
                    "/v1/repair/{work}/resume" -> "operate *";
            default -> throw new AssertionError("say here who may call " + path);
        };
    }

    @Test
    void eachRouteLetsInExactlyTheKeysWithItsRight() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            for (Right right : Right.values()) {
                String inBox = right.word() + " box";
                assertAllowed(cluster, cluster.key(right, "*").credentials(), 403, "a key", inBox, right.word() + " *");
                if (right.isForBuckets()) {
                    assertAllowed(cluster, cluster.key(right, "box").credentials(), 403, "a key", inBox);
                    assertAllowed(cluster, cluster.key(right, "bo*").credentials(), 403, "a key", inBox);
                    assertAllowed(cluster, cluster.key(right, "box2*").credentials(), 403, "a key");
                }
            }
        }
    }

    @Test
    void aStrangerGets401() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            assertAllowed(cluster, Credentials.NONE, 401);
            assertAllowed(cluster, Credentials.root("another secret"), 401);
            assertAllowed(cluster, Credentials.of("admin", "a".repeat(32)), 401);
            assertAllowed(
                    cluster, Credentials.of(cluster.key(Right.READ, "*").key().id(), "wrong"), 401);
        }
    }

    @Test
    void withoutASecretOnlyOperatorsNeedAKey() throws Exception {
        try (RealGateways cluster = new RealGateways(1, options -> options)) {
            assertAllowed(
                    cluster,
                    Credentials.NONE,
                    401,
                    "a key",
                    "read box",
                    "read *",
                    "write box",
                    "buckets box",
                    "several rights");
        }
    }

    private static void assertAllowed(RealGateways cluster, Credentials key, int otherwise, String... has)
            throws Exception {
        List<Callable<Object>> calls = new ArrayList<>();
        for (ListedRoute route : ListedRoute.all(cluster)) {
            String method = route.method();
            String url = cluster.url(0) + route.example();
            String needed = needed(route.path(), method.equals("GET") || method.equals("HEAD"));
            calls.add(() -> {
                var status = assertThat(cluster.send(method, url, key, "{\"bucket\":\"box\",\"key\":\"file\"}")
                                .status())
                        .as("%s with %s", route, List.of(has));
                return needed.equals("nothing") || List.of(has).contains(needed)
                        ? status.isNotIn(401, 403, 500)
                        : status.isEqualTo(otherwise);
            });
        }
        // Each refusal waits until the keys are read again, so the calls run side by side. A node lets at most 128
        // wait.
        ExecutorService threads = Executors.newFixedThreadPool(100);
        try {
            for (Future<Object> call : threads.invokeAll(calls)) {
                call.get();
            }
        } finally {
            threads.shutdown();
        }
    }
}
