package io.keplerfs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.keplerfs.KeplerException;
import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Plants a mistake in each step of joins and uploads in parts, and shows that a test finds it. It compiles the one class with the
 * mistake, so that the node needs no switch for it.
 */
@Tag("long")
class PlantedJoinBugsTest {
    enum Bug {
        A_COPY_PINS_NOTHING(
                "files/Join",
                "shared -> pinWaiting()",
                "shared -> completedFuture(null)",
                "JoinLifeCycleTest#aCopyMovesNoByteAndLivesAsLongAsItIsNeeded"),
        A_JOIN_PINS_NOTHING(
                "files/Join",
                "return pinWaiting()",
                "return completedFuture(null)",
                "PartLifeCycleTest#theFileKeepsTheChosenPartsAndNothingElse"),
        INDEX_CHUNKS_ARE_NOT_PINNED(
                "files/ChunkOffsets",
                "range(0, parts())",
                "range(1, parts())",
                "JoinLifeCycleTest#aLongJoinedFileIsReadCopiedSalvagedAndCollected"),
        AN_EDGE_IS_CUT_WRONG(
                "files/Join", "(int) from", "0", "JoinLifeCycleTest#aRangeKeepsItsInnerChunksAndTwoNewEdges"),
        A_PIN_WITHOUT_BYTES_COUNTS(
                "replication/ChunkClient",
                "codes[at] == ChunkMessages.HAVE",
                "true",
                "JoinLifeCycleTest#aCopyOfLostChunksIsRefused"),
        ONE_OWNER_IS_ENOUGH(
                "replication/StoredChunkPins",
                "write.hasEnough(ownerSets(id), all)",
                "true",
                "JoinLifeCycleTest#aCopyBringsBackChunksThatTooFewOwnersHold"),
        A_SILENT_OWNER_GETS_NO_HINT(
                "files/Upload",
                "note(chunk, write);",
                "",
                "JoinLifeCycleTest#anOwnerThatMissedTheCopyGetsItsPinsFromTheQueue"),
        THE_AUDIT_SKIPS_PARTS(
                "files/ChunkedVersion",
                "!BucketRecord.holdsManifest(key)",
                "key.bucket().startsWith(\"$\")",
                "JoinLifeCycleTest#theAuditKnowsTheChunksOfJoinedFilesAndOfParts"),
        DELETED_PARTS_KEEP_THEIR_PINS(
                "files/BucketRecord",
                "PartUploadName.isPart(key)",
                "false",
                "PartLifeCycleTest#theFileKeepsTheChosenPartsAndNothingElse"),
        A_LATE_PART_IS_ACKNOWLEDGED(
                "files/Parts",
                "file -> requireOpen(name, timeout)",
                "file -> completedFuture(null)",
                "PartLifeCycleTest#aPartThatArrivesAfterTheAbortIsRefusedAndSwept"),
        A_REPLACED_PART_IS_LEFT_OUT(
                "files/PartCompletion",
                "left.isEmpty()",
                "true",
                "PartLifeCycleTest#aPartThatIsReplacedDuringTheCompletionIsNeverLeftOut"),
        TWO_COMPLETIONS_WIN(
                "files/PartUploadRecords", ".filter(condition)", "", "PartLifeCycleTest#twoCompletionsWriteOneVersion"),
        THE_COMMIT_HAS_NO_LAST_BALLOT(
                "files/PartCompletion",
                "PartUploadRecords.ballotsOf(attempt)",
                "BallotWindow.ANY",
                "PartLifeCycleTest#aPausedNodeWritesNothingAfterAnAbort"),
        A_COMMIT_IS_SETTLED_TOO_EARLY(
                "files/PartUploadRecords",
                "BallotWindow.from(ballotsOf(attempt).belowTime())",
                "BallotWindow.ANY",
                "PartLifeCycleTest#anAbortWaitsForASlowCommit"),
        A_LOST_COMMIT_COUNTS_AS_DONE(
                "files/PartUploadRecords",
                "resolved.fate()",
                "WriteFateResult.Fate.CURRENT",
                "PartLifeCycleTest#anotherNodeFinishesWhatADeadOneBegan"),
        A_COMMIT_COUNTS_AS_LOST(
                "files/PartUploadRecords",
                "resolved.fate()",
                "WriteFateResult.Fate.NEVER",
                "PartLifeCycleTest#anotherNodeFinishesWhatADeadOneBegan"),
        A_COMMIT_IN_DOUBT_IS_FORGOTTEN(
                "files/PartCompletion",
                "earlier.choice().equals(choice)",
                "false",
                "PartLifeCycleTest#aFileThatWasWrittenAndReplacedDoesNotComeBack"),
        THE_SWEEP_LEAVES_PARTS(
                "files/PartSweep",
                "key -> ended &&",
                "key -> false &&",
                "PartLifeCycleTest#aPartThatArrivesAfterTheAbortIsRefusedAndSwept"),
        THE_SWEEP_DELETES_OPEN_PARTS(
                "files/PartSweep",
                "key -> ended &&",
                "key ->",
                "PartLifeCycleTest#anUploadExpiresSevenDaysAfterItsLastPart"),
        A_PART_DOES_NOT_PUT_OFF_THE_EXPIRY(
                "files/Parts",
                "records.touch(name, record, timeout)",
                "completedFuture(null)",
                "PartLifeCycleTest#anUploadExpiresSevenDaysAfterItsLastPart"),
        NOTHING_EXPIRES(
                "files/PartUploadRecords",
                "expiryMillis(record) <= nowMillis()",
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

    private static final String CLASS_PATH = System.getProperty("java.class.path");

    @ParameterizedTest
    @EnumSource
    void aPlantedBugIsFound(Bug bug, @TempDir Path directory) throws Exception {
        Path original = Path.of("src/main/java/io/keplerfs", bug.file + ".java");
        String source = Files.readString(original);
        assertThat(source).containsOnlyOnce(bug.right);
        Path changed =
                Files.writeString(directory.resolve(original.getFileName()), source.replace(bug.right, bug.wrong));
        assertThat(ToolProvider.findFirst("javac")
                        .orElseThrow()
                        .run(
                                System.out,
                                System.err,
                                "-proc:none",
                                "-cp",
                                CLASS_PATH,
                                "-d",
                                directory.toString(),
                                changed.toString()))
                .isZero();

        assertThat(failureOf(bug.test, directory))
                .get()
                .isInstanceOfAny(AssertionError.class, CompletionException.class, KeplerException.class);
    }

    @Test
    void withoutABugTheSameRunnerFindsNothing(@TempDir Path empty) throws Exception {
        for (String test :
                Stream.of(Bug.values()).map(bug -> bug.test).distinct().toList()) {
            assertThat(failureOf(test, empty)).as(test).isEmpty();
        }
    }

    /** Runs one test with its own copy of the project's classes. Those in the directory come first. */
    private static Optional<Throwable> failureOf(String test, Path classes) throws Exception {
        List<URL> path = new ArrayList<>();
        for (String entry : (classes + File.pathSeparator + CLASS_PATH).split(File.pathSeparator)) {
            path.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader loader = new URLClassLoader(path.toArray(URL[]::new), new LibrariesOnly())) {
            Class<?> type = loader.loadClass("io.keplerfs.files." + test.split("#")[0]);
            Object instance = ReflectionSupport.newInstance(type);
            Method method = type.getDeclaredMethod(test.split("#")[1]);
            return Optional.ofNullable(catchThrowable(() -> ReflectionSupport.invokeMethod(method, instance)));
        }
    }

    private static final class LibrariesOnly extends ClassLoader {
        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.startsWith("io.keplerfs.")) {
                throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
        }
    }
}
