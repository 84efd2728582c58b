package io.keplerfs.gateway.http;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.BucketInfo;
import io.keplerfs.Credentials;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.access.AdminKey;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.spi.Keyring;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class AccessKeysTest {
    private static final String FILE = "/v1/files/box/file";

    @Test
    void aNewKeyWorksAtOnceAndARevokedOneEndsWithinFiveSecondsOnAllNodes() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(4)) {
            AccessKeys.Created key = cluster.key(Right.READ, "box");
            for (int node = 0; node < 4; node++) {
                assertThat(cluster.get(node, FILE, key.credentials()).text()).isEqualTo("private");
            }

            cluster.keys().remove(key.key().id());
            long limit = System.nanoTime() + Duration.ofSeconds(5).toNanos();

            for (int node : List.of(0, 1, 2, 3)) {
                await().atMost(Duration.ofMinutes(1)).until(() -> {
                    boolean late = System.nanoTime() - limit > 0;
                    int status = cluster.get(node, FILE, key.credentials()).status();
                    assertThat(late && status == 200)
                            .as("served after five seconds")
                            .isFalse();
                    return status == 401;
                });
            }
        }
    }

    @Test
    void withoutAMajorityTheLastKnownKeysCountAndOthersAreToldToTryAgain() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(3)) {
            Credentials known = cluster.key(Right.READ, "box").credentials();
            assertThat(cluster.get(2, FILE, known).status()).isEqualTo(200);
            cluster.network.isolate(cluster.nodes.get(2).id());

            assertThat(cluster.get(2, FILE, cluster.key(Right.READ, "box").credentials())
                            .detail())
                    .contains("cannot check the key");
            assertThat(cluster.get(2, "/v1/cluster", known).status()).isEqualTo(200);
            assertThat(cluster.get(2, "/v1/keys", ROOT).status()).isEqualTo(200);
        }
    }

    @Test
    void theConsoleIsNotToldThatAKeyIsWrongWhileItCannotBeChecked() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(3)) {
            cluster.network.isolate(cluster.nodes.get(2).id());
            Credentials key = cluster.key(Right.READ, "box").credentials();
            String session = cluster.url(2) + "/v1/session";

            assertThat(cluster.send("GET", session, key, "", "X-Kepler-Page", "none")
                            .status())
                    .isEqualTo(503);
            assertThat(cluster.send("GET", session, key, "").status()).isEqualTo(200);
        }
    }

    @Test
    void aPatchChangesAKeyOnlyIfItHasTheExpectedValues() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            AccessKey key = cluster.key(Right.READ, "box").key();
            String url = cluster.url(0) + "/v1/access-keys/" + key.id();
            String patch = "{\"name\":\"new\",\"expected\":{\"expiresAt\":null,\"rights\":{\"read\":[\"%s\"]}}}";

            assertThat(cluster.send("PATCH", url, ROOT, patch.formatted("*")).status())
                    .isEqualTo(412);
            assertThat(cluster.keys().get(key.id())).isEqualTo(key);
            assertThat(cluster.send("PATCH", url + "x", ROOT, patch.formatted("box"))
                            .status())
                    .isEqualTo(404);
            assertThat(cluster.send("PATCH", url, ROOT, patch.formatted("box")).status())
                    .isEqualTo(200);
            assertThat(cluster.keys().get(key.id()).name()).isEqualTo("new");
        }
    }

    @Test
    void theRightToWorkOfflineStandsBesideTheOthersInJson() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1);
                KeplerCluster client = KeplerCluster.connect(cluster.url(0), ROOT)) {
            AccessKeys keys = ClusterAdmin.of(client).accessKeys();
            Rights rights = Rights.NONE.with(Right.READ, "box").with(Right.OFFLINE, "*");
            String id = keys.create(AccessKeyOptions.named("till").withRights(rights))
                    .key()
                    .id();
            String path = "/v1/access-keys/" + id;

            assertThat(keys.get(id).rights()).isEqualTo(rights);
            assertThat(cluster.get(0, path, ROOT).text()).contains("\"operate\":false},\"offline\":true");
            assertThat(cluster.send("PATCH", cluster.url(0) + path, ROOT, "{\"offline\":false}")
                            .status())
                    .isEqualTo(400);
            assertThat(keys.change(id, AccessKeyOptions.unchanged().withRights(Rights.NONE))
                            .rights())
                    .isEqualTo(Rights.NONE);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void embeddedAndRemoteCallersManageKeysAlike(boolean remote) throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1);
                KeplerCluster client = KeplerCluster.connect(cluster.url(0), ROOT)) {
            AccessKeys keys = remote ? ClusterAdmin.of(client).accessKeys() : cluster.keys();
            Instant end = Instant.parse("2999-01-01T00:00:00Z");
            Rights rights = Rights.NONE.with(Right.WRITE, "logs-*").with(Right.OPERATE, "*");
            AccessKeys.Created created =
                    keys.create(AccessKeyOptions.named("app").withExpiresAt(end));
            String id = created.key().id();
            assertThat(keys.get(id))
                    .isEqualTo(new AccessKey(
                            id, "app", Rights.NONE, created.key().createdAt(), Optional.of(end), false, User.of(id)));

            User alice = new User("alice", "Alice", Optional.of("alice@example.com"));
            AccessKey changed = keys.change(
                    id,
                    AccessKeyOptions.unchanged()
                            .withUser(alice)
                            .withRights(rights)
                            .withExpiresAt(AccessKeyOptions.NEVER));
            assertThat(changed)
                    .isEqualTo(new AccessKey(
                            id, "app", rights, created.key().createdAt(), Optional.empty(), false, alice));
            assertThat(keys.list()).containsExactly(changed);
            assertThat(cluster.get(0, "/v1/access-keys", ROOT).text())
                    .contains(id)
                    .doesNotContain(created.secret());

            AccessKeyOptions any = AccessKeyOptions.named("any");
            assertThatThrownBy(() -> keys.importKey(id, "x".repeat(20), any))
                    .isInstanceOf(PreconditionFailedException.class);
            assertThatThrownBy(() -> keys.importKey("alice", "x".repeat(20), any))
                    .isInstanceOf(PreconditionFailedException.class)
                    .hasMessageContaining("Name the user");
            assertThatThrownBy(() -> keys.importKey("root", "x".repeat(20), any))
                    .isInstanceOf(InvalidRequestException.class);
            assertThatThrownBy(() -> keys.importKey("minio", "minioadmin", any))
                    .isInstanceOf(InvalidRequestException.class);
            keys.remove(id);
            assertThatThrownBy(() -> keys.change(id, any)).isInstanceOf(NotFoundException.class);
            assertThatThrownBy(() -> keys.remove(id)).isInstanceOf(NotFoundException.class);
            assertThat(keys.list()).isEmpty();
        }
    }

    @Test
    void aDisabledOrExpiredKeyIsRefused() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            AccessKeys.Created key = cluster.key(Right.READ, "box");
            String url = cluster.url(0) + "/v1/access-keys/" + key.key().id();
            List<Integer> statuses = new ArrayList<>();
            for (String change : List.of(
                    "{'disabled':true}",
                    "{'disabled':false}",
                    "{'expiresAt':'2001-01-01T00:00:00Z'}",
                    "{'expiresAt':null}")) {
                cluster.send("PATCH", url, ROOT, change.replace('\'', '"'));
                statuses.add(cluster.call(
                                "GET",
                                FILE,
                                "Authorization",
                                okhttp3.Credentials.basic(key.key().id(), key.secret()))
                        .status());
            }
            assertThat(statuses).containsExactly(401, 200, 401, 200);
            for (String wrong : List.of(
                    "{'disable':true}",
                    "{'disabled':'yes'}",
                    "{'rights':{'read':'box'}}",
                    "{'rights':{'read':['*x']}}",
                    "[]",
                    "{'expiresAt':0}")) {
                assertThat(cluster.send("PATCH", url, ROOT, wrong.replace('\'', '"'))
                                .status())
                        .as(wrong)
                        .isEqualTo(400);
            }
        }
    }

    @Test
    void aKeyLearnsNothingAboutOtherBuckets() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            cluster.nodes.get(0).cluster().createBucket("mine");
            Credentials key = cluster.key(Right.READ, "mine").credentials();
            assertThat(cluster.get(0, "/v1/files/box", key).text())
                    .contains("right 'read'")
                    .isEqualTo(cluster.get(0, "/v1/files/nil", key).text().replace("'nil'", "'box'"));
            try (KeplerCluster client = KeplerCluster.connect(cluster.url(0), key)) {
                assertThat(client.buckets()).extracting(BucketInfo::name).containsExactly("mine");
                assertThatThrownBy(() -> client.bucket("box").find("file")).isInstanceOf(ForbiddenException.class);
                for (int size : List.of(10, 900_000, 5_000_000)) {
                    assertThatThrownBy(() -> client.bucket("mine").put("new", new byte[size]))
                            .isInstanceOf(ForbiddenException.class);
                }
            }
        }
    }

    @Test
    void aStrangerLearnsOnlyWhetherTheNodeIsHealthy() throws Exception {
        try (RealGateways cluster = new RealGateways(
                1,
                options -> options.clusterSecret(RealGateways.SECRET)
                        .httpAccess(access -> access.withPublicMetrics(true)))) {
            assertThat(cluster.call("GET", "/health/ready").text()).isEmpty();
            assertThat(cluster.get(0, "/health/ready", ROOT).text()).contains("reason");
            assertThat(cluster.call("GET", "/").text()).doesNotContain("n0");
            assertThat(cluster.call("GET", "/v1/session").text()).isEqualTo("{\"auth\":\"keys\"}\n");
            assertThat(cluster.get(0, "/v1/session", ROOT).text()).contains("\"id\":\"root\"", "\"operate\":true");
            assertThat(cluster.call("GET", FILE).header("WWW-Authenticate"))
                    .isEqualTo("Basic realm=\"keplerfs\", Bearer");
            assertThat(cluster.call("GET", "/metrics").status()).isEqualTo(200);
        }
    }

    @Test
    void aRotatedSecretEndsTheOldRootKeyAndItsLinks() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            Credentials stored = cluster.key(Right.READ, "box").credentials();
            URI link = cluster.keys().signLink("box", "file", Optional.empty(), Duration.ofHours(1));
            ClusterKeys secrets = NodeAdmin.of(cluster.nodes.get(0)).keys();
            secrets.use(secrets.add("the next secret of the cluster").fingerprint());
            assertThat(cluster.get(0, FILE, ROOT).status()).isEqualTo(200);
            assertThat(cluster.call("GET", FILE + "?" + link.getRawQuery()).status())
                    .isEqualTo(200);

            secrets.remove(Keyring.fingerprint(RealGateways.SECRET));

            assertThat(cluster.get(0, FILE, ROOT).status()).isEqualTo(401);
            assertThat(cluster.call("GET", FILE + "?" + link.getRawQuery()).status())
                    .isEqualTo(403);
            assertThat(cluster.get(0, FILE, Credentials.root("the next secret of the cluster"))
                            .status())
                    .isEqualTo(200);
            assertThat(cluster.get(0, FILE, stored).status()).isEqualTo(200);
        }
    }

    @Test
    void theClientFindsTheAdminKeyAndGivesItToNoOtherServer() throws Exception {
        try (RealGateways cluster = new RealGateways(1, options -> options);
                KeplerCluster client = KeplerCluster.connect(cluster.url(0), Credentials.NONE)) {
            assertThat(ClusterAdmin.of(client)
                            .accessKeys()
                            .create(AccessKeyOptions.named("app"))
                            .key()
                            .name())
                    .isEqualTo("app");

            String file = cluster.call("GET", "/v1/keys").header(AdminKey.HEADER);
            int port = cluster.nodes.get(0).address().httpPort();
            if (!OS.WINDOWS.isCurrentOs()) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(Path.of(URI.create(file)))))
                        .isEqualTo("rw-------");
            }
            assertThat(AdminKey.read(URI.create("http://127.0.0.1:" + port), file))
                    .isPresent();
            for (String other : List.of("127.0.0.1:" + (port - 1), "203.0.113.9:" + port, "evil.example:" + port)) {
                assertThat(AdminKey.read(URI.create("http://" + other), file)).isEmpty();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"change-this-secret", "passwordpasswordpassword", "aaaaaaaaaaaaaaaaaaaaaab"})
    void noClusterIsFoundedWithAWeakSecret(String weak) throws Exception {
        KeplerOptions.Builder options =
                KeplerOptions.inMemory("n0", InMemoryNetwork.create()).clusterSecret(weak);
        assertThatThrownBy(() -> KeplerNode.start(options.build()))
                .hasMessageContaining("openssl rand")
                .hasMessageNotContaining(weak);
        try (KeplerNode seed = KeplerNode.start(
                options.seeds("127.0.0.1:4000").expectedNodes(1).build())) {
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(seed.health().reason()).contains("founds none", "is weak"));
        }
    }

    @Test
    void theParameterKeyDoesNotGetRoundTheRulesOfAProxy() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            assertThat(cluster.get(0, "/v1/files/box/?key=file", ROOT).status()).isEqualTo(400);
            assertThat(cluster.get(0, "/v1/files/box/?key=..", ROOT).status()).isEqualTo(404);
        }
    }
}
