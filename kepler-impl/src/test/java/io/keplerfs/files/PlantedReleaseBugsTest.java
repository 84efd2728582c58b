package io.keplerfs.files;

import io.keplerfs.sim.Patch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plants a mistake in each step of releases, renewals and the removal of tombstones, and shows that a test finds it. */
@Tag("long")
@Tag("busy")
@Isolated
class PlantedReleaseBugsTest {
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            ReplacedVersionCleanup; decided ||; true ||; ChunkLifeCycleTest#aVersionThatIsCommittedAfterAnOwnerHasReplacedItKeepsItsChunks
            ReplacedVersionCleanup; needed -> needed; needed -> false; ReleaseTest#aCommitInDoubtThatAppearsKeepsItsChunks
            ReplacedVersionCleanup; return dropped; return false; FastWriteStoriesTest#theChunksOfADroppedConflictAreCollectedWithinHours
            ConflictStore; Manifest.isOf(record.loser(), upload); false; ReleaseTest#theLoserOfAConflictIsKeptWhileItsOnlyCopyIsAway
            UploadCommit; else if (mayAppear); else if (mayAppear = false); ReleaseTest#aCommitInDoubtThatAppearsKeepsItsChunks
            UploadCommit; else if (mayAppear); else if (false); ReleaseTest#aCommitInDoubtThatNeverAppearsIsReleasedSoon
            UploadCommit; upload.hintLacking(); upload.owners(); OperationCostTest#anOwnerThatStaysSilentHasAHintForItsChunk
            Upload; write.awaited().isDone(); true; OperationCostTest#aPutWritesNoHintForAnOwnerThatIsALittleSlower
            UploadReferences; released == 0; false; LatePinTest#aPinThatArrivesAfterItsOnlyUnpinLeavesNothingForEver
            VersionAudit; current ? answered; false ? answered; ReleaseTest#theWalkRenewsTheReferencesOfACurrentVersion
            VersionAudit; current ? answered; true ? answered; ReleaseTest#theWalkRenewsNothingThatItCannotProveCurrent
            OldReferenceCheck; apply(verdict, pin); apply(UploadNeedCheck.Verdict.NOT_NEEDED, pin); ReleaseTest#aFileKeepsItsChunksWhileNoWalkRuns
            TombstoneRemovalRpc; shardOf(key).equals(shard); false; TombstoneSweepTest#aPendingWriteKeepsItsTombstoneInALaterBatch
            TombstoneRemovalRpc; shardOf(row.key()).equals(shard); false; TombstoneSweepTest#aFormerOwnerLosesItsRowInALaterBatch
            """)
    void aPlantedBugIsFound(String file, String right, String wrong, String test) {
        PlantedSource.assertFound(file, right, wrong, test);
    }

    /** The bug is in a static initializer, so it needs a copy of the classes. */
    @Test
    void aSilentMemberThatIsNotConcernedIsFound() {
        PlantedSource.assertFound(
                "TombstoneSweepTest#aSilentMemberKeepsEveryBatch",
                Patch.replacing("TombstoneRemovalRpc", "List.of(), true", "List.of(), false")
                        .plant());
    }
}
