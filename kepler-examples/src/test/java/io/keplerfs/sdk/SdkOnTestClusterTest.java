package io.keplerfs.sdk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.junit.KeplerBucket;
import io.keplerfs.junit.KeplerTest;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.junit.S3Access;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.core.async.AsyncResponseTransformer;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.S3BaseClientBuilder;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Calls the S3 endpoint of {@link KeplerTest} with the AWS SDK, through each fault. */
@Tag("long")
@KeplerTest(s3 = true)
class SdkOnTestClusterTest {
    @KeplerBucket("reports")
    Bucket bucket;

    private static <B extends S3BaseClientBuilder<B, ?>> B at(S3Access s3, B builder) {
        return builder.endpointOverride(s3.endpoint())
                .region(Region.of(s3.region()))
                .credentialsProvider(() -> AwsBasicCredentials.create(s3.keyId(), s3.secret()));
    }

    /** A retry would hide a failure. */
    private static S3Client withoutRetries(S3Access s3) {
        return at(s3, S3Client.builder())
                .overrideConfiguration(calls -> calls.retryStrategy(AwsRetryStrategy.doNotRetry()))
                .build();
    }

    private static void put(S3Client client, String key) {
        client.putObject(put -> put.bucket("reports").key(key), RequestBody.fromString(key));
    }

    private static String get(S3Client client, String key) {
        return client.getObjectAsBytes(get -> get.bucket("reports").key(key)).asUtf8String();
    }

    @Test
    void theSdkWritesAReport(S3Access s3) throws Exception {
        try (S3Client client = S3Client.builder()
                .endpointOverride(s3.endpoint())
                .region(Region.of(s3.region()))
                .credentialsProvider(() -> AwsBasicCredentials.create(s3.keyId(), s3.secret()))
                .build()) {
            client.putObject(put -> put.bucket("reports").key("q3.txt"), RequestBody.fromString("hello"));
        }
        assertArrayEquals("hello".getBytes(UTF_8), bucket.get("q3.txt"));
    }

    @Test
    void oneClientOutlivesARestartAndAWipeOfItsNode(KeplerTestCluster cluster) throws Exception {
        S3Access before = cluster.s3(0);
        try (S3Client viaNode0 = withoutRetries(before);
                S3Client viaAny = withoutRetries(cluster.s3())) {
            put(viaNode0, "a");

            cluster.stop(0);
            assertThatThrownBy(() -> get(viaNode0, "a")).isInstanceOf(SdkClientException.class);
            put(viaAny, "b");

            cluster.startNode(0);
            assertThat(get(viaNode0, "b")).isEqualTo("b");

            cluster.wipe(0);
            assertThat(get(viaNode0, "a")).isEqualTo("a");
            assertThat(cluster.s3(0)).isEqualTo(before);
        }
    }

    @Test
    void anEncryptedBucketNeedsNoKeyOfTheTest(KeplerTestCluster cluster) throws Exception {
        cluster.cluster().changeBucket(bucket.name(), BucketSettings::withEncryption);
        try (S3Client client = withoutRetries(cluster.s3())) {
            put(client, "a");
        }
        assertThat(bucket.find("a").orElseThrow().isEncrypted()).isTrue();
        assertThat(bucket.get("a")).asString(UTF_8).isEqualTo("a");
    }

    @Test
    void anIsolatedNodeAnswers503(KeplerTestCluster cluster) throws Exception {
        try (S3Client viaNode0 = withoutRetries(cluster.s3(0));
                S3Client viaAny = withoutRetries(cluster.s3())) {
            cluster.isolate(0);

            assertThatThrownBy(() -> put(viaNode0, "a"))
                    .isInstanceOfSatisfying(
                            S3Exception.class,
                            refused -> assertThat(refused.statusCode()).isEqualTo(503));
            put(viaAny, "b");

            cluster.heal();
            assertThat(get(viaNode0, "b")).isEqualTo("b");
        }
    }

    @Test
    void aLostAnswerHitsTheNextWriteOfAnObjectAndNoOtherCall(KeplerTestCluster cluster) throws Exception {
        try (S3Client client = withoutRetries(cluster.s3())) {
            put(client, "a");
            cluster.loseNextAnswer();

            client.createBucket(create -> create.bucket("other"));
            client.putObjectTagging(tag -> tag.bucket("reports").key("a").tagging(tags -> tags.tagSet(List.of())));
            assertThatThrownBy(
                            () -> client.putObject(put -> put.bucket("missing").key("a"), RequestBody.empty()))
                    .isInstanceOf(NoSuchBucketException.class);
            assertThatThrownBy(() -> put(client, "b")).isInstanceOf(SdkClientException.class);

            assertThat(get(client, "b")).isEqualTo("b");
            put(client, "c");
        }
    }

    @Test
    void theSdkRepeatsAPutWhoseAnswerIsLostAndStoresOneVersion(KeplerTestCluster cluster) throws Exception {
        cluster.cluster().createBucket("kept", BucketSettings.DEFAULTS.withVersioning(BucketSettings.Versioning.ON));
        AtomicInteger attempts = new AtomicInteger();
        ExecutionInterceptor counter = new ExecutionInterceptor() {
            @Override
            public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
                attempts.incrementAndGet();
            }
        };
        try (S3Client client = at(cluster.s3(), S3Client.builder())
                .overrideConfiguration(configuration -> configuration.addExecutionInterceptor(counter))
                .build()) {
            cluster.loseNextAnswer();

            client.putObject(put -> put.bucket("kept").key("a"), RequestBody.fromString("a"));
        }
        assertThat(attempts).hasValue(2);
        assertThat(cluster.cluster().bucket("kept").versions().list("a")).hasSize(1);
    }

    @Test
    void largeBodiesPassInBothDirectionsAndTheirRefusalsArrive(S3Access s3) {
        byte[] content = new byte[9 << 20];
        new Random(1).nextBytes(content);
        try (S3AsyncClient async =
                        at(s3, S3AsyncClient.builder()).multipartEnabled(true).build();
                S3Client client = withoutRetries(s3)) {
            async.putObject(put -> put.bucket("reports").key("large"), AsyncRequestBody.fromBytes(content))
                    .join();

            assertArrayEquals(
                    content,
                    async.getObject(get -> get.bucket("reports").key("large"), AsyncResponseTransformer.toBytes())
                            .join()
                            .asByteArray());
            assertThatThrownBy(() ->
                            client.putObject(put -> put.bucket("missing").key("a"), RequestBody.fromBytes(content)))
                    .isInstanceOf(NoSuchBucketException.class);
        }
    }

    @Test
    void closingEndsIdleConnections() throws Exception {
        KeplerTestCluster own = KeplerTestCluster.startWithS3(1);
        URI endpoint = own.s3().endpoint();
        try (own;
                Socket idle = new Socket(endpoint.getHost(), endpoint.getPort());
                S3Client client = withoutRetries(own.s3())) {
            client.listBuckets(); // the idle connection was accepted before this one
            idle.setSoTimeout(60_000);

            own.close();

            assertThat(idle.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    @KeplerTest(nodes = 1)
    void aClusterWithoutS3SaysHowToGetIt(KeplerTestCluster cluster) {
        assertThatThrownBy(cluster::s3).hasMessageContaining("@KeplerTest(s3 = true)");
    }
}
