package io.keplerfs.sim.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.Durability;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NodeHealth;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.MergeAdvice;
import io.keplerfs.base.notes.ReservedNotes;
import io.keplerfs.sim.plans.Simulation;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.text.S3Notes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tells when two clusters that have met need the command of an operator to merge. */
@Tag("long")
@Tag("busy")
class MergeCommandStoriesTest {
    private static final String PUBLIC = """
        {"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::*"}}""";

    private final ClustersApart apart = new ClustersApart(1, List.of(3, 2));
    private final List<WholeNode> large = apart.clusters.get(0);
    private final List<WholeNode> small = apart.clusters.get(1);
    private final UUID largeId = Simulation.clusterOf(large.get(0)).orElseThrow();
    private final UUID smallId = Simulation.clusterOf(small.get(0)).orElseThrow();

    @BeforeEach
    void sendTheOperatorHome() {
        apart.world.mergeOperator.isOnDuty = false;
    }

    private void meetWithFiles() {
        apart.put(large.get(0), "large", "one");
        apart.put(small.get(0), "small", "two");
        apart.meet();
        apart.pass(Duration.ofMinutes(1));
    }

    private NodeHealth health(WholeNode node) {
        return apart.await(node.cluster().statusAsync()).health();
    }

    private CompletableFuture<Void> merge(WholeNode node, UUID other) {
        return node.cluster().admin().views().mergeAsync(other);
    }

    private static AccessKeys keys(WholeNode node) {
        return node.cluster().admin().accessKeys();
    }

    private void createKey(WholeNode node, String id) {
        apart.await(keys(node).importKeyAsync(id, "0123456789abcdef", AccessKeyOptions.unchanged()));
    }

    private BucketInfo bucketAt(WholeNode node) {
        return apart.await(node.cluster().bucketInfoAsync(World.BUCKET));
    }

    private void set(WholeNode node, BucketSettings settings) {
        apart.await(node.cluster().replaceSettingsAsync(bucketAt(node), settings));
    }

    private void assertWaiting() {
        assertThat(apart.clusters).allMatch(ClustersApart::isOne);
        for (WholeNode node : apart.nodes) {
            assertThat(health(node).ready()).isTrue();
            assertThat(MergeAdvice.in(health(node))).contains(large.contains(node) ? smallId : largeId);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 4})
    @Tag("promise")
    void noMergeStartsWithoutTheCommandWhichAnyNodeTakes(int commanded) {
        meetWithFiles();
        apart.nodes.forEach(WholeNode::crash);
        apart.nodes.forEach(WholeNode::start);
        apart.pass(Duration.ofMinutes(3));
        assertWaiting();
        assertThat(apart.read(large.get(0), "small")).isEqualTo(ClustersApart.MISSING);

        WholeNode node = apart.nodes.get(commanded);
        apart.await(merge(node, MergeAdvice.in(health(node)).orElseThrow()));

        apart.awaitOne(apart.nodes);
        assertThat(apart.read(large.get(0), "small")).isEqualTo("two");
        assertThat(apart.read(small.get(0), "large")).isEqualTo("one");
        assertThat(apart.nodes)
                .allSatisfy(each -> assertThat(health(each).reason()).doesNotContain("merge"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void aClusterWithTheSameSettingsAndNoFileJoinsByItself(int writer) {
        WholeNode withFiles = apart.nodes.get(writer);
        WholeNode empty = apart.nodes.get(3 - writer);
        Optional<UUID> survivor = Simulation.clusterOf(withFiles);
        for (WholeNode node : List.of(withFiles, empty)) {
            createKey(node, "initial");
            set(node, BucketSettings.DEFAULTS.withVersioning(Versioning.ON));
        }
        apart.await(keys(withFiles)
                .changeAsync("initial", AccessKeyOptions.unchanged().withDisabled(true)));
        createKey(withFiles, "later");
        apart.put(withFiles, "only", "one");

        apart.meet();

        apart.awaitOne(apart.nodes);
        assertThat(Simulation.clusterOf(empty)).isEqualTo(survivor);
        assertThat(apart.read(empty, "only")).isEqualTo("one");
        assertThat(apart.await(keys(empty).getAsync("initial")).disabled()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClusterWithoutFilesBringsAKeyOrAPolicyOnlyOnCommandAndNeverSurvives(boolean hasKey) {
        if (hasKey) {
            createKey(large.get(0), "tester");
        } else {
            set(large.get(0), BucketSettings.DEFAULTS.withNote(S3Notes.POLICY, PUBLIC));
        }
        apart.put(small.get(0), "contract", "confidential");
        apart.meet();
        apart.pass(Duration.ofMinutes(1));
        assertWaiting();

        apart.await(merge(small.get(0), largeId));

        apart.awaitOne(apart.nodes);
        assertThat(Simulation.clusterOf(large.get(0))).contains(smallId);
        assertThat(bucketAt(large.get(0)).settings().notes()).doesNotContainKey(S3Notes.POLICY);
    }

    /** After ten days, only the mark of the key tells of its removal. */
    @ParameterizedTest
    @CsvSource({"0, false, 0", "0, false, 10", "0, true, 10", "3, true, 0"})
    void aRemovedKeyDoesNotReturnFromAClusterThatHasCreatedItLater(int remover, boolean bothHaveFiles, int days) {
        WholeNode old = apart.nodes.get(remover);
        WholeNode fresh = apart.nodes.get(3 - remover);
        apart.put(old, "contract", "confidential");
        createKey(old, "initial");
        apart.await(keys(old).removeAsync("initial"));
        apart.skip(Duration.ofDays(days));
        apart.until(() -> days == 0
                || large.stream()
                        .flatMap(node -> node.onDisk(tables -> tables.tombstonesAfter(null, 100)).stream())
                        .noneMatch(row -> row.key().key().equals("initial")));
        createKey(fresh, "initial");
        if (bothHaveFiles) {
            apart.put(fresh, "new", "one");
            apart.world.mergeOperator.isOnDuty = true;
        }

        apart.meet();

        apart.awaitOne(apart.nodes);
        assertThat(apart.await(keys(old).listAsync())).isEmpty();
    }

    /** The export of a configuration leaves such marks. */
    @Test
    void aKeyIsNotTakenForRemovedByItsOwnMark() {
        KeplerCluster cluster = small.get(0).cluster();
        apart.await(cluster.createBucketAsync(ReservedNotes.SYSTEM_BUCKET, ReservedNotes.SYSTEM_SETTINGS));
        for (int key = 0; key < 8; key++) {
            createKey(small.get(0), "applied-" + key);
            apart.await(cluster.bucket(ReservedNotes.SYSTEM_BUCKET)
                    .putAsync(ReservedNotes.KEY_MARKS + "applied-" + key, new byte[0]));
        }
        apart.world.mergeOperator.isOnDuty = true;

        meetWithFiles();

        apart.awaitOne(apart.nodes);
        assertThat(apart.await(keys(large.get(0)).listAsync())).hasSize(8);
    }

    @Test
    void aClusterWhoseOnlyFileIsAnUndeliveredFastWriteIsNotEmpty() {
        apart.put(large.get(0), "large", "one");
        small.get(1).crash();
        apart.pass(Duration.ofSeconds(30));
        apart.await(ClustersApart.files(small.get(0))
                .putAsync("fast", new byte[1], PutOptions.defaults().withDurability(Durability.FAST)));

        apart.meet();
        apart.pass(Duration.ofMinutes(1));
        small.get(1).start();
        apart.pass(Duration.ofMinutes(2));

        assertWaiting();
    }

    @Test
    void aCommandForAnotherClusterIsRefused() {
        meetWithFiles();

        for (UUID wrong : List.of(new UUID(1, 2), largeId)) {
            assertThat(apart.world.failureOf(merge(large.get(0), wrong)))
                    .containsInstanceOf(PreconditionFailedException.class);
        }

        apart.pass(Duration.ofMinutes(1));
        assertWaiting();
    }

    @Test
    void anOrderEndsWhenTheOtherClusterIsGone() {
        meetWithFiles();
        small.forEach(WholeNode::crash);
        apart.await(merge(large.get(0), smallId));
        apart.pass(Duration.ofMinutes(2));
        assertThat(health(large.get(0)).reason()).doesNotContain("merge");

        small.forEach(WholeNode::start);
        apart.pass(Duration.ofMinutes(2));

        assertWaiting();
    }
}
