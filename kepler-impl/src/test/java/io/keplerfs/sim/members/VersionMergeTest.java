package io.keplerfs.sim.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.FileVersion;
import io.keplerfs.GetOptions;
import io.keplerfs.Hold;
import io.keplerfs.ListOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.WholeNode;
import io.keplerfs.sim.whole.World;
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
