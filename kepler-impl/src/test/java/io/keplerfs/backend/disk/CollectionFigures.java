package io.keplerfs.backend.disk;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.sun.management.OperatingSystemMXBean;
import io.keplerfs.backend.disk.directory.DiskOptions;
import io.keplerfs.sim.Figure;
import io.keplerfs.spi.ChunkRow;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measures how fast one store with fsync collects and purges 20,000 chunks ({@code -Dchunks=N}) of 20 KB. */
class CollectionFigures {
    private static final int CHUNKS = Integer.getInteger("chunks", 20_000);

    @TempDir
    private Path root;

    private DiskStore open() throws IOException {
        return DiskStore.open(
                new DiskOptions(root, "n1", true, Thread::new, 8, () -> new UUID(0, 1), System::currentTimeMillis));
    }

    @Test
    void chunksGoInBatches() throws IOException {
        try (Store store = open()) {
            for (List<Integer> group :
                    Lists.partition(IntStream.range(0, CHUNKS).boxed().toList(), 100)) {
                group.stream()
                        .map(number -> ByteBuffer.allocate(20_000).putInt(0, number))
                        .map(bytes -> store.writeChunk(ChunkId.of(bytes), bytes))
                        .toList()
                        .forEach(CompletableFuture::join);
            }
        }
        try (Store store = open()) {
            measure(
                    "collect",
                    () -> store.read(tables -> tables.unreferenced(Long.MAX_VALUE, null, 1_000))
                            .thenCompose(rows -> store.collect(Lists.transform(rows, ChunkRow::id))));
            measure("purge", () -> store.purge(Long.MAX_VALUE));
        }
    }

    private static void measure(String name, Supplier<CompletableFuture<Integer>> batch) {
        OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        long began = System.nanoTime();
        long cpuBefore = system.getProcessCpuTime();
        int done = IntStream.generate(() -> batch.get().join())
                .takeWhile(count -> count > 0)
                .sum();
        Figure.print(name + ".chunks.per.second", done * 1e9 / (System.nanoTime() - began));
        Figure.print(name + ".cpu.micros.per.chunk", (system.getProcessCpuTime() - cpuBefore) / 1e3 / done);
        assertThat(done).isEqualTo(CHUNKS);
    }
}
