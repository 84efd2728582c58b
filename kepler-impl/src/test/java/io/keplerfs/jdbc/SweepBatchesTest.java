package io.keplerfs.jdbc;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts the files that a sweep copies to the trash with one request. */
class SweepBatchesTest {
    private final World world = new World(1);
    private final List<Integer> batches = new ArrayList<>();

    @AfterEach
    void endThreads() {
        world.threads.close();
    }

    @ParameterizedTest
    @CsvSource({"1000, 18, 16 2", "100000, 5, 2 2 1", "262144, 2, 1 1", "300000, 3, 3"})
    void aBatchIsLimitedByItsFilesAndByTheContentThatItMayCarry(int sizeBytes, int count, String expected) {
        WholeNode node = world.newNode(true);
        node.start();
        world.require(() -> node.ownership() != null, ofMinutes(1), "the node founds no cluster");
        KeplerCluster cluster = world.threads.carried(node.cluster(), (target, method, arguments) -> {
            if (method.getName().equals("copyBatchAsync")) {
                batches.add(((List<?>) arguments[0]).size());
            }
            return world.threads.ended((CompletableFuture<?>) method.invoke(target, arguments));
        });
        VirtualSweeper sweeper = new VirtualSweeper(
                cluster,
                "files/documents/",
                "SELECT file_key FROM document",
                keys -> {},
                ofMinutes(1),
                ofMinutes(8),
                () -> Instant.ofEpochMilli(world.outside().wallMillis()),
                world.threads::sleep);

        CompletableFuture<SweepReport> report = world.threads.start(world.outside(), () -> {
            Bucket files = cluster.createBucket("files");
            for (int i = 0; i < count; i++) {
                files.put("documents/" + i, new byte[sizeBytes]);
            }
            world.threads.sleep(ofMinutes(2));
            return sweeper.confirm();
        });
        world.require(report::isDone, ofMinutes(5), "the sweep does not end");

        assertThat(report.join().trashed()).isEqualTo(count);
        assertThat(batches.stream().map(String::valueOf).collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }
}
