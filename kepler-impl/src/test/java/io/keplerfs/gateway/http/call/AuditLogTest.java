package io.keplerfs.gateway.http.call;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.Right;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.nio.KeplerFileSystems;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class AuditLogTest {
    private final Logger audit = (Logger) LoggerFactory.getLogger("audit");
    private final ListAppender<ILoggingEvent> appender = new ListAppender<>();

    @BeforeEach
    void listen() {
        appender.list = new CopyOnWriteArrayList<>();
        appender.start();
        audit.setLevel(Level.INFO);
        audit.addAppender(appender);
    }

    @AfterEach
    void stop() {
        audit.detachAppender(appender);
        audit.setLevel(null);
    }

    private List<JsonObject> lines() {
        return appender.list.stream()
                .map(event ->
                        JsonParser.parseString(event.getFormattedMessage()).getAsJsonObject())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void operatorsAndRefusalsAreLoggedWithoutSecrets(boolean writes) throws Exception {
        JsonObject key;
        try (RealGateways cluster = new RealGateways(
                1,
                options -> options.clusterSecret(RealGateways.SECRET)
                        .httpAccess(access -> access.withAuditWrites(writes)))) {
            key = cluster.send("POST", cluster.url(0) + "/v1/access-keys", ROOT, "{}")
                    .json();
            cluster.send("PUT", cluster.url(0) + "/v1/buckets/new", ROOT, "");
            cluster.get(0, "/v1/files/box/file", ROOT);
            cluster.get(
                    0, "/v1/files/box/file", new Credentials(key.get("token").getAsString()));
            cluster.get(
                    0,
                    "/v1/files/box/%0A%C2%9B",
                    Credentials.of(key.get("secret").getAsString(), "swapped"));
            cluster.send("PUT", cluster.url(0) + "/v1/files/box/put", ROOT, "");
        }
        String id = key.get("id").getAsString();
        List<String> expected = List.of(
                "root|POST||" + id + "|201",
                "root|PUT|new||201",
                id + "|GET|box|file|403",
                "|GET|box|\n\u009b|401",
                "root|PUT|box|put|200");
        assertThat(lines())
                .map(line -> Stream.of("keyId", "method", "bucket", "key", "status")
                        .map(name -> line.get(name).getAsString())
                        .collect(Collectors.joining("|")))
                .containsExactlyInAnyOrderElementsOf(expected.subList(0, writes ? 5 : 4));
        assertThat(appender.list.toString()).doesNotContain(key.get("secret").getAsString(), "\n", "\u009b");
    }

    @Test
    void aFloodOfRefusalsIsCountedAndNotWritten() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            await().atMost(Duration.ofMinutes(1)).until(() -> {
                for (int i = 0; i < 50; i++) {
                    cluster.call("GET", "/v1/keys");
                }
                return lines().stream().anyMatch(line -> line.has("leftOut"));
            });
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/keys", "/v1/session", "/health/live"})
    void aGuessIsLoggedButNotInTheNameOfTheKey(String path) throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            cluster.get(0, path, Credentials.of("root", "guess"));
        }

        assertThat(lines()).singleElement().asString().contains("\"keyId\":\"\",\"claimedId\":\"root\"");
    }

    @Test
    void malformedLinksAndLongNamesDoNotFillTheLog() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            cluster.send("POST", cluster.url(0) + "/v1/links", ROOT, "{}");
            cluster.call("GET", "/v1/files/box/" + "x".repeat(1000));
        }

        assertThat(lines()).singleElement().asString().hasSizeLessThan(500);
    }

    @Test
    void aBackupIsLoggedWithItsFileAndALinkWithItsKey(@TempDir Path home) throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            cluster.send("POST", cluster.url(0) + "/v1/backup?to=" + home.resolve("a.db"), ROOT, "");
            cluster.send("POST", cluster.url(0) + "/v1/links", ROOT, "{\"bucket\":\"box\",\"key\":\"file\"}");
        }

        assertThat(lines())
                .map(line -> line.get("key").getAsString())
                .containsExactly(home.resolve("a.db").toString(), "file");
    }

    @Test
    void aChangedKeyIsLoggedWithItsRights() throws Exception {
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            String id = cluster.key(Right.READ, "box").key().id();
            cluster.send("PATCH", cluster.url(0) + "/v1/access-keys/" + id, ROOT, "{\"rights\":{\"operate\":true}}");
        }

        assertThat(lines()).singleElement().asString().contains("\"operate\":true");
    }

    @Test
    void theLinksOfOneKeyHideNoneOfAnother() throws Exception {
        String link = "{\"bucket\":\"box\",\"key\":\"file\"}";
        try (RealGateways cluster = RealGateways.withSecret(1)) {
            Credentials noisy = cluster.key(Right.READ, "box").credentials();
            for (int i = 1; i <= 150; i++) {
                cluster.send("POST", cluster.url(0) + "/v1/links", i % 30 == 0 ? ROOT : noisy, link);
            }
        }

        assertThat(lines())
                .filteredOn(line -> line.get("keyId").getAsString().equals("root"))
                .hasSize(5);
    }

    @Test
    void aCopyIsLoggedWithItsSource() throws Exception {
        try (RealGateways cluster =
                new RealGateways(1, options -> options.httpAccess(access -> access.withAuditWrites(true)))) {
            String copy = "{'from':{'bucket':'box','key':'file'},'to':{'bucket':'box','key':'copy'}}";
            cluster.send("POST", cluster.url(0) + "/v1/copies", Credentials.NONE, copy.replace('\'', '"'));
        }
        assertThat(lines()).singleElement().asString().contains("\"key\":\"copy\"", "\"from\":[\"box/file\"]");
    }

    @Test
    void eachFileOfABulkCopyIsLoggedWithItsSource() throws Exception {
        try (RealGateways cluster =
                new RealGateways(1, options -> options.httpAccess(access -> access.withAuditWrites(true)))) {
            String copies = "{'from':'old','files':[{'key':'a'},{'key':'b','source':'c'}]}";
            cluster.send("POST", cluster.url(0) + "/v1/copies/box", Credentials.NONE, copies.replace('\'', '"'));
        }
        assertThat(lines())
                .map(line -> line.get("key").getAsString() + " " + line.get("from") + " " + line.get("status"))
                .containsExactly("a [\"old/a\"] 404", "b [\"old/c\"] 404");
    }

    @Test
    void aMoveHasALineForEachKeyAndAReaderThatDeletesNothingHasNone() throws Exception {
        try (RealGateways cluster = new RealGateways(
                        1,
                        options -> options.clusterSecret(RealGateways.SECRET)
                                .httpAccess(access -> access.withAuditWrites(true)));
                KeplerCluster writer = KeplerCluster.connect(cluster.url(0), ROOT);
                KeplerCluster reader = KeplerCluster.connect(
                        cluster.url(0), cluster.key(Right.READ, "*").credentials());
                FileSystem written = KeplerFileSystems.of(writer.bucket("box"));
                FileSystem read = KeplerFileSystems.of(reader.bucket("box"))) {
            assertThat(written.getPath("file")).exists();
            Files.move(written.getPath("file"), written.getPath("moved"));
            assertThat(read.getPath("moved")).exists();
            assertThat(Files.deleteIfExists(read.getPath("file"))).isFalse();
        }

        assertThat(lines())
                .map(line -> line.get("key").getAsString() + " " + line.get("status"))
                .contains("moved 200", "file 200")
                .doesNotContain("file 403");
    }
}
