package io.keplerfs.gateway.http;

import static io.keplerfs.gateway.http.RealGateways.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.keplerfs.Bucket;
import io.keplerfs.Credentials;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import io.keplerfs.spring.KeplerTemplate;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import okhttp3.MediaType;
import okhttp3.RequestBody;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
class UploadLinksTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String PAGE = "https://app.example";
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static RealGateways cluster;
    private static Bucket box;

    @BeforeAll
    static void start() throws Exception {
        cluster = RealGateways.withSecret(4);
        box = cluster.nodes.get(0).cluster().bucket("box");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static String link(Credentials maker, String key, long maxBytes) throws IOException {
        try (KeplerCluster client = KeplerCluster.connect(cluster.url(0), maker)) {
            return client.admin()
                    .accessKeys()
                    .signUpload("box", key, maxBytes, HOUR)
                    .toString();
        }
    }

    private static Answer put(String link, String content, String... headers) throws IOException {
        return cluster.send("PUT", link, Credentials.NONE, content, headers);
    }

    private static int putZeros(String link, int size, boolean chunked, String type) throws Exception {
        byte[] content = new byte[size];
        HttpRequest request = HttpRequest.newBuilder(URI.create(link))
                .header("Content-Type", type)
                .PUT(
                        chunked
                                ? BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(content))
                                : BodyPublishers.ofByteArray(content))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "..", "a b+c?maxBytes=1#e&f%", "//\u00e9\n"})
    void aLinkWritesItsKeyOnEveryNodeFromAnyPage(String key) throws Exception {
        String remote = link(cluster.key(Right.WRITE, "box").credentials(), key, 5);
        String embedded = new KeplerTemplate(cluster.nodes.get(1).cluster())
                .signUpload("box", key, 5, HOUR)
                .toString();

        Answer stored = put(remote.replace(cluster.url(0), cluster.url(3)), "first", "Origin", PAGE);
        assertThat(stored.status()).isEqualTo(200);
        assertThat(stored.header("Access-Control-Allow-Origin")).isEqualTo("*");
        assertThat(box.get(key)).asString().isEqualTo("first");
        assertThat(put(embedded, "third", "If-None-Match", "*").status()).isEqualTo(412);
        assertThat(put(embedded + "&utm_source=mail", "again").status()).isEqualTo(200);
        assertThat(box.get(key)).asString().isEqualTo("again");
    }

    @ParameterizedTest
    @CsvSource({"0, false", "10, false", "10, true", "300000, false", "300000, true"})
    void oneByteTooManyLeavesTheOldFile(int limit, boolean chunked) throws Exception {
        String key = "size-" + limit + chunked;
        String link = link(ROOT, key, limit);

        assertThat(putZeros(link, limit, chunked, "image/png")).isEqualTo(200);
        assertThat(putZeros(link, limit + 1, chunked, "image/gif")).isEqualTo(413);

        assertThat(box.get(key).length).isEqualTo(limit);
        assertThat(box.find(key).orElseThrow().contentType()).isEqualTo("image/png");
    }

    @Test
    void aLinkAllowsNothingElse() throws Exception {
        String link = link(ROOT, "file", 10);
        String forReading =
                cluster.keys().signLink("box", "file", Optional.empty(), HOUR).toString();

        for (String changed : List.of(
                link.replace("/file?", "/other?"),
                link.replace("/box/", "/bag/"),
                link.replace("maxBytes=10", "maxBytes=11"),
                link.replace("expires=", "expires=1"),
                forReading + "&maxBytes=10")) {
            Answer refused = put(changed, "x", "Origin", PAGE);
            assertThat(refused.status()).as(changed).isEqualTo(403);
            assertThat(refused.header("Access-Control-Allow-Origin")).isEqualTo("*");
        }
        assertThat(put(link.replace("&maxBytes=10", ""), "x").status()).isEqualTo(401);
        assertThat(put(link.replace("/files/", "/notes/"), "{}").status()).isEqualTo(401);
        assertThat(cluster.send("GET", link, Credentials.NONE, "").status()).isEqualTo(403);
        assertThat(cluster.send("DELETE", link, Credentials.NONE, "").status()).isEqualTo(401);
        assertThat(put(link, "x", "X-Kepler-Fencing-Token", "99").status()).isEqualTo(400);
        assertThat(putZeros(link, 1, false, "multipart/form-data; boundary=a")).isEqualTo(400);
        assertThat(box.get("file")).asString().isEqualTo("private");
    }

    @Test
    void withoutASecretAForeignPageStillNeedsAValidLink() throws Exception {
        try (RealGateways open = new RealGateways(1, options -> options)) {
            String link = open.keys().signUpload("box", "new", 1, HOUR).toString();
            String unsigned = open.url(0) + "/v1/files/box/new";

            assertThat(preflight(link, "PUT").header("Access-Control-Allow-Methods"))
                    .isEqualTo("PUT");
            assertThat(preflight(link, "DELETE").status()).isEqualTo(403);
            assertThat(preflight(unsigned, "PUT").status()).isEqualTo(403);
            assertThat(put(unsigned + "?maxBytes=1", "x", "Origin", PAGE).status())
                    .isEqualTo(403);
            assertThat(put(link, "x", "Origin", PAGE).status()).isEqualTo(200);
        }
    }

    @Test
    void aFileWhoseTypeTheBrowserDoesNotKnowGetsTheDefaultType() throws Exception {
        assertThat(putZeros(link(ROOT, "a.odd", 1), 1, false, "")).isEqualTo(200);
        assertThat(box.find("a.odd").orElseThrow().contentType()).isEqualTo("application/octet-stream");
    }

    private static Answer preflight(String url, String method) throws IOException {
        return cluster.send(
                "OPTIONS", url, Credentials.NONE, "", "Origin", PAGE, "Access-Control-Request-Method", method);
    }

    /** The end is rounded up to a whole second. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 999})
    void aLinkOfOneSecondWorksForOneAndIsRefusedAfterTwo(int millis) throws Exception {
        Instant signed = Instant.parse("2026-01-01T00:00:00Z").plusMillis(millis);
        try (GatewayFixture gateway = new GatewayFixture()) {
            gateway.cluster.clusterId = Optional.of(new UUID(1, 1));
            gateway.wallClock = InstantSource.fixed(signed);
            RequestBody order = RequestBody.create(
                    "{\"bucket\": \"box\", \"key\": \"a\", \"maxBytes\": 1, \"expiresInSeconds\": 1}",
                    MediaType.get("application/json"));
            String link = gateway.send(gateway.to("/v1/upload-links").post(order))
                    .json()
                    .get("url")
                    .getAsString();

            gateway.wallClock = InstantSource.fixed(signed.plusSeconds(1));
            assertThat(put(link, "x").status()).isEqualTo(200);
            gateway.wallClock = InstantSource.fixed(signed.plusSeconds(2));
            assertThat(put(link, "x").status()).isEqualTo(403);
        }
    }

    @Test
    void aLinkEndsWithItsTimeOrTheRightOfItsMaker() throws Exception {
        AccessKeys.Created maker = cluster.key(Right.WRITE, "box");
        String link = link(maker.credentials(), "ending", 1);
        assertThat(put(link, "x").status()).isEqualTo(200);

        assertEndsWithin(
                Duration.ofSeconds(2),
                cluster.keys()
                        .signUpload("box", "ending", 1, Duration.ofSeconds(1))
                        .toString());

        cluster.keys()
                .change(maker.key().id(), AccessKeyOptions.unchanged().withRights(Rights.NONE.with(Right.READ, "box")));
        assertEndsWithin(Duration.ofSeconds(5), link, link.replace(cluster.url(0), cluster.url(3)));
        assertThatThrownBy(() -> link(maker.credentials(), "ending", 1)).isInstanceOf(ForbiddenException.class);
    }

    /** A put that begins after the limit must be refused. How long the machine needs for the answer does not matter. */
    private static void assertEndsWithin(Duration limit, String... links) {
        long endNanos = System.nanoTime() + limit.toNanos();
        for (String link : links) {
            await().atMost(PATIENCE).until(() -> {
                boolean isLate = System.nanoTime() - endNanos > 0;
                int status = put(link, "x").status();
                if (isLate) {
                    assertThat(status).as("a put after %s", limit).isEqualTo(403);
                }
                return status == 403;
            });
        }
    }

    @Test
    void aLinkWritesNothingIntoALaterBucketWithTheSameName() throws Exception {
        KeplerCluster own = cluster.nodes.get(0).cluster();
        own.createBucket("tenant");
        String old = cluster.keys().signUpload("tenant", "a", 300_000, HOUR).toString();
        own.deleteBucket("tenant");
        Bucket next = own.createBucket("tenant");

        assertThat(putZeros(old, 1, false, "image/png")).isEqualTo(404);
        assertThat(putZeros(old, 300_000, false, "image/png")).isEqualTo(404);
        assertThat(next.exists("a")).isFalse();
        assertThat(put(cluster.keys().signUpload("tenant", "a", 1, HOUR).toString(), "x")
                        .status())
                .isEqualTo(200);
    }

    @Test
    void badArgumentsAreRefusedWithTheirReason() throws Exception {
        assertThatThrownBy(() -> link(ROOT, "a", -1))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("maxBytes");
        assertThatThrownBy(() -> cluster.keys().signUpload("box", "a", -1, HOUR))
                .isInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> cluster.keys().signUpload("box", "a", 1, Duration.ofDays(8)))
                .hasMessageContaining("7 days");
        try (KeplerNode alone = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build())) {
            assertThatThrownBy(() -> alone.cluster().admin().accessKeys().signUpload("box", "a", 1, HOUR))
                    .hasMessageContaining("no HTTP gateway");
        }
    }
}
