package io.keplerfs.sim.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.DeleteOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.OldFormats;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.Reference;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tells what happens to single files when two clusters become one. */
@Tag("long")
@Tag("busy")
class ClusterMergeStoriesTest {
    private static final byte[] CONTENT = {1, 2, 3};

    @Test
    void aMemberThatReturnsDaysLaterBringsNoOldVersionBack() {
        ClustersApart apart = new ClustersApart(1, List.of(4, 3));
        List<WholeNode> small = apart.clusters.get(1);
        apart.put(small.get(0), "deleted", "old");
        apart.put(small.get(0), "changed", "old");
        apart.put(apart.clusters.get(0).get(0), "in both", "of the large cluster");
        apart.pass(Duration.ofSeconds(1));
        apart.put(small.get(0), "in both", "old");
        WholeNode absent = small.get(2);
        absent.crash();
        apart.put(small.get(0), "changed", "new");
        apart.await(ClustersApart.files(small.get(0)).deleteAsync("in both"));
        List<WholeNode> others =
                apart.nodes.stream().filter(node -> node != absent).toList();
        apart.meet();
        apart.awaitOne(others);
        apart.await(ClustersApart.files(others.get(0)).deleteAsync("deleted"));
        apart.skip(Duration.ofDays(2));
        apart.until(() -> others.stream()
                .allMatch(node -> node.onDisk(tables -> tables.tombstonesAfter(null, 10)).stream()
                        .noneMatch(row -> row.key().key().equals("deleted"))));

        absent.start();
        apart.awaitOne(apart.nodes);

        for (WholeNode node : apart.nodes) {
            assertThat(apart.read(node, "deleted")).isEqualTo(ClustersApart.MISSING);
            assertThat(apart.read(node, "changed")).isEqualTo("new");
            assertThat(apart.read(node, "in both")).isEqualTo("of the large cluster");
            assertThat(apart.conflicts(node)).isEmpty();
        }
    }

    /** @param old the cluster whose bucket is from level 2 */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void bucketsWithDifferentNumbersOfShardsBecomeOne(int old) {
        ClustersApart apart = new ClustersApart(1, List.of(2, 1));
        apart.pass(Duration.ofSeconds(5));
        for (WholeNode node : apart.clusters.get(old)) {
            apart.await(node.store().write(tables -> OldFormats.withFewShards(tables, World.BUCKET)));
        }
        apart.clusters.get(old).forEach(WholeNode::crash);
        apart.clusters.get(old).forEach(WholeNode::start);
        apart.pass(Duration.ofMinutes(1));
        apart.put(apart.clusters.get(0).get(0), "large", "of the large cluster");
        apart.put(apart.clusters.get(1).get(0), "small", "of the small cluster".repeat(20));

        apart.meet();
        apart.awaitOne(apart.nodes);

        for (WholeNode node : apart.nodes) {
            assertThat(apart.read(node, "large")).isEqualTo("of the large cluster");
            assertThat(apart.read(node, "small")).isEqualTo("of the small cluster".repeat(20));
        }
    }

    @Test
    void aMergeUndoesNoRevocationOfAnAccessKey() {
        ClustersApart apart = new ClustersApart(1, List.of(4, 3));
        List<WholeNode> small = apart.clusters.get(1);
        AccessKeys here =
                ClusterAdmin.of(apart.clusters.get(0).get(0).cluster()).accessKeys();
        AccessKeys there = ClusterAdmin.of(small.get(0).cluster()).accessKeys();
        apart.put(apart.clusters.get(0).get(0), "file", "of the large cluster");
        String secret = "0123456789abcdef";
        for (String id : List.of("removed", "disabled")) {
            apart.await(here.importKeyAsync(id, secret, AccessKeyOptions.unchanged()));
        }
        for (String id : List.of("kept", "removed", "disabled")) {
            apart.await(there.importKeyAsync(id, secret, AccessKeyOptions.unchanged()));
        }
        apart.pass(Duration.ofSeconds(1));
        WholeNode absent = small.get(2);
        absent.crash();
        apart.await(there.removeAsync("removed"));
        apart.await(there.changeAsync("disabled", AccessKeyOptions.unchanged().withDisabled(true)));

        apart.meet();
        apart.awaitOne(apart.nodes.stream().filter(node -> node != absent).toList());

        absent.start();
        apart.awaitOne(apart.nodes);

        assertThat(apart.await(here.listAsync()))
                .map(key -> key.id() + " " + key.disabled())
                .containsExactly("disabled true", "kept false");
    }

    @Test
    void theHigherFencingTokenOfBothClustersIsKept() {
        ClustersApart apart = new ClustersApart(2, List.of(2, 1));
        WholeNode large = apart.clusters.get(0).get(0);
        WholeNode small = apart.clusters.get(1).get(0);
        apart.await(ClustersApart.files(small)
                .putAsync("held", CONTENT, PutOptions.defaults().withFencingToken(7)));
        apart.await(ClustersApart.files(small)
                .putAsync("released", CONTENT, PutOptions.defaults().withFencingToken(7)));
        apart.await(ClustersApart.files(small)
                .deleteAsync("released", DeleteOptions.defaults().withFencingToken(7)));
        apart.pass(Duration.ofSeconds(1));
        for (String lock : List.of("held", "released")) {
            apart.await(ClustersApart.files(large)
                    .putAsync(lock, CONTENT, PutOptions.defaults().withFencingToken(3)));
        }

        apart.meet();
        apart.awaitOne(apart.nodes);

        for (String lock : List.of("held", "released")) {
            CompletableFuture<?> late = ClustersApart.files(large)
                    .putAsync(lock, CONTENT, PutOptions.defaults().withFencingToken(5));
            apart.until(late::isDone);
            assertThat(late).as(lock).isCompletedExceptionally();
        }
    }

    @Test
    void aFileDeletedInOneClusterStaysInTheOther() {
        ClustersApart apart = new ClustersApart(3, List.of(2, 1));
        WholeNode large = apart.clusters.get(0).get(0);
        WholeNode small = apart.clusters.get(1).get(0);
        apart.put(large, "deleted in the small cluster", "kept");
        apart.put(small, "deleted in the large cluster", "kept");
        apart.pass(Duration.ofSeconds(1));
        apart.put(small, "deleted in the small cluster", "lost");
        apart.put(large, "deleted in the large cluster", "lost");
        apart.await(ClustersApart.files(small).deleteAsync("deleted in the small cluster"));
        apart.await(ClustersApart.files(large).deleteAsync("deleted in the large cluster"));

        apart.meet();
        apart.awaitOne(apart.nodes);

        assertThat(apart.read(small, "deleted in the small cluster")).isEqualTo("kept");
        assertThat(apart.read(small, "deleted in the large cluster")).isEqualTo("kept");
        assertThat(apart.conflicts(small)).isEmpty();
    }

    @Test
    void aDeleteRightAfterTheMergeHoldsAlthoughItsFileArrivesLater() {
        ClustersApart apart = new ClustersApart(1, List.of(3, 1));
        WholeNode large = apart.clusters.get(0).get(0);
        WholeNode small = apart.clusters.get(1).get(0);
        apart.put(large, "other", "of the large cluster");
        apart.put(small, "deleted", "of the small cluster");
        apart.meet();
        apart.loop.runUntil(
                () -> small.formerCluster().isPresent() && small.ownership() != null && !small.isAnnouncingMerge(),
                Duration.ofMinutes(10));
        small.crash();

        apart.await(ClustersApart.files(large).deleteAsync("deleted"));
        apart.pass(Duration.ofSeconds(1));
        small.start();
        apart.awaitOne(apart.nodes);

        assertThat(apart.read(small, "deleted")).isEqualTo(ClustersApart.MISSING);
    }

    @Test
    void aVersionWithAFencingTokenStaysAlthoughTheOtherIsLater() {
        ClustersApart apart = new ClustersApart(5, List.of(2, 1));
        WholeNode large = apart.clusters.get(0).get(0);
        WholeNode small = apart.clusters.get(1).get(0);
        PutOptions fenced = PutOptions.defaults().withFencingToken(9);
        apart.await(ClustersApart.files(large).putAsync("fenced here", "fenced".getBytes(UTF_8), fenced));
        apart.await(ClustersApart.files(small).putAsync("fenced there", "fenced".getBytes(UTF_8), fenced));
        apart.pass(Duration.ofSeconds(1));
        apart.put(small, "fenced here", "late");
        apart.put(large, "fenced there", "late");

        apart.meet();
        apart.awaitOne(apart.nodes);

        for (String key : List.of("fenced here", "fenced there")) {
            assertThat(apart.read(large, key)).isEqualTo("fenced");
            assertThat(apart.conflicts(large)).containsEntry(key, Set.of("late"));
        }
    }

    @Test
    void theEarlierOfTwoVersionsBecomesAConflict() {
        ClustersApart apart = new ClustersApart(4, List.of(2, 1));
        WholeNode large = apart.clusters.get(0).get(0);
        WholeNode small = apart.clusters.get(1).get(0);
        apart.put(small, "first here", "early");
        apart.put(large, "first there", "early");
        apart.pass(Duration.ofSeconds(1));
        apart.put(large, "first here", "late");
        apart.put(small, "first there", "late");

        apart.meet();
        apart.awaitOne(apart.nodes);

        for (String key : List.of("first here", "first there")) {
            assertThat(apart.read(large, key)).isEqualTo("late");
            assertThat(apart.conflicts(large)).containsEntry(key, Set.of("early"));
        }
    }

    @Test
    void aClusterDoesNotJoinALargerOneThatHasLostItsMajority() {
        ClustersApart apart = new ClustersApart(5, List.of(4, 1));
        List<WholeNode> large = apart.clusters.get(0);
        WholeNode small = apart.clusters.get(1).get(0);
        // This makes two views, so that the large cluster has a higher epoch from the beginning.
        ClusterViews views = ClusterAdmin.of(large.get(0).cluster()).views();
        apart.await(views.drainAsync(large.get(3).id()));
        apart.await(views.cancelDrainAsync(large.get(3).id()));
        large.subList(1, 4).forEach(WholeNode::crash);

        apart.meet();
        apart.pass(Duration.ofMinutes(10));

        apart.put(small, "file", "still served");
        assertThat(apart.read(small, "file")).isEqualTo("still served");
    }

    /** Another node may have the register of a file, and hand it over days later. */
    @Test
    void theChunksOfTheSmallerClusterAreKeptForAWeek() {
        ClustersApart apart = new ClustersApart(6, List.of(2, 1));
        WholeNode small = apart.clusters.get(1).get(0);
        apart.put(small, "file", "x".repeat(2 * WholeNode.CHUNK));
        Set<VersionId> uploads = uploadsAt(small);
        assertThat(uploads).isNotEmpty();

        apart.meet();
        apart.awaitOne(apart.nodes);
        apart.await(ClustersApart.files(small).deleteAsync("file"));
        apart.pass(Duration.ofMinutes(20));

        assertThat(uploadsAt(small)).containsAll(uploads);
        apart.skip(Duration.ofDays(8));
        apart.until(() -> uploadsAt(small).isEmpty());
    }

    private static Set<VersionId> uploadsAt(WholeNode node) {
        return node.onDisk(tables -> tables.referencesAfter(null, 100).stream()
                .filter(Reference::isLive)
                .map(reference -> reference.pin().upload())
                .collect(Collectors.toSet()));
    }
}
