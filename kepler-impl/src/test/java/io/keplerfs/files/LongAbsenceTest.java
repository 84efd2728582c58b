package io.keplerfs.files;

import static io.keplerfs.files.VirtualCluster.DAY;
import static io.keplerfs.files.VirtualCluster.HOUR;
import static io.keplerfs.files.VirtualCluster.content;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.spi.AcceptedBallot;
import io.keplerfs.spi.DigestCell;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * One of three nodes is away for three weeks, while others write and delete. Runs whole nodes under virtual time, with days of ten
 * minutes.
 */
@Tag("long")
@Tag("busy")
class LongAbsenceTest {
    private static final int DAYS = 21;
    private static final int FILES = 60;

    private final VirtualCluster cluster = new VirtualCluster(3);

    @Test
    void aNodeThatWasAwayForWeeksGetsWhatItMissedAndBringsNothingBack() {
        for (int file = 0; file < FILES; file++) {
            cluster.put(1 + file % 3, "file-" + file, content(file));
        }
        cluster.pass(Duration.ofSeconds(10));
        cluster.node(3).crash();
        for (int day = 1; day <= DAYS; day++) {
            // The tasks for an absent node are kept for three hours. Many of them would make this test slow.
            writeAndDelete(day, day <= 18 ? 10 : 500);
            cluster.pass(DAY);
        }

        for (int node : List.of(1, 2)) {
            assertThat(cluster.<Long>look(node, Store.Snapshot::queued)).isZero();
            assertThat(live(node)).hasSizeLessThanOrEqualTo(FILES * 4);
            assertThat(cluster.node(node).audit.progress().lastFinished())
                    .hasValueSatisfying(ended -> assertThat(ended).isAfter(daysAgo(node, 15)));
        }
        long chunkBytes = cluster.node(1).store().usage().chunkBytes();
        assertThat(chunkBytes).isLessThan(FILES * 350L);

        cluster.node(3).restart();
        cluster.pass(Duration.ofSeconds(30));
        // The others have forgotten the uploads that they released, and do not copy their chunks from this node.
        assertThat(cluster.node(1).store().usage().chunkBytes()).isEqualTo(chunkBytes);
        cluster.pass(HOUR.multipliedBy(3));

        assertThat(registers(3)).isEqualTo(registers(1)).isEqualTo(registers(2));
        assertThat(live(3)).isEqualTo(live(1)).isEqualTo(live(2));
        for (int node = 1; node <= 3; node++) {
            assertThat(cluster.node(node).store().usage().chunkBytes()).isEqualTo(chunkBytes);
        }
    }

    /** Two of three writes replace a file, with a large or a small one. The third deletes one. */
    private void writeAndDelete(int day, int writes) {
        for (int i = 0; i < writes; i++) {
            String key = "file-" + (day * 37 + i * 7) % FILES;
            int node = 1 + i % 2;
            switch (i % 3) {
                case 0 -> cluster.delete(node, key);
                case 1 -> cluster.put(node, key, content(day * 1_000 + i));
                default -> cluster.put(node, key, new byte[5]);
            }
        }
    }

    private Instant daysAgo(int node, int days) {
        return Instant.ofEpochMilli(cluster.node(node).process.wallMillis()).minus(DAY.multipliedBy(days));
    }

    private List<AcceptedBallot> registers(int node) {
        return cluster.look(node, tables -> tables.registersAfter(null, Integer.MAX_VALUE)).stream()
                .filter(DigestCell::counts)
                .map(row -> new AcceptedBallot(row.key(), row.accepted()))
                .toList();
    }

    private Set<String> live(int node) {
        Set<String> live = new TreeSet<>();
        cluster.look(node, tables -> tables.referencesAfter(null, Integer.MAX_VALUE)).stream()
                .filter(Reference::isLive)
                .forEach(reference -> live.add(reference.chunk() + " for " + reference.pin()));
        return live;
    }
}
