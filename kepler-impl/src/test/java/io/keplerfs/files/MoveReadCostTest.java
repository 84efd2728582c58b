package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.costs.StoreMeter;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Counts the bytes that all nodes read from their stores while inline files move to a new owner. */
class MoveReadCostTest {
    private static final int SIZE = 50_000;
    private static final int FILES = 40;

    private static byte[] content(int seed) {
        byte[] content = new byte[SIZE];
        new Random(seed).nextBytes(content);
        return content;
    }

    @Test
    void onlyTheOwnerThatSendsAFileReadsItsContent() {
        StoreMeter meter = new StoreMeter();
        VirtualCluster cluster = new VirtualCluster(3, "NONE", meter::counted);
        cluster.node(1).inlineBytes = SIZE;
        cluster.node(1).chunkBytes = 256 << 10;
        cluster.node(1).restart();
        cluster.pass(Duration.ofSeconds(10));
        for (int i = 0; i < FILES; i++) {
            cluster.put(1, "file" + i, content(i));
        }
        cluster.pass(Duration.ofSeconds(1));
        long before = meter.total().bytesRead();

        cluster.join();

        long read = meter.total().bytesRead() - before;
        long moved = cluster.look(4, tables -> tables.registersAfter(null, 1000)).stream()
                .mapToLong(row -> row.value().length)
                .sum();
        assertThat(moved).isGreaterThan(FILES * SIZE / 2);
        assertThat(read).isBetween(moved, 2 * moved);
        for (int i = 0; i < FILES; i++) {
            assertThat(cluster.get(4, "file" + i)).isEqualTo(content(i));
        }
    }
}
