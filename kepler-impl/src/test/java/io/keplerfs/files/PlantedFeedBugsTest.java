package io.keplerfs.files;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plants a mistake in each rule of the change feed, and shows that a test finds it. */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedFeedBugsTest {
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            ChangeScan; shard.isMajority(answers.keySet()); true; ChangeFeedTest#theAnswerOfOneOwnerIsNotEnough
            Registers; found.ballot().compareTo(seen) >= 0; true; ChangeFeedTest#aWriteThatOnlyOneOwnerHasIsReportedOrCanNeverHappen
            MovedRow; stamps.get(i); 0; ChangeFeedTest#newOwnersRepeatNothingThatWasReadLongAgo
            ChangeCursor; CLOCK_MARGIN, Math::min; CLOCK_MARGIN, Math::max; ChangeFeedTest#anUnreadChangeIsFoundAfterAllItsOwnersWereReplaced
            TombstoneRemovalRpc; stamp == 0 ||; true ||; ChangeFeedTest#aDeleteIsKeptForAWeekAndAnOlderCursorFailsOnlyIfItHasMissedOne
            ChangeBatch; && missesTombstones(); && false; ChangeFeedTest#aDeleteIsKeptForAWeekAndAnOlderCursorFailsOnlyIfItHasMissedOne
            FeedFilter; BallotFloor.isFloor(row.key()); false; FilteredFeedTest#aForgottenDeleteEndsAnOldCursorButNotOneThatHasSeenOnlyEmptyPages
            ChangeBatch; Math.min(limit, pages; Math.min(Long.MAX_VALUE, pages; FilteredFeedTest#theCursorOfAPagePassesNoChangeThatThePageHasNoRoomFor
            RegisterAnswer; scanned.get().more() ?; false ?; FilteredFeedTest#aChangeBehindMoreOtherKeysThanOneScanReadsIsFound
            RegisterAnswer; || scannedUpTo() > 0; || false; FilteredFeedTest#aCursorThatPassesOnlyOtherKeysAdvancesAndGetsNewMarks
            AcceptorServer; durable instanceof Accepted; false; FilteredFeedTest#aWakeupThatComesBeforeTheScanHasEndedCounts
            """)
    void aPlantedBugIsFound(String file, String right, String wrong, String test) {
        PlantedSource.assertFound(file, right, wrong, test);
    }
}
