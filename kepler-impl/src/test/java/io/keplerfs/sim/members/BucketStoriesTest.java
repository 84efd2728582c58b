package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Bucket;
import io.keplerfs.Change;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.view.Release;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Makes a bucket anew in clusters that merge, and below format level 2. */
@Tag("long")
@Tag("busy")
class BucketStoriesTest {
    private static final String LARGE = "x".repeat(2 * WholeNode.CHUNK);

    @ParameterizedTest
    @CsvSource({"true, false", "false, true"})
    void theFilesOfBothBucketsStayAndThoseOfTheirNamesakesDoNot(boolean anewInLarger, boolean anewInSmaller) {
        ClustersApart apart = new ClustersApart(1, List.of(3, 1));
        WholeNode larger = apart.nodes.get(0);
        WholeNode smaller = apart.nodes.get(3);
        if (anewInLarger) {
            makeAnewAfterAFencedDelete(apart, larger, "of smaller");
        }
        if (anewInSmaller) {
            makeAnewAfterAFencedDelete(apart, smaller, "of larger");
        }
        apart.put(larger, "of larger", "larger" + LARGE);
        apart.put(smaller, "of smaller", "smaller" + LARGE);
        apart.put(smaller, "of both", "loser" + LARGE);

        apart.put(larger, "of both", "winner");

        apart.meet();
        apart.awaitOne(apart.nodes);

        assertThat(List.of(
                        apart.read(larger, "of both"),
                        apart.conflicts(smaller).get("of both").iterator().next()))
                .containsExactlyInAnyOrder("winner", "loser" + LARGE);
        for (Duration later : List.of(Duration.ofDays(15), Duration.ofDays(2))) {
            apart.skip(later);
            assertThat(apart.read(smaller, "of larger")).isEqualTo("larger" + LARGE);
            assertThat(apart.read(larger, "of smaller")).isEqualTo("smaller" + LARGE);
        }
    }

    /** In a merge, this delete would win against the file of the other cluster. */
    private static void makeAnewAfterAFencedDelete(ClustersApart apart, WholeNode node, String key) {
        apart.await(ClustersApart.files(node)
                .deleteAsync(key, DeleteOptions.defaults().withFencingToken(7)));
        apart.await(node.cluster().deleteBucketAsync(World.BUCKET));
        apart.await(node.cluster().createBucketAsync(World.BUCKET));
    }

    /** Below level 2 nothing is stored that the first release cannot read, and the times of the writes still tell their bucket. */
    @Test
    void atLevelOneANewBucketGetsNeitherWaitingWritesNorDeletesNorCursors() {
        ClustersApart apart = new ClustersApart(1, List.of(3), Duration.ofDays(100), node -> Release.FIRST);
        WholeNode first = apart.nodes.get(0);
        WholeNode away = apart.nodes.get(2);
        Bucket files = ClustersApart.files(first);
        apart.put(first, "deleted", "x");
        apart.await(files.deleteAsync("deleted"));
        Optional<String> cursor =
                Optional.of(apart.await(files.changePageAsync(Optional.empty())).cursor());
        // In both directions, or the node could hear of the delete and not of the new bucket.
        for (WholeNode other : apart.nodes.subList(0, 2)) {
            apart.world.network().cut(away.id(), other.id());
            apart.world.network().cut(other.id(), away.id());
        }
        PutOptions fast = PutOptions.defaults().withDurability(Durability.FAST);
        apart.await(ClustersApart.files(away).putAsync("before", LARGE.getBytes(StandardCharsets.UTF_8), fast));

        apart.await(first.cluster().deleteBucketAsync(World.BUCKET));
        apart.await(first.cluster().createBucketAsync(World.BUCKET));
        apart.await(ClustersApart.files(away).putAsync("after", new byte[1], fast));
        apart.pass(Duration.ofSeconds(15));
        apart.meet();
        apart.awaitOne(apart.nodes);

        assertThat(apart.await(files.changePageAsync(Optional.empty())).changes())
                .extracting(Change::key)
                .containsOnly("after");
        Throwable refusal = apart.await(files.changePageAsync(cursor).handle((page, failure) -> failure));
        assertThat(refusal).hasMessageContaining("deleted bucket");
        byte[] record =
                first.onDisk(tables -> tables.setting("bucket/" + World.BUCKET).orElseThrow());
        assertThat(record[0]).as("format").isEqualTo((byte) 1);
    }
}
