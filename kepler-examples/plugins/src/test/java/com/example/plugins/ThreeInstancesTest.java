package com.example.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link Main} in three processes, and kills them in turn. Their logs stay in the temporary folder after a failure. */
@Timeout(900)
class ThreeInstancesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(4);
    private static final String READY = "ready at ";

    @AutoClose
    private final TestDatabase database = new TestDatabase();

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Map<String, Process> running = new HashMap<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AfterEach
    void killAll() throws InterruptedException {
        for (String label : List.copyOf(running.keySet())) {
            kill(label);
        }
    }

    @Test
    void filesSurviveAKillAndTheRestartedInstanceCatchesUp() throws Exception {
        for (String label : List.of("a", "b", "c")) {
            start(label);
        }
        URI a = ready("a");
        URI b = ready("b");
        URI c = ready("c");
        byte[] before = put(a, "before", 5 << 20);

        kill("a");
        assertThat(Arrays.equals(get(b, "before"), before)).isTrue();
        byte[] meanwhile = put(c, "meanwhile", 200_000);

        start("a");
        a = ready("a");
        ChunkStorage ofA = JdbcChunkStorage.open(database.pool, "a");
        await().atMost(PATIENCE)
                .until(() -> ofA.read(ChunkId.of(ByteBuffer.wrap(meanwhile)), 0, ByteBuffer.allocate(1)));
        kill("b");

        assertThat(Arrays.equals(get(a, "before"), before)).isTrue();
        assertThat(get(a, "meanwhile")).isEqualTo(meanwhile);
        assertThat(new String(get(a, "/metrics"), UTF_8)).contains("store.calls", "read");
        assertThat(directory.resolve("data/a/chunks")).isEmptyDirectory();
    }

    private void start(String label) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        ProcessBuilder process = new ProcessBuilder(java, "-Xmx384m", Main.class.getName(), label, "0", database.url)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(label + ".log").toFile());
        process.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        process.environment().put("CLUSTER_SECRET", "q7wm2xk4hd6vbn3zr5tyl2pf");
        running.put(label, process.start());
    }

    private URI ready(String label) throws IOException {
        Path log = directory.resolve(label + ".log");
        await().atMost(PATIENCE)
                .until(() -> Files.readString(log).contains(READY)
                        || !running.get(label).isAlive());
        String text = Files.readString(log);
        assertThat(text).contains(READY);
        return URI.create(text.substring(text.indexOf(READY) + READY.length())
                .lines()
                .findFirst()
                .orElseThrow());
    }

    private void kill(String label) throws InterruptedException {
        running.remove(label).destroyForcibly().waitFor();
    }

    private byte[] put(URI instance, String key, int size) throws Exception {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        send(HttpRequest.newBuilder(instance.resolve(key)).PUT(HttpRequest.BodyPublishers.ofByteArray(content)));
        return content;
    }

    private byte[] get(URI instance, String key) throws Exception {
        return send(HttpRequest.newBuilder(instance.resolve(key)));
    }

    private byte[] send(HttpRequest.Builder request) throws Exception {
        HttpResponse<byte[]> response = client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        assertThat(response.statusCode())
                .as(() -> new String(response.body(), UTF_8))
                .isBetween(200, 204);
        return response.body();
    }
}
