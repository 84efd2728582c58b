package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.keplerfs.cli.content.SeededStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.core.async.AsyncResponseTransformer;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ChecksumAlgorithm;
import software.amazon.awssdk.services.s3.model.ChecksumMode;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.UploadPartResponse;

/** Uses both clients of the AWS SDK for Java v2, with their default HTTP clients and checksums. */
record AwsSdkSession(S3Endpoint endpoint, SelfSignedCertificate certificate, String bucket) {
    private static final int PART_BYTES = 5 << 20;
    private static final int LARGE_BYTES = 6_000_000;

    /** In the order of a listing. */
    private static final List<String> ODD_KEYS =
            List.of("%25", "/leading", "<it's>&\"", "a b+c/ü?x=1#y", "dots/../and//slashes", "folder/", "日本語/🙂");

    void runBlocking(Runnable afterCreation) throws IOException {
        try (S3Client s3 = endpoint.configure(S3Client.builder())
                .httpClientBuilder(Apache5HttpClient.builder().tlsTrustManagersProvider(certificate::trustManagers))
                .build()) {
            s3.createBucket(create -> create.bucket(bucket));
            afterCreation.run();
            putListAndGetOddKeys(s3);
            putOnlyOnce(s3);
            uploadInParts(s3);
            deleteEverything(s3);
        }
    }

    private void putListAndGetOddKeys(S3Client s3) {
        for (String key : ODD_KEYS) {
            s3.putObject(
                    put -> put.bucket(bucket).key(key).metadata(Map.of("colour", "red")), RequestBody.fromString(key));
        }
        assertThat(keys(s3)).isEqualTo(ODD_KEYS);
        for (String key : ODD_KEYS) {
            ResponseBytes<GetObjectResponse> object =
                    s3.getObjectAsBytes(get -> get.bucket(bucket).key(key).checksumMode(ChecksumMode.ENABLED));
            assertThat(object.asUtf8String()).isEqualTo(key);
            assertThat(object.response().metadata()).isEqualTo(Map.of("colour", "red"));
            assertThat(object.response().checksumCRC32()).isNotEmpty();
        }
    }

    /** The refusal comes before the body, and must not be lost when the node closes the connection. */
    private void putOnlyOnce(S3Client s3) {
        Runnable put = () -> s3.putObject(
                once -> once.bucket(bucket).key("once").ifNoneMatch("*"), RequestBody.fromBytes(new byte[2 << 20]));
        put.run();
        assertThatExceptionOfType(S3Exception.class)
                .isThrownBy(put::run)
                .extracting(refusal -> refusal.awsErrorDetails().errorCode())
                .isEqualTo("PreconditionFailed");
    }

    private void uploadInParts(S3Client s3) throws IOException {
        byte[] large = new SeededStream(1, LARGE_BYTES).readAllBytes();
        String id = s3.createMultipartUpload(
                        create -> create.bucket(bucket).key("large").checksumAlgorithm(ChecksumAlgorithm.SHA256))
                .uploadId();
        List<CompletedPart> parts = new ArrayList<>();
        for (int from = 0; from < large.length; from += PART_BYTES) {
            byte[] part = Arrays.copyOfRange(large, from, Math.min(from + PART_BYTES, large.length));
            parts.add(uploadPart(s3, id, parts.size() + 1, part));
        }
        s3.completeMultipartUpload(complete ->
                complete.bucket(bucket).key("large").uploadId(id).multipartUpload(upload -> upload.parts(parts)));

        assertThat(s3.getObjectAsBytes(get -> get.bucket(bucket).key("large")).asByteArray())
                .isEqualTo(large);
        String acrossParts = "bytes=" + (PART_BYTES - 10) + "-" + (PART_BYTES + 9);
        assertThat(s3.getObjectAsBytes(get -> get.bucket(bucket).key("large").range(acrossParts))
                        .asByteArray())
                .isEqualTo(Arrays.copyOfRange(large, PART_BYTES - 10, PART_BYTES + 10));
    }

    private CompletedPart uploadPart(S3Client s3, String id, int number, byte[] bytes) {
        UploadPartResponse stored = s3.uploadPart(
                part -> part.bucket(bucket)
                        .key("large")
                        .uploadId(id)
                        .partNumber(number)
                        .checksumAlgorithm(ChecksumAlgorithm.SHA256),
                RequestBody.fromBytes(bytes));
        return CompletedPart.builder()
                .partNumber(number)
                .eTag(stored.eTag())
                .checksumSHA256(stored.checksumSHA256())
                .build();
    }

    private void deleteEverything(S3Client s3) {
        List<ObjectIdentifier> all = keys(s3).stream()
                .map(key -> ObjectIdentifier.builder().key(key).build())
                .toList();
        assertThat(s3.deleteObjects(delete -> delete.bucket(bucket).delete(these -> these.objects(all)))
                        .deleted())
                .hasSameSizeAs(all);
        assertThatExceptionOfType(NoSuchKeyException.class)
                .isThrownBy(() -> s3.headObject(head -> head.bucket(bucket).key("large")));
        s3.deleteBucket(delete -> delete.bucket(bucket));
    }

    private List<String> keys(S3Client s3) {
        return s3.listObjectsV2Paginator(list -> list.bucket(bucket).maxKeys(2)).contents().stream()
                .map(S3Object::key)
                .toList();
    }

    void runAsync(Runnable afterCreation) throws IOException {
        try (S3AsyncClient s3 = endpoint.configure(S3AsyncClient.builder())
                .httpClientBuilder(
                        NettyNioAsyncHttpClient.builder().tlsTrustManagersProvider(certificate::trustManagers))
                .multipartEnabled(true)
                .multipartConfiguration(parts -> parts.minimumPartSizeInBytes((long) PART_BYTES))
                .build()) {
            s3.createBucket(create -> create.bucket(bucket)).join();
            afterCreation.run();
            putAndGetOddKeysAtOnce(s3);
            transferInParts(s3);
        }
    }

    private void putAndGetOddKeysAtOnce(S3AsyncClient s3) {
        List<CompletableFuture<String>> contents = ODD_KEYS.stream()
                .map(key -> s3.putObject(put -> put.bucket(bucket).key(key), AsyncRequestBody.fromString(key))
                        .thenCompose(stored -> get(s3, key))
                        .thenApply(ResponseBytes::asUtf8String))
                .toList();
        assertThat(contents).map(CompletableFuture::join).isEqualTo(ODD_KEYS);
    }

    /** This client splits puts and copies by itself, and gets an object part by part. */
    private void transferInParts(S3AsyncClient s3) throws IOException {
        byte[] large = new SeededStream(2, LARGE_BYTES).readAllBytes();
        assertThat(s3.putObject(put -> put.bucket(bucket).key("a b+ü"), AsyncRequestBody.fromBytes(large))
                        .join()
                        .eTag())
                .endsWith("-2\"");
        s3.copyObject(copy -> copy.sourceBucket(bucket)
                        .sourceKey("a b+ü")
                        .destinationBucket(bucket)
                        .destinationKey("copy"))
                .join();
        assertThat(get(s3, "a b+ü").join().asByteArray()).isEqualTo(large);
        assertThat(get(s3, "copy").join().asByteArray()).isEqualTo(large);
    }

    private CompletableFuture<ResponseBytes<GetObjectResponse>> get(S3AsyncClient s3, String key) {
        return s3.getObject(get -> get.bucket(bucket).key(key), AsyncResponseTransformer.toBytes());
    }
}
