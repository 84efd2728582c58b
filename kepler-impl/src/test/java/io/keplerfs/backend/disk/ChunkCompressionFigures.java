package io.keplerfs.backend.disk;

import static io.keplerfs.backend.disk.DiskFixture.done;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.math.Quantiles;
import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints what the compression of chunks costs one store, in CPU seconds of all Java threads per GB, and what it saves. {@code
 * -Dfile} names the text, such as a tar of C headers, and {@code -Drounds} the repetitions.
 */
class ChunkCompressionFigures {
    private static final int CHUNK_BYTES = 4 << 20;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final Map<String, List<Double>> figures = new TreeMap<>();

    @Test
    void print(@TempDir Path home) throws IOException {
        List<byte[]> text = text();
        for (int round = 0; round < Integer.getInteger("rounds", 3); round++) {
            try (DiskStore store = DiskStore.open(DiskFixture.options(home.resolve("round-" + round)))) {
                measure(store, text);
            }
        }
        figures.forEach((name, values) ->
                System.out.printf("%s: %.3f%n", name, Quantiles.median().compute(values)));
    }

    private static List<byte[]> text() throws IOException {
        String file = System.getProperty("file");
        if (file == null) {
            return List.of(CompressibleBytes.text(CHUNK_BYTES, 1), CompressibleBytes.text(CHUNK_BYTES, 2));
        }
        List<byte[]> chunks = new ArrayList<>();
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            while (chunks.size() < Files.size(Path.of(file)) / CHUNK_BYTES) {
                chunks.add(in.readNBytes(CHUNK_BYTES));
            }
        }
        return chunks;
    }

    private void measure(DiskStore store, List<byte[]> text) {
        List<ChunkId> ids = text.stream()
                .map(bytes -> DiskFixture.stored(store, bytes))
                .distinct()
                .toList();
        Consumer<ChunkId> read = id -> {
            try (LentBuffer into = BufferPool.SHARED.take(CHUNK_BYTES)) {
                done(store.readChunk(id, 0, into.bytes(), false));
            }
        };
        cpu("read plain", ids, read);
        cpu("compress text", ids, id -> done(store.compress(id)));
        cpu("read compressed", ids, read);
        assertThat(store.usage().savedBytes()).isPositive();
        note(
                "disk of three replicas per byte",
                3.0 * store.usage().usedBytes() / store.usage().chunkBytes());

        List<ChunkId> noise = new ArrayList<>();
        for (int seed = 0; seed < text.size(); seed++) {
            noise.add(DiskFixture.stored(store, DiskFixture.randomBytes(CHUNK_BYTES, seed)));
        }
        cpu("skip random", noise, id -> done(store.compress(id)));
    }

    private void cpu(String name, List<ChunkId> ids, Consumer<ChunkId> work) {
        long before = cpuNanos();
        ids.forEach(work);
        note(name + ", s/GB", (double) (cpuNanos() - before) / ids.size() / CHUNK_BYTES);
    }

    private static long cpuNanos() {
        return Arrays.stream(THREADS.getAllThreadIds())
                .map(THREADS::getThreadCpuTime)
                .sum();
    }

    private void note(String name, double value) {
        figures.computeIfAbsent(name, first -> new ArrayList<>()).add(value);
    }
}
