package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.net.SocketTimeoutException;
import java.nio.file.CopyOption;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Others write the target of {@code Files.copy(in, path, REPLACE_EXISTING)} while its source stalls. */
class ReplacingCopyTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    private Path mine;
    private Path theirs;

    @BeforeEach
    void begin() throws IOException {
        mine = INSTANCES.begin(Instances.Setup.EMBEDDED).resolve("f");
        theirs = INSTANCES.next().resolve("f");
    }

    private static void copy(String content, Path target, TestFiles.Action atEnd) throws IOException {
        Files.copy(source(content, atEnd), target, REPLACE_EXISTING);
    }

    private static InputStream source(String content, TestFiles.Action atEnd) {
        InputStream end = new InputStream() {
            @Override
            public int read() throws IOException {
                atEnd.run();
                return -1;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                return read();
            }
        };
        return new SequenceInputStream(new ByteArrayInputStream(content.getBytes(UTF_8)), end);
    }

    private void timeOut(String fragment, TestFiles.Action meanwhile) {
        assertThatThrownBy(() -> copy(fragment, mine, () -> {
                    meanwhile.run();
                    throw new SocketTimeoutException();
                }))
                .isInstanceOf(SocketTimeoutException.class)
                .hasNoSuppressedExceptions();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFragmentSparesALaterCopy(boolean isSameInstance) {
        timeOut("a long fragment", () -> copy("whole", isSameInstance ? mine : theirs, () -> {}));

        assertThat(theirs).hasContent("whole");
        assertThat(INSTANCES.keys()).containsExactly("f");
    }

    @Test
    void aFragmentSparesACopyThatOvertakesItsStore() {
        mine = INSTANCES
                .next((name, arguments, call) -> {
                    if (name.equals("put") && arguments[0].equals("f")) {
                        copy("whole", theirs, () -> {});
                    }
                    return call.run();
                })
                .resolve("f");

        timeOut("fragment", () -> {});

        assertThat(theirs).hasContent("whole");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 9 << 20})
    void aFragmentSparesARetryThatIsNoCopy(int length) {
        timeOut("x".repeat(length), () -> Files.writeString(theirs, "x".repeat(length + 1)));

        assertThat(theirs).hasSize(length + 1L);
    }

    @Test
    void aFragmentDoesNotFollowARetryThatWasMovedAway() {
        timeOut("who", () -> {
            copy("whole", theirs, () -> {});
            Files.move(theirs, theirs.resolveSibling("done"));
        });

        assertThat(INSTANCES.keys()).containsExactly("done");
    }

    @Test
    void aFragmentLeavesTheNameToAnExclusiveWriter() throws IOException {
        List<OutputStream> retry = new ArrayList<>();
        timeOut("who", () -> {
            Files.deleteIfExists(theirs);
            retry.add(Files.newOutputStream(theirs, CREATE_NEW));
        });
        try (OutputStream out = retry.get(0)) {
            out.write('w');
        }

        assertThat(mine).hasContent("w");
    }

    @Test
    void anEarlierCopyFillsTheNameUntilTheLaterOneEnds() throws Exception {
        CompletableFuture<Boolean> began = new CompletableFuture<>();
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        FutureTask<Boolean> later = new FutureTask<>(() -> {
            copy("later", theirs, () -> {
                began.complete(true);
                mayEnd.join();
            });
            return true;
        });
        try {
            copy("earlier", mine, () -> {
                new Thread(later).start();
                began.join();
            });
            assertThat(mine).hasContent("earlier");
        } finally {
            mayEnd.complete(true);
        }
        later.get();

        assertThat(mine).hasContent("later");
    }

    private static void breakOff(String fragment, Path target, CopyOption... options) {
        assertThatThrownBy(() -> Files.copy(
                        source(fragment, () -> {
                            throw new SocketTimeoutException();
                        }),
                        target,
                        options))
                .isInstanceOf(SocketTimeoutException.class);
    }

    /** What others do to the name without a complete write. */
    enum Disturbance {
        DELETE,
        FAILED_COPY,
        FAILED_COPY_OF_OTHER_BYTES,
        LONGER_FAILED_COPY,
        FAILED_COPY_AND_DELETE,
        TWO_FAILED_COPIES,
        DELETE_AND_FAILED_NEW_COPY;

        void run(Path name, String content) throws IOException {
            if (name().startsWith("DELETE")) {
                Files.deleteIfExists(name);
            }
            switch (this) {
                case DELETE -> {}
                case FAILED_COPY -> breakOff(content.substring(0, 2), name, REPLACE_EXISTING);
                case FAILED_COPY_OF_OTHER_BYTES -> breakOff("other", name, REPLACE_EXISTING);
                case LONGER_FAILED_COPY -> breakOff(content + "more", name, REPLACE_EXISTING);
                case FAILED_COPY_AND_DELETE -> {
                    breakOff("other", name, REPLACE_EXISTING);
                    Files.delete(name);
                }
                case TWO_FAILED_COPIES -> {
                    breakOff("other", name, REPLACE_EXISTING);
                    breakOff("third", name, REPLACE_EXISTING);
                }
                case DELETE_AND_FAILED_NEW_COPY -> breakOff("other", name);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void aCompleteCopyOutlastsFailuresAndCleanups(Disturbance disturbance) throws IOException {
        for (Instances.Setup setup : List.of(Instances.Setup.VERSIONED, Instances.Setup.REMOTE)) {
            Path name = INSTANCES.begin(setup).resolve("f");
            for (Path other : List.of(name, INSTANCES.next().resolve("f"))) {
                copy("whole", name, () -> disturbance.run(other, "whole"));

                assertThat(other).hasContent("whole");
                assertThat(INSTANCES.bucket.find("f").orElseThrow().notes().pairs())
                        .isEmpty();
            }
        }
    }

    @Test
    void aCopyThatHasSentPartsReplacesAFragment() throws IOException {
        String content = "x".repeat(9 << 20);
        copy(content, mine, () -> Disturbance.FAILED_COPY.run(theirs, content));

        assertThat(theirs).hasSize(content.length());
    }

    @Test
    void aMoveFromADiskOutlastsAFailedCopy(@TempDir Path disk) throws IOException {
        AtomicBoolean isReserved = new AtomicBoolean();
        Path target = INSTANCES
                .next((name, arguments, call) -> {
                    Object result = call.run();
                    if (name.equals("put") && !isReserved.getAndSet(true)) {
                        breakOff("other", theirs, REPLACE_EXISTING);
                    }
                    return result;
                })
                .resolve("f");

        Files.move(Files.writeString(disk.resolve("f"), "whole"), target, REPLACE_EXISTING);

        assertThat(isReserved).isTrue();
        assertThat(theirs).hasContent("whole");
    }

    @Test
    void aCompleteCopyGivesWayToALaterOne() throws IOException {
        copy("earlier", mine, () -> copy("later", theirs, () -> {}));

        assertThat(mine).hasContent("later");
    }

    @ParameterizedTest
    @CsvSource({"5, xx", "5, ''", "9437184, later"})
    void aCompleteCopyThrowsIfALaterOneMayBeItsStart(int length, String later) {
        assertThatThrownBy(() -> copy("x".repeat(length), mine, () -> copy(later, theirs, () -> {})))
                .isInstanceOf(FileSystemException.class)
                .hasMessageContaining("has stored nothing");

        assertThat(mine).hasSize(later.length()).hasContent(later);
    }

    @Test
    void aCompleteCopyDoesNotSucceedBesideWhatABrokenStreamHasLeft() {
        assertThatThrownBy(() -> copy("whole", mine, () -> {
                    Files.deleteIfExists(theirs);
                    try (OutputStream out = Files.newOutputStream(theirs)) {
                        out.write("wh".getBytes(UTF_8));
                    }
                }))
                .isInstanceOf(FileSystemException.class)
                .hasMessageContaining("has stored nothing");
    }

    @Test
    void aFragmentSparesAnEarlierCopyThatEndsMeanwhile() throws Exception {
        CompletableFuture<Boolean> began = new CompletableFuture<>();
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        FutureTask<Boolean> earlier = new FutureTask<>(() -> {
            copy("whole", theirs, () -> {
                began.complete(true);
                mayEnd.join();
            });
            return true;
        });
        Thread thread = new Thread(earlier);
        thread.start();
        began.join();

        timeOut("other", () -> {
            mayEnd.complete(true);
            Uninterruptibles.joinUninterruptibly(thread);
        });

        earlier.get();
        assertThat(mine).hasContent("whole");
    }

    @Test
    void aFailedCopyAloneLeavesItsFragment() {
        timeOut("who", () -> {});

        assertThat(theirs).hasContent("who");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCopyThatDoesNotReplaceFailsIfItsNameIsDeleted(boolean isSameInstance) {
        assertThatThrownBy(() -> Files.copy(source("whole", () -> Files.delete(isSameInstance ? mine : theirs)), mine))
                .isExactlyInstanceOf(FileSystemException.class)
                .hasMessageContaining("Nothing was stored");
    }

    @Test
    void aRunningCopyKeepsOutAnExclusiveWriter() throws IOException {
        copy("whole", mine, () -> {
            assertThatThrownBy(() -> Files.createFile(theirs)).isInstanceOf(FileAlreadyExistsException.class);
            assertThat(INSTANCES.bucket.list("")).isEmpty();
        });

        assertThat(theirs).hasContent("whole");
    }
}
