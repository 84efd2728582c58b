package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.content.SeededStream;
import io.minio.BucketExistsArgs;
import io.minio.ComposeObjectArgs;
import io.minio.GetObjectArgs;
import io.minio.GetObjectTagsArgs;
import io.minio.GetPresignedObjectUrlArgs;
import io.minio.Http.Method;
import io.minio.ListObjectsArgs;
import io.minio.MakeBucketArgs;
import io.minio.MinioClient;
import io.minio.PutObjectArgs;
import io.minio.RemoveBucketArgs;
import io.minio.RemoveObjectsArgs;
import io.minio.Result;
import io.minio.SourceObject;
import io.minio.errors.MinioException;
import io.minio.messages.DeleteRequest;
import io.minio.messages.Item;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;

/** Uses the MinIO SDK for Java. It is given no region, so it asks for the location of the bucket. */
final class MinioSession {
    private static final long PART_BYTES = 5 << 20;
    private static final int LARGE_BYTES = 6_000_000;

    /** In the order of a listing. */
    private static final List<String> ODD_KEYS = List.of("%25", "<it's>&\"", "a b+c/ü?x=1#y", "日本語/🙂");

    private final OkHttpClient http;
    private final MinioClient minio;
    private final String bucket;

    MinioSession(S3Endpoint endpoint, SelfSignedCertificate certificate, String bucket)
            throws GeneralSecurityException {
        this.bucket = bucket;
        http = new OkHttpClient.Builder()
                .sslSocketFactory(certificate.clientContext().getSocketFactory(), certificate.trust())
                .readTimeout(Daemons.PATIENCE)
                .writeTimeout(Daemons.PATIENCE)
                .retryOnConnectionFailure(false)
                .build();
        minio = MinioClient.builder()
                .endpoint(endpoint.url().toString())
                .credentials(endpoint.keyId(), endpoint.secret())
                .httpClient(http, true)
                .build();
    }

    void run(Runnable afterCreation) throws Exception {
        try {
            assertThat(bucketExists()).isFalse();
            minio.makeBucket(MakeBucketArgs.builder().bucket(bucket).build());
            afterCreation.run();
            putListAndGetOddKeys();
            putAStreamOfUnknownLengthAndComposeIt();
            putThroughASignedLink();
            deleteEverything();
            assertThat(bucketExists()).isFalse();
        } finally {
            minio.close();
        }
    }

    private boolean bucketExists() throws MinioException {
        return minio.bucketExists(BucketExistsArgs.builder().bucket(bucket).build());
    }

    private void putListAndGetOddKeys() throws MinioException, IOException {
        Map<String, String> tags = Map.of("colour", "dark red");
        for (String key : ODD_KEYS) {
            byte[] bytes = key.getBytes(UTF_8);
            minio.putObject(put(key).data(bytes, bytes.length).tags(tags).build());
            assertThat(get(key)).isEqualTo(bytes);
            assertThat(minio.getObjectTags(GetObjectTagsArgs.builder()
                                    .bucket(bucket)
                                    .object(key)
                                    .build())
                            .get())
                    .isEqualTo(tags);
        }
        assertThat(keys()).isEqualTo(ODD_KEYS);
    }

    private void putAStreamOfUnknownLengthAndComposeIt() throws MinioException, IOException {
        byte[] large = new SeededStream(1, LARGE_BYTES).readAllBytes();
        minio.putObject(put("large").stream(new ByteArrayInputStream(large), -1L, PART_BYTES)
                .build());
        assertThat(get("large")).isEqualTo(large);

        List<SourceObject> sources = Stream.of("large", "%25")
                .map(key -> SourceObject.builder().bucket(bucket).object(key).build())
                .collect(Collectors.toCollection(ArrayList::new)); // The SDK changes this list.
        minio.composeObject(ComposeObjectArgs.builder()
                .bucket(bucket)
                .object("both")
                .sources(sources)
                .build());
        assertThat(get("both"))
                .isEqualTo(ByteBuffer.allocate(LARGE_BYTES + 3)
                        .put(large)
                        .put(get("%25"))
                        .array());
    }

    private void putThroughASignedLink() throws MinioException, IOException {
        byte[] bytes = "from a browser".getBytes(UTF_8);
        String link = minio.getPresignedObjectUrl(GetPresignedObjectUrlArgs.builder()
                .method(Method.PUT)
                .bucket(bucket)
                .object("a link+ü")
                .build());
        Request put =
                new Request.Builder().url(link).put(RequestBody.create(bytes)).build();
        try (Response answer = http.newCall(put).execute()) {
            assertThat(answer.code()).as(answer.body().string()).isEqualTo(200);
        }
        assertThat(get("a link+ü")).isEqualTo(bytes);
    }

    private void deleteEverything() throws MinioException {
        List<DeleteRequest.Object> all =
                keys().stream().map(DeleteRequest.Object::new).toList();
        assertThat(minio.removeObjects(
                        RemoveObjectsArgs.builder().bucket(bucket).objects(all).build()))
                .as("failures")
                .isEmpty();
        minio.removeBucket(RemoveBucketArgs.builder().bucket(bucket).build());
    }

    private PutObjectArgs.Builder put(String key) {
        return PutObjectArgs.builder().bucket(bucket).object(key);
    }

    private byte[] get(String key) throws MinioException, IOException {
        try (InputStream content = minio.getObject(
                GetObjectArgs.builder().bucket(bucket).object(key).build())) {
            return content.readAllBytes();
        }
    }

    private List<String> keys() throws MinioException {
        List<String> keys = new ArrayList<>();
        for (Result<Item> item : minio.listObjects(ListObjectsArgs.builder()
                .bucket(bucket)
                .recursive(true)
                .maxKeys(2)
                .build())) {
            keys.add(item.get().objectName());
        }
        return keys;
    }
}
