package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Plants a mistake in each step of joins and uploads in parts, and shows that a test finds it. It compiles the one class with the
 * mistake, so that the node needs no switch for it.
 */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedJoinBugsTest {
    enum Bug {
        A_COPY_PINS_NOTHING(
                "Join",
                "shared -> pinWaiting()",
                "shared -> completedFuture(null)",
                "JoinLifeCycleTest#aCopyMovesNoByteAndLivesAsLongAsItIsNeeded"),
        A_JOIN_PINS_NOTHING(
                "Join",
                "stored -> pinWaiting()",
                "stored -> completedFuture(null)",
                "PartLifeCycleTest#theFileKeepsTheChosenPartsAndNothingElse"),
        INDEX_CHUNKS_ARE_NOT_PINNED(
                "ChunkOffsets",
                "range(0, parts())",
                "range(1, parts())",
                "JoinLifeCycleTest#aLongJoinedFileIsReadCopiedSalvagedAndCollected"),
        AN_EDGE_IS_CUT_WRONG("Join", "(int) from", "0", "JoinLifeCycleTest#aRangeKeepsItsInnerChunksAndTwoNewEdges"),
        A_PIN_WITHOUT_BYTES_COUNTS(
                "ChunkClient",
                "codes[at] == ChunkMessages.HAVE",
                "true",
                "JoinLifeCycleTest#aCopyOfLostChunksIsRefused"),
        ONE_OWNER_IS_ENOUGH(
                "StoredChunkPins",
                "write.hasEnough()",
                "true",
                "JoinLifeCycleTest#aCopyBringsBackChunksThatTooFewOwnersHold"),
        A_SILENT_OWNER_GETS_NO_HINT(
                "Upload",
                "note(chunk, write);",
                "",
                "JoinLifeCycleTest#anOwnerThatMissedTheCopyGetsItsPinsFromTheQueue"),
        THE_AUDIT_SKIPS_PARTS(
                "ChunkedVersion",
                "!BucketRecord.holdsManifest(key) && !isLoser",
                "key.bucket().startsWith(\"$\") && !isLoser",
                "JoinLifeCycleTest#theAuditKnowsTheChunksOfJoinedFilesAndOfParts"),
        DELETED_PARTS_KEEP_THEIR_PINS(
                "BucketRecord",
                "PartUploadName.isPart(key)",
                "false",
                "PartLifeCycleTest#theFileKeepsTheChosenPartsAndNothingElse"),
        A_LATE_PART_IS_ACKNOWLEDGED(
                "Parts",
                "file -> requireOpen(name, call.left())",
                "file -> completedFuture(null)",
                "PartLifeCycleTest#aPartThatArrivesAfterTheAbortIsRefusedAndSwept"),
        A_REPLACED_PART_IS_LEFT_OUT(
                "PartCompletion",
                "left.isEmpty()",
                "true",
                "PartLifeCycleTest#aPartThatIsReplacedDuringTheCompletionIsNeverLeftOut"),
        TWO_COMPLETIONS_WIN(
                "PartUploadRecords", ".filter(condition)", "", "PartLifeCycleTest#twoCompletionsWriteOneVersion"),
        THE_COMMIT_HAS_NO_LAST_BALLOT(
                "PartCompletion",
                "PartUploadRecords.ballotsOf(attempt)",
                "BallotWindow.ANY",
                "PartLifeCycleTest#aPausedNodeWritesNothingAfterAnAbort"),
        A_COMMIT_IS_SETTLED_TOO_EARLY(
                "PartUploadRecords",
                "BallotWindow.from(ballotsOf(attempt).belowTime())",
                "BallotWindow.ANY",
                "PartLifeCycleTest#anAbortWaitsForASlowCommit"),
        A_LOST_COMMIT_COUNTS_AS_DONE(
                "PartUploadRecords",
                "resolved.fate()",
                "WriteFateResult.Fate.CURRENT",
                "PartLifeCycleTest#anotherNodeFinishesWhatADeadOneBegan"),
        A_COMMIT_COUNTS_AS_LOST(
                "PartUploadRecords",
                "resolved.fate()",
                "WriteFateResult.Fate.NEVER",
                "PartLifeCycleTest#anotherNodeFinishesWhatADeadOneBegan"),
        A_COMMIT_IN_DOUBT_IS_FORGOTTEN(
                "PartCompletion",
                "earlier.choice().equals(choice)",
                "false",
                "PartLifeCycleTest#aFileWhoseCommitIsInDoubtDoesNotComeBack"),
        THE_SWEEP_LEAVES_PARTS(
                "PartSweep",
                "key -> ended &&",
                "key -> false &&",
                "PartLifeCycleTest#aPartThatArrivesAfterTheAbortIsRefusedAndSwept"),
        THE_SWEEP_DELETES_OPEN_PARTS(
                "PartSweep", "key -> ended &&", "key ->", "PartLifeCycleTest#anUploadExpiresSevenDaysAfterItsLastPart"),
        A_PART_DOES_NOT_PUT_OFF_THE_EXPIRY(
                "Parts",
                "records.touch(name, record, call.left())",
                "completedFuture(null)",
                "PartLifeCycleTest#anUploadExpiresSevenDaysAfterItsLastPart"),
        NOTHING_EXPIRES(
                "PartUploadRecords",
                "expiryMillis(record) <= loop.time().millis()",
                "false",
                "PartLifeCycleTest#anUploadExpiresSevenDaysAfterItsLastPart");

        private final String file;
        private final String right;
        private final String wrong;
        private final String test;

        Bug(String file, String right, String wrong, String test) {
            this.file = file;
            this.right = right;
            this.wrong = wrong;
            this.test = test;
        }
    }

    @ParameterizedTest
    @EnumSource
    void aPlantedBugIsFound(Bug bug) {
        PlantedSource.assertFound(bug.file, bug.right, bug.wrong, bug.test);
    }

    @Test
    void withoutABugTheSameRunnerFindsNothing() {
        Bug any = Bug.values()[0];
        PatchedCode unchanged =
                Patch.replacing(any.file, any.right, any.right).plant().inPlace();
        for (String test :
                Stream.of(Bug.values()).map(bug -> bug.test).distinct().toList()) {
            assertThat(PlantedSource.failureOf(test, unchanged)).as(test).isEmpty();
        }
    }
}
