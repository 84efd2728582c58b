package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.common.base.Throwables;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tells a file that has changed from one that has taken its name, in the calls that depend on that. */
@ParameterizedClass
@EnumSource(names = {"EMBEDDED", "REMOTE_VERSIONED"})
class FileIdentityTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    @Parameter
    Instances.Setup setup;

    private Bucket bucket;
    private Path mine;
    private Path theirs;

    @BeforeEach
    void begin() throws IOException {
        mine = INSTANCES.begin(setup).resolve("f");
        theirs = INSTANCES.next().resolve("f");
        bucket = INSTANCES.bucket;
        Files.writeString(theirs, "old");
    }

    private FileInfo head(String key) throws IOException {
        return bucket.find(key).orElseThrow();
    }

    private static void chmod(Path file, String permissions) throws IOException {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100_000})
    void onlyAPutOrACopyMakesAnotherFile(int appendedBytes) throws IOException {
        VersionId file = head("f").version();
        for (int append = 0; append < 3; append++) {
            assertThat(bucket.append("f", new byte[appendedBytes]).fileId()).isEqualTo(file);
        }
        Files.writeString(mine, "O", WRITE);
        chmod(mine, "rw-------");
        Files.move(mine, mine.resolveSibling("g"));

        assertThat(bucket.move("g", "h").fileId()).isEqualTo(file);
        assertThat(head("h").fileId()).isEqualTo(file);
        assertThat(bucket.list("")).map(FileInfo::fileId).containsExactly(file);
        assertThat(bucket.versions().list(""))
                .filteredOn(version -> !version.marker())
                .allMatch(version -> version.file().fileId().equals(file));

        assertThat(bucket.copy("h", "copy", PutOptions.defaults()).version())
                .isEqualTo(head("copy").fileId());
        assertThat(bucket.put("h", new byte[1]).version()).isEqualTo(head("h").fileId());
    }

    @Test
    void anIdleChannelDoesNotPretendToTruncateAFileThatHasMoved() throws IOException {
        try (FileChannel channel = FileChannel.open(mine, WRITE)) {
            Files.writeString(theirs, " and more", APPEND);
            Files.move(theirs, theirs.resolveSibling("g"));

            assertThatThrownBy(() -> channel.truncate(3)).isInstanceOf(FileSystemException.class);
            assertThat(channel.isOpen()).isTrue();
        }
    }

    @Test
    void aTruncationDoesNotFollowItsOwnAppenderIntoTheNextLog() throws IOException {
        Path overtaken = INSTANCES
                .before("append", () -> Files.move(theirs, theirs.resolveSibling("g")))
                .resolve("f");
        try (FileChannel appender = FileChannel.open(overtaken, CREATE, APPEND);
                FileChannel channel = FileChannel.open(overtaken, WRITE)) {
            appender.write(UTF_8.encode("next log"));

            assertThatThrownBy(() -> channel.truncate(4)).isInstanceOf(FileSystemException.class);
        }
        assertThat(theirs).hasContent("next log");
    }

    @Test
    void anAppenderSparesAnotherLogWithTheSameCreationTime() throws IOException {
        Files.getFileAttributeView(theirs, BasicFileAttributeView.class).setTimes(null, null, FileTime.fromMillis(1));
        try (FileChannel channel = FileChannel.open(mine, APPEND)) {
            Files.copy(theirs, theirs.resolveSibling("g"), COPY_ATTRIBUTES);
            Files.move(theirs.resolveSibling("g"), theirs, REPLACE_EXISTING);

            assertThatThrownBy(() -> channel.truncate(0)).isInstanceOf(FileSystemException.class);
        }
        assertThat(theirs).hasContent("old");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStoreKeepsPermissionsThatWereSetAfterItsLookup(boolean isWhole) throws IOException {
        chmod(theirs, "rw-rw-rw-");
        Path overtaken =
                INSTANCES.before("put", () -> chmod(theirs, "rw-------")).resolve("f");

        assertThat(isWhole ? Files.writeString(overtaken, "new") : Files.writeString(overtaken, "new", WRITE))
                .hasContent("new");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(theirs)))
                .isEqualTo("rw-------");
    }

    @Test
    void aStoreBringsNoPermissionsOfTheFileThatWasReplacedAfterItsLookup() throws IOException {
        Set<PosixFilePermission> usual = Files.getPosixFilePermissions(theirs);
        chmod(theirs, "rw-rw-rw-");

        Files.writeString(
                INSTANCES.before("put", () -> bucket.put("f", new byte[1])).resolve("f"), "new");

        assertThat(Files.getPosixFilePermissions(theirs)).isEqualTo(usual);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theFunctionOfAnnotateRunsAgainOnlyForAnotherFile(boolean isReplaced) throws IOException {
        bucket.append("f", new byte[1]);
        AtomicInteger runs = new AtomicInteger();

        bucket.annotate("f", Optional.empty(), notes -> {
            if (runs.incrementAndGet() == 1) {
                assertThatCode(() ->
                                (isReplaced ? bucket.put("f", new byte[9]) : bucket.append("f", new byte[1])).key())
                        .doesNotThrowAnyException();
            }
            return notes.with("run", runs.toString());
        });

        assertThat(head("f").notes().pairs()).containsOnlyKeys("run").containsValue(isReplaced ? "2" : "1");
    }

    @ParameterizedTest
    @CsvSource({"false, 1", "false, 2", "true, 1", "true, 2"})
    void aFunctionOfAnnotateThatFailsChangesNothing(boolean isAsync, int failingRun) throws IOException {
        RuntimeException broken = new IllegalStateException("broken");
        AtomicInteger runs = new AtomicInteger();
        UnaryOperator<Notes> change = notes -> {
            if (runs.incrementAndGet() == failingRun) {
                throw broken;
            } else if (runs.get() == 1) {
                assertThatCode(() -> bucket.put("f", new byte[9])).doesNotThrowAnyException();
            }
            return notes.with("run", runs.toString());
        };

        assertThatThrownBy(() -> {
                    if (isAsync) {
                        bucket.annotateAsync("f", Optional.empty(), change).join();
                    } else {
                        bucket.annotate("f", Optional.empty(), change);
                    }
                })
                .satisfies(failure ->
                        assertThat(Throwables.getCausalChain(failure)).contains(broken));
        assertThat(runs).hasValue(failingRun);
        assertThat(head("f").notes()).isEqualTo(Notes.NONE);
    }

    @Test
    void aTagDoesNotReachALongerFile() throws IOException {
        bucket.append("f", new byte[1]);
        AtomicInteger runs = new AtomicInteger();

        bucket.annotate("f", Optional.empty(), notes -> {
            if (runs.incrementAndGet() == 1) {
                assertThatCode(() -> bucket.append("f", new byte[1])).doesNotThrowAnyException();
            }
            return notes.withTag("run " + runs);
        });

        assertThat(head("f").tag()).isEqualTo("run 2");
    }

    /** A bucket that runs an action once, when one of its own default methods is about to make this call. */
    private Bucket before(String call, TestFiles.Action action) {
        AtomicBoolean hasRun = new AtomicBoolean();
        OwnProxy handler = (proxy, method, arguments) -> {
            if (method.getName().equals(call) && !hasRun.getAndSet(true)) {
                action.run();
            }
            try {
                return method.getName().equals("move")
                        ? InvocationHandler.invokeDefault(
                                proxy, InnerBucket.class.getMethod("move", method.getParameterTypes()), arguments)
                        : method.invoke(bucket, arguments);
            } catch (InvocationTargetException failure) {
                throw failure.getCause();
            }
        };
        return (Bucket) OwnProxy.of(handler, InnerBucket.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"join", "delete"})
    void ofTwoMovesOfAKeyOneSucceeds(String step) throws IOException {
        before(step, () -> assertThatThrownBy(() -> bucket.move("f", "second")).isInstanceOf(NotFoundException.class))
                .move("f", "first");

        assertThat(INSTANCES.keys()).containsExactly("first");
    }

    @Test
    void aMoveOfAKeyBeginsAgainAfterAnAppend() throws IOException {
        before("versions", () -> bucket.append("f", "er".getBytes(UTF_8))).move("f", "g");

        assertThat(INSTANCES.keys()).containsExactly("g");
        assertThat(bucket.get("g")).asString(UTF_8).isEqualTo("older");
    }

    @ParameterizedTest
    @ValueSource(strings = {"join", "delete"})
    void aRetryCompletesAMoveOfAKeyThatAnOutageHasStopped(String step) throws IOException {
        Bucket failing = before(step, () -> {
            throw new UnavailableException("too few owners answer");
        });
        VersionId id = catchThrowableOfType(IndeterminateException.class, () -> failing.move("f", "g"))
                .version();

        for (int retry = 0; retry < 2; retry++) {
            assertThat(bucket.move("f", "g", PutOptions.defaults().retryOf(id)).version())
                    .isEqualTo(id);
        }
        assertThat(INSTANCES.keys()).containsExactly("g");
    }
}
