package io.keplerfs.gateway.s3.signature;

import static io.keplerfs.gateway.s3.RecordedRequest.assertRefused;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.common.io.Resources;
import com.google.gson.Gson;
import io.keplerfs.Credentials;
import io.keplerfs.UnavailableException;
import io.keplerfs.access.Authenticator;
import io.keplerfs.access.KeyCache;
import io.keplerfs.access.KeyTable;
import io.keplerfs.access.StoredKey;
import io.keplerfs.access.Users;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.gateway.s3.RecordedRequest;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Request;
import io.keplerfs.sim.SimLoop;
import io.keplerfs.sim.SimProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** Checks signatures that others have made: real clients, and the examples in AWS's documentation. */
class SignatureTest {
    private static final String AWS_ID = "AKIAIOSFODNN7EXAMPLE";
    private static final String AWS_SECRET = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
    private static final Instant AWS_TIME = Instant.parse("2013-05-24T00:00:00Z");
    private static final Instant AWS_V2_TIME = Instant.parse("2007-03-27T19:36:42Z");
    private static final String CREDENTIAL = AWS_ID + "/20130524/us-east-1/s3/aws4_request";

    private static final String GET = wire("""
            GET /test.txt HTTP/1.1
            Host: examplebucket.s3.amazonaws.com
            Authorization: AWS4-HMAC-SHA256 Credential=%s,SignedHeaders=host;range;x-amz-content-sha256;x-amz-date,\
            Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41
            Range: bytes=0-9
            x-amz-content-sha256: e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855
            x-amz-date: 20130524T000000Z

            """);
    private static final String PRESIGNED = wire("""
            GET /test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=%s&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400\
            &X-Amz-SignedHeaders=host&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404 HTTP/1.1
            Host: examplebucket.s3.amazonaws.com

            """);
    private static final String CHUNKS =
            wire("""
            PUT /examplebucket/chunkObject.txt HTTP/1.1
            Host: s3.amazonaws.com
            Authorization: AWS4-HMAC-SHA256 Credential=%s,SignedHeaders=content-encoding;host;x-amz-content-sha256;x-amz-date;\
            x-amz-decoded-content-length;x-amz-storage-class;x-amz-trailer,\
            Signature=106e2a8a18243abcf37539882f36619c00e2dfc72633413f02d3b74544bfeb8e
            x-amz-date: 20130524T000000Z
            x-amz-storage-class: REDUCED_REDUNDANCY
            x-amz-content-sha256: STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER
            Content-Encoding: aws-chunked
            x-amz-decoded-content-length: 66560
            x-amz-trailer: x-amz-checksum-crc32c
            Content-Length: 66946

            10000;chunk-signature=b474d8862b1487a5145d686f57f013e54db672cee1c953b3010fb58501ef5aa2
            {first}
            400;chunk-signature=1c1344b170168f8e65b41376b44b20fe354e373826ccbbe2c1d40a8cae51e5c7
            {second}
            0;chunk-signature=2ca2aba2005185cf7159c6277faf83795951dd77a3a99e6e65d5c9f85863f992
            x-amz-checksum-crc32c:sOO8/Q==
            x-amz-trailer-signature:d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435

            """).replace("{first}", "a".repeat(65536)).replace("{second}", "a".repeat(1024));
    private static final String V2_GET = wire("""
            GET /photos/puppy.jpg HTTP/1.1
            Host: johnsmith.s3.amazonaws.com
            Date: Tue, 27 Mar 2007 19:36:42 +0000
            Authorization: AWS AKIAIOSFODNN7EXAMPLE:bWq2s1WEIj+Ydj0vQ697zp+IXMU=

            """);
    private static final String V2_PRESIGNED = wire("""
            GET /photos/puppy.jpg?AWSAccessKeyId=AKIAIOSFODNN7EXAMPLE&Signature=NpgCjnDzrM%2BWFzoENXmpNDUsSn8%3D&Expires=1175139620 HTTP/1.1
            Host: johnsmith.s3.amazonaws.com

            """);

    private final SimLoop world = new SimLoop(1);
    private List<StoredKey> stored = List.of(key(AWS_ID, AWS_SECRET));
    private final KeyCache keys =
            new KeyCache(new SimProcess(world, 0), () -> CompletableFuture.completedFuture(tableOf(stored)));
    private Instant now = AWS_TIME;
    private final Authenticator authenticator = new Authenticator(keys, () -> now, Optional::empty, true);
    private Authentication authentication = new Authentication(authenticator, () -> now, true);

    record Vector(String client, String secret, String request) {
        @Override
        public String toString() {
            return client + ": " + request.substring(0, request.indexOf(" HTTP/"));
        }
    }

    private static String wire(String lines) {
        return lines.replace("%s", CREDENTIAL).replace("\n", "\r\n");
    }

    private static StoredKey key(String id, String secret) {
        return StoredKey.create(id, secret, AccessKeyOptions.unchanged(), Instant.EPOCH);
    }

    private static String withHeader(String request, String header) {
        return request.replace("Host:", header + "\r\nHost:");
    }

    private Requester sender(String request) {
        CompletableFuture<Requester> sender = authentication.check(new RecordedRequest(request).head);
        world.runUntil(sender::isDone, Duration.ofSeconds(1));
        return sender.getNow(Requester.ANONYMOUS);
    }

    private byte[] content(String request, int pieceSize) throws IOException {
        RecordedRequest recorded = new RecordedRequest(request);
        return VerifiedBody.of(recorded.head, sender(request), true).stream(
                        RecordedRequest.inPieces(recorded.body, pieceSize))
                .readAllBytes();
    }

    static Vector[] vectors() throws IOException {
        String json = Resources.toString(Resources.getResource(SignatureTest.class, "sigv4-vectors.json"), UTF_8);
        return new Gson().fromJson(json, Vector[].class);
    }

    @ParameterizedTest
    @MethodSource("vectors")
    void theRequestOfARealClientPassesWithItsSecretAndWithNoOther(Vector vector) throws IOException {
        now = Instant.parse("2026-12-17T06:12:00Z");
        stored = List.of(key("AKID", "another secret"));
        assertRefused(S3Error.SIGNATURE_DOES_NOT_MATCH, () -> sender(vector.request));

        stored = List.of(key("AKID", vector.secret));
        assertThat(sender(vector.request).user()).contains(User.of("AKID"));
        assertThat(new String(content(vector.request, 1), UTF_8)).doesNotContain("\r\n");
    }

    @Test
    void theExamplesOfAwsPass() throws IOException {
        assertThat(sender(GET).user()).contains(User.of(AWS_ID));
        assertThat(sender(PRESIGNED).user()).contains(User.of(AWS_ID));
        assertThat(content(CHUNKS, 1000)).hasSize(66560).containsOnly('a');

        now = AWS_V2_TIME;
        assertThat(sender(V2_GET).user()).contains(User.of(AWS_ID));
        assertThat(sender(V2_PRESIGNED).user()).contains(User.of(AWS_ID));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            GET                  | HEAD                 | SIGNATURE_DOES_NOT_MATCH
            /test.txt            | //test.txt           | SIGNATURE_DOES_NOT_MATCH
            /test.txt            | /test.txt?acl        | SIGNATURE_DOES_NOT_MATCH
            bytes=0-9            | bytes=0-99           | SIGNATURE_DOES_NOT_MATCH
            examplebucket        | otherbucket          | SIGNATURE_DOES_NOT_MATCH
            AKIAIOSFODNN7        | UNKNOWN              | INVALID_ACCESS_KEY_ID
            AKIAIOSFODNN7EXAMPLE | anonymous            | INVALID_ACCESS_KEY_ID
            /20130524/           | /20130523/           | AUTHORIZATION_HEADER_MALFORMED
            /s3/                 | /sts/                | AUTHORIZATION_HEADER_MALFORMED
            SignedHeaders        | Headers              | AUTHORIZATION_HEADER_MALFORMED
            =host;               | =                    | ACCESS_DENIED
            ;range               | ;range;range         | ACCESS_DENIED
            Range:               | x-amz-acl:           | ACCESS_DENIED
            20130524T000000Z     | yesterday            | ACCESS_DENIED
            AWS4-HMAC-SHA256     | Bearer               | ACCESS_DENIED
            AWS4-HMAC            | AWS4-ECDSA-P256      | NOT_IMPLEMENTED
            Range                | x-amz-security-token | INVALID_TOKEN
            x-amz-content-sha256:| Other:               | INVALID_REQUEST
            /test.txt            | /?X-Amz-Signature=0  | INVALID_ARGUMENT
            """)
    void aChangedRequestIsRefused(String before, String after, S3Error error) {
        assertRefused(error, () -> sender(GET.replace(before, after)));
    }

    @Test
    void aDefaultPortThatTheClientHasNotSignedDoesNoHarm() {
        assertThat(sender(GET.replace(".com", ".com:443")).isAnonymous()).isFalse();
        assertRefused(S3Error.SIGNATURE_DOES_NOT_MATCH, () -> sender(GET.replace(".com", ".com:8443")));
    }

    @Test
    void clocksMayDifferByFifteenMinutes() {
        for (int sign : new int[] {-1, 1}) {
            now = AWS_TIME.plusSeconds(sign * 900L);
            assertThat(sender(GET).isAnonymous()).isFalse();
            now = now.plusSeconds(sign);
            assertRefused(S3Error.REQUEST_TIME_TOO_SKEWED, () -> sender(GET));
        }
    }

    @Test
    void aPresignedUrlWorksOnlyDuringItsLifetime() {
        now = AWS_TIME.plusSeconds(86400);
        assertThat(sender(PRESIGNED).isAnonymous()).isFalse();
        now = now.plusSeconds(1);
        assertRefused(S3Error.ACCESS_DENIED, () -> sender(PRESIGNED));
        assertRefused(S3Error.ACCESS_DENIED, () -> sender(V2_PRESIGNED));
        assertRefused(S3Error.AUTHORIZATION_QUERY_PARAMETERS, () -> sender(PRESIGNED.replace("86400", "604801")));
        assertRefused(S3Error.AUTHORIZATION_QUERY_PARAMETERS, () -> sender(PRESIGNED.replace("86400", "-7")));
        assertRefused(S3Error.SIGNATURE_DOES_NOT_MATCH, () -> sender(PRESIGNED.replace("86400", "604800")));
        now = AWS_TIME.minusSeconds(901);
        assertRefused(S3Error.ACCESS_DENIED, () -> sender(PRESIGNED));
    }

    @Test
    void theLoggerThatTheManualNamesShowsTheCanonicalRequest() {
        Logger logger = (Logger) LoggerFactory.getLogger("io.keplerfs.s3.SignatureV4");
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        logger.setLevel(Level.DEBUG);
        logger.addAppender(lines);
        try {
            sender(GET);
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(null);
        }

        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .anySatisfy(line -> assertThat(line).contains("canonical request of key " + AWS_ID, "/test.txt"));
    }

    @Test
    void theHolderOfAPresignedUrlCanAskForNothingElse() {
        assertRefused(S3Error.ACCESS_DENIED, () -> sender(withHeader(PRESIGNED, "x-amz-acl: public-read")));
        assertRefused(
                S3Error.SIGNATURE_DOES_NOT_MATCH, () -> sender(PRESIGNED.replace("?", "?x-amz-acl=public-read&")));
        assertRefused(S3Error.AUTHORIZATION_QUERY_PARAMETERS, () -> sender(PRESIGNED.replace("X-Amz-Signature", "x")));

        now = AWS_V2_TIME;
        assertRefused(S3Error.ACCESS_DENIED, () -> sender(V2_PRESIGNED.replace("?", "?legal-hold&")));
        assertRefused(S3Error.SIGNATURE_DOES_NOT_MATCH, () -> sender(V2_PRESIGNED.replace("?", "?acl&")));
        assertRefused(S3Error.SIGNATURE_DOES_NOT_MATCH, () -> sender(V2_PRESIGNED.replace("?", "?x-amz-acl=private&")));
    }

    @ParameterizedTest
    @CsvSource({"aaaaaaaa, aaaaaaab", "=2ca2, =3ca2", "sOO8/Q==, AAAAAA==", "trailer-signature, trailer-signatura"})
    void aChangedChunkOrTrailerIsRefused(String before, String after) {
        assertRefused(S3Error.SIGNATURE_DOES_NOT_MATCH, () -> content(CHUNKS.replaceFirst(before, after), 1000));
    }

    @Test
    void signatureV2IsRefusedUnlessItIsTurnedOn() {
        authentication = new Authentication(authenticator, () -> AWS_V2_TIME, false);

        assertRefused(S3Error.INVALID_REQUEST, () -> sender(V2_GET));
        assertRefused(S3Error.INVALID_REQUEST, () -> sender(V2_PRESIGNED));
    }

    @Test
    void aKeyThatHasSignedBeforeIsRefusedAfterItWasDisabledOrGotAnotherSecret() {
        assertThat(sender(GET).isAnonymous()).isFalse();

        stored = List.of(key(AWS_ID, "another secret"));
        world.runUntil(() -> false, Duration.ofSeconds(5));
        assertRefused(S3Error.SIGNATURE_DOES_NOT_MATCH, () -> sender(GET));

        stored = List.of(
                key(AWS_ID, AWS_SECRET).with(AccessKeyOptions.unchanged().withDisabled(true)));
        assertRefused(S3Error.INVALID_ACCESS_KEY_ID, () -> sender(GET));
    }

    @Test
    void anOpenGatewayGivesNoRightsOverS3() {
        assertThat(sender(GET).rights()).isEqualTo(Rights.NONE);
        assertThat(sender("GET / HTTP/1.1\r\n\r\n")).isEqualTo(Requester.ANONYMOUS);
    }

    @Test
    void theRootKeySignsAsTheUserRoot() {
        authenticator.useAdminKey(Credentials.of("admin", AWS_SECRET), Path.of("admin.key"));
        authenticator.useSecrets(List.of("one", "two"));

        assertThat(sender(GET.replace(AWS_ID, "admin")).user()).contains(Users.ROOT);
        assertThat(authenticator.validKeys("root"))
                .extracting(key -> Credentials.of("root", key.secret()))
                .containsExactly(Credentials.root("one"), Credentials.root("two"));
    }

    @Test
    void aFloodOfUnknownKeysIsToldToTryAgainAndDelaysNoKnownKey() {
        assertThat(sender(GET).isAnonymous()).isFalse();
        S3Request unknown = new RecordedRequest(GET.replace(AWS_ID, "UNKNOWN")).head;

        List<CompletableFuture<Requester>> flood =
                Stream.generate(() -> authentication.check(unknown)).limit(200).toList();

        assertThat(flood).filteredOn(waiting -> !waiting.isDone()).hasSize(128);
        assertThat(flood.get(199))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(UnavailableException.class);
        assertThat(authentication.check(new RecordedRequest(GET).head)).isCompleted();
    }

    private static KeyTable tableOf(List<StoredKey> all) {
        KeyTable table = new KeyTable();
        all.forEach(table::put);
        return table;
    }
}
