package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.ForbiddenException;
import io.keplerfs.IndeterminateException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.nio.Instances.Setup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A move whose copy is refused reports that refusal only if nobody else completes the move. */
class RefusedMoveTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    /** Returns a root whose copies a quota refuses. The list collects them, so that a test can send them late. */
    private static Path refusingCopies(List<ThrowingCallable> copies) throws IOException {
        return INSTANCES.next((name, arguments, call) -> {
            if (name.equals("join")) {
                copies.add(call::run);
                throw ForbiddenException.quotaExceeded("the bucket is full", null);
            }
            return call.run();
        });
    }

    @Test
    void itSucceedsIfAnotherCallerHasMadeTheCopy() throws IOException {
        Path other = INSTANCES.begin(Setup.EMBEDDED);
        Files.writeString(other.resolve("a"), "content");
        Path root = INSTANCES.before("join", () -> {
            assertThat(Files.exists(other.resolve("a"))).isFalse();
            throw ForbiddenException.quotaExceeded("the bucket is full", null);
        });

        Files.move(root.resolve("a"), root.resolve("b"), ATOMIC_MOVE);

        assertThat(TestFiles.names(other)).containsExactly("b");
    }

    @Test
    void aPlainMoveThatAQuotaHasRefusedMakesNoCopyWithoutAClaim() throws IOException {
        Files.writeString(INSTANCES.begin(Setup.EMBEDDED).resolve("a"), "content");
        AtomicBoolean isFull = new AtomicBoolean(true);
        Path root = INSTANCES.next((name, arguments, call) -> {
            if (name.equals("join") && isFull.getAndSet(false)) {
                throw ForbiddenException.quotaExceeded("the bucket is full", null);
            }
            return call.run();
        });

        assertThatThrownBy(() -> Files.move(root.resolve("a"), root.resolve("b")))
                .isInstanceOf(ForbiddenException.class);
        assertThat(INSTANCES.keys()).containsExactly("a");

        Files.move(root.resolve("a"), root.resolve("b"));
        assertThat(INSTANCES.keys()).containsExactly("b");
    }

    @Test
    void itStaysIndeterminateIfAQuotaRefusesTheQuestionAboutALostCopy() throws IOException {
        Files.writeString(INSTANCES.begin(Setup.EMBEDDED).resolve("a"), "content");
        Path root = INSTANCES.next((name, arguments, call) -> switch (name) {
            case "join" ->
                throw new IndeterminateException(
                        "the test has lost it",
                        ((PutOptions) arguments[2]).version().orElseThrow());
            case "put" -> throw ForbiddenException.quotaExceeded("the bucket is full", null);
            default -> call.run();
        });

        assertThatThrownBy(() -> Files.move(root.resolve("a"), root.resolve("b"), ATOMIC_MOVE))
                .isInstanceOf(IndeterminateException.class);
    }

    /** Another caller may have read the claim before its release. */
    @Test
    void itsCopyCannotBeMadeAfterTheRefusal() throws IOException {
        Files.writeString(INSTANCES.begin(Setup.EMBEDDED).resolve("a"), "content");
        List<ThrowingCallable> copies = new ArrayList<>();
        Path root = refusingCopies(copies);
        assertThatThrownBy(() -> Files.move(root.resolve("a"), root.resolve("b"), ATOMIC_MOVE))
                .isInstanceOf(ForbiddenException.class);

        assertThatThrownBy(copies.get(0)).isInstanceOf(PreconditionFailedException.class);
        assertThat(TestFiles.names(root)).containsExactly("a");
    }

    @Test
    void itsLateCopyReplacesNoFileAfterASecondMoveWasRefused() throws IOException {
        Path first = INSTANCES.begin(Setup.EMBEDDED);
        Files.writeString(first.resolve("a"), "source");
        Files.writeString(first.resolve("b"), "target");
        List<ThrowingCallable> copies = new ArrayList<>();
        Path root = refusingCopies(copies);
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> Files.move(root.resolve("a"), root.resolve("b"), ATOMIC_MOVE))
                    .isInstanceOf(ForbiddenException.class);
        }

        assertThatThrownBy(copies.get(0)).isInstanceOf(PreconditionFailedException.class);
        assertThat(Files.readString(root.resolve("b"))).isEqualTo("target");
    }

    @Test
    void itIsIndeterminateIfItsClaimStays() throws IOException {
        Files.writeString(INSTANCES.begin(Setup.EMBEDDED).resolve("a"), "content");
        AtomicBoolean isRefused = new AtomicBoolean();
        Path root = INSTANCES.next((name, arguments, call) -> {
            if (name.equals("join")) {
                isRefused.set(true);
                throw ForbiddenException.quotaExceeded("the bucket is full", null);
            } else if (name.equals("Versions.replaceNotes") && isRefused.get()) {
                throw new UnavailableException("the test refuses the release");
            }
            return call.run();
        });

        assertThatThrownBy(() -> Files.move(root.resolve("a"), root.resolve("b"), ATOMIC_MOVE))
                .isInstanceOf(IndeterminateException.class);
    }
}
