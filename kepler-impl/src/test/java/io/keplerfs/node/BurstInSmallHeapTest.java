package io.keplerfs.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends 200 uploads of 5 MB at once to a node with a heap of 256 MB, whose JVM ends at the first {@link OutOfMemoryError}. */
@Tag("long")
class BurstInSmallHeapTest {
    private static final int UPLOADS = 200;
    private static final int BYTES = 5_000_000;

    @Test
    void allUploadsSucceedEmbeddedAndThroughTheGateway(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Program.class.getName(),
                        directory.resolve("node").toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(child.waitFor(10, TimeUnit.MINUTES)).isTrue();
        } finally {
            child.destroyForcibly();
        }
        assertThat(child.exitValue()).as(Files.readString(output)).isZero();
    }

    static final class Program {
        /** All files begin with these bytes, so that the test needs little heap and disk. */
        private static final byte[] SHARED = new byte[BYTES - Integer.BYTES];

        private Program() {}

        private interface Put {
            void run(String key, InputStream content) throws IOException;
        }

        public static void main(String[] arguments) throws Exception {
            new Random(1).nextBytes(SHARED);
            try (KeplerNode node = KeplerNode.start(
                    KeplerOptions.local("a", Path.of(arguments[0])).httpPort(0).build())) {
                assertThat(node.awaitReady(Duration.ofMinutes(1))).isTrue();
                Bucket files = node.cluster().createBucket("files");
                URI gateway = node.httpUri().orElseThrow();
                burst(files, "embedded", files::put);
                burst(files, "http", (key, content) -> send(gateway.resolve("/v1/files/files/" + key), content));
            }
        }

        private static InputStream content(int number) {
            return new SequenceInputStream(
                    new ByteArrayInputStream(SHARED),
                    new ByteArrayInputStream(
                            ByteBuffer.allocate(Integer.BYTES).putInt(number).array()));
        }

        private static void burst(Bucket files, String prefix, Put put) throws Exception {
            CyclicBarrier start = new CyclicBarrier(UPLOADS);
            Callable<Integer> upload = () -> {
                int number = start.await();
                put.run(prefix + number, content(number));
                return number;
            };
            ExecutorService threads = Executors.newCachedThreadPool();
            try {
                for (Future<Integer> stored : threads.invokeAll(Collections.nCopies(UPLOADS, upload))) {
                    int number = stored.get();
                    byte[] read = files.get(prefix + number);
                    assertThat(read.length).isEqualTo(BYTES);
                    assertThat(Arrays.mismatch(read, SHARED)).isEqualTo(SHARED.length);
                    assertThat(ByteBuffer.wrap(read).getInt(SHARED.length)).isEqualTo(number);
                }
            } finally {
                threads.shutdown();
            }
        }

        /** Unlike the remote client, it repeats no request. */
        private static void send(URI file, InputStream content) throws IOException {
            HttpURLConnection request = (HttpURLConnection) file.toURL().openConnection();
            request.setRequestMethod("PUT");
            request.setDoOutput(true);
            request.setFixedLengthStreamingMode(BYTES);
            try (OutputStream body = request.getOutputStream()) {
                content.transferTo(body);
            }
            assertThat(request.getResponseCode()).isEqualTo(200);
            request.disconnect();
        }
    }
}
