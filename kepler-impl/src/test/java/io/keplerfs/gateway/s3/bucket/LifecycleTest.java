package io.keplerfs.gateway.s3.bucket;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Cluster;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.Tags;
import io.keplerfs.text.HttpDate;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules as clients put and see them. {@code LifecycleWalkTest} applies them. */
class LifecycleTest {
    private static final String ENABLED = "<Status>Enabled</Status>";
    private static final String AFTER_A_DAY = "<Expiration><Days>1</Days></Expiration>";

    private final String bucket = ANN.newBucket();
    private final String lifecycle = bucket + "?lifecycle";

    static String rules(String... rules) {
        return Stream.of(rules)
                .collect(Collectors.joining(
                        "</Rule><Rule>", "<LifecycleConfiguration><Rule>", "</Rule></LifecycleConfiguration>"));
    }

    private void assertRefused(S3Error error, String... rules) {
        ANN.put(lifecycle).body(rules(rules)).send().isError(error);
    }

    @Test
    void rulesComeBackInTheirOwnFormUntilTheyAreDeleted() {
        ANN.get(lifecycle).send().isError(S3Error.NO_SUCH_LIFECYCLE_CONFIGURATION);

        ANN.put(lifecycle)
                .body(rules(
                        "<ID>old</ID><Prefix>a/</Prefix>" + ENABLED + AFTER_A_DAY,
                        "<Filter><Prefix>b/</Prefix></Filter>" + ENABLED + AFTER_A_DAY))
                .send()
                .isOk();

        S3Answer answer = ANN.get(lifecycle).send().has("Rule/Prefix", "a/").has("Rule/Filter/Prefix", "b/");
        assertThat(answer.texts("Rule/ID")).startsWith("old").hasSize(2).doesNotContain("");
        ANN.delete(lifecycle).send().hasStatus(204);
        ANN.get(lifecycle).send().isError(S3Error.NO_SUCH_LIFECYCLE_CONFIGURATION);
    }

    @Test
    void whatIsNotUnderstoodIsRefused() {
        assertRefused(S3Error.MALFORMED_XML, "<Status>enabled</Status>" + AFTER_A_DAY);
        assertRefused(S3Error.MALFORMED_XML, "<Filter><Suffix>.tmp</Suffix></Filter>" + ENABLED + AFTER_A_DAY);
        assertRefused(S3Error.MALFORMED_XML, "<Filter>tmp/</Filter>" + ENABLED + AFTER_A_DAY);
        assertRefused(S3Error.MALFORMED_XML, ENABLED + AFTER_A_DAY + "<Expiration><Days>9</Days></Expiration>");
        assertRefused(S3Error.INVALID_ARGUMENT, ENABLED + "<Expiration><Days>0</Days></Expiration>");
        assertRefused(S3Error.INVALID_ARGUMENT, ENABLED + "<Expiration><Date>2030-01-01T12:00:00Z</Date></Expiration>");
        assertRefused(
                S3Error.INVALID_ARGUMENT, "<ID>a</ID>" + ENABLED + AFTER_A_DAY, "<ID>a</ID>" + ENABLED + AFTER_A_DAY);
        assertRefused(S3Error.INVALID_REQUEST, ENABLED);
        assertRefused(
                S3Error.INVALID_REQUEST,
                Collections.nCopies(1001, ENABLED + AFTER_A_DAY).toArray(String[]::new));
        assertRefused(
                S3Error.NOT_IMPLEMENTED,
                ENABLED + "<Transition><Days>1</Days><StorageClass>GLACIER</StorageClass></Transition>");
    }

    @Test
    void writesAndReadsNameTheEarliestExpiry() throws IOException {
        ANN.put(lifecycle)
                .body(rules(
                        "<ID>all</ID>" + ENABLED + "<Expiration><Date>2999-01-01T00:00:00Z</Date></Expiration>",
                        "<ID>a tag</ID><Filter><Tag><Key>k</Key><Value>v</Value></Tag></Filter>" + ENABLED
                                + AFTER_A_DAY,
                        "<ID>off</ID><Status>Disabled</Status>" + AFTER_A_DAY))
                .send()
                .isOk();

        ANN.put(bucket + "/plain")
                .send()
                .hasHeader("x-amz-expiration", "expiry-date=\"Tue, 01 Jan 2999 00:00:00 GMT\", rule-id=\"all\"");
        ANN.put(bucket + "/tagged").header(Tags.HEADER, "k=v").send().isOk();

        Instant written =
                S3Cluster.cluster().bucket(bucket).find("tagged").orElseThrow().modifiedAt();
        Instant midnight = written.minusMillis(1).truncatedTo(ChronoUnit.DAYS).plus(Duration.ofDays(2));
        ANN.head(bucket + "/tagged")
                .send()
                .hasHeader(
                        "x-amz-expiration", "expiry-date=\"" + HttpDate.format(midnight) + "\", rule-id=\"a%20tag\"");
    }
}
