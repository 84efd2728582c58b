package io.keplerfs.gateway.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.Credentials;
import io.keplerfs.KeplerNode;
import io.keplerfs.access.AdminKey;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.http.RealGateways;
import io.keplerfs.node.Gateways;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The test plays the proxy. */
@Tag("long")
class BehindProxyTest {
    private static final String SECRET = "the-secret-key-of-the-app";
    private static final String[] FORWARDED = {
        "X-Forwarded-For", "192.0.2.1", "X-Forwarded-Proto", "https", "X-Forwarded-Host", "files.example"
    };
    private static final String[] OWN_KEY = {
        "x-amz-server-side-encryption-customer-algorithm",
        "AES256",
        "x-amz-server-side-encryption-customer-key",
        "A".repeat(43) + "=",
        "x-amz-server-side-encryption-customer-key-MD5",
        "cLyPS3KoaSFGi/joRB3OUQ=="
    };

    private final Logger audit = (Logger) LoggerFactory.getLogger("audit");
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    @BeforeEach
    void listen() {
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        audit.setLevel(Level.INFO);
        audit.addAppender(lines);
    }

    @AfterEach
    void stop() {
        audit.detachAppender(lines);
        audit.setLevel(null);
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.0/8, true", "10.0.0.0/8, false"})
    void onlyTheHeadersOfATrustedProxyCount(String proxies, boolean trusted) throws Exception {
        try (RealGateways cluster = behind(proxies)) {
            S3Client s3 = appOf(cluster);
            S3Client http = new S3Client(URI.create(cluster.url(0)), "", "");
            s3.put("open").headers(FORWARDED).send().isOk();
            s3.put("open?policy").body("""
                    {"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::open/*",
                    "Condition":{"IpAddress":{"aws:SourceIp":"192.0.2.0/24"},"Bool":{"aws:SecureTransport":"true"}}}]}""").send().hasStatus(204);

            S3Client.Request put = s3.withKey("", "").put("open/a").headers(FORWARDED);
            put.send().hasStatus(trusted ? 200 : 403);
            put.header("X-Forwarded-Proto", "http").send().hasStatus(403);

            S3Client.Request withOwnKey = s3.put("open/b").headers(FORWARDED).headers(OWN_KEY);
            withOwnKey.send().isOk();
            withOwnKey.header("X-Forwarded-Proto", "http").send().hasStatus(trusted ? 400 : 200);

            String upload =
                    "open/c?uploadId=" + s3.post("open/c?uploads").send().text("UploadId");
            String etag = s3.put(upload + "&partNumber=1").send().header("ETag");
            s3.post(upload)
                    .headers(FORWARDED)
                    .body("<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag
                            + "</ETag></Part></CompleteMultipartUpload>")
                    .send()
                    .has("Location", (trusted ? "https://files.example" : s3.endpoint()) + "/open/c");

            S3Answer link = http.post("v1/links")
                    .headers(FORWARDED)
                    .headers(
                            "Authorization",
                            "Bearer " + Credentials.root(RealGateways.SECRET).bearerToken())
                    .headers("Content-Type", "application/json", "Connection", "close")
                    .body("{\"bucket\":\"open\",\"key\":\"c\"}")
                    .send();
            assertThat(link.hasStatus(201).text())
                    .contains((trusted ? "https://files.example" : cluster.url(0)) + "/v1/files/open/c?");

            String from = trusted
                    ? "\"address\":\"192.0.2.1\",\"proxy\":\"127.0.0.1\""
                    : "\"address\":\"127.0.0.1\",\"forwardedFor\"";
            for (String route : List.of("s3:CreateBucket", "/v1/links")) {
                await().untilAsserted(() -> assertThat(lines.list)
                        .anySatisfy(
                                line -> assertThat(line.getFormattedMessage()).contains(route, from)));
            }
        }
    }

    private static RealGateways behind(String proxies) throws Exception {
        return new RealGateways(
                1,
                options -> options.clusterSecret(RealGateways.SECRET)
                        .s3(s3 -> s3.withPort(0))
                        .trustedProxies(List.of(proxies)));
    }

    private static S3Client appOf(RealGateways cluster) throws Exception {
        KeplerNode node = cluster.nodes.get(0);
        Rights rights = Rights.NONE.with(Right.BUCKETS, Rights.EVERY_BUCKET);
        ClusterAdmin.of(node.cluster())
                .accessKeys()
                .importKey("app", SECRET, AccessKeyOptions.named("app").withRights(rights));
        return new S3Client(node.s3Uri().orElseThrow(), "app", SECRET);
    }

    @Test
    void aClientThatTheProxyDoesNotNameGainsNothingFromTheAddressOfTheProxy() throws Exception {
        try (RealGateways cluster = behind("127.0.0.1")) {
            S3Client s3 = appOf(cluster);
            s3.put("open").send().isOk();
            s3.put("open?policy").body("""
                    {"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::open/a",
                    "Condition":{"IpAddress":{"aws:SourceIp":"127.0.0.0/8"}}},
                    {"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::open/b",
                    "Condition":{"NotIpAddress":{"aws:SourceIp":"127.0.0.0/8"}}}]}""").send().hasStatus(204);
            Function<String[], List<Integer>> statuses = headers -> Stream.of(
                            s3.withKey("", "").put("open/a"),
                            s3.put("open/b"),
                            s3.put("open/c").headers(OWN_KEY))
                    .map(put -> put.headers(headers).send().status())
                    .toList();

            assertThat(Stream.of(
                                    new String[] {"X-Forwarded-Proto", "http"},
                                    new String[] {"X-Forwarded-Proto", "http", "X-Forwarded-For", "unknown"},
                                    new String[] {"X-Forwarded-For", "unknown, 127.0.0.1"},
                                    new String[] {"X-Forwarded-Host", "files.example"},
                                    new String[] {"X-Real-IP", "192.0.2.1"},
                                    new String[] {"Forwarded", "for=_hidden;proto=http"})
                            .map(statuses))
                    .containsOnly(List.of(403, 403, 400));
            assertThat(statuses.apply(new String[] {"X-Forwarded-Proto", "https"}))
                    .containsExactly(403, 403, 200);
            assertThat(statuses.apply(new String[] {"X-Forwarded-For", "127.0.0.1"}))
                    .containsOnly(200);
            assertThat(statuses.apply(new String[0])).containsOnly(200);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.0/8", "127.0.0.1"})
    void aClientWhoseAddressIsUnknownMeetsEveryDenialAndNoGrant(String trusted) throws Exception {
        try (RealGateways cluster = behind(trusted)) {
            S3Client s3 = appOf(cluster);
            s3.put("open").send().isOk();
            s3.put("open?policy").body("""
                    {"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::open/a",
                    "Condition":{"IpAddress":{"aws:SourceIp":"127.0.0.0/8"}}},
                    {"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::open/b",
                    "Condition":{"NotIpAddress":{"aws:SourceIp":"127.0.0.0/8"}}},
                    {"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::open/c",
                    "Condition":{"IpAddress":{"aws:SourceIp":"127.0.0.0/8"}}}]}""").send().hasStatus(204);
            Function<String[], List<Integer>> statuses = headers -> Stream.of(
                            s3.withKey("", "").put("open/a"), s3.put("open/b"), s3.put("open/c"), s3.put("open/d"))
                    .map(put -> put.headers(headers).send().status())
                    .toList();

            assertThat(statuses.apply(new String[0])).containsExactly(200, 200, 403, 200);
            for (String header : List.of("X-Forwarded-For", "Forwarded", "X-Real-IP", "X-Forwarded-Host")) {
                assertThat(statuses.apply(new String[] {header, "unknown"}))
                        .as(header)
                        .containsExactly(403, 403, 403, 200);
            }
        }
    }

    @Test
    void aClientThatTheProxyDoesNotNameIsNotToldWhereTheAdminKeyIs() throws Exception {
        try (RealGateways cluster = new RealGateways(1, options -> options.trustedProxies(List.of("127.0.0.1")))) {
            assertThat(cluster.call("GET", "/v1/keys").header(AdminKey.HEADER)).endsWith(AdminKey.FILE);
            assertThat(cluster.call("GET", "/v1/keys", "X-Forwarded-For", "unknown")
                            .headers()
                            .get(AdminKey.HEADER))
                    .isNull();
        }
    }

    @Test
    void theAuditLogHasEveryLineOfForwardedFor() throws Exception {
        try (RealGateways cluster = behind("127.0.0.1");
                S3Client.Connection connection = appOf(cluster).connect()) {
            connection.say("""
                            PUT /open HTTP/1.1\r
                            Host: localhost\r
                            Content-Length: 0\r
                            X-Forwarded-For: 192.0.2.6\r
                            X-Forwarded-For: 192.0.2.1\r
                            \r
                            """).answer().hasStatus(403);

            await().untilAsserted(() -> assertThat(lines.list)
                    .anySatisfy(line -> assertThat(line.getFormattedMessage())
                            .contains("\"forwardedFor\":\"192.0.2.6, 192.0.2.1\"")));
        }
    }

    @ParameterizedTest
    @CsvSource({"0.0.0.0/0, true", "::/0, true", "10.0.0.0/8, false"})
    void aNodeWarnsIfItTrustsEverybody(String proxies, boolean warns) throws Exception {
        Logger gateways = (Logger) LoggerFactory.getLogger(Gateways.class);
        gateways.setLevel(Level.WARN);
        gateways.addAppender(lines);
        try {
            behind(proxies).close();
        } finally {
            gateways.detachAppender(lines);
            gateways.setLevel(null);
        }

        assertThat(lines.list)
                .filteredOn(line -> line.getFormattedMessage().contains("trusts every address as a proxy"))
                .hasSize(warns ? 1 : 0);
    }

    @Test
    void aSignedExpectMayBeTakenAway() throws Exception {
        String head = S3Cluster.ANN
                .put(S3Cluster.ANN.newBucket() + "/a")
                .header("Expect", "100-continue")
                .head();
        try (S3Client.Connection connection = S3Cluster.ANN.connect()) {
            connection
                    .say(head.replace("expect: 100-continue\r\n", ""))
                    .answer()
                    .isOk();
        }
    }
}
