package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.Piece;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.lock.file.Takeover;
import io.keplerfs.nio.protocol.AtomicMoves;
import io.keplerfs.nio.protocol.Environment;
import io.keplerfs.nio.protocol.Repeats;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Atomic moves that stop at a chosen step. {@code PathsModelTest} has the random cases. */
class AtomicMoveTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    private Path other;

    @BeforeEach
    void putTheSource() throws IOException {
        FILES.put("a");
        other = KeplerFileSystems.of(FILES.bucket).getPath("/");
    }

    private static void move() throws IOException {
        Files.move(FILES.path("a"), FILES.path("b"), ATOMIC_MOVE);
    }

    private static void crashBefore(String call) {
        FILES.before(call, () -> {
            throw new Intercepted.Killed();
        });
        assertThatThrownBy(AtomicMoveTest::move).isInstanceOf(Intercepted.Killed.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"join", "delete"})
    void theNextListingCompletesTheMoveAndShowsItsTarget(String call) throws IOException {
        crashBefore(call);

        assertThat(TestFiles.names(other)).containsExactly("b");
        assertThat(FILES.keys()).containsExactly("b");
    }

    @Test
    void whoeverConsumesTheTargetDeletesTheSource() throws IOException {
        crashBefore("delete");

        Files.delete(other.resolve("b"));

        assertThat(FILES.keys()).isEmpty();
    }

    @Test
    void aCrashedMoveLeavesANewerTargetAndKeepsItsSource() throws IOException {
        crashBefore("join");
        Files.writeString(other.resolve("b"), "newer");

        Files.writeString(other.resolve("a"), "!", APPEND);

        assertThat(FILES.get("a") + FILES.get("b")).isEqualTo("a!newer");
    }

    @Test
    void aMoverThatWasHelpedSucceedsEvenIfItsTargetIsConsumedByThen() throws IOException {
        FILES.before("join", () -> {
            assertThatThrownBy(() -> Files.move(other.resolve("a"), other.resolve("c"), ATOMIC_MOVE))
                    .isInstanceOf(NoSuchFileException.class);
            Files.delete(other.resolve("b"));
        });

        move();

        assertThat(FILES.keys()).isEmpty();
    }

    /** The help comes at the last moment. That is the release if no refusal is stored, as at format level 6. */
    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void aMoverThatIsHelpedWhileItGivesUpSucceeds(boolean isConsumed, boolean storesRefusal) throws IOException {
        AtomicLong changesOfNotes = new AtomicLong();
        Intercepted overtaken = (name, arguments, call) -> {
            boolean rulesOut = name.equals("delete") && arguments[0].equals("b");
            if (name.equals("join")) {
                FILES.bucket.put("b", new byte[0]);
            } else if (rulesOut && !storesRefusal) {
                throw new PreconditionFailedException("b has another etag");
            } else if (rulesOut || (name.endsWith("Notes") && changesOfNotes.incrementAndGet() == 2)) {
                FILES.bucket.delete("b");
                assertThat(Files.exists(other.resolve("a"))).isFalse();
                assertThat(FILES.get("b")).isEqualTo("a");
                if (isConsumed) {
                    Files.delete(other.resolve("b"));
                }
            }
            return call.run();
        };
        FileSystem mover = KeplerFileSystems.of(overtaken.wrap(FILES.bucket));

        Files.move(mover.getPath("a"), mover.getPath("b"), ATOMIC_MOVE);

        assertThat(FILES.keys()).isEqualTo(isConsumed ? List.of() : List.of("b"));
    }

    /** A file system that has listed the target's directory takes the claim over, and does not complete it. */
    private Path crashMoveIntoListedDirectory() throws IOException {
        Path directory = Files.createDirectory(other.resolve("d"));
        FILES.before("join", () -> {
            throw new Intercepted.Killed();
        });
        assertThatThrownBy(() -> Files.move(FILES.path("a"), FILES.path("d/b"), ATOMIC_MOVE))
                .isInstanceOf(Intercepted.Killed.class);
        assertThat(TestFiles.names(directory)).isEmpty();
        return directory;
    }

    @Test
    void theRepetitionOfACrashedMoveNeedsTheDirectoryOfItsTarget() throws IOException {
        Path directory = crashMoveIntoListedDirectory();
        FILES.bucket.delete("d/");

        assertThatThrownBy(() -> Files.move(other.resolve("a"), directory.resolve("b"), ATOMIC_MOVE))
                .isInstanceOf(NoSuchFileException.class);
        assertThat(FILES.keys()).containsExactly("a");
    }

    @Test
    void theRepetitionOfACrashedMoveTakesNoNameThatAWriterHasReserved() throws IOException {
        Path target = crashMoveIntoListedDirectory().resolve("b");

        try (OutputStream writer = Files.newOutputStream(target, CREATE_NEW)) {
            assertThatThrownBy(() -> Files.move(other.resolve("a"), target))
                    .isInstanceOf(FileAlreadyExistsException.class);
            writer.write('w');
        }

        assertThat(target).hasContent("w");
        assertThat(other.resolve("a")).exists();
    }

    @Test
    void theLateCopyOfAReleasedClaimIsUndone() throws IOException {
        Bucket versioned = TestFiles.create(FILES.node.cluster(), "versioned", 1);
        Path root = KeplerFileSystems.of(versioned).getPath("/");
        Files.writeString(root.resolve("a"), "a");
        Intercepted stalled = (name, arguments, call) -> {
            if (name.equals("join")) {
                Files.createFile(root.resolve("b"));
                Files.move(root.resolve("a"), root.resolve("c"), ATOMIC_MOVE);
                Files.delete(root.resolve("b"));
            }
            return call.run();
        };
        FileSystem late = KeplerFileSystems.of(stalled.wrap(versioned));

        assertThatThrownBy(() -> Files.move(late.getPath("a"), late.getPath("b"), ATOMIC_MOVE))
                .isInstanceOf(NoSuchFileException.class);
        assertThat(TestFiles.names(root)).containsExactly("c");
    }

    /** Claims a file for a mover that then stalls. */
    private static FileInfo claim(String source, String target, int order) throws IOException {
        FileInfo file = FILES.bucket.find(source).orElseThrow();
        VersionId id = VersionId.notBefore(System.currentTimeMillis(), order);
        MoveClaim claim = new MoveClaim(
                true,
                source,
                file.version(),
                target,
                FILES.bucket.find(target).orElseThrow().version(),
                id);
        FILES.bucket.annotate(source, Optional.empty(), claim::addTo);
        return FILES.bucket.find(source).orElseThrow();
    }

    /** The put stands for the commit of a node that has read the source of its copy before that was replaced. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLateCopyOfAMoveThatARingHasOvertakenIsRefused(boolean isEndedByNode) throws IOException {
        FILES.put("b");
        FILES.put("c");
        claim("a", "b", 1);
        FileInfo overtaken = claim("b", "c", 2);
        PutOptions copy = MoveClaim.ifUnchanged(PutOptions.defaults(), claim("c", "a", 3))
                .withNotes(overtaken.notes())
                .withVersion(MoveClaim.on(overtaken).orElseThrow().id());
        if (isEndedByNode) {
            assertThat(FILES.bucket.delete("a")).isFalse();
        }
        assertThat(other.resolve("a")).doesNotExist();
        assertThat(other.resolve("b")).hasContent("a");
        assertThat(other.resolve("c")).hasContent("c");

        assertThatThrownBy(() -> FILES.bucket.put("c", new byte[] {'b'}, copy))
                .isInstanceOf(PreconditionFailedException.class);

        assertThat(other.resolve("c")).hasContent("c");
    }

    @Test
    void aRefusedCopyLeavesTheSourceFree() throws IOException {
        FILES.before("join", () -> {
            throw ForbiddenException.quotaExceeded("the bucket is full", null);
        });

        assertThatThrownBy(AtomicMoveTest::move).isInstanceOf(ForbiddenException.class);
        assertThat(TestFiles.names(other)).containsExactly("a");
    }

    private static MoveClaim claimOn(String source) throws IOException {
        return MoveClaim.on(FILES.bucket.find(source).orElseThrow()).orElseThrow();
    }

    /** The put stands for the commit of a helper that has read the source while that was still claimed. */
    @Test
    void theLateCopyOfAMoveThatWasRefusedIsRefusedToo() throws IOException {
        FileInfo[] claimed = new FileInfo[1];
        FILES.before("join", () -> {
            claimed[0] = FILES.bucket.find("a").orElseThrow();
            throw ForbiddenException.quotaExceeded("the bucket is full", null);
        });
        assertThatThrownBy(AtomicMoveTest::move).isInstanceOf(ForbiddenException.class);
        PutOptions lateCopy = PutOptions.ifAbsent()
                .withNotes(claimed[0].notes())
                .retryOf(MoveClaim.on(claimed[0]).orElseThrow().id());

        assertThatThrownBy(() -> FILES.bucket.put("b", new byte[] {'a'}, lateCopy))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(FILES.keys()).containsExactly("a");
    }

    /** The put stands for the commit of a helper that has read the source while that was still claimed. */
    private static void assertLateCopyIsRefused(FileInfo claimed) {
        PutOptions lateCopy = PutOptions.ifAbsent()
                .withNotes(claimed.notes())
                .retryOf(MoveClaim.on(claimed).orElseThrow().id());
        assertThatThrownBy(() -> FILES.bucket.put("b", new byte[] {'a'}, lateCopy))
                .isInstanceOf(PreconditionFailedException.class);
    }

    @Test
    void aMoveThatHasFoundItsNewNameTakenMakesNoLateCopy() throws IOException {
        FileInfo[] claimed = new FileInfo[1];
        FILES.before("join", () -> {
            claimed[0] = FILES.bucket.find("a").orElseThrow();
            FILES.put("b");
        });
        assertThatThrownBy(() -> Files.move(FILES.path("a"), FILES.path("b")))
                .isInstanceOf(FileAlreadyExistsException.class);
        FILES.bucket.delete("b");

        assertLateCopyIsRefused(claimed[0]);
    }

    @Test
    void aMoveThatHasFoundItsNewNameTakenIsIndeterminateWhileItsCopyMayArrive() {
        Intercepted silent = (name, arguments, real) -> {
            if (name.equals("join")) {
                FILES.put("b");
            } else if (name.equals("delete")) {
                throw new UnavailableException("too few owners answer");
            }
            return real.run();
        };
        FileSystem mover = KeplerFileSystems.of(silent.wrap(FILES.bucket));

        assertThatThrownBy(() -> Files.move(mover.getPath("a"), mover.getPath("b")))
                .isInstanceOf(IndeterminateException.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCrashedMoveWhoseNewNameWasTakenMakesNoLateCopy(boolean isEndedByNode) throws IOException {
        crashBefore("join");
        FileInfo claimed = FILES.bucket.find("a").orElseThrow();
        FILES.put("b");
        if (isEndedByNode) {
            assertThat(FILES.bucket.delete("a")).isTrue();
        } else {
            Files.delete(other.resolve("a"));
        }
        FILES.bucket.delete("b");

        assertLateCopyIsRefused(claimed);
    }

    @Test
    void aHelperWhoseCopyHasTimedOutRulesItOutBeforeTheRelease() throws IOException {
        crashBefore("join");
        FileInfo claimed = FILES.bucket.find("a").orElseThrow();
        FILES.put("b");
        Intercepted slow = (name, arguments, real) -> {
            if (name.equals("join")) {
                throw new IndeterminateException(
                        "too few owners have answered", claimOn("a").id());
            }
            return real.run();
        };
        new AtomicMoves(slow.wrap(FILES.bucket), new Repeats(new VirtualEnvironment(1, new AtomicLong())))
                .settle(claimed, any -> false);
        assertThat(MoveClaim.on(FILES.bucket.find("a").orElseThrow())).isEmpty();
        FILES.bucket.delete("b");

        assertLateCopyIsRefused(claimed);
    }

    @Test
    void aCopyThatArrivesJustBeforeItIsRuledOutCompletesItsMove() throws IOException {
        crashBefore("join");
        FILES.put("b");
        FileInfo claimed = FILES.bucket.find("a").orElseThrow();
        PutOptions copy = PutOptions.ifAbsent().retryOf(claimOn("a").id());
        FILES.before("delete", () -> {
            FILES.bucket.delete("b");
            FILES.bucket.join("b", List.of(Piece.of(claimed)), copy);
        });

        assertThat(FILES.path("a")).doesNotExist();
        assertThat(FILES.keys()).containsExactly("b");
        assertThat(FILES.get("b")).isEqualTo("a");
    }

    @Test
    void aClaimThatMayBeTakenOverMakesNoLateCopy() throws IOException {
        crashBefore("join");
        AtomicLong nanos = new AtomicLong();
        AtomicMoves rival = new AtomicMoves(FILES.bucket, new Repeats(new VirtualEnvironment(1, nanos)));
        Takeover watch = new Takeover();
        assertThat(rival.mayTakeOver(claimOn("a"), watch)).isFalse();
        nanos.addAndGet(Duration.ofSeconds(5).toNanos());

        assertThat(rival.mayTakeOver(claimOn("a"), watch)).isTrue();

        assertLateCopyIsRefused(FILES.bucket.find("a").orElseThrow());
    }

    /** Claims the file a for a move to the new name b, whatever claim it has. */
    private static FileInfo takeOver() throws IOException {
        VersionId source = FILES.bucket.find("a").orElseThrow().version();
        VersionId id = VersionId.notBefore(System.currentTimeMillis(), 1);
        FILES.bucket.annotate("a", Optional.empty(), new MoveClaim(true, "a", source, "b", VersionId.NONE, id)::addTo);
        return FILES.bucket.find("a").orElseThrow();
    }

    /** At format level 6, the answer to a copy that a helper has made before can have the notes that this attempt has read. */
    @Test
    void aValidCopyIsNotUndoneForTheNotesInAnAnswer() throws IOException {
        Intercepted stalled = (name, arguments, real) -> {
            if (!name.equals("join")) {
                return real.run();
            }
            FileInfo copy = (FileInfo) real.run();
            FileInfo claimedAnew = takeOver();
            assertThat(other.resolve("a")).doesNotExist();
            return copy.withNotes(claimedAnew.notes());
        };
        AtomicMoves mover = new AtomicMoves(stalled.wrap(FILES.bucket), new Repeats(Environment.PROCESS));

        Optional<VersionId> moved = mover.tryMove(FILES.bucket.find("a").orElseThrow(), "b", Optional.empty());

        assertThat(FILES.keys()).containsExactly("b");
        assertThat(moved).isPresent();
    }

    /** A helper that has seen the note before may still undo the copy. */
    @Test
    void aVoidCopyWhoseNoteALaterClaimHasReplacedProvesNoMove() throws IOException {
        Intercepted stalled = (name, arguments, real) -> {
            if (!name.equals("join")) {
                return real.run();
            }
            VersionId id = claimOn("a").id();
            FileInfo copy = FILES.bucket.join(
                    "b", List.of(Piece.of(takeOver())), PutOptions.ifAbsent().retryOf(id));
            FILES.bucket.annotate("a", Optional.empty(), claimOn("a").released()::addTo);
            VersionId later = VersionId.notBefore(System.currentTimeMillis(), 2);
            FILES.bucket.annotate(
                    "b", Optional.empty(), new MoveClaim(true, "b", id, "d", VersionId.NONE, later)::addTo);
            return copy;
        };
        AtomicMoves mover = new AtomicMoves(stalled.wrap(FILES.bucket), new Repeats(Environment.PROCESS));

        Optional<VersionId> moved = mover.tryMove(FILES.bucket.find("a").orElseThrow(), "b", Optional.empty());

        assertThat(FILES.get("a")).isEqualTo("a");
        assertThat(moved).isEmpty();
    }

    @Test
    void theRetryOfAMoveOfKeysDeletesNoSourceForACopyThatIsVoid() throws IOException {
        crashBefore("join");
        VersionId id = claimOn("a").id();
        FILES.bucket.join(
                "b", List.of(Piece.of(takeOver())), PutOptions.ifAbsent().retryOf(id));
        FILES.bucket.annotate("a", Optional.empty(), claimOn("a").released()::addTo);

        assertThatThrownBy(
                        () -> FILES.bucket.move("a", "b", PutOptions.defaults().retryOf(id)))
                .isInstanceOf(IndeterminateException.class);
        assertThat(FILES.get("a")).isEqualTo("a");
    }

    /** The answer is that to the delete which rules the copy out. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRefusedMoverKeepsItsClaimOnlyWhileItsTargetIsSilent(boolean isSilent) throws IOException {
        Intercepted refused = (name, arguments, real) -> {
            if (name.equals("delete") && isSilent) {
                throw new UnavailableException("too few owners answer");
            } else if (name.matches("join|delete")) {
                throw new ForbiddenException("this key may not write the target");
            }
            return real.run();
        };
        FileSystem mover = KeplerFileSystems.of(refused.wrap(FILES.bucket));

        assertThatThrownBy(() -> Files.move(mover.getPath("a"), mover.getPath("b"), ATOMIC_MOVE))
                .isInstanceOf(isSilent ? IndeterminateException.class : ForbiddenException.class);
        assertThat(TestFiles.names(other)).containsExactly(isSilent ? "b" : "a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClaimWhoseCopyIsRuledOutIsReleasedAfterTwoAttempts(boolean replaces) throws IOException {
        if (replaces) {
            FILES.put("b");
        }
        crashBefore("join");
        DeleteOptions never = DeleteOptions.ifMatch(VersionId.NONE.toString())
                .retryOf(claimOn("a").id());
        assertThatThrownBy(() -> FILES.bucket.delete("b", never)).isInstanceOf(PreconditionFailedException.class);
        FILES.calls.clear();

        assertThat(FILES.path("a")).exists();

        assertThat(FILES.calls).filteredOn("join"::equals).hasSize(2);
        assertThat(MoveClaim.on(FILES.bucket.find("a").orElseThrow())).isEmpty();
    }

    /** A helper has sent the copy after another mover had claimed the source. */
    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "true, true"})
    void aSlowMoverDeletesNoSourceForACopyThatIsVoid(boolean isUndone, boolean isFull) throws IOException {
        FILES.put("c");
        Quotas quotas = ClusterAdmin.of(FILES.node.cluster()).quotas();
        AtomicBoolean hasStalled = new AtomicBoolean();
        Intercepted stalled = (name, arguments, real) -> {
            if (!name.equals(isFull ? "join" : "find") || hasStalled.getAndSet(true)) {
                return real.run();
            }
            MoveClaim late = claimOn("a");
            FileInfo source = claim("a", "c", 1);
            FILES.bucket.join(
                    "b", List.of(Piece.of(source)), PutOptions.ifAbsent().retryOf(late.id()));
            if (isUndone) {
                FILES.bucket.delete("b");
            }
            if (isFull) {
                quotas.set(FILES.bucket.name(), Quota.NONE.withFiles(2));
                quotas.count(FILES.bucket.name());
            }
            return real.run();
        };
        AtomicMoves mover = new AtomicMoves(stalled.wrap(FILES.bucket), new Repeats(Environment.PROCESS));

        assertThat(mover.tryMove(FILES.bucket.find("a").orElseThrow(), "b", Optional.empty()))
                .isEmpty();
        assertThat(FILES.get("a")).isEqualTo("a");
    }

    @Test
    void aMoveOnFullDisksLeavesTheSourceFree() throws IOException {
        FILES.before("join", () -> {
            throw UnavailableException.noSpace("the disks are full", null);
        });

        assertThatThrownBy(AtomicMoveTest::move).isInstanceOf(UnavailableException.class);
        assertThat(TestFiles.names(other)).containsExactly("a");
    }

    @ParameterizedTest
    @CsvSource({"join, a", "delete, b"})
    void aReaderThatMayNotWriteSeesOneOfTheNames(String call, String seen) throws IOException {
        crashBefore(call);
        Intercepted readOnly = (name, arguments, real) -> {
            if (name.matches("put|join|delete|.*Notes")) {
                throw new ForbiddenException("this key may only read");
            }
            return real.run();
        };
        Path root = KeplerFileSystems.of(readOnly.wrap(FILES.bucket)).getPath("/");

        assertThat(TestFiles.names(root)).containsExactly(seen);
        assertThat(Files.readString(root.resolve(seen))).isEqualTo("a");
    }

    @Test
    void aClaimThatCannotBeCompletedIsReleasedInTheEnd() throws IOException {
        crashBefore("join");
        Intercepted full = (name, arguments, real) -> {
            if (name.equals("join")) {
                throw ForbiddenException.quotaExceeded("the bucket is full", null);
            }
            return real.run();
        };
        VirtualEnvironment time = new VirtualEnvironment(1, new AtomicLong());
        Path source = new BucketFileSystem("", full.wrap(FILES.bucket), time).getPath("a");

        assertThatThrownBy(() -> Files.delete(source)).hasMessageContaining("is being moved to b");
        FileInfo claimed = FILES.bucket.find("a").orElseThrow();
        time.wallClockAhead = Duration.ofMinutes(6);
        Files.delete(source);

        PutOptions lateCopy = PutOptions.ifAbsent()
                .withNotes(claimed.notes())
                .retryOf(MoveClaim.on(claimed).orElseThrow().id());
        assertThatThrownBy(() -> FILES.bucket.put("b", new byte[] {'a'}, lateCopy))
                .isInstanceOf(PreconditionFailedException.class);
        assertThat(FILES.keys()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete", "delete|put"})
    void anOldClaimStaysWhileItsTargetHasNotRefusedTheCopy(String slowCalls) throws IOException {
        crashBefore("join");
        Intercepted slowTarget = (name, arguments, real) -> {
            if (name.equals("join")) {
                throw ForbiddenException.quotaExceeded("the bucket is full", null);
            } else if (name.matches(slowCalls) && arguments[0].equals("b")) {
                throw new IndeterminateException(
                        "no majority has answered in time", claimOn("a").id());
            }
            return real.run();
        };
        VirtualEnvironment time = new VirtualEnvironment(1, new AtomicLong());
        time.wallClockAhead = Duration.ofMinutes(6);
        Path source = new BucketFileSystem("", slowTarget.wrap(FILES.bucket), time).getPath("a");

        assertThatThrownBy(() -> Files.delete(source)).hasMessageContaining("is being moved to b");
        assertThat(MoveClaim.on(FILES.bucket.find("a").orElseThrow())).isPresent();
    }

    @Test
    void theUndoneCopyOfAnOldClaimDeletesNoSource() throws IOException {
        FILES.put("c");
        crashBefore("join");
        Intercepted claimedAnew = (name, arguments, real) -> {
            if (name.equals("join") && arguments[0].equals("b")) {
                claim("a", "c", 1);
            }
            return real.run();
        };
        VirtualEnvironment time = new VirtualEnvironment(1, new AtomicLong());
        time.wallClockAhead = Duration.ofMinutes(6);
        Path source = new BucketFileSystem("", claimedAnew.wrap(FILES.bucket), time).getPath("a");

        assertThat(Files.notExists(source)).isTrue();
        assertThat(FILES.keys()).containsExactly("c");
        assertThat(other.resolve("c")).hasContent("a");
    }

    @Test
    void aCopyOfAClaimedFileIsNotClaimed() throws IOException {
        crashBefore("join");
        FILES.bucket.copy("a", "c", PutOptions.defaults());

        assertThat(other.resolve("c")).hasContent("a");
        assertThat(FILES.keys()).containsExactly("a", "c");
    }
}
