package io.keplerfs.files;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plants a mistake in each rule of the change feed, and shows that a test finds it. */
@Tag("long")
class PlantedFeedBugsTest {
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            register/ChangeScan; shard.isMajority(answers.keySet()); true; ChangeFeedTest#theAnswerOfOneOwnerIsNotEnough
            register/Registers; found.ballot().compareTo(seen) >= 0; true; ChangeFeedTest#aWriteThatOnlyOneOwnerHasIsReportedOrCanNeverHappen
            view/RegisterTransfer; i < stamps.size(); false; ChangeFeedTest#newOwnersRepeatNothingThatWasReadLongAgo
            register/ChangeCursor; CLOCK_MARGIN, Math::min; CLOCK_MARGIN, Math::max; ChangeFeedTest#anUnreadChangeIsFoundAfterAllItsOwnersWereReplaced
            register/TombstoneRemovalRpc; stamp == 0 ||; true ||; ChangeFeedTest#aDeleteIsKeptForAWeekAndAnOlderCursorFailsOnlyIfItHasMissedOne
            register/ChangeBatch; && missesTombstones(); && false; ChangeFeedTest#aDeleteIsKeptForAWeekAndAnOlderCursorFailsOnlyIfItHasMissedOne
            """)
    void aPlantedBugIsFound(String file, String right, String wrong, String test, @TempDir Path directory)
            throws Exception {
        PlantedSource.assertFound(file, right, wrong, test, directory);
    }
}
