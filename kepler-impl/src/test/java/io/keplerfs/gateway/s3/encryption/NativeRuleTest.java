package io.keplerfs.gateway.s3.encryption;

import static io.keplerfs.gateway.s3.Contents.etagOf;
import static io.keplerfs.gateway.s3.Contents.random;
import static io.keplerfs.gateway.s3.S3Cluster.ANN;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.GetOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.gateway.s3.S3Answer;
import io.keplerfs.gateway.s3.S3Cluster;
import io.keplerfs.gateway.s3.TestUpload;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The clients of a bucket that {@code withEncryption} has encrypted know nothing of it. An ETag is the MD5, or does not look like one. */
@Tag("long")
class NativeRuleTest {
    private static final String SSE = "x-amz-server-side-encryption";
    private static final byte[] CONTENT = random(1000);

    private final String bucket = ANN.newBucket();
    private final Bucket files = S3Cluster.cluster().bucket(bucket);

    private void encrypt(String key) throws IOException {
        S3Cluster.cluster().changeBucket(bucket, settings -> settings.withEncryption(key));
    }

    private byte[] stored(String key) throws IOException {
        try (InputStream in = files.open(key, GetOptions.defaults().withStoredBytes())) {
            return in.readAllBytes();
        }
    }

    private S3Answer copy(String from, String to) {
        return ANN.put(bucket + "/" + to)
                .header("x-amz-copy-source", bucket + "/" + from)
                .send()
                .isOk();
    }

    @ParameterizedTest
    @ValueSource(strings = {"default", S3Cluster.KEY_NAME})
    void putsPartsAndCopiesHaveTheETagsOfAPlainBucket(String key) throws IOException {
        String ofParts = new TestUpload(bucket + "/parts")
                .put(1, CONTENT)
                .completion()
                .send()
                .text("ETag");
        encrypt(key);

        S3Answer put = ANN.put(bucket + "/a").body(CONTENT).send().hasHeader("ETag", etagOf(CONTENT));
        new TestUpload(bucket + "/parts").put(1, CONTENT).completion().send().has("ETag", ofParts);
        copy("a", "b");
        files.copy("a", "c", PutOptions.defaults());

        put.hasHeader(SSE, key.equals("default") ? "AES256" : "aws:kms");
        for (String name : List.of("a", "b", "c")) {
            assertThat(ANN.get(bucket + "/" + name)
                            .send()
                            .hasHeader("ETag", etagOf(CONTENT))
                            .body())
                    .isEqualTo(CONTENT);
            assertThat(stored(name)).isNotEqualTo(CONTENT).isEqualTo(stored("a"));
            assertThat(WrappedKey.in(files.find(name).orElseThrow().notes())
                            .orElseThrow()
                            .name())
                    .isEqualTo(key);
        }
        assertThat(stored("parts")).isNotEqualTo(CONTENT);
    }

    /** Release 9536aa84 stored every object of such a bucket as this request does. */
    @Test
    void anObjectOfSseKmsHasAnETagUnlikeAnMd5UntilItIsCopied() throws IOException {
        String former = ANN.put(bucket + "/a")
                .header(SSE, "aws:kms")
                .body(CONTENT)
                .send()
                .header("ETag");
        encrypt("default");

        String etag = ANN.head(bucket + "/a").send().header("ETag");

        assertThat(etag).isEqualTo(former.substring(0, 33) + "-0\"");
        ANN.get(bucket).send().has("Contents/ETag", etag);
        ANN.get(bucket + "/a").header("If-Match", former).send().isOk();
        ANN.get(bucket + "/a").header("If-Match", etag).send().isOk();
        copy("a", "a").has("ETag", etagOf(CONTENT));
    }

    @Test
    void theCopyOfANativeFileSharesItsBytes() throws IOException {
        encrypt("default");
        files.put("a", CONTENT);

        assertThat(copy("a", "b").text("ETag")).endsWith("-0\"");

        assertThat(stored("b")).isEqualTo(stored("a"));
        assertThat(files.get("b")).isEqualTo(CONTENT);
    }

    @Test
    void theSameRuleFromAnS3ClientHidesTheMd5() {
        ANN.put(bucket + "?encryption")
                .body(BucketSettings.DEFAULTS.withEncryption().notes().get("s3.encryption"))
                .send()
                .isOk();

        S3Answer put = ANN.put(bucket + "/a").body(CONTENT).send().hasHeader(SSE, "aws:kms");

        assertThat(put.header("ETag")).matches("\"[0-9a-f]{32}\"").isNotEqualTo(etagOf(CONTENT));
    }
}
