package io.keplerfs.files;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plants a mistake in each step of releases, renewals and the removal of tombstones, and shows that a test finds it. */
@Tag("long")
class PlantedReleaseBugsTest {
    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            files/ReplacedVersionCleanup; decided ||; true ||; ChunkLifeCycleTest#aVersionThatIsCommittedAfterAnOwnerHasReplacedItKeepsItsChunks
            files/ReplacedVersionCleanup; needed -> needed; needed -> false; ReleaseTest#aCommitInDoubtThatAppearsKeepsItsChunks
            files/ReplacedVersionCleanup; return dropped; return false; FastWriteStoriesTest#theChunksOfADroppedConflictAreCollectedWithinHours
            files/ConflictStore; Manifest.isOf(record.loser(), upload); false; ReleaseTest#theLoserOfAConflictIsKeptWhileItsOnlyCopyIsAway
            files/UploadCommit; else if (mayAppear); else if (mayAppear = false); ReleaseTest#aCommitInDoubtThatAppearsKeepsItsChunks
            files/UploadCommit; else if (mayAppear); else if (false); ReleaseTest#aCommitInDoubtThatNeverAppearsIsReleasedSoon
            files/UploadCommit; upload.hintLacking(); upload.owners(); OperationCostTest#anOwnerThatStaysSilentGetsItsChunkFromTheQueue
            files/Upload; write.awaited().isDone(); true; OperationCostTest#aPutWritesNoHintForAnOwnerThatIsALittleSlower
            replication/UploadReferences; released == 0; false; LatePinTest#aPinThatArrivesAfterItsOnlyUnpinLeavesNothingForEver
            repair/VersionAudit; current ? answered; false ? answered; ReleaseTest#theWalkRenewsTheReferencesOfACurrentVersion
            repair/VersionAudit; current ? answered; true ? answered; ReleaseTest#theWalkRenewsNothingThatItCannotProveCurrent
            repair/OldReferenceCheck; apply(verdict, pin); apply(UploadNeedCheck.Verdict.NOT_NEEDED, pin); ReleaseTest#aFileKeepsItsChunksWhileNoWalkRuns
            register/TombstoneRemovalRpc; shardOf(key).equals(shard); false; TombstoneSweepTest#aPendingWriteKeepsItsTombstoneInALaterBatch
            register/TombstoneRemovalRpc; shardOf(row.key()).equals(shard); false; TombstoneSweepTest#aFormerOwnerLosesItsRowInALaterBatch
            register/TombstoneRemovalRpc; List.of(), true; List.of(), false; TombstoneSweepTest#aSilentMemberKeepsEveryBatch
            """)
    void aPlantedBugIsFound(String file, String right, String wrong, String test, @TempDir Path directory)
            throws Exception {
        PlantedSource.assertFound(file, right, wrong, test, directory);
    }
}
