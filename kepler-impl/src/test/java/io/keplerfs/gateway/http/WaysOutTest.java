package io.keplerfs.gateway.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.base.Throwables;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Credentials;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.HttpAnswer;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.docs.WaysTable;
import io.keplerfs.gateway.http.GatewayFixture.Answer;
import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.spring.KeplerTemplate;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.GZIPOutputStream;
import okhttp3.Headers;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.io.InputStreamResource;
import org.springframework.core.io.Resource;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpRange;
import org.springframework.http.RequestEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.ResourceRegionHttpMessageConverter;
import org.springframework.mock.http.MockHttpOutputMessage;

/** Reads one object on every way out, and compares what arrives with the table of docs/reference/ways.md#ways-out. */
@Tag("long")
class WaysOutTest {
    private static final String KEY = "page.html";
    private static final String TYPE = "text/html";
    private static final String DISPOSITION = "inline; filename=\"stored.html\"";
    private static final String CACHING = "public, max-age=86400";
    private static final String LISTED = "https://listed.example";
    private static final String IN_RULE = "https://rule.example";
    private static final Duration HOUR = Duration.ofHours(1);

    private static RealGateways node;
    private static S3Client s3;
    private static Credentials reader;
    private static byte[] stored;

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        Path keys = Files.writeString(home.resolve("keys"), "default " + "A".repeat(42) + "E=");
        node = new RealGateways(
                1,
                options -> options.clusterSecret(RealGateways.SECRET)
                        .encryptionKeyFile(keys)
                        .httpAccess(access -> access.withOrigins(List.of(LISTED)))
                        .s3(port -> port.withPort(0).withWebDomains(List.of("web.example"))));
        s3 = new S3Client(node.nodes.get(0).s3Uri().orElseThrow(), "writer", "the-secret-of-the-writer");
        node.keys()
                .importKey(
                        s3.keyId(),
                        s3.secret(),
                        AccessKeyOptions.named("writer").withRights(Rights.NONE.with(Right.BUCKETS, "*")));
        reader = node.key(Right.READ, "*").credentials();
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
            out.write("<script>alert(1)</script>".getBytes(UTF_8));
        }
        stored = packed.toByteArray();
        publish("plain", BucketSettings.DEFAULTS);
        publish("denied", BucketSettings.DEFAULTS);
        s3.put("denied?policy").body("""
                {"Statement":{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::denied/page*"}}""").send().hasStatus(204);
        publish("encrypted", BucketSettings.DEFAULTS.withEncryption());
    }

    private static void publish(String bucket, BucketSettings wanted) throws IOException {
        s3.put(bucket).send().isOk();
        embedded()
                .changeBucket(
                        bucket,
                        old -> wanted.encryptionKey().map(old::withEncryption).orElse(old));
        s3.put(bucket + "?website")
                .body("<WebsiteConfiguration><IndexDocument><Suffix>i</Suffix></IndexDocument></WebsiteConfiguration>")
                .send()
                .isOk();
        s3.put(bucket + "?cors")
                .body("<CORSConfiguration><CORSRule><AllowedOrigin>" + IN_RULE + "</AllowedOrigin><AllowedMethod>GET"
                        + "</AllowedMethod><AllowedHeader>range</AllowedHeader></CORSRule></CORSConfiguration>")
                .send()
                .isOk();
        s3.put(bucket + "/" + KEY)
                .headers("x-amz-acl", "public-read", "Content-Type", TYPE, "Content-Encoding", "gzip")
                .headers("Content-Disposition", DISPOSITION, "Cache-Control", CACHING)
                .body(stored)
                .send()
                .isOk();
        assertThat(embedded().bucket(bucket).find(KEY).orElseThrow().isEncrypted())
                .isEqualTo(bucket.equals("encrypted"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static KeplerCluster embedded() {
        return node.nodes.get(0).cluster();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "encrypted"})
    void everyCellIsAsTheManualSays(String name) throws IOException {
        Bucket bucket = embedded().bucket(name);
        Map<String, List<String>> found = new LinkedHashMap<>();
        try (KeplerCluster remote = KeplerCluster.connect(node.url(0), RealGateways.ROOT);
                FileSystem files = KeplerFileSystems.of(bucket)) {
            found.put("Java", cells(bucket));
            found.put("remote client", cells(remote.bucket(name)));
            found.put("`Path`", cells(files.getPath(KEY), bucket.find(KEY).orElseThrow()));
        }
        found.put("HTTP API", cells(http(node.url(0) + "/v1/files/" + name + "/" + KEY, reader)));
        found.put("signed link", cells(http(link(name), Credentials.NONE)));
        found.put("web console", cells(http(link(name) + "&download=" + KEY, Credentials.NONE)));
        found.put("`HttpAnswer`", cells(httpAnswer(bucket)));
        found.put("Spring's `respond`", cells(spring(bucket)));
        found.put("S3", cells(overS3(s3, name + "/" + KEY, s3.endpoint().getAuthority())));
        found.put("website", cells(overS3(s3.withKey("", ""), KEY, name + ".web.example")));

        Map<String, String> denials = denials();
        found.forEach((way, cells) -> cells.add(denials.get(way)));

        assertThat(denials).doesNotContainValue("no");
        assertThat(found).containsExactlyInAnyOrderEntriesOf(manual());
    }

    /** A policy is about the users of the ports, so the ways of an application call the node remotely. */
    private static Map<String, String> denials() throws IOException {
        Map<String, String> cells = new LinkedHashMap<>(Map.of("Java", "–"));
        try (KeplerCluster remote = KeplerCluster.connect(node.url(0), reader);
                FileSystem files = KeplerFileSystems.of(remote.bucket("denied"))) {
            Bucket bucket = remote.bucket("denied");
            cells.put("remote client", isDenied(() -> bucket.get(KEY)));
            cells.put("`Path`", isDenied(() -> Files.readAllBytes(files.getPath(KEY))));
            cells.put("`HttpAnswer`", isDenied(() -> httpAnswer(bucket).send("GET")));
            cells.put("Spring's `respond`", isDenied(() -> spring(bucket).send("GET")));
        }
        cells.put(
                "HTTP API",
                isDenied(http(node.url(0) + "/v1/files/denied/" + KEY, reader).send("GET")));
        cells.put("signed link", isDenied(http(link("denied"), Credentials.NONE).send("GET")));
        cells.put(
                "web console",
                isDenied(http(link("denied") + "&download=" + KEY, Credentials.NONE)
                        .send("GET")));
        cells.put(
                "S3",
                isDenied(overS3(s3, "denied/" + KEY, s3.endpoint().getAuthority())
                        .send("GET")));
        cells.put(
                "website",
                isDenied(overS3(s3.withKey("", ""), KEY, "denied.web.example").send("GET")));
        return cells;
    }

    private static String isDenied(ThrowingCallable read) {
        Throwable failure = catchThrowable(read);
        return yesIf(
                failure != null && Throwables.getStackTraceAsString(failure).contains("denies the user"));
    }

    private static String isDenied(Answer answer) {
        return yesIf(answer.status() == 403);
    }

    /** Such a key sees no notes of S3. */
    @Test
    void anApplicationThatMayOnlyReadServesTheHeadersToo() throws IOException {
        try (KeplerCluster remote = KeplerCluster.connect(node.url(0), reader)) {
            assertThat(remote.bucket("plain").find(KEY).orElseThrow().notes().pairs())
                    .isEmpty();
            assertThat(cells(httpAnswer(remote.bucket("plain"))))
                    .isEqualTo(manual().get("`HttpAnswer`").subList(0, 10));
        }
    }

    @Test
    void bytesThatAClientMustNotDecodeHaveTheirEncodingInAnotherHeader() throws IOException {
        Way api = http(node.url(0) + "/v1/files/encrypted/" + KEY, RealGateways.ROOT);

        for (Answer answer : List.of(
                api.send("GET", "X-Kepler-Bytes", "stored"), api.send("GET", "X-Kepler-Keep-Encoded", "true"))) {
            assertThat(answer.headers().get("Content-Encoding")).isNull();
            assertThat(answer.header("X-Kepler-Content-Encoding")).isEqualTo("gzip");
            assertThat(answer.header("Cache-Control")).contains("no-store");
        }
        assertThat(api.send("GET").headers().values("Vary")).contains("X-Kepler-Keep-Encoded", "X-Kepler-Bytes");
    }

    @Test
    void aForeignPageMayOnlyReadThroughALinkAndLearnsWhyItIsRefused() throws IOException {
        Way link = http(link("plain"), Credentials.NONE);
        Answer refused = http(link("plain") + "0", Credentials.NONE).send("GET", "Origin", IN_RULE);

        assertThat(refused.status()).isEqualTo(403);
        assertThat(refused.header("Access-Control-Allow-Origin")).isEqualTo("*");
        assertThat(preflight(link, IN_RULE, "GET").header("Access-Control-Allow-Methods"))
                .isEqualTo("HEAD, GET");
        assertThat(preflight(link, IN_RULE, "DELETE").status()).isEqualTo(403);
        assertThat(preflight(http(node.url(0) + "/v1/files/plain/a&by=b", Credentials.NONE), IN_RULE, "GET")
                        .status())
                .as("a key that looks like a link")
                .isEqualTo(403);
    }

    /** The rows of the table by their first cell. */
    private static Map<String, List<String>> manual() throws IOException {
        List<List<String>> rows = WaysTable.read("way out");
        assertThat(String.join(", ", rows.get(0)))
                .isEqualTo("way out, content, size, ranges, conditions, type, `Content-Encoding`,"
                        + " `Content-Disposition`, `Cache-Control`, CORS, sandbox, `Deny`");
        Map<String, List<String>> table = new LinkedHashMap<>();
        rows.stream().skip(1).forEach(row -> table.put(row.get(0), row.subList(1, row.size())));
        return table;
    }

    private static List<String> cells(Bucket bucket) throws IOException {
        FileSnapshot file = bucket.snapshot(KEY, GetOptions.defaults());
        FileInfo info = file.info();
        try (InputStream end = file.stream(stored.length - 4, 4)) {
            List<String> cells = ofBytes(bucket.get(KEY), info.sizeBytes(), end.readAllBytes());
            cells.add(info.etag().isEmpty() ? "no" : "ETag only");
            cells.add(yesIf(info.contentType().equals(TYPE)));
            return withoutHttp(cells, info.notes().pairs().values());
        }
    }

    private static List<String> cells(Path path, FileInfo file) throws IOException {
        Map<String, Object> attributes = Files.readAttributes(path, "kepler:*");
        try (SeekableByteChannel channel = Files.newByteChannel(path)) {
            byte[] end =
                    Channels.newInputStream(channel.position(stored.length - 4)).readAllBytes();
            List<String> cells = ofBytes(Files.readAllBytes(path), Files.size(path), end);
            cells.add(attributes.containsValue(file.etag()) ? "ETag only" : "no");
            cells.add(yesIf(attributes.containsValue(TYPE)));
            return withoutHttp(cells, attributes.values());
        }
    }

    /** @param known all that the way tells about the file */
    private static List<String> withoutHttp(List<String> cells, Collection<?> known) {
        for (String value : List.of("gzip", DISPOSITION, CACHING)) {
            cells.add(known.contains(value) ? "in the notes" : "no");
        }
        cells.addAll(List.of("–", "–"));
        return cells;
    }

    private static List<String> cells(Way way) throws IOException {
        Answer whole = way.send("GET");
        Answer end = way.send("GET", "Range", "bytes=-4", "If-Range", whole.header("ETag"));
        Answer head = way.send("HEAD");
        Answer known = way.send("GET", "If-None-Match", whole.header("ETag"));
        for (String name :
                List.of("Content-Type", "Content-Encoding", "Content-Disposition", "Content-Security-Policy")) {
            assertThat(List.of(end.header(name), head.header(name))).as(name).containsOnly(whole.header(name));
        }
        assertThat(List.of(caching(end), caching(head), caching(known))).containsOnly(caching(whole));
        String disposition = whole.header("Content-Disposition");

        List<String> cells = ofBytes(whole.body(), Long.parseLong(head.header("Content-Length")), end.body());
        cells.add(yesIf(known.status() == 304
                && way.send("GET", "If-Match", "\"other\"").status() == 412));
        cells.add(yesIf(whole.header("Content-Type").equals(TYPE)));
        cells.add(yesIf(whole.header("Content-Encoding").equals("gzip")));
        cells.add(disposition.startsWith("attachment") ? "attachment" : yesIf(disposition.equals(DISPOSITION)));
        cells.add(caching(whole));
        cells.add(origins(way));
        cells.add(yesIf(whole.header("Content-Security-Policy").equals("sandbox")));
        return cells;
    }

    private static List<String> ofBytes(byte[] content, long size, byte[] lastFour) {
        return new ArrayList<>(List.of(
                yesIf(Arrays.equals(content, stored)),
                yesIf(size == stored.length),
                yesIf(Arrays.equals(lastFour, Arrays.copyOfRange(stored, stored.length - 4, stored.length)))));
    }

    private static String caching(Answer answer) {
        String header = answer.header("Cache-Control");
        if (!header.matches("private, max-age=\\d+")) {
            return header.equals(CACHING) ? "yes" : header;
        }
        long seconds = Long.parseLong(header.replaceAll("\\D", ""));
        return seconds == 86400 ? "private" : seconds > 0 && seconds <= HOUR.toSeconds() ? "private, limited" : header;
    }

    private static String origins(Way way) throws IOException {
        if (letsIn(way, "https://other.example")) {
            return "any origin";
        }
        return letsIn(way, LISTED) ? "`HTTP_ORIGINS`" : letsIn(way, IN_RULE) ? "bucket's rules" : "no";
    }

    private static boolean letsIn(Way way, String origin) throws IOException {
        Answer preflight = preflight(way, origin, "GET");
        Answer range = way.send("GET", "Origin", origin, "Range", "bytes=-4");
        return preflight.status() < 300
                && preflight.header("Access-Control-Allow-Headers").matches("(?i).*(\\*|range).*")
                && List.of("*", origin).contains(preflight.header("Access-Control-Allow-Origin"))
                && List.of("*", origin).contains(range.header("Access-Control-Allow-Origin"));
    }

    private static Answer preflight(Way way, String origin, String method) throws IOException {
        return way.send(
                "OPTIONS",
                "Origin",
                origin,
                "Access-Control-Request-Method",
                method,
                "Access-Control-Request-Headers",
                "range");
    }

    private static String yesIf(boolean works) {
        return works ? "yes" : "no";
    }

    /** A way out that speaks HTTP. Headers are names and values in turn. */
    private interface Way {
        Answer send(String method, String... headers) throws IOException;
    }

    private static String link(String bucket) throws IOException {
        return node.keys().signLink(bucket, KEY, Optional.empty(), HOUR).toString();
    }

    /** Names the encoding that it accepts, or OkHttp would unpack the body. */
    private static Way http(String url, Credentials key) {
        return (method, headers) -> {
            List<String> all = new ArrayList<>(List.of(headers));
            all.addAll(List.of("Accept-Encoding", "gzip"));
            return node.send(method, url, key, "", all.toArray(String[]::new));
        };
    }

    private static Way overS3(S3Client client, String target, String host) {
        return (method, headers) -> {
            S3Answer answer = client.request(method, target)
                    .header("Host", host)
                    .headers(headers)
                    .send();
            return new Answer(answer.status(), Headers.of(answer.headers()), answer.body());
        };
    }

    private static Way httpAnswer(Bucket bucket) {
        return (method, headers) -> {
            HttpAnswer answer =
                    HttpAnswer.of(bucket.snapshot(KEY, GetOptions.defaults()), method, Headers.of(headers)::get);
            ByteArrayOutputStream body = new ByteArrayOutputStream();
            answer.writeTo(body);
            return new Answer(answer.status(), Headers.of(answer.headers()), body.toByteArray());
        };
    }

    /** Cuts the range out of the resource as Spring MVC does. */
    private static Way spring(Bucket bucket) {
        return (method, headers) -> {
            RequestEntity.BodyBuilder request = RequestEntity.method(HttpMethod.valueOf(method), URI.create("/"));
            Headers.of(headers).forEach(header -> request.header(header.getFirst(), header.getSecond()));
            ResponseEntity<Resource> response = new KeplerTemplate(embedded()).respond(bucket, KEY, request.build());
            Resource content = response.getBody();
            MockHttpOutputMessage out = new MockHttpOutputMessage();
            if (content instanceof InputStreamResource) {
                out.getBody().write(content.getContentAsByteArray());
            } else if (content != null) {
                List<HttpRange> ranges = request.build().getHeaders().getRange();
                new ResourceRegionHttpMessageConverter().write(ranges.get(0).toResourceRegion(content), null, out);
            }
            return new Answer(
                    response.getStatusCode().value(),
                    Headers.of(response.getHeaders().toSingleValueMap()),
                    out.getBodyAsBytes());
        };
    }
}
