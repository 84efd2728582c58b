package io.keplerfs.nio;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.sim.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link RandomCalls} in plain, versioned and encrypted buckets, on a node and through a remote client. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "a bucket follows the rules of Unix")
class DiskComparisonTest {
    @Test
    @Tag("long")
    void randomCallsEndAsInARealDirectory(@TempDir Path disk) throws IOException {
        Map<String, Integer> successes = new TreeMap<>();
        try (KeplerNode node = KeplerNode.start(TestFiles.options("a", InMemoryNetwork.create())
                        .dataDirectory(disk.resolve("node"))
                        .httpPort(0)
                        .build());
                KeplerCluster remote =
                        KeplerCluster.connect(node.httpUri().orElseThrow().toString())) {
            Seeds.each(Seeds.count(16), seed -> {
                KeplerCluster cluster = seed % 5 == 4 ? remote : node.cluster();
                try (FileSystem files = KeplerFileSystems.of(TestFiles.create(cluster, "seed-" + seed, seed))) {
                    RandomCalls calls = new RandomCalls(
                            seed,
                            Files.createDirectory(disk.resolve("seed-" + seed)),
                            Files.createDirectory(files.getPath("/root")));
                    calls.run(250);
                    calls.successes.forEach((call, count) -> successes.merge(call, count, Integer::sum));
                } catch (IOException failure) {
                    throw new UncheckedIOException(failure);
                }
            });
        }
        if (Seeds.areFixed()) {
            assertThat(successes)
                    .hasSize(22)
                    .allSatisfy((call, count) -> assertThat(count).as(call).isPositive());
        }
    }

    @Test
    void theAllowedDifferencesAreTheTableOfTheManual() throws IOException {
        List<String> rows = Files.readAllLines(Path.of("../docs/reference/nio.md")).stream()
                .dropWhile(line -> !line.equals("## Differences from a disk"))
                .dropWhile(line -> !line.startsWith("|---"))
                .skip(1)
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> line.substring(2, line.indexOf(" |")))
                .toList();

        assertThat(rows)
                .isEqualTo(Stream.of(AllowedDifference.values())
                        .map(difference -> difference.row)
                        .toList());
    }
}
