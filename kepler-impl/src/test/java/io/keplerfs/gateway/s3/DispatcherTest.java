package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.S3Cluster.BOB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.keplerfs.admin.Rights;
import io.keplerfs.gateway.s3.S3Client.Connection;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.values.Measure;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests what all operations share: routes, the order of checks, bodies, and the form of answers. */
class DispatcherTest {
    private static final String ENABLE = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

    private final String bucket = ANN.newBucket();
    private final String versioning = bucket + "?versioning";

    @Test
    void anErrorNamesItsRequestAndSpellsHeadersAsAwsDoes() {
        S3Answer error = ANONYMOUS.get("no-such-bucket/key?secret=1").send();

        error.isError(S3Error.NO_SUCH_BUCKET)
                .has("RequestId", error.header("x-amz-request-id"))
                .has("HostId", error.header("x-amz-id-2"))
                .has("Resource", "/no-such-bucket/key")
                .hasHeader("Content-Type", "application/xml");
        assertThat(error.headers()).containsKeys("Date", "Server", "Content-Length");
        assertThat(ANN.head(bucket).send().header("x-amz-request-id")).isNotEqualTo(error.header("x-amz-request-id"));
    }

    @Test
    void theChecksComeInTheOrderOfS3() {
        S3Client forger = ANN.withKey(ANN.keyId(), "a-wrong-secret-key");

        forger.post("no-such-bucket/key?restore").send().isError(S3Error.NOT_IMPLEMENTED);
        forger.put("no-such-bucket?versioning").send().isError(S3Error.SIGNATURE_DOES_NOT_MATCH);
        BOB.put("no-such-bucket?versioning").send().isError(S3Error.NO_SUCH_BUCKET);
        BOB.put(versioning).header("Content-MD5", "bad").send().isError(S3Error.ACCESS_DENIED);
        ANN.put(versioning).header("Content-MD5", "bad").send().isError(S3Error.INVALID_DIGEST);
        ANN.put(versioning).send().isError(S3Error.MALFORMED_XML);
    }

    @Test
    void aSubResourceWithoutThisMethodDeletesNothing() {
        for (String query : List.of("acl", "versioning", "uploadId=1", "location")) {
            ANN.delete(bucket + "?" + query).send().isError(S3Error.METHOD_NOT_ALLOWED);
        }
        ANN.request("PATCH", bucket).send().isError(S3Error.METHOD_NOT_ALLOWED);
        ANN.get(bucket + "?x-id=ListObjects&list-type=1").send().has("Marker", "");
    }

    @Test
    void aHostBelowTheDomainNamesTheBucket() {
        ANN.get("").header("Host", bucket + ".S3.example.com:9000").send().has("Name", bucket);
        ANN.get(bucket).header("Host", S3Cluster.DOMAIN).send().has("Name", bucket);
        ANN.get(bucket).header("Host", "nots3.example.com").send().has("Name", bucket);
    }

    @Test
    void theClientIsAskedForItsBodyOnlyAfterTheChecks() throws IOException {
        try (Connection allowed = ANN.connect();
                Connection refused = BOB.connect()) {
            allowed.say(ANN.put(versioning)
                            .header("Expect", "100-continue")
                            .body(ENABLE)
                            .head())
                    .answer()
                    .hasStatus(100);
            allowed.say(ENABLE).answer().isOk();

            refused.say(BOB.put(versioning)
                            .header("Expect", "100-continue")
                            .body(ENABLE)
                            .head())
                    .answer()
                    .isError(S3Error.ACCESS_DENIED)
                    .hasHeader("Connection", "close");
        }
        ANN.put(versioning).header("Expect", "200").body(ENABLE).send().isOk();
    }

    @Test
    void theBodyOfARefusedRequestIsReadSoThatItsConnectionGoesOn() throws IOException {
        String body = "x".repeat(8 << 20);
        try (Connection connection = ANONYMOUS.connect()) {
            connection
                    .say(ANONYMOUS.put(bucket + "/key").body(body).head())
                    .say(body)
                    .answer()
                    .isError(S3Error.ACCESS_DENIED)
                    .lacksHeader("Connection");
            connection.say(ANONYMOUS.get(bucket).head()).answer().isError(S3Error.ACCESS_DENIED);
            connection.say(ANN.get(bucket).head()).answer().isOk();
        }
    }

    @Test
    void aHugeBodyOfARefusedRequestIsNotAwaited() {
        ANONYMOUS
                .put(bucket + "/key")
                .header("Content-Length", "1000000000")
                .send()
                .isError(S3Error.ACCESS_DENIED)
                .hasHeader("Connection", "close");
    }

    @Test
    void aDocumentMayComeInChunksUpToItsLimit() throws IOException {
        inChunks(ENABLE).isOk();
        inChunks(ENABLE + " ".repeat(1 << 20)).isError(S3Error.MAX_MESSAGE_LENGTH_EXCEEDED);
        ANN.put(versioning).body(ENABLE + " ".repeat(1 << 20)).send().isError(S3Error.MAX_MESSAGE_LENGTH_EXCEEDED);
    }

    private S3Answer inChunks(String document) throws IOException {
        String head = ANN.put(versioning)
                .body(document)
                .without("Content-Length")
                .header("Transfer-Encoding", "chunked")
                .head();
        try (Connection connection = ANN.connect()) {
            return connection
                    .say(head + Integer.toHexString(document.length()) + "\r\n" + document + "\r\n0\r\n\r\n")
                    .answer();
        }
    }

    @Test
    void aMalformedHeadGetsAnErrorOfS3() throws IOException {
        raw("GET /%ff HTTP/1.1\r\nHost: x\r\n\r\n").isError(S3Error.INVALID_URI);
        raw("PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n").isError(S3Error.BAD_REQUEST);
        raw("PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n")
                .isError(S3Error.BAD_REQUEST);
        ANN.get(bucket)
                .header("x-large", "x".repeat(33 << 10))
                .send()
                .isError(S3Error.REQUEST_HEADER_SECTION_TOO_LARGE);
        ANN.get(bucket + "/" + "\u00fc".repeat(513)).send().isError(S3Error.KEY_TOO_LONG);
    }

    private static S3Answer raw(String request) throws IOException {
        try (Connection connection = ANONYMOUS.connect()) {
            return connection.say(request).answer();
        }
    }

    @Test
    void requestsAreCountedByOperationAndStatus() {
        BOB.get(bucket + "?accelerate").send().hasStatus(403);

        await().untilAsserted(() -> assertThat(S3Cluster.NODES.get(0).measures())
                .filteredOn(measure -> measure.name().equals("kepler_s3_requests_total"))
                .extracting(Measure::labels)
                .contains("operation=\"GetBucketAccelerate\",status=\"403\""));
    }

    @Test
    void changesOfABucketAndRefusalsAreInTheAuditLog() {
        Logger audit = (Logger) LoggerFactory.getLogger("audit");
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        audit.setLevel(Level.INFO);
        audit.addAppender(lines);
        try {
            // A user of its own, because the refusals of others may have used up their lines.
            S3Cluster.newUser("audited", Rights.NONE).delete(bucket).send().hasStatus(403);
            ANN.get(bucket).send().isOk();
            ANN.put(versioning).body(ENABLE).send().isOk();

            await().untilAsserted(() -> assertThat(lines.list)
                    .extracting(ILoggingEvent::getFormattedMessage)
                    .filteredOn(line -> line.contains('"' + bucket + '"') && !line.contains("CreateBucket"))
                    .satisfiesExactlyInAnyOrder(
                            line -> assertThat(line)
                                    .contains("\"audited-key\"", "s3:DeleteBucket", "\"status\":403", "AccessDenied"),
                            line -> assertThat(line)
                                    .contains("\"ann-key\"", "s3:PutBucketVersioning", "\"status\":200")));
        } finally {
            audit.detachAppender(lines);
            audit.setLevel(null);
        }
    }
}
