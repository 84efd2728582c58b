package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.ForbiddenException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.text.ReservedKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code CREATE_NEW} is exclusive from the open, and {@code CREATE} never is. */
class ExclusiveCreateTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    private static OutputStream reserve(Path root) throws IOException {
        OutputStream out = Files.newOutputStream(root.resolve("a"), CREATE_NEW);
        out.write("first".getBytes(UTF_8));
        return out;
    }

    @ParameterizedTest
    @EnumSource
    void everyOtherWayToCreateTheNameIsRefusedAndNothingIsSeen(Instances.Setup setup) throws IOException {
        Path other = INSTANCES.begin(setup);
        Path source = Files.writeString(other.resolve("source"), "second");
        Path name = other.resolve("a");
        OutputStream holder = reserve(INSTANCES.next());
        List<TestFiles.Action> ways = List.of(
                () -> Files.newOutputStream(name, CREATE_NEW),
                () -> Files.newOutputStream(name, CREATE_NEW, APPEND),
                () -> Files.newByteChannel(name, CREATE_NEW, WRITE),
                () -> FileChannel.open(name, CREATE_NEW, WRITE),
                () -> AsynchronousFileChannel.open(name, CREATE_NEW, WRITE),
                () -> Files.createFile(name),
                () -> Files.createDirectory(name),
                () -> Files.copy(InputStream.nullInputStream(), name),
                () -> Files.copy(source, name),
                () -> Files.move(source, name));

        for (TestFiles.Action way : ways) {
            assertThatThrownBy(way::run).isInstanceOf(FileAlreadyExistsException.class);
        }
        assertThat(TestFiles.names(other)).containsExactly("source");
        assertThat(INSTANCES.bucket.exists("a")).isFalse();

        holder.close();
        assertThat(name).hasContent("first");
        assertThat(INSTANCES.bucket.versions().list(ReservedKeys.DIRECTORY)).isEmpty();
    }

    @Test
    void aRefusedOpenWaitsWithReadsAndSeesASmallFileAppear() throws IOException {
        OutputStream holder = reserve(INSTANCES.begin(Instances.Setup.EMBEDDED));
        List<String> calls = new ArrayList<>();
        Path other = INSTANCES.next((name, arguments, call) -> {
            calls.add(name);
            if (calls.size() == 15) {
                holder.close();
            }
            return call.run();
        });

        assertThatThrownBy(() -> reserve(other)).isInstanceOf(FileAlreadyExistsException.class);
        assertThat(calls).containsOnlyOnce("put", "listPageAsync").hasSize(9);

        assertThatThrownBy(() -> reserve(other)).isInstanceOf(FileAlreadyExistsException.class);
        assertThat(other.resolve("a")).hasContent("first");
    }

    @Test
    void aHolderThatStoresBetweenTheLookupAndTheReservationOfAnotherWins() throws IOException {
        OutputStream holder = reserve(INSTANCES.begin(Instances.Setup.EMBEDDED));
        Path late = INSTANCES.before("put", holder::close);

        assertThatThrownBy(() -> reserve(late)).isInstanceOf(FileAlreadyExistsException.class);
        assertThat(INSTANCES.keys()).containsExactly("a");
    }

    @ParameterizedTest
    @EnumSource
    void aLivingHolderKeepsItsName(Instances.Setup setup) throws IOException {
        Path slow = INSTANCES.begin(setup);
        Path other = INSTANCES.next();
        OutputStream holder = reserve(slow);

        for (int seconds = 0; seconds < 40; seconds += 5) {
            Instances.timeOf(slow).pause(Duration.ofSeconds(5));
            assertThatThrownBy(() -> reserve(other)).isInstanceOf(FileAlreadyExistsException.class);
        }

        holder.close();
        assertThat(INSTANCES.keys()).containsExactly("a");
    }

    @ParameterizedTest
    @EnumSource
    void theNameOfADeadHolderBecomesFreeAndItsLateCloseStoresNothing(Instances.Setup setup) throws IOException {
        OutputStream dead = reserve(INSTANCES.begin(setup));
        Path other = INSTANCES.next();
        assertThatThrownBy(() -> reserve(other)).isInstanceOf(FileAlreadyExistsException.class);

        Instances.timeOf(other).pause(Duration.ofSeconds(17));
        Files.move(Files.writeString(other.resolve("a"), "second", CREATE_NEW), other.resolve("b"), ATOMIC_MOVE);

        assertThatThrownBy(dead::close).isInstanceOf(FileSystemException.class);
        assertThat(INSTANCES.keys()).containsExactly("b");
    }

    @Test
    void oneOpenTakesOverFromAHolderThatDiedLongAgo() throws IOException {
        OutputStream dead = reserve(INSTANCES.begin(Instances.Setup.EMBEDDED));
        Path other = INSTANCES.next();
        Instances.timeOf(other).wallClockAhead = Duration.ofHours(1);

        Files.writeString(other.resolve("a"), "second", CREATE_NEW);

        assertThatThrownBy(dead::close).isInstanceOf(FileAlreadyExistsException.class);
        assertThat(other.resolve("a")).hasContent("second");
    }

    @Test
    void aHolderThatWasPausedStoresIfNobodyHasTakenItsName() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        OutputStream paused = reserve(root);
        Instances.timeOf(INSTANCES.next()).pause(Duration.ofMinutes(1));

        paused.close();

        assertThat(root.resolve("a")).hasContent("first");
    }

    @ParameterizedTest
    @EnumSource
    void aCopyThatReplacesEndsTheReservationOfAnother(Instances.Setup setup) throws IOException {
        OutputStream holder = reserve(INSTANCES.begin(setup));
        Path name = INSTANCES.next().resolve("a");

        Files.copy(new ByteArrayInputStream("second".getBytes(UTF_8)), name, REPLACE_EXISTING);

        assertThatThrownBy(holder::close).isInstanceOf(FileAlreadyExistsException.class);
        assertThat(name).hasContent("second");
        assertThat(INSTANCES.bucket.versions().list(ReservedKeys.DIRECTORY)).isEmpty();
    }

    @Test
    void ofTwoHoldersAfterAForeignDeleteOnlyTheSecondStores() throws IOException {
        OutputStream first = reserve(INSTANCES.begin(Instances.Setup.EMBEDDED));
        INSTANCES.deleteUnknownKeys();
        OutputStream second = reserve(INSTANCES.next());

        assertThatThrownBy(first::close).isExactlyInstanceOf(FileSystemException.class);
        second.close();

        assertThat(INSTANCES.keys()).containsExactly("a");
    }

    @Test
    void aWriterThatEndsWithoutAStoreFreesItsName() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        OutputStream deleted = reserve(root);
        Files.delete(root.resolve("a"));
        assertThat(INSTANCES.keys()).isEmpty();
        deleted.close();

        OutputStream discarded = reserve(root);
        root.getFileSystem().close();
        assertThat(INSTANCES.keys()).isEmpty();
        assertThatThrownBy(discarded::close).isInstanceOf(IOException.class);
    }

    @Test
    void aWriterCanBeginAnewRightAfterAnOutage() throws IOException {
        INSTANCES.begin(Instances.Setup.EMBEDDED);
        AtomicBoolean isDown = new AtomicBoolean();
        Path root = INSTANCES.next((name, arguments, call) -> {
            if (isDown.get()) {
                throw new UnavailableException("the test refuses " + name);
            }
            return call.run();
        });
        OutputStream failing = reserve(root);
        isDown.set(true);
        assertThatThrownBy(failing::close).isInstanceOf(UnavailableException.class);
        isDown.set(false);

        reserve(root).close();

        assertThat(INSTANCES.keys()).containsExactly("a");
    }

    /** Lucene, among others, ignores the refusal and opens the file. */
    @Test
    void createFileIsRefusedOnlyWhenTheFileOfAnotherCreateFileExists() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        Path killed = INSTANCES.next((name, arguments, call) -> {
            if (name.equals("delete") || (name.equals("put") && arguments[0].equals("a"))) {
                throw new UnavailableException("the test refuses " + name);
            }
            return call.run();
        });
        assertThatThrownBy(() -> Files.createFile(killed.resolve("a"))).isInstanceOf(UnavailableException.class);
        assertThat(INSTANCES.keys()).containsExactly(ReservedKeys.reservationOf("a"));

        Files.createFile(root.resolve("a"));

        assertThat(INSTANCES.keys()).containsExactly("a");
    }

    @Test
    void aReservationDoesNotTakeTheLastFileOfAQuota() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        ClusterAdmin.of(INSTANCES.cluster()).quotas().set(INSTANCES.bucket.name(), Quota.NONE.withFiles(1));

        reserve(root).close();

        assertThat(INSTANCES.keys()).containsExactly("a");
        assertThatThrownBy(() -> Files.createFile(root.resolve("b"))).isInstanceOf(ForbiddenException.class);
    }

    @ParameterizedTest
    @CsvSource({"ab, abcond", "'', second", "much longer, much longer"})
    void aWriterWithCreateWritesOverTheStartOfAFileThatHasAppeared(String own, String expected) throws IOException {
        Path name = INSTANCES.begin(Instances.Setup.REMOTE).resolve("a");

        try (OutputStream out = Files.newOutputStream(name, CREATE)) {
            Files.writeString(INSTANCES.next().resolve("a"), "second", CREATE);
            out.write(own.getBytes(UTF_8));
        }

        assertThat(name).hasContent(expected);
    }

    @Test
    void aLockedWriterWithCreateIsNotToldThatItsFileExists() throws IOException {
        Path root = INSTANCES.begin(Instances.Setup.EMBEDDED);
        Path other = INSTANCES.next().resolve("a");
        Files.writeString(other, "old");
        FileChannel channel = FileChannel.open(root.resolve("a"), CREATE, WRITE, TRUNCATE_EXISTING);
        Files.delete(other);
        channel.lock();
        Files.writeString(other, "new");

        assertThatThrownBy(channel::close).isExactlyInstanceOf(FileSystemException.class);
    }
}
