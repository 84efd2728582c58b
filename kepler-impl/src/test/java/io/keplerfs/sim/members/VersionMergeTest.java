package io.keplerfs.sim.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.DeleteOptions;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.files.expiry.RuleSource;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.SimExpiry;
import io.keplerfs.sim.whole.SimThreads;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tells what happens to versions and settings when two clusters become one. */
@Tag("long")
@Tag("busy")
class VersionMergeTest {

    private static final Notes HELD =
            Notes.NONE.with("ballast", "x".repeat(8 << 10)).withHold(Hold.NONE.withLegal(true));

    private final ClustersApart apart = new ClustersApart(1, List.of(3, 2));
    private final WholeNode large = apart.clusters.get(0).get(0);
    private final WholeNode small = apart.clusters.get(1).get(0);

    private void change(WholeNode node, UnaryOperator<BucketSettings> change) {
        apart.await(node.cluster().changeBucketAsync(World.BUCKET, change));
    }

    /** A version in chunks. */
    private void put(WholeNode node, String key, String text, Notes notes) {
        byte[] content = (text + " ".repeat(WholeNode.CHUNK)).getBytes(UTF_8);
        apart.await(ClustersApart.files(node)
                .putAsync(key, content, PutOptions.defaults().withNotes(notes)));
    }

    private List<FileVersion> versions(String key) {
        return apart.await(
                        ClustersApart.files(large).versions().listPageAsync(ListOptions.prefix(key), Optional.empty()))
                .versions();
    }

    private List<String> texts(String key) {
        return versions(key).stream()
                .map(version -> version.marker()
                        ? "marker"
                        : new String(
                                        apart.await(ClustersApart.files(large)
                                                .versions()
                                                .snapshotAsync(
                                                        key, version.file().version(), GetOptions.defaults())
                                                .thenCompose(file -> file.readAsync(
                                                        0, (int) file.info().sizeBytes()))),
                                        UTF_8)
                                .strip())
                .toList();
    }

    @Test
    void everyVersionOfBothClustersStaysAndNoneBecomesAConflict() {
        put(small, "long", "unversioned", Notes.NONE);
        change(small, settings -> settings.withVersioning(Versioning.ON).withHolds());
        List<String> expected = new ArrayList<>(List.of("unversioned", "of the large cluster"));
        put(large, "long", "of the large cluster", Notes.NONE);
        for (int number = 0; number < 12; number++) {
            put(small, "long", "held " + number, HELD);
            expected.add(0, "held " + number);
        }
        put(small, "hidden", "old", Notes.NONE);
        apart.await(ClustersApart.files(small).deleteAsync("hidden"));
        put(large, "hidden", "latest", Notes.NONE);

        apart.meet();
        apart.awaitOne(apart.nodes);
        apart.skip(Duration.ofDays(9));

        assertThat(texts("long"))
                .containsExactlyInAnyOrderElementsOf(expected)
                .startsWith("held 11")
                .containsSubsequence(expected.subList(0, 13));
        assertThat(versions("long"))
                .filteredOn(version -> version.file().notes().equals(HELD))
                .hasSize(12);
        assertThat(versions("long"))
                .filteredOn(version -> !version.file().versioned())
                .hasSize(1);
        assertThat(texts("hidden")).containsExactly("latest", "marker", "old");
        assertThat(apart.conflicts(large)).isEmpty();
    }

    private void keepVersions() {
        List.of(large, small).forEach(node -> change(node, settings -> settings.withVersioning(Versioning.ON)));
    }

    @Test
    void aHigherTokenWinsAndAnEarlierDeleteHidesNoFileOfTheOtherCluster() {
        keepVersions();
        for (WholeNode winner : List.of(large, small)) {
            WholeNode loser = winner == large ? small : large;
            String name = winner == large ? "large" : "small";
            apart.await(ClustersApart.files(winner)
                    .putAsync(
                            "fenced " + name,
                            "wins".getBytes(UTF_8),
                            PutOptions.defaults().withFencingToken(9)));
            put(winner, "deleted " + name, "wins", Notes.NONE);
            apart.pass(Duration.ofSeconds(1));
            put(loser, "fenced " + name, "later", Notes.NONE);
            put(loser, "deleted " + name, "later", Notes.NONE);
            apart.await(ClustersApart.files(loser).deleteAsync("deleted " + name));
        }

        apart.meet();
        apart.awaitOne(apart.nodes);

        assertSoftly(softly -> List.of("large", "small").forEach(name -> {
            softly.assertThat(texts("fenced " + name)).as(name).containsExactly("wins", "later");
            softly.assertThat(texts("deleted " + name)).as(name).containsExactly("wins", "marker", "later");
        }));
    }

    @Test
    void aFileOfAnEarlierMergeIsNotHiddenByADeleteInTheNextCluster() {
        ClustersApart three = new ClustersApart(1, List.of(3, 1, 1));
        List<WholeNode> heads =
                three.clusters.stream().map(nodes -> nodes.get(0)).toList();
        heads.forEach(node ->
                three.await(node.cluster().changeBucketAsync(World.BUCKET, now -> now.withVersioning(Versioning.ON))));
        three.put(heads.get(0), "other", "of the largest cluster");
        three.put(heads.get(1), "a", "stays");
        three.pass(Duration.ofSeconds(1));
        three.put(heads.get(2), "a", "deleted");
        three.await(ClustersApart.files(heads.get(2)).deleteAsync("a"));
        heads.get(2).crash();
        three.meet();
        three.awaitOne(three.nodes.subList(0, 4));

        heads.get(2).start();
        three.meet();
        three.awaitOne(three.nodes);

        assertThat(three.read(heads.get(0), "a")).isEqualTo("stays");
    }

    @Test
    void aFileThatLosesInTheMergeIsAnOldVersionOnlyFromThenOn() {
        keepVersions();
        put(small, "large wins", "loses", Notes.NONE);
        put(large, "small wins", "loses", Notes.NONE);
        put(large, "large wins", "wins", Notes.NONE);
        put(small, "small wins", "older", Notes.NONE);
        put(small, "small wins", "wins", Notes.NONE);
        apart.skip(Duration.ofDays(3));
        change(large, settings -> settings.withExpiry(ExpiryRule.oldVersions("", Duration.ofDays(2))));
        apart.meet();
        apart.awaitOne(apart.nodes);

        expire();
        assertThat(texts("large wins")).containsExactly("wins", "loses");
        assertThat(texts("small wins")).contains("loses");

        apart.skip(Duration.ofDays(4));
        expire();
        assertThat(texts("large wins")).containsExactly("wins");
        assertThat(texts("small wins")).containsExactly("wins");
    }

    private void expire() {
        try (SimThreads threads = new SimThreads()) {
            apart.await(SimExpiry.round(threads, large, World.BUCKET, new RuleSource.OfBucket()));
        }
    }

    @Test
    void aMovedNodeDoesNotDenyAVersionThatIsStillOnItsWay() {
        keepVersions();
        put(large, "a", "earlier", Notes.NONE);
        FileInfo later = apart.await(ClustersApart.files(small).putAsync("a", new byte[1]));
        apart.meet();
        apart.loop.runUntil(
                () -> small.formerCluster().isPresent()
                        && small.ownership() != null
                        && small.ownership().current().has(small.id()),
                Duration.ofMinutes(10));

        VersionId id = VersionId.notBefore(small.clusterMillis(), 1);
        DeleteOptions once = DeleteOptions.defaults().withVersion(id);
        Optional<Throwable> failure =
                apart.world.failureOf(ClustersApart.files(small).versions().deleteAsync("a", later.version(), once));

        assertThat(failure).get().asString().contains("have yet to arrive");

        apart.awaitOne(apart.nodes);
        assertThat(apart.await(
                        ClustersApart.files(small).versions().deleteAsync("a", later.version(), once.retryOf(id))))
                .isPresent();
    }

    @Test
    void theBucketKeepsVersionsIfEitherDidAndTheOtherNotesHaveNoForce() {
        change(large, settings -> settings.withVersioning(Versioning.ON).withNote("owner", "ada"));
        change(small, settings -> settings.withNote("owner", "bob").withNote("policy", "public"));
        put(small, "a", "earlier", Notes.NONE);
        put(large, "a", "later", Notes.NONE);

        apart.meet();
        apart.awaitOne(apart.nodes);

        BucketSettings settings =
                apart.await(small.cluster().bucketInfoAsync(World.BUCKET)).settings();
        assertThat(settings.versioning()).isEqualTo(Versioning.ON);
        assertThat(settings.notes())
                .containsEntry("owner", "ada")
                .doesNotContainKey("policy")
                .containsValues("bob", "public");
        assertThat(texts("a")).containsExactly("later", "earlier");
    }
}
