import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.net.URI;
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

/** The AWS SDK with pooled connections. It computes no checksum, and does not wait for "100 Continue". */
record S3Storage(S3Client client) implements Storage {
    static Storage connect(String address, int connections, boolean createsBucket) {
        S3Client client = S3Client.builder()
                .endpointOverride(URI.create("https://" + address))
                .httpClient(new WithoutTls(Apache5HttpClient.builder()
                        .maxConnections(connections)
                        .expectContinueEnabled(false)
                        .build()))
                .region(Region.US_EAST_1)
                .credentialsProvider(EnvironmentVariableCredentialsProvider.create())
                .serviceConfiguration(s3 -> s3.pathStyleAccessEnabled(true).chunkedEncodingEnabled(false))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .build();
        if (createsBucket) {
            client.createBucket(request -> request.bucket("bench"));
        }
        return new S3Storage(client);
    }

    @Override
    public void put(String key, byte[] content) {
        client.putObject(
                request -> request.bucket("bench").key(key),
                RequestBody.fromInputStream(new ByteArrayInputStream(content), content.length));
    }

    @Override
    public InputStream open(String key) {
        return client.getObject(request -> request.bucket("bench").key(key));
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
