package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileVersion;
import io.keplerfs.IndeterminateException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A delete or a move acts on the version that it has looked at, and a finished move stays finished. */
class RacingStepsTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    private static void move(Path root, String from, String to) throws IOException {
        Files.move(root.resolve(from), root.resolve(to), ATOMIC_MOVE);
    }

    private static void crashInMove(String before, String from, String to) {
        assertThatThrownBy(() -> move(INSTANCES.killedBefore(before), from, to)).isInstanceOf(Intercepted.Killed.class);
    }

    private static void put(String key, String tag) throws IOException {
        INSTANCES.bucket.put(key, key.getBytes(UTF_8), PutOptions.defaults().withNotes(Notes.NONE.withTag(tag)));
    }

    @ParameterizedTest
    @EnumSource
    void deleteOnCloseSparesANewerFile(Instances.Setup setup) throws IOException {
        Path root = INSTANCES.begin(setup);
        put("a", "");
        put("b", "");
        put("c", "");
        InputStream replaced = Files.newInputStream(root.resolve("a"), DELETE_ON_CLOSE);
        InputStream ofClosedSystem = Files.newInputStream(root.resolve("b"), DELETE_ON_CLOSE);
        InputStream unchanged = Files.newInputStream(root.resolve("c"), DELETE_ON_CLOSE);
        put("a", "");
        put("b", "");

        replaced.close();
        root.getFileSystem().close();
        ofClosedSystem.close();
        unchanged.close();

        assertThat(INSTANCES.keys()).containsExactly("a", "b");
    }

    /** A file of the S3 endpoint has a tag, which a claim leaves in place. */
    @ParameterizedTest
    @CsvSource({"EMBEDDED, ''", "EMBEDDED, of-s3", "VERSIONED, ''", "REMOTE, ''", "REMOTE_VERSIONED, of-s3"})
    void aDeleteLosesToAMoveThatHasClaimedTheFileSinceItsLookup(Instances.Setup setup, String tag) throws IOException {
        INSTANCES.begin(setup);
        put("a", tag);
        Path deleter = INSTANCES.before("delete", () -> crashInMove("delete", "a", "b"));

        assertThatThrownBy(() -> Files.delete(deleter.resolve("a"))).isInstanceOf(NoSuchFileException.class);
        assertThat(INSTANCES.keys()).containsExactly("b");
    }

    @Test
    void anAppendDoesNotLandOnTheCopiedSourceOfAFileWithATag() throws IOException {
        INSTANCES.begin(Instances.Setup.REMOTE);
        put("a", "of-s3");
        Path appender = INSTANCES.before("append", () -> crashInMove("delete", "a", "b"));

        Files.writeString(appender.resolve("a"), "!", CREATE, APPEND);

        assertThat(appender.resolve("a")).hasContent("!");
        assertThat(appender.resolve("b")).hasContent("a");
    }

    @Test
    void deletesAndMovesWorkWithANodeThatKnowsNoTagsOfClaims() throws IOException {
        INSTANCES.begin(Instances.Setup.EMBEDDED);
        put("a", "of-s3");
        put("b", "");
        Path root = INSTANCES.next((name, arguments, call) -> {
            if (name.equals("delete")
                    && arguments.length > 1
                    && arguments[1] instanceof DeleteOptions options
                    && options.ifTag().isPresent()) {
                throw new PreconditionFailedException(
                        "its tag is not " + options.ifTag().get());
            }
            return call.run();
        });

        move(root, "a", "c");
        Files.delete(root.resolve("b"));

        assertThat(INSTANCES.keys()).containsExactly("c");
    }

    @ParameterizedTest
    @EnumSource
    void aPlainMoveThatLosesLeavesNoCopy(Instances.Setup setup) throws IOException {
        Path root = INSTANCES.begin(setup);
        put("a", "");
        Path loser = INSTANCES.before("Versions.replaceNotes", () -> crashInMove("delete", "a", "b"));

        assertThatThrownBy(() -> Files.move(loser.resolve("a"), loser.resolve("c")))
                .isInstanceOf(NoSuchFileException.class);
        assertThat(TestFiles.names(root)).containsExactly("b");
    }

    @Test
    void aMoveToAnotherBucketFailsIfAnAtomicMoveHasClaimedItsSource() throws IOException {
        Path elsewhere = INSTANCES.begin(Instances.Setup.EMBEDDED).resolve("c");
        INSTANCES.begin(Instances.Setup.EMBEDDED);
        put("a", "");
        Path loser = INSTANCES.before("delete", () -> crashInMove("delete", "a", "b"));

        assertThatThrownBy(() -> Files.move(loser.resolve("a"), elsewhere))
                .hasMessageContaining("the target is written");
        assertThat(INSTANCES.keys()).containsExactly("b");
    }

    @ParameterizedTest
    @CsvSource({"VERSIONED, false", "VERSIONED, true", "REMOTE_VERSIONED, true"})
    void aSourceThatComesBackStays(Instances.Setup setup, boolean isConsumed) throws IOException {
        Path root = INSTANCES.begin(setup);
        put("a", "");
        move(root, "a", "b");
        if (isConsumed) {
            Files.delete(root.resolve("b"));
        }

        removeDeleteMarker("a");

        assertThat(TestFiles.names(root)).isEqualTo(isConsumed ? List.of("a") : List.of("a", "b"));
        Files.deleteIfExists(root.resolve("b"));
        Files.writeString(root.resolve("a"), "!", APPEND);
        assertThat(root.resolve("a")).hasContent("a!");
    }

    @Test
    void theSourceOfAMoveStaysAwayIfItsDeleteWasLost() throws IOException {
        INSTANCES.begin(Instances.Setup.EMBEDDED);
        put("a", "");
        AtomicBoolean isLost = new AtomicBoolean();
        Path root = INSTANCES.next((name, arguments, call) -> {
            if (name.equals("delete") && !isLost.getAndSet(true)) {
                throw new IndeterminateException("the test has lost it", VersionId.notBefore(1, 1));
            }
            return call.run();
        });

        move(root, "a", "b");

        assertThat(INSTANCES.keys()).containsExactly("b");
    }

    /** The ledger of the target still proves that the copy has happened. */
    @ParameterizedTest
    @CsvSource({"EMBEDDED", "REMOTE", "VERSIONED"})
    void theSourceOfADeadMoverGoesAlthoughAPutHasReplacedItsCopy(Instances.Setup setup) throws IOException {
        Path root = INSTANCES.begin(setup);
        put("a", "");
        crashInMove("delete", "a", "b");
        assertThat(root.resolve("b")).hasContent("a");

        put("b", "");

        assertThat(TestFiles.names(root)).containsExactly("b");
        assertThat(root.resolve("b")).hasContent("b");
        Files.writeString(root.resolve("a"), "!", CREATE, APPEND);
        assertThat(root.resolve("a")).hasContent("!");
    }

    /** Each write with an id of its own takes an entry in the ledger of the target, until that of the copy is dropped. */
    @ParameterizedTest
    @CsvSource({"EMBEDDED", "REMOTE"})
    void theSourceOfADeadMoverIsKeptIfNobodyCanTellThatItWasCopied(Instances.Setup setup) throws IOException {
        Path root = INSTANCES.begin(setup);
        put("a", "");
        crashInMove("delete", "a", "b");
        long copiedMillis = INSTANCES
                .bucket
                .find("b")
                .orElseThrow()
                .version()
                .notBeforeMillis()
                .orElseThrow();

        for (int write = 1; write <= Ledger.MOST_ENTRIES + 1; write++) {
            VersionId id = VersionId.notBefore(copiedMillis + write, write);
            INSTANCES.bucket.put(
                    "b", "newer".getBytes(UTF_8), PutOptions.defaults().withVersion(id));
        }

        assertThat(TestFiles.names(root)).containsExactly("a", "b");
        assertThat(root.resolve("b")).hasContent("newer");
        Files.writeString(root.resolve("a"), "!", CREATE, APPEND);
        assertThat(root.resolve("a")).hasContent("a!");
    }

    @Test
    void aFileSystemDeletesTheSourceOfADeadMoverBeforeItReplacesTheCopy() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        put("a", "");
        crashInMove("delete", "a", "b");

        Files.writeString(root.resolve("b"), "newer");

        assertThat(INSTANCES.keys()).containsExactly("b");
    }

    @Test
    void aSlowMoverDoesNotDeleteASourceThatHasComeBack() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.VERSIONED);
        put("a", "");

        move(
                INSTANCES.before("delete", () -> {
                    assertThat(root.resolve("a")).doesNotExist();
                    removeDeleteMarker("a");
                }),
                "a",
                "b");

        assertThat(INSTANCES.keys()).containsExactly("a", "b");
    }

    /** Each pass draws other ids. */
    @ParameterizedTest
    @EnumSource
    void ofTwoOppositeMovesThatHaveCrashedOneIsCompleted(Instances.Setup setup) throws IOException {
        for (int pass = 0; pass < 4; pass++) {
            Path root = INSTANCES.begin(setup);
            put("a", "");
            put("b", pass % 2 == 0 ? "" : "of-s3");
            claimRing(List.of("a", "b"), 0, new ArrayList<>());

            List<String> names = TestFiles.names(root);

            assertThat(names).hasSize(1).isEqualTo(INSTANCES.keys());
            assertThat(root.resolve(names.get(0))).hasContent(names.contains("a") ? "b" : "a");
        }
    }

    /** Both copies are on their way before either source is deleted. In a versioned bucket, each can still read its source. */
    @Test
    void oppositeMovesDoNotSwapTheirFiles() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.VERSIONED);
        put("a", "");
        put("b", "");
        List<Intercepted.Call> copies = new ArrayList<>();
        claimRing(List.of("a", "b"), 0, copies);

        for (Intercepted.Call copy : copies) {
            assertThatThrownBy(copy::run).isInstanceOf(PreconditionFailedException.class);
        }

        assertThat(TestFiles.names(root)).hasSize(1);
    }

    @RepeatedTest(4)
    void aLivingMoverEndsARing() throws IOException {
        INSTANCES.begin(Instances.Setup.EMBEDDED);
        put("a", "");
        put("b", "");

        move(INSTANCES.before("Versions.replaceNotes", () -> crashInMove("join", "a", "b")), "b", "a");

        assertThat(INSTANCES.keys()).containsExactly("a");
    }

    @ParameterizedTest
    @EnumSource
    void aMoveWaitsForTheMoveThatHasClaimedItsTarget(Instances.Setup setup) throws IOException {
        Path root = INSTANCES.begin(setup);
        put("a", "");
        put("b", "");

        move(INSTANCES.before("Versions.replaceNotes", () -> crashInMove("join", "b", "c")), "a", "b");

        assertThat(INSTANCES.keys()).containsExactly("b", "c");
        assertThat(root.resolve("b")).hasContent("a");
        assertThat(root.resolve("c")).hasContent("b");
    }

    @Test
    void aRingOfThreeCrashedMovesBlocksNobody() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        for (String key : List.of("a", "b", "c")) {
            put(key, "");
        }
        claimRing(List.of("a", "b", "c"), 0, new ArrayList<>());

        for (String name : TestFiles.names(root)) {
            Files.delete(root.resolve(name));
        }

        assertThat(INSTANCES.keys()).isEmpty();
    }

    /** Lets movers look at their files, claim each for a move to the next one, and crash. Collects the copies that they were sending. */
    private static void claimRing(List<String> keys, int at, List<Intercepted.Call> copies) {
        Path mover = INSTANCES.next((name, arguments, call) -> {
            if (name.equals("Versions.replaceNotes") && at + 1 < keys.size()) {
                claimRing(keys, at + 1, copies);
            } else if (name.equals("join")) {
                copies.add(call);
                throw new Intercepted.Killed();
            }
            return call.run();
        });
        assertThatThrownBy(() -> move(mover, keys.get(at), keys.get((at + 1) % keys.size())))
                .isInstanceOf(Intercepted.Killed.class);
    }

    private static void removeDeleteMarker(String key) throws IOException {
        FileVersion marker =
                INSTANCES.bucket.versions().find(key, Optional.empty()).orElseThrow();
        assertThat(marker.marker()).isTrue();
        INSTANCES.bucket.versions().delete(key, marker.file().version(), DeleteOptions.defaults());
    }

    private static Path restartedWorker(Instances.Setup setup) throws IOException {
        Path worker = INSTANCES.begin(setup);
        Files.createDirectory(worker.resolve("mine"));
        put("inbox/job", "");
        assertThat(TestFiles.names(worker.resolve("mine"))).isEmpty();
        return worker;
    }

    @ParameterizedTest
    @EnumSource
    void aRestartedWorkerFindsTheJobThatItHadOnlyClaimed(Instances.Setup setup) throws IOException {
        Path worker = restartedWorker(setup);
        crashInMove("join", "inbox/job", "mine/job");

        assertThat(TestFiles.names(worker.resolve("inbox"))).containsExactly("job");
        assertThat(worker.resolve("inbox/job")).hasContent("inbox/job");
        move(worker, "inbox/job", "mine/job");

        assertThat(INSTANCES.keys()).containsExactly("inbox/", "mine/", "mine/job");
    }

    @ParameterizedTest
    @EnumSource
    void aSlowMoverLosesToTheWorkerThatHasTakenOverItsClaim(Instances.Setup setup) throws IOException {
        Path worker = restartedWorker(setup);
        Path slow = INSTANCES.before("join", () -> {
            move(worker, "inbox/job", "mine/job");
            Files.delete(worker.resolve("mine/job"));
        });

        assertThatThrownBy(() -> move(slow, "inbox/job", "mine/job")).isInstanceOf(NoSuchFileException.class);
        assertThat(INSTANCES.keys()).containsExactly("inbox/", "mine/");
    }

    @Test
    void aWorkerDoesNotTakeOverAMoveWhoseCopyIsConsumed() throws IOException {
        Path worker = restartedWorker(Instances.Setup.EMBEDDED);
        crashInMove("delete", "inbox/job", "mine/job");
        INSTANCES.bucket.delete("mine/job");

        assertThat(TestFiles.names(worker.resolve("inbox"))).isEmpty();
        assertThat(INSTANCES.keys()).containsExactly("inbox/", "mine/");
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete", "move", "close"})
    void aDirectoryExistsAtEveryStepWhileTwoInstancesRemoveItsLastFiles(String how) throws IOException {
        Path observer = INSTANCES.begin(Instances.Setup.EMBEDDED);
        put("d/a", "");
        put("d/b", "");
        Path root = INSTANCES.next((name, arguments, call) -> {
            if (name.equals("delete")) {
                INSTANCES.bucket.delete("d/b");
            }
            Object result = call.run();
            assertThat(observer.resolve("d")).isDirectory();
            return result;
        });

        switch (how) {
            case "delete" -> Files.delete(root.resolve("d/a"));
            case "move" -> move(root, "d/a", "a");
            default ->
                Files.newInputStream(root.resolve("d/a"), DELETE_ON_CLOSE).close();
        }

        assertThat(TestFiles.names(observer.resolve("d"))).isEmpty();
    }

    @Test
    void aDirectoryThatHasComeBackBetweenTheLookupsOfADeleteGetsAMarker() throws IOException {
        Path other = INSTANCES.begin(Instances.Setup.EMBEDDED);
        Files.createDirectory(other.resolve("d"));
        AtomicBoolean isFirst = new AtomicBoolean(true);
        Path root = INSTANCES.next((name, arguments, call) -> {
            Object result = call.run();
            if (result instanceof CompletableFuture<?> marker && isFirst.getAndSet(false)) {
                marker.join();
                Files.delete(other.resolve("d"));
                put("d/a", "");
            }
            return result;
        });

        Files.delete(root.resolve("d/a"));

        assertThat(INSTANCES.keys()).containsExactly("d/");
    }

    @Test
    void aDirectoryThatAFileSystemHasSeenIsNotTakenForGranted() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        Files.createDirectory(root.resolve("d"));
        put("e/a", "");
        assertThat(root.resolve("e")).isDirectory();

        INSTANCES.bucket.deleteAll(List.of("d/", "e/a"));

        for (String directory : List.of("d", "e")) {
            assertThatThrownBy(() -> Files.writeString(root.resolve(directory + "/b"), "b"))
                    .isInstanceOf(NoSuchFileException.class);
        }
        Files.createDirectory(root.resolve("d"));
        INSTANCES.bucket.delete("d/");
        assertThat(root.resolve("d")).doesNotExist();
    }

    @Test
    void aDeleteDoesNotBringBackADirectoryThatAnotherHasRemoved() throws IOException {
        Path other = INSTANCES.begin(Instances.Setup.EMBEDDED);
        put("d/a", "");
        Path root = INSTANCES.next((name, arguments, call) -> {
            Object result = call.run();
            if (name.equals("delete")) {
                Files.deleteIfExists(other.resolve("d"));
            }
            return result;
        });

        Files.delete(root.resolve("d/a"));

        assertThat(INSTANCES.keys()).isEmpty();
    }

    @Test
    void aDirectoryThatAProgramHasAskedForOutlivesItsFiles() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        put("d/a", "");

        Files.createDirectories(root.resolve("d"));
        INSTANCES.bucket.delete("d/a");

        assertThat(root.resolve("d")).isEmptyDirectory();
    }
}
