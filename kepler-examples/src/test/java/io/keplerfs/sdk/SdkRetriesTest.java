package io.keplerfs.sdk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.junit.KeplerBucket;
import io.keplerfs.junit.KeplerTest;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.junit.S3Access;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteObjectResponse;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.Tagging;

/** Turns the first answer of a call into the error of a proxy, so that the AWS SDK repeats a write that has happened. */
@Tag("long")
@KeplerTest(s3 = true)
class SdkRetriesTest {
    private static final String BUCKET = "reports";
    private static final String KEY = "q3";

    @KeplerBucket(BUCKET)
    Bucket bucket;

    /** Runs in place of the next answer. */
    private final AtomicReference<Runnable> meanwhile = new AtomicReference<>();

    private S3Client client;

    @BeforeEach
    void connect(S3Access s3) {
        ExecutionInterceptor losesAnswer = new ExecutionInterceptor() {
            @Override
            public SdkHttpResponse modifyHttpResponse(Context.ModifyHttpResponse context, ExecutionAttributes unused) {
                Runnable other = meanwhile.getAndSet(null);
                if (other == null) {
                    return context.httpResponse();
                }
                other.run();
                return context.httpResponse().toBuilder().statusCode(502).build();
            }
        };
        client = S3Client.builder()
                .endpointOverride(s3.endpoint())
                .region(Region.of(s3.region()))
                .credentialsProvider(() -> AwsBasicCredentials.create(s3.keyId(), s3.secret()))
                .overrideConfiguration(calls -> calls.addExecutionInterceptor(losesAnswer))
                .build();
    }

    @AfterEach
    void close() {
        client.close();
        assertThat(meanwhile.get()).as("an answer that should have been lost").isNull();
    }

    private void writeLater() {
        try {
            bucket.put(KEY, "later".getBytes(UTF_8));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private String content() throws IOException {
        return new String(bucket.get(KEY), UTF_8);
    }

    /** The larger content is a stream for the node, and waits for 100 Continue. */
    @ParameterizedTest
    @ValueSource(ints = {10, 2_000_000})
    void aCreationSucceedsAndLeavesALaterWriteAlone(int bytes) throws IOException {
        meanwhile.set(this::writeLater);

        client.putObject(put -> put.bucket(BUCKET).key(KEY).ifNoneMatch("*"), RequestBody.fromBytes(new byte[bytes]));

        assertThat(content()).isEqualTo("later");
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 2_000_000})
    void aPutAndADeleteMakeOneVersionEach(int bytes, KeplerTestCluster cluster) throws IOException {
        cluster.cluster().changeBucket(BUCKET, settings -> settings.withVersioning(BucketSettings.Versioning.ON));

        meanwhile.set(() -> {});
        PutObjectResponse put =
                client.putObject(to -> to.bucket(BUCKET).key(KEY), RequestBody.fromBytes(new byte[bytes]));
        meanwhile.set(() -> {});
        DeleteObjectResponse marker =
                client.deleteObject(of -> of.bucket(BUCKET).key(KEY));

        assertThat(bucket.versions().list(KEY))
                .extracting(version -> version.file().version().toString())
                .containsExactly(marker.versionId(), put.versionId());
    }

    @Test
    void copiesAndDeletesLeaveALaterWriteAlone() throws IOException {
        bucket.put("source", new byte[10]);
        ObjectIdentifier object = ObjectIdentifier.builder().key(KEY).build();

        meanwhile.set(this::writeLater);
        client.copyObject(copy -> copy.sourceBucket(BUCKET)
                .sourceKey("source")
                .destinationBucket(BUCKET)
                .destinationKey(KEY));
        assertThat(content()).isEqualTo("later");

        meanwhile.set(this::writeLater);
        client.deleteObject(of -> of.bucket(BUCKET).key(KEY));
        assertThat(content()).isEqualTo("later");

        meanwhile.set(this::writeLater);
        assertThat(client.deleteObjects(of -> of.bucket(BUCKET).delete(list -> list.objects(object)))
                        .deleted())
                .hasSize(1);
        assertThat(content()).isEqualTo("later");
    }

    @Test
    void aChangeOfTagsLeavesLaterTagsAlone() throws IOException {
        writeLater();

        meanwhile.set(
                () -> client.putObjectTagging(put -> put.bucket(BUCKET).key(KEY).tagging(tagged("later"))));
        client.putObjectTagging(put -> put.bucket(BUCKET).key(KEY).tagging(tagged("first")));
        assertThat(client.getObjectTagging(of -> of.bucket(BUCKET).key(KEY)).tagSet())
                .isEqualTo(tagged("later").tagSet());

        meanwhile.set(() -> client.putBucketTagging(put -> put.bucket(BUCKET).tagging(tagged("later"))));
        client.putBucketTagging(put -> put.bucket(BUCKET).tagging(tagged("first")));
        assertThat(client.getBucketTagging(of -> of.bucket(BUCKET)).tagSet())
                .isEqualTo(tagged("later").tagSet());
    }

    private static Tagging tagged(String state) {
        return Tagging.builder()
                .tagSet(software.amazon.awssdk.services.s3.model.Tag.builder()
                        .key("state")
                        .value(state)
                        .build())
                .build();
    }

    @Test
    void aBucketIsCreatedAndDeletedOnce() {
        meanwhile.set(() -> client.deleteBucket(of -> of.bucket("brief")));
        client.createBucket(of -> of.bucket("brief"));
        assertThat(client.listBuckets().buckets()).hasSize(1);

        client.createBucket(of -> of.bucket("brief"));
        meanwhile.set(() -> client.createBucket(of -> of.bucket("brief")));
        client.deleteBucket(of -> of.bucket("brief"));
        assertThat(client.listBuckets().buckets()).hasSize(2);
    }

    @Test
    void equalCallsAreDifferentWrites() throws IOException {
        for (int call = 0; call < 2; call++) {
            writeLater();
            client.putObject(put -> put.bucket(BUCKET).key(KEY), RequestBody.fromString("same"));

            assertThat(content()).isEqualTo("same");
        }
    }
}
