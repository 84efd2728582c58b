package io.keplerfs.backup.imports;

import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.admin.BucketImport;
import io.keplerfs.gateway.s3.S3Client;
import io.keplerfs.gateway.s3.S3Cluster;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Imports from the S3 port of a node, whose copied parts have no MD5 as their ETag. */
@Tag("long")
class ImportFromKeplerTest {
    private static void uploadOnePart(String object, Function<S3Client.Request, String> etagOfSent) {
        String upload = object + "?uploadId="
                + ANN.post(object + "?uploads").send().isOk().text("UploadId");
        String etag = etagOfSent.apply(ANN.put(upload + "&partNumber=1"));
        ANN.post(upload)
                .body("<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag
                        + "</ETag></Part></CompleteMultipartUpload>")
                .send()
                .isOk();
    }

    @Test
    void anObjectOfCopiedPartsArrivesUnverifiedAndOneOfSentPartsIsChecked() throws IOException {
        String bucket = ANN.newBucket();
        uploadOnePart(bucket + "/sent", part -> {
            part.body("hello").send().isOk();
            return "5d41402abc4b2a76b9719d911017c592";
        });
        uploadOnePart(
                bucket + "/copied",
                part -> part.header("x-amz-copy-source", bucket + "/sent")
                        .send()
                        .isOk()
                        .text("ETag"));
        String imported = ANN.newBucket();
        Map<String, BucketImport.Outcome> outcomes = new ConcurrentHashMap<>();

        BucketImport.from(Target.s3("old", ANN.endpoint().toString(), ANN.keyId(), ANN.secret())
                        .withBucket(bucket))
                .withResults(result -> outcomes.put(result.key(), result.outcome()))
                .into(S3Cluster.cluster(), imported);

        assertThat(outcomes)
                .isEqualTo(Map.of("sent", BucketImport.Outcome.COPIED, "copied", BucketImport.Outcome.UNVERIFIED));
        assertThat(S3Cluster.cluster().bucket(imported).get("copied")).isEqualTo("hello".getBytes(UTF_8));
    }
}
