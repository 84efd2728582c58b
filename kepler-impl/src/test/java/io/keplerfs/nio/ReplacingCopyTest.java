package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.net.SocketTimeoutException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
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
        Files.copy(
                new SequenceInputStream(new ByteArrayInputStream(content.getBytes(UTF_8)), end),
                target,
                REPLACE_EXISTING);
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

    @Test
    void aRunningCopyKeepsOutAnExclusiveWriter() throws IOException {
        copy("whole", mine, () -> {
            assertThatThrownBy(() -> Files.createFile(theirs)).isInstanceOf(FileAlreadyExistsException.class);
            assertThat(INSTANCES.bucket.list("")).isEmpty();
        });

        assertThat(theirs).hasContent("whole");
    }
}
