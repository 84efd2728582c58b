package io.keplerfs.sim.uploads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import io.keplerfs.sim.Seeds;
import java.io.Serializable;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Proves that the model of uploads finds a broken sweep. No seed is recorded, because a bug shows within a few or has a story. */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedSweepBugsTest {
    private static final long MOST_SEEDS = 100;

    @ParameterizedTest
    @CsvSource({
        "commit-deletes-a-swept-file, is gone for good",
        "rollback-deletes-its-file, is gone for good",
        "rollback-is-not-in-the-ledger, files of the ledger stay",
        "undone-delete-is-in-the-ledger, although the ledger of",
        "ledger-outlives-its-query, although the ledger of",
        "sweep-moves-unclaimed-files, although the ledger of",
        "sweep-forgets-its-ledger, files of the ledger stay",
        "erasure-takes-an-upload-before-its-row, is gone for good",
        "erasure-trusts-the-ledger-for-a-reused-key, is gone for good",
        "erasure-follows-a-rollback, must not be touched|is gone for good|although the ledger of",
        "erasure-acts-without-its-commit, must not be touched|is gone for good|although the ledger of",
        "erasure-takes-later-uploads, must not be touched|is gone for good|although the ledger of",
        "erasure-compares-dates, counts as complete|must not be touched|is gone for good|although the ledger of",
        "erasure-ignores-doubt, is gone for good",
        "erasure-deletes-on-one-reading, is gone for good",
        "erasure-needs-the-slash, counts as complete",
        "erasure-ignores-the-put-of-an-outbox, counts as complete.*outbox",
        "erasure-ends-during-a-return, counts as complete",
        "removal-leaves-the-former-file, the former file has come back",
        "variant-of-any-version-is-served, is of another version",
        "sweep-leaves-variants, unused files stay",
        "move-outlasts-a-delete, has a copy of the deleted",
        "empty-cluster-begins-a-ledger, an empty cluster passes",
        "returned-row-gets-no-file, has not come back|unused files stay",
        "sweep-trusts-a-cut-off-query, must not be touched|is gone for good",
        "sweep-trusts-a-query-that-hides-most, must not be touched",
        "sweep-ignores-holds, documents/held must not be touched",
        "sweep-leaves-its-folder, must not be touched",
        "trash-expires-early, is gone for good"
    })
    void aPlantedBugIsFound(String bug, String violation) {
        PatchedCode planted = Patch.named(bug).plant().inPlace();
        long seed = Seeds.search(bug, MOST_SEEDS, one -> firstViolation(planted, one, violation));

        Seeds.expectReached(
                () -> assertThat(seed).as("the first seed that finds %s", bug).isNotNegative());
        if (seed >= 0) {
            assertThat(UploadsSimulation.run(seed).violations)
                    .as("without the bug")
                    .isEmpty();
        }
    }

    @Test
    void aStoryFindsTheDeleteOfAChangedFile() {
        assertFound(
                "sweep-deletes-a-changed-file",
                "files after the sweep",
                SweepStoriesTest::aFileThatIsWrittenAgainAfterItsCopyToTheTrashStays);
    }

    @Test
    void aStoryFindsTheErasureByAnotherQuery() {
        assertFound(
                "erasure-trusts-another-query",
                "files after the rollback",
                SweepStoriesTest::anOrderWaitsWhileTheQueryLacksOneOfItsTables);
    }

    @Test
    void aStoryFindsTheVariantsThatAnErasureLeaves() {
        assertFound(
                "erasure-leaves-variants",
                "variants after the erasure",
                SweepStoriesTest::anErasureTakesTheVariantsBeforeItEnds);
    }

    @Test
    void aStoryFindsTheVariantWithoutAReservation() {
        assertFound(
                "variant-is-stored-without-its-reservation",
                "variants after the erasure",
                SweepStoriesTest::aMakerThatStallsDuringAnErasureStoresNoVariant);
    }

    @Test
    void aStoryFindsTheVariantWithoutASecondLook() {
        assertFound(
                "variant-is-stored-without-a-second-look",
                "variants after the erasure",
                SweepStoriesTest::aMakerThatReservesItsPlaceAfterAnErasureStoresNoVariant);
    }

    private interface SweepStory extends Consumer<SweepStoriesTest>, Serializable {}

    private static void assertFound(String bug, String symptom, SweepStory story) {
        PatchedCode planted = Patch.named(bug).plant().inPlace();

        assertThatThrownBy(() -> planted.run(() -> tell(story)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(symptom);
    }

    private static void tell(SweepStory story) {
        SweepStoriesTest stories = new SweepStoriesTest();
        try {
            stories.startNode();
            story.accept(stories);
        } finally {
            stories.endThreads();
        }
    }

    /** A bug may break another rule first with some seeds. The search passes over those. */
    private static List<String> firstViolation(PatchedCode planted, long seed, String expected) {
        return planted.call(() -> UploadsSimulation.run(seed).violations).stream()
                .limit(1)
                .filter(Pattern.compile(expected).asPredicate())
                .toList();
    }
}
