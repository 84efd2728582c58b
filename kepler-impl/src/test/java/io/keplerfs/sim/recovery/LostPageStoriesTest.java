package io.keplerfs.sim.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Iterables;
import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.BucketSettings.Versioning;
import io.keplerfs.CorruptFileException;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileVersion;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Hold;
import io.keplerfs.ListOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.files.format.History;
import io.keplerfs.files.format.HistoryPage;
import io.keplerfs.sim.plans.Losses;
import io.keplerfs.sim.whole.ClustersApart;
import io.keplerfs.sim.whole.MoveStory;
import io.keplerfs.sim.whole.World;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Loses a page of older versions. An operator can give that page up, but never one that a node may still have. */
@Tag("long")
class LostPageStoriesTest {
    private static final String KEY = "report";
    private static final int VERSIONS = 40;
    private static final Duration PROMPTLY = Duration.ofSeconds(30);

    private final MoveStory story = new MoveStory(3);
    private HistoryPage page;

    @BeforeEach
    void putManyVersions() {
        keepVersions(false);
        fillAPage();
    }

    private void fillAPage() {
        for (int version = 0; version < VERSIONS; version++) {
            PutOptions wordy = PutOptions.defaults().withMetadata("text", "x".repeat(900));
            story.world.await(files(0).putAsync(KEY, new byte[] {(byte) version}, wordy));
        }
        story.world.pass(PROMPTLY);
        page = Losses.rowsOf(story.node(0)).stream()
                .filter(row -> row.key().key().equals(KEY))
                .flatMap(row -> History.of(RegisterValue.decode(row.value())).pages())
                .reduce((newer, older) -> older)
                .orElseThrow();
    }

    @Test
    void theListedIdGivesUpTheLostVersionsAndKeepsTheOthers() {
        List<VersionId> others =
                versions(0).stream().filter(id -> !page.mayHave(id)).toList();
        rotOn(0, 1, 2);
        assertThatThrownBy(() -> versions(1)).hasCauseInstanceOf(CorruptFileException.class);
        assertThat(missing()).flatExtracting(MissingFiles.File::versions).containsExactly(page.id());

        assertThat(removePage(DeleteOptions.defaults())).isPresent();

        assertThat(versions(2)).isNotEmpty().isEqualTo(others);
        assertThat(missing()).isEmpty();
        assertThat(story.status(0).obstacle()).isEmpty();
    }

    @Test
    void aPageThatOnlyTheCacheOfTheNodeHasIsRescued() {
        List<VersionId> all = versions(1);
        rotOn(0, 1, 2);

        assertRestoredBy(DeleteOptions.defaults());

        assertThat(versions(2)).hasSize(VERSIONS).isEqualTo(all);
    }

    @Test
    void aPageThatASilentNodeMayHaveStays() {
        rotOn(0, 1);
        story.node(2).crash();
        story.world.pass(PROMPTLY);

        assertThatThrownBy(() -> removePage(DeleteOptions.defaults())).hasCauseInstanceOf(UnavailableException.class);

        story.node(2).start();
        story.world.pass(PROMPTLY);
        assertThat(versions(1)).hasSize(VERSIONS);
    }

    @Test
    void aBucketWithHoldsDemandsTheOverride() {
        keepVersions(true);
        rotOn(0, 1, 2);

        assertThatThrownBy(() -> removePage(DeleteOptions.defaults())).hasCauseInstanceOf(ForbiddenException.class);
        assertThat(removePage(DeleteOptions.defaults().withHoldOverridden())).isPresent();
    }

    @Test
    void aVersionOfARescuedPageKeepsItsHold() {
        keepVersions(true);
        VersionId held = Iterables.getLast(versions(0));
        setHold(0, held, Hold.NONE.withLegal(true));
        // The change of a version opens its page, and later versions push it into a new one.
        fillAPage();
        assertThat(page.mayHave(held)).isTrue();
        List<VersionId> all = versions(1);
        rotOn(0, 1, 2);
        assertThatThrownBy(() -> setHold(2, held, Hold.NONE)).hasCauseInstanceOf(CorruptFileException.class);

        assertRestoredBy(DeleteOptions.defaults().withHoldOverridden());

        assertThat(versions(2)).isEqualTo(all);
        assertThatThrownBy(() -> remove(held, DeleteOptions.defaults())).hasCauseInstanceOf(ForbiddenException.class);
        setHold(2, held, Hold.NONE);
        assertThat(remove(held, DeleteOptions.defaults())).isPresent();
    }

    private void assertRestoredBy(DeleteOptions removal) {
        assertThatThrownBy(() -> removePage(removal))
                .hasCauseInstanceOf(PreconditionFailedException.class)
                .hasMessageContainingAll(page.id().toString(), "has restored", "Nothing was removed");
    }

    private void setHold(int through, VersionId version, Hold hold) {
        story.world.await(files(through).annotateAsync(KEY, Optional.of(version), notes -> notes.withHold(hold)));
    }

    private void keepVersions(boolean holds) {
        story.world.await(story.node(0)
                .cluster()
                .changeBucketAsync(World.BUCKET, old -> new BucketSettings(Versioning.ON, holds, old.notes())));
    }

    private void rotOn(int... nodes) {
        for (int node : nodes) {
            assertThat(story.node(node).diskContent.rot(page.chunk().id(), 0)).isPresent();
        }
    }

    private Optional<FileVersion> removePage(DeleteOptions options) {
        return remove(page.id(), options);
    }

    private Optional<FileVersion> remove(VersionId version, DeleteOptions options) {
        return story.world.await(files(1).versions().deleteAsync(KEY, version, options));
    }

    private List<MissingFiles.File> missing() {
        story.world.pass(PROMPTLY);
        return story.world
                .await(story.node(0).cluster().admin().repair().missingFilesAsync("", 10))
                .files();
    }

    private List<VersionId> versions(int through) {
        return story
                .world
                .await(files(through).versions().listPageAsync(ListOptions.prefix(KEY), Optional.empty()))
                .versions()
                .stream()
                .map(version -> version.file().version())
                .toList();
    }

    private Bucket files(int through) {
        return ClustersApart.files(story.node(through));
    }
}
