package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts the disk space of a log that gets ten lines of 100 bytes a second. {@code -Dlog.minutes=60} runs it for an hour. */
@Tag("long")
class LogSpaceTest {

    private static final int BLOCK_BYTES = 4096;

    /** What the row of a chunk or a reference takes in meta.db with its indexes, rounded up. */
    private static final int ROW_BYTES = 400;

    /** The first 160 versions are inline files. */
    private static final int FIRST_VERSIONS_BYTES = 4 << 20;

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aLogTakesAtMostFiveTimesItsSizeAlthoughNothingIsCollected(boolean versioned, boolean encrypted) {
        VirtualLog log = new VirtualLog(1, versioned, encrypted);
        long size = 0;
        for (int line = 1; line <= Integer.getInteger("log.minutes", 4) * 600; line++) {
            size = log.append(100).sizeBytes();
            log.cluster.pass(Duration.ofMillis(100));
            if (line % 100 == 0) {
                assertThat(diskBytes(log.cluster))
                        .as("after line %d", line)
                        .isLessThan(5 * size + (versioned ? FIRST_VERSIONS_BYTES : 0));
            }
        }
        System.out.printf(
                "versioned %b, encrypted %b: %d bytes take %d%n", versioned, encrypted, size, diskBytes(log.cluster));
        assertThat(log.cluster.get(1, VirtualLog.KEY)).isEqualTo(log.expected(0, size));
    }

    private static long diskBytes(VirtualCluster cluster) {
        long chunks = cluster.node(1).diskContent.files.values().stream()
                .mapToLong(file -> (file.length + BLOCK_BYTES - 1L) / BLOCK_BYTES * BLOCK_BYTES + ROW_BYTES)
                .sum();
        return chunks
                + cluster.look(
                        1,
                        tables -> (long) ROW_BYTES
                                        * tables.referencesAfter(null, Integer.MAX_VALUE)
                                                .size()
                                + tables.registersAfter(null, Integer.MAX_VALUE).stream()
                                        .mapToLong(row -> row.value().length)
                                        .sum());
    }
}
