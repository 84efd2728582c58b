package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.backup.site.MirrorMark;
import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.follow.targets.FollowClock;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Gives the site the answers of AWS's documents that real servers give only on a bad day. S3ServersIT has the real ones. */
class S3SiteTest implements FollowClock {
    private static final Origin ORIGIN =
            new Origin("a".repeat(32), "b".repeat(64), Instant.ofEpochMilli(5), new MirrorMark("c".repeat(16), 1));
    private static final Site.Description DESCRIPTION = new Site.Description(
            "text/plain",
            Map.of("colour", "grün"),
            Notes.NONE.withTag("t").with("a", "b"),
            List.of(new Site.Part(2, 9, "p")));

    /** Format 1 of the header, as a target has it. */
    private static final String STORED_HEADER =
            "1 eyJ0eXBlIjoidGV4dC9wbGFpbiIsIm1ldGFkYXRhIjp7ImNvbG91ciI6Imdyw7xuIn0sIm5vdGVzIj"
                    + "p7InRhZyI6InQiLCJwYWlycyI6eyJhIjoiYiJ9fSwicGFydHMiOltbMiw5LCJwIl1dfQ";

    private static final String SEEN = "\"e1\"";
    private static final String BEGUN =
            "<InitiateMultipartUploadResult><Key>&#x1;</Key><UploadId>u/1</UploadId></InitiateMultipartUploadResult>";

    private interface Answer {
        void send(HttpExchange exchange) throws IOException;
    }

    private record Arrived(String line, Headers headers, String body) {}

    private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();
    private final List<Arrived> requests = new CopyOnWriteArrayList<>();
    private final List<Duration> pauses = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private TargetLink link;
    private Site site;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            requests.add(new Arrived(
                    exchange.getRequestMethod() + " " + exchange.getRequestURI(), exchange.getRequestHeaders(), body));
            Optional.ofNullable(answers.poll()).orElse(error(418, "Unexpected")).send(exchange);
        });
        server.start();
        link = link("http://127.0.0.1:" + server.getAddress().getPort(), "id", "the-secret");
        site = new S3Site(link, "copy", 10, 2, Duration.ofMinutes(1));
    }

    private TargetLink link(String url, String keyId, String secret) {
        return new TargetLink(Target.s3("offsite", url, keyId, secret), this, Thread::new, new Random(1));
    }

    @AfterEach
    void stop() {
        link.close();
        server.stop(0);
        assertThat(answers).as("answers that nobody has asked for").isEmpty();
    }

    @Override
    public long nanoTime() {
        return 0;
    }

    @Override
    public long clusterMillis() {
        return 0;
    }

    @Override
    public Instant wall() {
        return Instant.parse("2013-05-24T00:00:00Z");
    }

    @Override
    public void pause(Duration time) {
        pauses.add(time);
    }

    private static Answer answer(int status, String body, String... headers) {
        return exchange -> {
            for (int i = 0; i < headers.length; i += 2) {
                exchange.getResponseHeaders().set(headers[i], headers[i + 1]);
            }
            byte[] bytes = exchange.getRequestMethod().equals("HEAD") ? new byte[0] : body.getBytes(UTF_8);
            exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
            if (bytes.length > 0) {
                exchange.getResponseBody().write(bytes);
            }
            exchange.close();
        };
    }

    private static Answer ok() {
        return answer(200, "", "ETag", SEEN);
    }

    private static Answer error(int status, String code, String... headers) {
        return answer(status, "<Error><Code>" + code + "</Code><Message>why</Message></Error>", headers);
    }

    private static Answer head(String description) {
        return answer(200, "", "ETag", SEEN, "Content-Length", "6", DescriptionHeader.NAME, description);
    }

    /** Sends the first half of six bytes, and leaves the connection open. */
    private static Answer half() {
        return exchange -> {
            exchange.getResponseHeaders().set("ETag", SEEN);
            exchange.sendResponseHeaders(200, 6);
            exchange.getResponseBody().write("abc".getBytes(UTF_8));
            exchange.getResponseBody().flush();
        };
    }

    private void expect(Answer... next) {
        answers.addAll(List.of(next));
    }

    private void expectOnEachAttempt(Answer answer) {
        IntStream.range(0, S3Sender.MAX_ATTEMPTS).forEach(attempt -> expect(answer));
    }

    @Test
    void aKeyThatCanRemoveVersionsIsFoundWithoutTouchingACopy() throws IOException {
        Answer versioned = answer(200, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
        for (Answer allowed : List.of(answer(204, ""), error(404, "NoSuchVersion"), error(404, "NoSuchKey"))) {
            expect(versioned, allowed);
            assertThat(site.adviceIfKeyRemovesVersions().orElseThrow()).contains("s3:DeleteObjectVersion");
        }
        for (Answer other : List.of(
                error(403, "AccessDenied"),
                error(400, "InvalidArgument"),
                error(501, "NotImplemented"),
                answer(204, "", "x-amz-delete-marker", "true"))) {
            expect(versioned, other);
            assertThat(site.adviceIfKeyRemovesVersions()).isEmpty();
        }
        expect(answer(200, "<VersioningConfiguration/>"));
        assertThat(site.adviceIfKeyRemovesVersions()).isEmpty();

        assertThat(lines())
                .filteredOn(line -> !line.startsWith("GET "))
                .containsOnly("DELETE /copy/.kepler/notes/never-written?versionId=null");
    }

    private List<String> lines() {
        return requests.stream().map(Arrived::line).toList();
    }

    private List<String> headers(String name) {
        return requests.stream()
                .map(request -> request.headers().getFirst(name))
                .toList();
    }

    private record Text(String text, Site.Description description) implements Site.Content {
        @Override
        public long sizeBytes() {
            return text.length();
        }

        @Override
        public InputStream stream(long offset, long length) {
            return new ByteArrayInputStream(text.getBytes(UTF_8), (int) offset, (int) length);
        }
    }

    private void put(String text) throws IOException {
        site.put("k", ORIGIN, new Text(text, DESCRIPTION), Optional.of(SEEN));
    }

    private Site.Content open() throws IOException {
        return site.open(new Site.Entry("k", 6, SEEN, Optional.empty(), Optional.empty()));
    }

    @Test
    void theSignatureIsThatOfTheExampleOfAws() {
        String url = "https://s3.amazonaws.com";
        String host = "examplebucket.s3.amazonaws.com";
        try (TargetLink aws = link(url, "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY")) {
            S3Sender signer = new S3Sender(aws, S3Address.of(URI.create(url), "examplebucket"), "", Duration.ZERO);

            assertThat(signer.signedHeaders(
                                    SiteRequest.of("GET", "test.txt").withHeader("range", "bytes=0-9"),
                                    host,
                                    aws.target().credentials())
                            .get("authorization"))
                    .endsWith("Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
            assertThat(signer.signedHeaders(
                                    SiteRequest.of("GET", "")
                                            .withParameter("prefix", "J")
                                            .withParameter("max-keys", "2"),
                                    host,
                                    aws.target().credentials())
                            .get("authorization"))
                    .endsWith("Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "https://s3.eu-central-1.amazonaws.com, b, https://b.s3.eu-central-1.amazonaws.com/a%2Bb, eu-central-1",
        "https://s3.dualstack.us-gov-west-1.amazonaws.com:443/, b.c, https://s3.dualstack.us-gov-west-1.amazonaws.com/b.c/a%2Bb, us-gov-west-1",
        "https://b.s3-us-west-2.amazonaws.com, b, https://b.s3-us-west-2.amazonaws.com/a%2Bb, us-west-2",
        "https://b.s3.example.com, b, https://b.s3.example.com/a%2Bb,",
        "https://backup.example.com, backup, https://backup.example.com/backup/a%2Bb,",
        "https://storage.googleapis.com, my_b, https://storage.googleapis.com/my_b/a%2Bb, auto",
        "https://b.storage.googleapis.com, b, https://b.storage.googleapis.com/a%2Bb, auto",
        "https://0123456789abcdef0123456789abcdef.eu.r2.cloudflarestorage.com/b, b, https://0123456789abcdef0123456789abcdef.eu.r2.cloudflarestorage.com/b/a%2Bb, auto",
        "https://b.0123456789abcdef0123456789abcdef.r2.cloudflarestorage.com, b, https://b.0123456789abcdef0123456789abcdef.r2.cloudflarestorage.com/a%2Bb, auto",
        "http://app_minio_1:9000, b, http://app_minio_1:9000/b/a%2Bb,",
        "http://[::1]:9000/store/, b, http://[::1]:9000/store/b/a%2Bb,"
    })
    void theAddressTellsStyleAndRegion(URI url, String bucket, String object, String region) {
        S3Address address = S3Address.of(url, bucket);

        assertThat(address.uri("a+b", "")).hasToString(object);
        assertThat(address.region()).isEqualTo(Optional.ofNullable(region));
    }

    @Test
    void theHeaderHasItsStoredForm() throws IOException {
        expect(ok(), head(STORED_HEADER), head("2 later"), head("1 e30"));

        put("abc");

        assertThat(headers(DescriptionHeader.NAME)).containsExactly(STORED_HEADER);
        assertThat(headers("Content-MD5")).containsExactly("kAFQmDzST7DWlj99KOF/cg==");
        assertThat(open().description()).isEqualTo(DESCRIPTION);
        assertThatThrownBy(this::open).isInstanceOf(CorruptFileException.class).hasMessageContaining("newer release");
        assertThatThrownBy(this::open).isInstanceOf(CorruptFileException.class);
    }

    @Test
    void aLongDescriptionIsWrittenFirstAndChecked() throws IOException {
        Site.Description description =
                new Site.Description("a/b", Map.of("m", "x".repeat(1200)), Notes.NONE, List.of());
        expect(answer(404, ""), ok(), ok());

        site.put("k", ORIGIN, new Text("abc", description), Optional.of(SEEN));

        String header = headers(DescriptionHeader.NAME).get(2);
        assertThat(lines().get(1)).isEqualTo("PUT /copy/.kepler/notes/" + header.substring("1 sha256:".length()));
        expect(head(header), answer(200, requests.get(1).body()), head(header), answer(200, "{}"));
        assertThat(open().description()).isEqualTo(description);
        assertThatThrownBy(this::open).isInstanceOf(CorruptFileException.class).hasMessageContaining("damaged");
    }

    @Test
    void throttlingIsWaitedOut() throws IOException {
        expect(error(503, "SlowDown"), error(400, "RequestTimeout"), answer(429, "", "Retry-After", "7"), ok());

        put("abc");

        assertThat(requests).extracting(Arrived::body).containsOnly("abc").hasSize(4);
        assertThat(pauses.get(0)).isBetween(Duration.ofMillis(100), Duration.ofMillis(200));
        assertThat(pauses.get(1)).isBetween(Duration.ofMillis(200), Duration.ofMillis(400));
        assertThat(pauses.get(2)).isBetween(Duration.ofMillis(7400), Duration.ofMillis(7800));
    }

    @ParameterizedTest
    @CsvSource({
        "507, XMinioStorageFull, UnavailableException, is full",
        "403, QuotaExceeded, UnavailableException, is full",
        "400, XMinioAdminBucketQuotaExceeded, UnavailableException, is full",
        "403, InvalidAccessKeyId, ForbiddenException, refuses the access key",
        "400, ExpiredToken, ForbiddenException, refuses the access key",
        "404, NoSuchBucket, NotFoundException, does not exist",
        "404, NoSuchKey, PreconditionFailedException, has changed",
        "409, ConditionalRequestConflict, PreconditionFailedException, has changed",
        "400, KeyTooLongError, InvalidRequestException, refuses this file",
        "413, '', InvalidRequestException, refuses this file",
        "307, TemporaryRedirect, UnavailableException, redirect",
        "503, SlowDown, UnavailableException, SlowDown"
    })
    void anErrorSaysWhoseFaultItIs(int status, String code, String type, String words) {
        expect(error(status, code, "Location", "/elsewhere", "Retry-After", "3600"));

        assertThatThrownBy(() -> put("abc"))
                .satisfies(failure ->
                        assertThat(failure.getClass().getSimpleName()).isEqualTo(type))
                .hasMessageContainingAll("offsite", words, "PutObject 'k'");
        assertThat(requests).hasSize(1);
    }

    @Test
    void aDenialIsTheFilesOnlyIfTheServerTakesOtherBytes() {
        expect(error(403, "AccessDenied"), error(403, "AccessDenied"));
        assertThatThrownBy(() -> put("abc")).isInstanceOf(ForbiddenException.class);

        expect(error(403, "AccessDenied"), answer(200, BEGUN), ok(), answer(204, ""), error(403, "AccessDenied"));
        assertThatThrownBy(() -> put("abc")).isInstanceOf(InvalidRequestException.class);
        assertThat(lines()).contains("DELETE /copy/.kepler/notes/trial?uploadId=u%2F1");
    }

    @Test
    void aTargetThatIsDownIsNamed() {
        expectOnEachAttempt(answer(502, "<html>Bad Gateway"));
        assertThatThrownBy(() -> put("abc"))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("502");

        expectOnEachAttempt(HttpExchange::close);
        assertThatThrownBy(() -> put("abc"))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("offsite");

        expectOnEachAttempt(answer(200, "<html>Please sign in</html>"));
        assertThatThrownBy(() -> site.listVersions(Optional.empty())).isInstanceOf(UnavailableException.class);
    }

    @Test
    void theServerTeachesTheRegion() throws IOException {
        expect(error(400, "AuthorizationHeaderMalformed", "x-amz-bucket-region", "eu-west-9"), ok(), ok());

        put("abc");
        put("abc");

        assertThat(headers("Authorization").subList(1, 3)).allMatch(signature -> signature.contains("/eu-west-9/s3/"));
    }

    @Test
    void aServerWithoutConditionsGetsNone() throws IOException {
        expect(error(501, "NotImplemented"), head(""), ok(), ok());

        put("abc");
        put("abc");

        assertThat(headers("If-Match")).containsExactly(SEEN, null, null, null);
    }

    @Test
    void aFailedConditionCountsOnlyIfTheObjectHasChanged() throws IOException {
        expect(error(412, "PreconditionFailed"), head(""), answer(204, ""));
        site.delete("k", SEEN);

        expect(error(412, "PreconditionFailed"), head(""));
        assertThatThrownBy(() -> site.delete("k", "\"e0\"")).isInstanceOf(PreconditionFailedException.class);
    }

    @Test
    void aCompletionThatFailsAfterItsStatusIsRepeated() throws IOException {
        expect(answer(200, BEGUN), ok(), ok(), error(200, "InternalError"), answer(200, "  "));
        expect(answer(200, "  \n<CompleteMultipartUploadResult/>"));

        put("0123456789ab");

        assertThat(requests.subList(1, 3)).extracting(Arrived::body).containsExactly("0123456789", "ab");
        assertThat(headers("Content-MD5").subList(1, 6)).doesNotContainNull();
        assertThat(headers("If-Match")).containsExactly(null, null, null, SEEN, SEEN, SEEN);
    }

    @Test
    void anAttemptThatMayStillHappenIsCountedAlthoughItsRepetitionSucceeds() throws IOException {
        expect(error(503, "SlowDown"), ok());
        put("text");
        assertThat(site.unansweredWrites()).isZero();

        expect(answer(504, ""), exchange -> exchange.close(), ok());
        put("text");
        assertThat(site.unansweredWrites()).isEqualTo(2);
    }

    @Test
    void aFailedUploadIsAborted() {
        expect(answer(200, BEGUN), ok(), error(507, "InsufficientStorage"), answer(204, ""));

        assertThatThrownBy(() -> put("0123456789ab")).hasMessageContaining("is full");

        assertThat(lines()).endsWith("DELETE /copy/k?uploadId=u%2F1");
    }

    @Test
    void anInterruptedUploadIsAborted() {
        Thread caller = Thread.currentThread();
        expect(answer(200, BEGUN), exchange -> caller.interrupt(), answer(204, ""));

        assertThatThrownBy(() -> put("0123456789ab")).isInstanceOf(InterruptedIOException.class);

        assertThat(Thread.interrupted()).isTrue();
        assertThat(lines()).endsWith("DELETE /copy/k?uploadId=u%2F1");
    }

    @Test
    void partsGrowSoThatTenThousandSuffice() throws IOException {
        assertThat(ObjectUpload.partBytes(6_000_000_000L, S3Site.PART_BYTES)).isEqualTo(64 << 20);
        assertThat(ObjectUpload.partBytes(5_000_000_000_001L, S3Site.PART_BYTES))
                .isEqualTo(500_000_001);
        assertThatThrownBy(() -> ObjectUpload.partBytes(1L << 46, 1)).isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aFailureOfTheSourceIsNotBlamedOnTheTarget() {
        CorruptFileException damage = new CorruptFileException("no good copy");
        Site.Content content = new Site.Content() {
            @Override
            public long sizeBytes() {
                return 3;
            }

            @Override
            public Site.Description description() {
                return DESCRIPTION;
            }

            @Override
            public InputStream peek(long offset, long length) {
                return new ByteArrayInputStream(new byte[3]);
            }

            @Override
            public InputStream stream(long offset, long length) {
                return new InputStream() {
                    @Override
                    public int read() throws IOException {
                        throw damage;
                    }

                    @Override
                    public int read(byte[] into, int from, int count) throws IOException {
                        throw damage;
                    }
                };
            }
        };

        assertThatThrownBy(() -> site.put("k", ORIGIN, content, Optional.of(SEEN)))
                .isSameAs(damage);
        assertThat(pauses).isEmpty();
    }

    @Test
    @Tag("long")
    void aStalledServerIsGivenUpAndAReadGoesOnWhereItWas() throws IOException {
        expect(ok());
        put("warm up");
        site = new S3Site(link, "copy", 10, 2, Duration.ofSeconds(3));

        expect(head(STORED_HEADER), half(), answer(206, "def", "ETag", SEEN, "Content-Range", "bytes 3-5/6"));
        assertThat(open().stream(0, 6)).hasContent("abcdef");
        assertThat(headers("Range")).endsWith("bytes=3-5");

        expect(exchange -> {});
        assertThatThrownBy(() -> put("abc"))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("has moved");
    }

    @Test
    void aReadGetsNoOtherBytesThanItHasAskedFor() throws IOException {
        expect(head(STORED_HEADER), answer(200, "uvwxyz", "ETag", "\"e2\""), answer(200, "abcdef", "ETag", SEEN));
        Site.Content content = open();

        assertThatThrownBy(() -> content.stream(0, 6).read()).isInstanceOf(PreconditionFailedException.class);
        assertThatThrownBy(() -> content.stream(3, 3).read()).hasMessageContaining("other bytes");
    }

    @Test
    void aListingGoesOnAfterAnEmptyPageAndDecodesNames() throws IOException {
        String page = "<ListBucketResult><EncodingType>url</EncodingType>%s</ListBucketResult>";
        String more = "<IsTruncated>true</IsTruncated><NextContinuationToken>t+/=</NextContinuationToken>";
        String entry =
                "<Contents><Key>a+b%2Bc</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>";
        expect(error(501, "NotImplemented"), answer(200, page.formatted(more)), answer(200, page.formatted(entry)));
        expect(error(
                400, "InvalidArgument")); // to the same request without encoding, so the documented spelling counts
        expect(answer(200, page.formatted("")));

        assertThat(site.listAfter("a").files()).extracting(Site.Listed::key).containsExactly("a b+c");

        assertThat(lines().get(2))
                .isEqualTo(
                        "GET /copy?continuation-token=t%2B%2F%3D&encoding-type=url&list-type=2&max-keys=2&start-after=a");
    }

    @Test
    void escapedNamesSortAsTheirKeysAndFitS3() {
        List<String> keys =
                List.of("/", "a", "a".repeat(100), "a".repeat(101), "b".repeat(501), "\uFFFF", "\uD83D\uDE42");
        List<String> names = keys.stream().map(EscapedNames::of).toList();

        assertThat(names).isSorted().startsWith(".kepler/keys/2f.hex").allMatch(name -> name.length() <= 1024);
        assertThat(names.stream().map(name -> EscapedNames.keyOf(name).orElseThrow()))
                .isEqualTo(keys);
        assertThat(EscapedNames.keyOf(".kepler/keys/ff.hex")).isEmpty();
    }

    private boolean redescribe(long sizeBytes) throws IOException {
        return site.redescribe(
                new Site.Entry("k", sizeBytes, SEEN, Optional.empty(), Optional.empty()), ORIGIN, DESCRIPTION);
    }

    private static Answer headWithOrigin(long sizeBytes) {
        return answer(200, "", "ETag", SEEN, "Content-Length", "" + sizeBytes, ObjectHead.ORIGIN, ORIGIN.toText());
    }

    @Test
    void aCopyCountsOnlyIfTheObjectHasTheNewHeadersAndItsSize() throws IOException {
        Answer copied = answer(200, "<CopyObjectResult/>");
        expect(copied, headWithOrigin(6), copied, head(STORED_HEADER), copied, headWithOrigin(0));
        expect(error(403, "InvalidObjectState"));

        assertThat(List.of(redescribe(6), redescribe(6), redescribe(6), redescribe(6)))
                .containsExactly(true, false, false, false);

        assertThat(headers("x-amz-copy-source").get(0)).isEqualTo("/copy/k");
        assertThat(headers("x-amz-copy-source-if-match").get(0)).isEqualTo(SEEN);
        assertThat(headers(DescriptionHeader.NAME).get(0)).isEqualTo(STORED_HEADER);
    }

    @Test
    void anObjectTooLargeForOneCopyIsCopiedInParts() throws IOException {
        expect(answer(200, BEGUN));
        IntStream.range(0, 81)
                .forEach(part -> expect(answer(200, "<CopyPartResult><ETag>p" + part + "</ETag></CopyPartResult>")));
        expect(answer(200, "<CompleteMultipartUploadResult/>"), headWithOrigin(803));

        assertThat(redescribe(803)).isTrue();

        assertThat(headers("x-amz-copy-source-range")).containsSubsequence("bytes=0-9", "bytes=10-19", "bytes=800-802");
        assertThat(headers(ObjectHead.ORIGIN).get(0)).isEqualTo(ORIGIN.toText());
        assertThat(requests.get(82).body()).contains("<PartNumber>81</PartNumber><ETag>p80</ETag>");
    }

    private OptionalLong extendByThreeBytes() throws IOException {
        Site.Entry old = new Site.Entry("k", 11, SEEN, Optional.empty(), Optional.empty());
        return site.extend(old, 11, ORIGIN, new Text("0123456789abcd", DESCRIPTION)).stream()
                .mapToLong(Site.Extension::sentBytes)
                .findFirst();
    }

    private static Answer copiedPart() {
        return answer(200, "<CopyPartResult><ETag>p</ETag></CopyPartResult>");
    }

    @ParameterizedTest
    @CsvSource({"14, true", "12, false"})
    void anExtensionCopiesEqualPartsAndChecksTheSize(String sizeAfterwards, boolean isRight) throws IOException {
        expect(
                answer(200, BEGUN),
                copiedPart(),
                copiedPart(),
                ok(),
                ok(),
                answer(200, "<CompleteMultipartUploadResult/>"));
        expect(answer(200, "", "Content-Length", sizeAfterwards, ObjectHead.ORIGIN, ORIGIN.toText()));

        assertThat(extendByThreeBytes()).isEqualTo(isRight ? OptionalLong.of(4) : OptionalLong.empty());

        assertThat(headers("x-amz-copy-source-range").subList(1, 3)).containsExactly("bytes=0-4", "bytes=5-9");
        assertThat(requests.get(4).body()).isEqualTo("abcd");
        assertThat(site.leastSharedBytes() < Long.MAX_VALUE).isEqualTo(isRight);
    }

    @ParameterizedTest
    @CsvSource({"501, NotImplemented", "403, AccessDenied", "403, InvalidObjectState", "416, InvalidRange"})
    void aRefusedExtensionIsAbortedAndLeftToAPut(int status, String code) throws IOException {
        expect(answer(200, BEGUN), error(status, code), ok());

        assertThat(extendByThreeBytes()).isEmpty();
        assertThat(lines().get(2)).startsWith("DELETE /copy/k?uploadId");
    }

    @Test
    void anExtensionNoticesAnotherObjectAtAServerThatIgnoresConditions() {
        expect(answer(200, BEGUN), copiedPart(), copiedPart(), answer(200, "", "ETag", "\"e2\""), ok());

        assertThatThrownBy(this::extendByThreeBytes).isInstanceOf(PreconditionFailedException.class);
    }
}
