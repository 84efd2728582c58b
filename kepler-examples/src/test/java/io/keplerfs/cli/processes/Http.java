package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Credentials;
import io.keplerfs.cli.content.SeededStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Supplier;

/** Makes the documented HTTP calls, without using code of the gateway. */
final class Http {
    /** Long enough for a busy machine. The gateway itself has a timeout of 30 s. */
    static final Duration AT_ONCE = Duration.ofSeconds(10);

    private static final Duration PATIENT = Duration.ofMinutes(5);
    private static final int BLOCK_BYTES = 64 * 1024;

    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(AT_ONCE)
            .build();

    private static String file(String bucket, String key) {
        return "/v1/files/" + bucket + "/" + key;
    }

    void createBucket(Daemon daemon, String bucket) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(daemon.uri("/v1/buckets/" + bucket))
                .timeout(PATIENT)
                .PUT(BodyPublishers.noBody())
                .build();
        assertThat(client.send(request, BodyHandlers.ofString()).statusCode()).isBetween(200, 201);
    }

    /** Stores seeded bytes, and fails if the call fails. */
    void putSeeded(Daemon daemon, String bucket, String key, long seed, long sizeBytes)
            throws IOException, InterruptedException {
        HttpResponse<String> answer = put(daemon, bucket, key, () -> new SeededStream(seed, sizeBytes));
        assertThat(answer.statusCode()).as(answer.body()).isBetween(200, 201);
    }

    HttpResponse<String> put(Daemon daemon, String bucket, String keyAndQuery, Supplier<InputStream> content)
            throws IOException, InterruptedException {
        return put(daemon, bucket, keyAndQuery, BodyPublishers.ofInputStream(content), PATIENT);
    }

    HttpResponse<String> put(Daemon daemon, String bucket, String keyAndQuery, BodyPublisher content, Duration timeout)
            throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(daemon.uri(file(bucket, keyAndQuery)))
                .timeout(timeout)
                .PUT(content)
                .build();
        return client.send(request, BodyHandlers.ofString());
    }

    HttpResponse<byte[]> get(Daemon daemon, String bucket, String keyAndQuery, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(daemon.uri(file(bucket, keyAndQuery))).timeout(PATIENT);
        if (headers.length > 0) {
            request.headers(headers);
        }
        return client.send(request.build(), BodyHandlers.ofByteArray());
    }

    HttpResponse<String> delete(Daemon daemon, String bucket, String keyAndQuery)
            throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(daemon.uri(file(bucket, keyAndQuery)))
                .timeout(PATIENT)
                .DELETE()
                .build();
        return client.send(request, BodyHandlers.ofString());
    }

    /** The body of any other path, with any status. */
    String text(Daemon daemon, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(daemon.uri(path))
                .header(
                        "Authorization",
                        "Bearer " + Credentials.from(daemon.settings()).bearerToken())
                .timeout(PATIENT)
                .build();
        return client.send(request, BodyHandlers.ofString()).body();
    }

    int status(Daemon daemon, String bucket, String keyAndQuery) throws IOException, InterruptedException {
        return get(daemon, bucket, keyAndQuery).statusCode();
    }

    /** Reads a file, and fails if it differs from these seeded bytes. */
    void assertSeeded(Daemon daemon, String bucket, String keyAndQuery, long seed, long sizeBytes)
            throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(daemon.uri(file(bucket, keyAndQuery)))
                .timeout(PATIENT)
                .build();
        HttpResponse<InputStream> answer = client.send(request, BodyHandlers.ofInputStream());
        try (InputStream content = answer.body()) {
            assertThat(answer.statusCode())
                    .as("%s through %s", keyAndQuery, daemon.label())
                    .isEqualTo(200);
            assertThat(mismatch(content, new SeededStream(seed, sizeBytes)))
                    .as("first difference in %s through %s", keyAndQuery, daemon.label())
                    .isEqualTo(-1);
        }
    }

    /** Returns the offset of the first difference, or -1 if both streams have the same bytes. */
    private static long mismatch(InputStream one, InputStream other) throws IOException {
        byte[] ones = new byte[BLOCK_BYTES];
        byte[] others = new byte[BLOCK_BYTES];
        for (long offset = 0; ; offset += BLOCK_BYTES) {
            int count = one.readNBytes(ones, 0, BLOCK_BYTES);
            int index = Arrays.mismatch(ones, 0, count, others, 0, other.readNBytes(others, 0, BLOCK_BYTES));
            if (index >= 0) {
                return offset + index;
            }
            if (count < BLOCK_BYTES) {
                return -1;
            }
        }
    }
}
