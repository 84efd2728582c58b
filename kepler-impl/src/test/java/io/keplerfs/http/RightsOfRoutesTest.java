package io.keplerfs.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Credentials;
import io.keplerfs.admin.Right;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Calls each route with each right. A new route does not compile until {@link #needed} says who may call it. */
class RightsOfRoutesTest {
    private static String needed(Endpoint endpoint, boolean reads) {
        return switch (endpoint) {
            case INDEX, ASSET, LIVE, READY, REDUNDANT, SESSION, NONE -> "nothing";
            case METRICS, BUCKETS, CLUSTER, EVENTS, VIEW, REPAIR -> "a key";
            case LISTING, VERSIONS, CHANGES, CONFLICTS, OWNERS, FILE_CHUNKS, FILE_COPIES, LINKS -> "read box";
            case FILE, CONFLICT -> reads ? "read box" : "write box";
            case NOTES, SETTINGS -> reads ? "read box" : "several rights"; // see NoteRightsTest
            case UPLOADS -> "read box";
            case UPLOAD -> "write box";
            case COPIES -> "a key"; // PartRoutesTest checks the buckets of its body
            case CHUNK -> "read *";
            case BUCKET -> "buckets box";
            case KEYS,
                    KEY,
                    ACCESS_KEYS,
                    ACCESS_KEY,
                    BACKUP,
                    DRAIN,
                    EVICT,
                    FORCE_VIEW,
                    REPAIR_THROTTLE,
                    REPAIR_START,
                    REPAIR_PAUSE,
                    REPAIR_RESUME -> "operate *";
        };
    }

    @Test
    void eachRouteLetsInExactlyTheKeysWithItsRight() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            for (Right right : Right.values()) {
                String inBox = right.word() + " box";
                assertAllowed(cluster, cluster.key(right, "*").credentials(), 403, "a key", inBox, right.word() + " *");
                if (right != Right.OPERATE) {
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
        for (Endpoint endpoint : Endpoint.values()) {
            String url = cluster.url(0)
                    + endpoint.template().replace("{bucket}", "box").replaceAll("\\{\\w+}", "other");
            Stream.of(endpoint.allowed().split(", "))
                    .filter(endpoint::supports)
                    .forEach(method -> calls.add(() -> {
                        String needed = needed(endpoint, method.equals("GET") || method.equals("HEAD"));
                        var status = assertThat(cluster.send(method, url, key, "{\"bucket\":\"box\",\"key\":\"file\"}")
                                        .status())
                                .as("%s %s with %s", method, endpoint, List.of(has));
                        return needed.equals("nothing") || List.of(has).contains(needed)
                                ? status.isNotIn(401, 403, 500)
                                : status.isEqualTo(otherwise);
                    }));
        }
        // Each refusal waits until the keys are read again, so the calls run side by side.
        ExecutorService threads = Executors.newFixedThreadPool(calls.size());
        try {
            for (Future<Object> call : threads.invokeAll(calls)) {
                call.get();
            }
        } finally {
            threads.shutdown();
        }
    }
}
