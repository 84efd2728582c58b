package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends a real node the conditions and parameters that people type. */
@Tag("long")
class TypedRequestsTest {
    private final OkHttpClient http = new OkHttpClient();

    private int put(KeplerNode node, String keyAndQuery, String ifMatch) throws IOException {
        Request request = new Request.Builder()
                .url(node.httpUri().orElseThrow() + "/v1/files/docs/" + keyAndQuery)
                .header("If-Match", ifMatch)
                .put(RequestBody.create(new byte[] {2}, null))
                .build();
        try (Response response = http.newCall(request).execute()) {
            return response.code();
        }
    }

    @Test
    void aStarMatchesAnyVersionAndAnEtagNeedsNoQuotes(@TempDir Path directory) throws Exception {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.local("a", directory)
                .httpPort(0)
                .buckets(List.of("docs"))
                .build())) {
            assertThat(node.awaitReady(Duration.ofSeconds(60))).isTrue();
            assertThat(put(node, "a", "*")).isEqualTo(412);
            String etag = node.cluster().bucket("docs").put("a", new byte[] {1}).etag();

            assertThat(put(node, "a?durability=QUORUM&ifPresent=True", etag)).isEqualTo(200);
            assertThat(put(node, "a", etag)).isEqualTo(412);
            assertThat(put(node, "a", "*")).isEqualTo(200);
        }
    }
}
