package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Durability;
import io.keplerfs.Hold;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.files.EmbeddedCluster;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.spi.PendingWriteRow;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Removes versions that some node will deliver once more. */
@Tag("long")
@Tag("busy")
class RemovedVersionStoriesTest {
    private static final String KEY = "file";
    /** More writes than a register remembers. */
    private static final int MANY = 40;

    /** So many versions arrive in several commits. */
    private static final int PAGES_OF_VERSIONS = 200;

    private static void keepVersions(ClustersApart apart, WholeNode node) {
        apart.await(node.cluster().changeBucketAsync(World.BUCKET, settings -> settings.withVersioning(Versioning.ON)));
    }

    private static List<VersionId> versions(ClustersApart apart, WholeNode node) {
        return apart
                .await(ClustersApart.files(node).versions().listPageAsync(ListOptions.prefix(KEY), Optional.empty()))
                .versions()
                .stream()
                .map(version -> version.file().version())
                .toList();
    }

    private static void remove(ClustersApart apart, WholeNode node, VersionId version) {
        apart.await(ClustersApart.files(node).versions().deleteAsync(KEY, version, DeleteOptions.defaults()));
    }

    private static void writeOften(ClustersApart apart, WholeNode node) {
        for (int i = 0; i < MANY; i++) {
            apart.put(node, KEY, "later " + i);
        }
    }

    @Test
    void aLateOwnerOfAMergedClusterDoesNotBringItBack() {
        ClustersApart apart = new ClustersApart(1, List.of(3, 2));
        WholeNode large = apart.nodes.get(0);
        List<WholeNode> small = apart.clusters.get(1);
        keepVersions(apart, small.get(0));
        apart.put(small.get(0), KEY, "removed");
        VersionId removed = versions(apart, small.get(0)).get(0);
        apart.put(small.get(0), KEY, "kept");
        apart.put(large, "other", "so that this cluster survives");
        Optional<UUID> staying = Simulation.clusterOf(large);
        apart.meet();
        apart.loop.runUntil(
                () -> small.stream().map(Simulation::clusterOf).allMatch(staying::equals), Duration.ofMinutes(2));
        small.get(1).crash();
        apart.until(() -> versions(apart, large).size() == 2);
        remove(apart, large, removed);
        writeOften(apart, large);

        small.get(1).start();
        apart.awaitOne(apart.nodes);

        assertThat(versions(apart, large)).hasSize(MANY + 1).doesNotContain(removed);
        assertThat(apart.conflicts(large)).isEqualTo(Map.of(KEY, Set.of("removed")));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aRemovalDuringTheHandOverLastsAndLosesNoOtherVersion(long seed) {
        ClustersApart apart = new ClustersApart(seed, List.of(3, 2));
        WholeNode large = apart.nodes.get(0);
        WholeNode small = apart.clusters.get(1).get(0);
        keepVersions(apart, small);
        IntStream.range(0, PAGES_OF_VERSIONS).forEach(i -> apart.put(small, KEY, "version " + i));
        List<VersionId> written = versions(apart, small);
        keepVersions(apart, large);

        crashDuringTheHandOver(apart);
        remove(apart, large, written.get(0));
        apart.clusters.get(1).forEach(WholeNode::start);
        apart.awaitOne(apart.nodes);

        List<VersionId> found = new ArrayList<>(versions(apart, large));
        assertThat(found).doesNotContain(written.get(0));
        apart.await(ClustersApart.files(large).conflicts().listPageAsync(ListOptions.prefix(KEY)))
                .conflicts()
                .forEach(conflict -> found.add(conflict.loser().version()));
        assertThat(found).containsAll(written.subList(1, written.size()));
    }

    @Test
    void aClockThatIsAheadTurnsNoRetainedVersionIntoAConflict() {
        ClustersApart apart = new ClustersApart(1, List.of(3, 2));
        WholeNode large = apart.nodes.get(0);
        WholeNode small = apart.clusters.get(1).get(0);
        for (WholeNode node : List.of(large, small)) {
            keepVersions(apart, node);
            apart.await(node.cluster().changeBucketAsync(World.BUCKET, BucketSettings::withHolds));
        }
        Instant until = Instant.ofEpochMilli(small.life().wallMillis()).plus(Duration.ofHours(1));
        PutOptions retained = PutOptions.defaults()
                .withNotes(Notes.NONE.withHold(Hold.NONE.withRetention(Hold.Mode.COMPLIANCE, until)));
        IntStream.range(0, PAGES_OF_VERSIONS)
                .forEach(i -> apart.await(ClustersApart.files(small).putAsync(KEY, new byte[8], retained)));
        apart.put(small, KEY, "removed");
        List<VersionId> written = versions(apart, small);
        crashDuringTheHandOver(apart);
        remove(apart, large, written.get(0));

        apart.clusters.get(1).forEach(WholeNode::start);
        apart.clusters.get(1).forEach(node -> node.setSkew(Duration.ofHours(2)));
        apart.awaitOne(apart.nodes);

        assertThat(versions(apart, large)).containsExactlyInAnyOrderElementsOf(written.subList(1, written.size()));
    }

    /** Lets the clusters meet, and ends the nodes of the second one when its first versions have arrived. */
    private static void crashDuringTheHandOver(ClustersApart apart) {
        WholeNode large = apart.nodes.get(0);
        apart.put(large, "other", "so that this cluster survives");
        RegisterKey key = apart.await(((EmbeddedCluster) large.cluster()).registerOf(World.BUCKET, KEY));
        apart.meet();
        apart.loop.runUntil(
                () -> apart.clusters.get(0).stream()
                        .anyMatch(node ->
                                node.onDisk(tables -> tables.register(key)).live()),
                Duration.ofMinutes(2));

        apart.clusters.get(1).forEach(WholeNode::crash);
    }

    /** A snapshot of the node would have the pending write again. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFastWriteFromBeforeVersioningIsNotDeliveredAgain(boolean isOnlyVersion) {
        ClustersApart apart = new ClustersApart(1, List.of(3));
        WholeNode writer = apart.nodes.get(2);
        WholeNode other = apart.nodes.get(0);
        apart.nodes.subList(0, 2).forEach(WholeNode::crash);
        VersionId fast = apart.await(ClustersApart.files(writer)
                        .putAsync(KEY, new byte[1], PutOptions.defaults().withDurability(Durability.FAST)))
                .version();
        List<PendingWriteRow> snapshot = writer.onDisk(tables -> tables.pendingWrites((String) null));
        assertThat(snapshot).hasSize(1);
        apart.nodes.subList(0, 2).forEach(WholeNode::start);
        apart.awaitOne(apart.nodes);
        keepVersions(apart, other);
        if (!isOnlyVersion) {
            apart.put(other, KEY, "newer");
        }
        remove(apart, other, fast);
        writeOften(apart, other);

        writer.crash();
        writer.diskContent.alter(tables -> snapshot.forEach(tables::putPendingWrite));
        writer.start();
        apart.awaitOne(apart.nodes);

        assertThat(versions(apart, other))
                .hasSize(isOnlyVersion ? MANY : MANY + 1)
                .doesNotContain(fast);
        assertThat(apart.conflicts(other)).containsOnlyKeys(KEY);
    }
}
