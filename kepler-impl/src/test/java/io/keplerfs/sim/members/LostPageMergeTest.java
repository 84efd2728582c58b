package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ListOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryFormat;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.sim.plans.Losses;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Merges two clusters of which one has lost a page of older versions. */
@Tag("long")
class LostPageMergeTest {
    private static final String KEY = "report";

    private final ClustersApart apart = new ClustersApart(1, List.of(3, 2));
    private final WholeNode large = apart.clusters.get(0).get(0);
    private final WholeNode small = apart.clusters.get(1).get(0);

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void allOtherVersionsArriveAndThePageIsReportedOnce(int damagedCluster) {
        List<VersionId> kept = putVersionsInTurn();
        kept.removeAll(loseNewestPage(apart.clusters.get(damagedCluster)));

        apart.meet();
        apart.pass(Duration.ofMinutes(8));

        assertThat(apart.nodes).allMatch(node -> Losses.pendingOf(node).isEmpty(), "has delivered its writes");
        List<VersionId> missing = missing();
        assertThat(missing).hasSize(1);
        apart.await(ClustersApart.files(large).versions().deleteAsync(KEY, missing.get(0), DeleteOptions.defaults()));
        assertThat(versions()).containsExactlyInAnyOrderElementsOf(kept);
        apart.awaitOne(apart.nodes);
    }

    /** The clusters take turns, so the pages of each cover ids of the other. */
    private List<VersionId> putVersionsInTurn() {
        List<WholeNode> writers = List.of(large, small);
        writers.forEach(node ->
                apart.await(node.cluster().changeBucketAsync(World.BUCKET, old -> old.withVersioning(Versioning.ON))));
        PutOptions wordy = PutOptions.defaults().withMetadata("text", "x".repeat(900));
        List<VersionId> ids = new ArrayList<>();
        for (int number = 0; number < 120; number++) {
            ids.add(apart.await(ClustersApart.files(writers.get(number % 2))
                            .putAsync(KEY, new byte[] {(byte) number}, wordy))
                    .version());
        }
        return ids;
    }

    /** Returns the versions of the page. The nodes restart, because a cache may have it. */
    private List<VersionId> loseNewestPage(List<WholeNode> cluster) {
        List<HistoryPage> pages = Losses.rowsOf(cluster.get(0)).stream()
                .filter(row -> row.key().key().equals(KEY))
                .flatMap(row -> History.of(RegisterValue.decode(row.value())).pages())
                .toList();
        assertThat(pages).hasSizeGreaterThan(1);
        var chunk = pages.get(0).chunk().id();
        List<VersionId> lost =
                HistoryFormat.readPage(
                                ByteBuffer.wrap(cluster.get(0).diskContent.files.get(chunk)))
                        .stream()
                        .map(History.Item::id)
                        .toList();
        for (WholeNode node : cluster) {
            node.crash();
            assertThat(node.diskContent.rot(chunk, 0)).isPresent();
            node.start();
        }
        apart.pass(Duration.ofSeconds(10));
        return lost;
    }

    private List<VersionId> missing() {
        return apart.await(large.cluster().admin().repair().missingFilesAsync("", 10)).files().stream()
                .flatMap(file -> file.versions().stream())
                .toList();
    }

    private List<VersionId> versions() {
        return apart
                .await(ClustersApart.files(large).versions().listPageAsync(ListOptions.prefix(KEY), Optional.empty()))
                .versions()
                .stream()
                .map(version -> version.file().version())
                .toList();
    }
}
