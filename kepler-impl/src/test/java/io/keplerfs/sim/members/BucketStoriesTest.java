package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.DeleteOptions;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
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
}
