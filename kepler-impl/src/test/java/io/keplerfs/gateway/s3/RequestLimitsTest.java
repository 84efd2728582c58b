package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.BucketPolicyTest.allow;
import static io.keplerfs.gateway.s3.BucketPolicyTest.deny;
import static io.keplerfs.gateway.s3.BucketPolicyTest.putPolicy;
import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static io.keplerfs.gateway.s3.S3Cluster.ANONYMOUS;
import static io.keplerfs.gateway.s3.S3Cluster.cluster;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketInfo;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PartUploadPage;
import io.keplerfs.PartUploads;
import io.keplerfs.PutOptions;
import io.keplerfs.gateway.s3.protocol.S3Error;
import java.io.IOException;
import java.util.Collections;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No request takes more memory or time than its limits allow. */
@Tag("long")
class RequestLimitsTest {
    private static S3Answer delete(S3Client client, String bucket, String object, int times) {
        return client.post(bucket + "?delete")
                .body("<Delete>" + ("<Object>" + object + "</Object>").repeat(times) + "</Delete>")
                .send();
    }

    @Test
    void theBodyOfAStrangerWhoMayDeleteNothingIsNotParsed() {
        String bucket = ANN.newBucket();
        putPolicy(bucket, allow("s3:GetObject", "/*")).hasStatus(204);

        delete(ANONYMOUS, bucket, "<malformed", 1).isError(S3Error.ACCESS_DENIED);
    }

    @Test
    void anAnswerRepeatsNoLongInput() {
        String bucket = ANN.newBucket();
        String text = "a".repeat(1025);

        delete(ANN, bucket, "<Key>" + text + "</Key>", 1).isError(S3Error.KEY_TOO_LONG);
        delete(ANN, bucket, "<Key>a</Key><VersionId>" + text + "</VersionId>", 1)
                .isError(S3Error.INVALID_ARGUMENT);
        assertThat(S3Error.INVALID_ARGUMENT.because(text).getMessage()).hasSize(500);
    }

    @Test
    void theKeysOfOneRequestShareTheStepsOfThePolicy() {
        String bucket = ANN.newBucket();
        putPolicy(bucket, allow("s3:DeleteObject", "/*" + "a".repeat(500) + "b"))
                .hasStatus(204);

        assertThat(delete(ANONYMOUS, bucket, "<Key>" + "a".repeat(1000) + "</Key>", 50)
                        .texts("Error/Code"))
                .startsWith("AccessDenied")
                .endsWith("SlowDown");
    }

    @Test
    void anOrdinaryPolicyJudgesAThousandKeys() {
        String bucket = ANN.newBucket();
        putPolicy(bucket, Collections.nCopies(50, deny("s3:*", "/*.jpg")).toArray(String[]::new))
                .hasStatus(204);

        assertThat(delete(ANN, bucket, "<Key>" + "a".repeat(146) + ".png</Key><Size>1</Size>", 1000)
                        .texts("Error/Code"))
                .hasSize(1000)
                .containsOnly("NotImplemented");
    }

    @Test
    void aListingOfBucketsHasOnlyTheirShortNotes() throws IOException {
        String bucket = ANN.newBucket();
        BucketInfo whole = cluster().changeBucket(bucket, settings -> settings.withNote("long", "a".repeat(3000)));

        assertThat(cluster().buckets())
                .contains(new BucketInfo(
                        bucket, whole.createdAt(), whole.settings().withoutNote("long")));
        assertThat(cluster().bucketInfo(bucket)).isEqualTo(whole);
    }

    @Test
    void aPageOfUploadsEndsByWeight() throws IOException {
        PartUploads uploads = cluster().bucket(ANN.newBucket()).partUploads();
        PutOptions heavy = PutOptions.defaults().withNotes(Notes.NONE.with("long", "a".repeat(30_000)));
        for (int i = 0; i < 10; i++) {
            uploads.beginAsync("k" + i, Optional.empty(), heavy).join();
        }

        PartUploadPage first = uploads.listPageAsync(ListOptions.prefix("")).join();
        PartUploadPage second = uploads.listPageAsync(
                        ListOptions.prefix("").withAfter(first.next().orElseThrow()))
                .join();

        assertThat(first.uploads()).hasSize(9);
        assertThat(second.uploads()).extracting(PartUploadInfo::key).containsExactly("k9");
    }
}
