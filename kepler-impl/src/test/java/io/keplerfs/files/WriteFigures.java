package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Streams a file far larger than the heap through {@link Bucket#write}, and reads it back. Node and client share the heap. Run it with
 * {@code -Xmx128m}. It takes {@code -Dmegabytes}, by default 5000.
 */
class WriteFigures {
    @TempDir
    private Path directory;

    @Test
    void embedded() throws IOException {
        writeAndReadBack("embedded");
    }

    @Test
    void remote() throws IOException {
        writeAndReadBack("remote");
    }

    private void writeAndReadBack(String way) throws IOException {
        long megabytes = Long.getLong("megabytes", 5000);
        long heapBytes = Runtime.getRuntime().maxMemory();
        assertThat(megabytes * 1_000_000)
                .as("the file, beside a heap that -Xmx limits")
                .isGreaterThan(2 * heapBytes);
        try (KeplerNode node = KeplerNode.start(
                        KeplerOptions.local("a", directory).httpPort(0).build());
                KeplerCluster remote =
                        KeplerCluster.connect(node.httpUri().orElseThrow().toString())) {
            Bucket bucket = (way.equals("remote") ? remote : node.cluster()).createBucket("exports");
            CRC32C written = new CRC32C();
            long begun = System.nanoTime();

            bucket.write("large", out -> writeNoise(new CheckedOutputStream(out, written), megabytes));

            double seconds = (System.nanoTime() - begun) / 1e9;
            CRC32C read = new CRC32C();
            try (InputStream in = bucket.open("large")) {
                assertThat(in.transferTo(new CheckedOutputStream(OutputStream.nullOutputStream(), read)))
                        .isEqualTo(megabytes * 1_000_000);
            }
            assertThat(read.getValue()).isEqualTo(written.getValue());
            System.out.printf("%s: %d MB in a heap of %d MiB, %.1f s%n", way, megabytes, heapBytes >> 20, seconds);
        }
    }

    private static void writeNoise(OutputStream out, long megabytes) throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        byte[] block = new byte[50_000];
        for (long i = 0; i < 20 * megabytes; i++) {
            random.nextBytes(block);
            out.write(block);
        }
    }
}
