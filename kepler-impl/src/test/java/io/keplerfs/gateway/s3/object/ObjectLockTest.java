package io.keplerfs.gateway.s3.object;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.S3Cluster.BOB;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.text.Xml;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Test;

class ObjectLockTest {
    private static final String LATER = "2998-01-01T00:00:00.000Z";
    private static final String LATEST = "2999-01-01T00:00:00.000Z";
    private static final String BYPASS = "x-amz-bypass-governance-retention";
    private static final String LEGAL = "x-amz-object-lock-legal-hold";

    private final String bucket = ANN.newBucket("x-amz-bucket-object-lock-enabled", "true");
    private final String object = bucket + "/file";

    private static String configuration(String defaultRetention) {
        return "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                + defaultRetention + "</DefaultRetention></Rule></ObjectLockConfiguration>";
    }

    private S3Client.Request retain(String mode, String until) {
        return ANN.put(object + "?retention")
                .body(Xml.of("Retention")
                        .with("Mode", mode)
                        .with("RetainUntilDate", until)
                        .toString());
    }

    private S3Client.Request holdLegally(String status) {
        return ANN.put(object + "?legal-hold")
                .body(Xml.of("LegalHold").with("Status", status).toString());
    }

    /** Returns the target of the new version. */
    private String put(String... headers) {
        return object + "?versionId="
                + ANN.put(object).headers(headers).send().isOk().header("x-amz-version-id");
    }

    @Test
    void lockIsTurnedOnOnlyWhileVersioningIsEnabled() {
        String plain = ANN.newBucket() + "?object-lock";
        String versioned = ANN.newVersionedBucket() + "?object-lock";
        String year = configuration("<Mode>COMPLIANCE</Mode><Years>1</Years>");

        ANN.get(bucket + "?object-lock")
                .send()
                .has("ObjectLockEnabled", "Enabled")
                .has("Rule");
        ANN.put(plain).body(year).send().isError(S3Error.INVALID_BUCKET_STATE);
        ANN.get(plain).send().isError(S3Error.OBJECT_LOCK_CONFIGURATION_NOT_FOUND);
        ANN.put(versioned).body(year).send().isOk();
        ANN.get(versioned)
                .send()
                .has("Rule/DefaultRetention/Mode", "COMPLIANCE")
                .has("Rule/DefaultRetention/Years", "1");
    }

    @Test
    void aBadDefaultRetentionIsRefused() {
        String lock = bucket + "?object-lock";
        ANN.put(lock)
                .body(configuration("<Mode>GOVERNANCE</Mode><Days>0</Days>"))
                .send()
                .isError(S3Error.INVALID_RETENTION_PERIOD);
        ANN.put(lock)
                .body(configuration("<Mode>governance</Mode><Days>1</Days>"))
                .send()
                .isError(S3Error.MALFORMED_XML);
        ANN.put(lock)
                .body(configuration("<Mode>GOVERNANCE</Mode><Days>1</Days><Years>1</Years>"))
                .send()
                .isError(S3Error.MALFORMED_XML);
    }

    @Test
    void putsCopiesAndUploadsGetTheDefaultRetentionUnlessTheyBringOne() {
        String upload = bucket + "/parts?uploadId="
                + ANN.post(bucket + "/parts?uploads").send().text("UploadId");
        String etag = ANN.put(upload + "&partNumber=1").body("part").send().header("ETag");
        Instant earliest = Instant.now().plus(Duration.ofDays(2)).truncatedTo(ChronoUnit.SECONDS);
        ANN.put(bucket + "?object-lock")
                .body(configuration("<Mode>GOVERNANCE</Mode><Days>2</Days>"))
                .send()
                .isOk();

        put(Retention.MODE_HEADER, "COMPLIANCE", Retention.UNTIL_HEADER, LATER);
        ANN.put(bucket + "/plain").header(LEGAL, "ON").send().isOk();
        ANN.put(bucket + "/copy").header("x-amz-copy-source", object).send().isOk();
        ANN.post(upload)
                .body(Xml.of(
                                "CompleteMultipartUpload",
                                Xml.of("Part").with("PartNumber", 1).with("ETag", etag))
                        .toString())
                .send()
                .isOk();

        ANN.head(object).send().hasHeader(Retention.MODE_HEADER, "COMPLIANCE").hasHeader(Retention.UNTIL_HEADER, LATER);
        for (String key : List.of("/plain", "/copy", "/parts")) {
            S3Answer retention = ANN.get(bucket + key + "?retention").send().has("Mode", "GOVERNANCE");
            assertThat(Instant.parse(retention.text("RetainUntilDate")))
                    .isBetween(earliest, earliest.plus(Duration.ofHours(1)));
        }
    }

    @Test
    void governanceYieldsOnlyToABypass() {
        String version = put();
        ANN.get(object + "?retention").send().isError(S3Error.NO_SUCH_OBJECT_LOCK_CONFIGURATION);
        retain("GOVERNANCE", LATER).send().isOk();
        retain("GOVERNANCE", LATEST).send().isOk();

        retain("GOVERNANCE", LATER).send().isError(S3Error.ACCESS_DENIED);
        retain("COMPLIANCE", LATEST).send().isError(S3Error.ACCESS_DENIED);
        ANN.delete(version).send().isError(S3Error.ACCESS_DENIED);

        ANN.put(object + "?retention")
                .body("<Retention/>")
                .header(BYPASS, "true")
                .send()
                .isOk();
        ANN.delete(version).send().hasStatus(204);
    }

    @Test
    void complianceYieldsToNobodyButAllowsAMarker() {
        String version = put(Retention.MODE_HEADER, "COMPLIANCE", Retention.UNTIL_HEADER, LATEST);

        retain("COMPLIANCE", LATER).header(BYPASS, "true").send().isError(S3Error.ACCESS_DENIED);
        ANN.delete(version).header(BYPASS, "true").send().isError(S3Error.ACCESS_DENIED);

        ANN.delete(object).send().hasStatus(204);
        ANN.get(version).send().isOk();
    }

    @Test
    void aLegalHoldKeepsAVersionUntilItIsLifted() {
        String version = put();
        ANN.get(object + "?legal-hold").send().isError(S3Error.NO_SUCH_OBJECT_LOCK_CONFIGURATION);
        holdLegally("on").send().isError(S3Error.MALFORMED_XML);
        holdLegally("ON").send().isOk();

        ANN.head(object).send().hasHeader(LEGAL, "ON");
        ANN.delete(version).header(BYPASS, "true").send().isError(S3Error.ACCESS_DENIED);

        holdLegally("OFF").send().isOk();
        ANN.get(object + "?legal-hold").send().has("Status", "OFF");
        ANN.delete(version).send().hasStatus(204);
    }

    @Test
    void aLockThatCannotBeKeptIsRefused() {
        String unlocked = ANN.newBucket() + "/file";
        ANN.put(unlocked).send().isOk();
        put();

        ANN.put(unlocked).header(LEGAL, "ON").send().isError(S3Error.INVALID_REQUEST);
        ANN.get(unlocked + "?retention").send().isError(S3Error.INVALID_REQUEST);
        ANN.put(object).header(Retention.MODE_HEADER, "COMPLIANCE").send().isError(S3Error.INVALID_ARGUMENT);
        retain("GOVERNANCE", "2001-01-01T00:00:00Z").send().isError(S3Error.INVALID_ARGUMENT);
    }

    @Test
    void strangersWhoMayWriteNeitherLockNorSeeLocks() {
        ANN.put(bucket + "?acl").header("x-amz-acl", "public-read-write").send().isOk();
        put("x-amz-acl", "public-read", LEGAL, "ON");

        ANONYMOUS
                .put(bucket + "/spam")
                .headers(Retention.MODE_HEADER, "COMPLIANCE", Retention.UNTIL_HEADER, LATEST)
                .send()
                .isError(S3Error.ACCESS_DENIED);
        BOB.put(bucket + "/spam")
                .headers(Retention.MODE_HEADER, "COMPLIANCE", Retention.UNTIL_HEADER, LATEST)
                .send()
                .isError(S3Error.ACCESS_DENIED);
        BOB.put(bucket + "/spam").header(LEGAL, "ON").send().isError(S3Error.ACCESS_DENIED);
        BOB.head(object).send().isOk().lacksHeader(LEGAL);
    }
}
