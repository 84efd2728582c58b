import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.S3Object;

/** The AWS SDK with pooled connections. It computes no checksum, and does not wait for "100 Continue". */
record S3Storage(S3Client client, String bucket) implements Storage {
    private static final int PART_BYTES = 8 << 20;

    static Storage connect(String address, String bucket) {
        S3Client client = S3Client.builder()
                .endpointOverride(URI.create("https://" + address))
                .httpClient(new WithoutTls(Apache5HttpClient.builder()
                        .maxConnections(CONNECTIONS)
                        .expectContinueEnabled(false)
                        .build()))
                .region(Region.US_EAST_1)
                .credentialsProvider(EnvironmentVariableCredentialsProvider.create())
                .serviceConfiguration(s3 -> s3.pathStyleAccessEnabled(true).chunkedEncodingEnabled(false))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .build();
        return new S3Storage(client, bucket);
    }

    @Override
    public void put(String key, byte[] content) {
        client.putObject(request -> request.bucket(bucket).key(key), body(content, 0, content.length));
    }

    @Override
    public void putInParts(String key, byte[] content) {
        String upload = client.createMultipartUpload(
                        request -> request.bucket(bucket).key(key))
                .uploadId();
        List<CompletedPart> parts = new ArrayList<>();
        for (int from = 0; from < content.length; from += PART_BYTES) {
            int number = parts.size() + 1;
            String etag = client.uploadPart(
                            request -> request.bucket(bucket)
                                    .key(key)
                                    .uploadId(upload)
                                    .partNumber(number),
                            body(content, from, Math.min(PART_BYTES, content.length - from)))
                    .eTag();
            parts.add(CompletedPart.builder().partNumber(number).eTag(etag).build());
        }
        client.completeMultipartUpload(
                request -> request.bucket(bucket).key(key).uploadId(upload).multipartUpload(all -> all.parts(parts)));
    }

    private static RequestBody body(byte[] content, int from, int length) {
        return RequestBody.fromInputStream(new ByteArrayInputStream(content, from, length), length);
    }

    @Override
    public InputStream open(String key) {
        return client.getObject(request -> request.bucket(bucket).key(key));
    }

    @Override
    public List<String> list(String folder) {
        return client.listObjectsV2Paginator(request -> request.bucket(bucket).prefix(folder)).contents().stream()
                .map(S3Object::key)
                .toList();
    }

    @Override
    public void close() {
        client.close();
    }

    /**
     * Sends requests that were signed for HTTPS over HTTP. No store of the benchmark uses TLS. But with an HTTP endpoint, the SDK
     * signs the content, which would cost client and server a SHA-256 that they do not compute in production.
     */
    private record WithoutTls(SdkHttpClient pool) implements SdkHttpClient {
        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest call) {
            if (!call.httpRequest().matchingHeaders("x-amz-content-sha256").contains("UNSIGNED-PAYLOAD")) {
                throw new IllegalStateException("the SDK has signed the content of " + call.httpRequest());
            }
            return pool.prepareRequest(HttpExecuteRequest.builder()
                    .request(call.httpRequest()
                            .copy(request -> request.protocol("http").removeHeader("Expect")))
                    .contentStreamProvider(call.contentStreamProvider().orElse(null))
                    .build());
        }

        @Override
        public void close() {
            pool.close();
        }
    }
}
