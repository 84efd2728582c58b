package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.cli.content.SeededStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures copies and renames of a large file on three processes, and the room that they take. It needs four times the size of the
 * file on disk. {@code -Dit.test=CopyFigures} runs it with a file of 10 GB.
 */
class CopyFigures {
    private static final long BYTES = Long.getLong("megabytes", 10_000) * 1_000_000;
    private static final int ROUNDS = 9;

    /** The daemons of other tests save the optimising compiler, and so hash slowly. */
    private static final Map<String, String> FULL_COMPILER = Map.of("_JAVA_OPTIONS", "-XX:TieredStopAtLevel=4");

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void copyAndRename(@TempDir Path home) throws Exception {
        try (Daemons daemons = Daemons.start(home, 3, FULL_COMPILER);
                KeplerCluster cluster = daemons.a().connect()) {
            Bucket bucket = cluster.createBucket("large");
            Files.copy(new SeededStream(1, BYTES), home.resolve("file"));
            bucket.put("name-0", home.resolve("file"));
            daemons.awaitSettled();
            long bytesBefore = ChunkFiles.of(daemons.all()).bytes();
            List<Long> copies = new ArrayList<>();
            List<Long> renames = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                String name = "name-" + round;
                String next = "name-" + (round + 1);
                copies.add(millis(daemons, () -> bucket.copy(name, name + "-copy", PutOptions.defaults())));
                renames.add(millis(daemons, () -> rename(bucket, name, next)));
            }
            System.out.printf("copy ms %s, median %d%n", copies, median(copies));
            System.out.printf("rename ms %s, median %d%n", renames, median(renames));
            assertThat(ChunkFiles.of(daemons.all()).bytes()).isEqualTo(bytesBefore);
            new Http().assertSeeded(daemons.b(), "large", "name-" + ROUNDS, 1, BYTES);
        }
    }

    private static long median(List<Long> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    private static boolean rename(Bucket bucket, String from, String to) throws KeplerException {
        FileInfo source = bucket.head(from, GetOptions.defaults());
        bucket.join(to, List.of(Piece.of(source)), PutOptions.ifAbsent());
        return bucket.delete(from, DeleteOptions.defaults().withIfMatch(source.etag()));
    }

    /** Begins when the queues of the nodes are empty. */
    private static long millis(Daemons daemons, Callable<?> call) throws Exception {
        daemons.awaitSettled();
        long begun = System.nanoTime();
        call.call();
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
    }
}
