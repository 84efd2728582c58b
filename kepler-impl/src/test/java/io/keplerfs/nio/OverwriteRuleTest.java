package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.FluentIterable;
import io.keplerfs.UnavailableException;
import io.keplerfs.work.PartBuffer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Has what the {@link OpenFilesModel} cannot demand: calls that must succeed, large files, and races within a call. */
class OverwriteRuleTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    private Path mine;
    private Path theirs;

    @BeforeEach
    void begin() throws IOException {
        mine = INSTANCES.begin(Instances.Setup.EMBEDDED).resolve("f");
        theirs = INSTANCES.next().resolve("f");
    }

    private OutputStream stalledWith(byte[] content) throws IOException {
        OutputStream out = Files.newOutputStream(mine);
        out.write(content);
        Instances.timeOf(mine).pause(Duration.ofSeconds(2));
        return out;
    }

    @ParameterizedTest
    @ValueSource(strings = {"why", "wholesale"})
    void aStalledWriterWins(String own) throws IOException {
        mine = INSTANCES.before("put", () -> Files.writeString(theirs, "whole")).resolve("f");
        stalledWith(own.getBytes(UTF_8)).close();
        assertThat(theirs).hasContent(own);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "who"})
    void aStalledWriterThatMayBeAFragmentIsRefused(String own) throws IOException {
        mine = INSTANCES.before("put", () -> Files.writeString(theirs, "whole")).resolve("f");
        assertThatThrownBy(stalledWith(own.getBytes(UTF_8))::close).isInstanceOf(FileSystemException.class);
        assertThat(theirs).hasContent("whole");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTruncationRenewsTheTimeOnlyIfItCutsSomething(boolean othersAppend) throws IOException {
        FileTime set = FileTime.fromMillis(3000);
        Files.writeString(theirs, "old");
        try (FileChannel channel = FileChannel.open(mine, WRITE, TRUNCATE_EXISTING)) {
            Files.setLastModifiedTime(mine, set);
            if (othersAppend) {
                Files.writeString(theirs, "line", APPEND);
            }
            channel.truncate(0);
        }
        assertThat(theirs).isEmptyFile();
        assertThat(Files.getLastModifiedTime(theirs).equals(set)).isNotEqualTo(othersAppend);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStalledWriterThatEachAppendOvertakesThrowsAtItsTimeout(boolean isCopy) throws IOException {
        AtomicInteger puts = new AtomicInteger();
        mine = INSTANCES
                .next((name, arguments, call) -> {
                    if (name.equals("put") && arguments[0].equals("f")) {
                        puts.incrementAndGet();
                        Files.writeString(theirs, "-", CREATE, APPEND);
                        Instances.timeOf(mine).pause(Duration.ofSeconds(3));
                    }
                    return call.run();
                })
                .resolve("f");
        byte[] own = "longer than all appends".getBytes(UTF_8);

        assertThatThrownBy(() -> {
                    if (isCopy) {
                        Files.copy(new ByteArrayInputStream(own), mine, REPLACE_EXISTING);
                    } else {
                        stalledWith(own).close();
                    }
                })
                .isInstanceOf(UnavailableException.class);
        assertThat(puts).hasValueBetween(10, 12);
        assertThat(Files.readString(theirs)).endsWith("-".repeat(puts.get()));
    }

    @Test
    void aSlowStreamStoresANewFileWithOneRequest() throws IOException {
        List<String> calls = new ArrayList<>();
        mine = INSTANCES
                .next((name, arguments, call) -> {
                    calls.add(name);
                    return call.run();
                })
                .resolve("f");
        OutputStream out = stalledWith(new byte[1]);
        calls.clear();
        out.close();
        assertThat(calls).containsExactly("put");
    }

    @Test
    void aStalledWriterDoesNotTakeOldBytesForRemoved() throws IOException {
        Files.writeString(mine, "old");
        OutputStream out = stalledWith(new byte[0]);
        Files.writeString(theirs, "er", APPEND);
        assertThatThrownBy(out::close).isInstanceOf(FileSystemException.class);
        assertThat(theirs).hasContent("older");
    }

    @ParameterizedTest
    @CsvSource({"EMBEDDED, true", "EMBEDDED, false", "REMOTE, false"})
    @Tag("long")
    void thePartsThatWereSentCountToo(Instances.Setup setup, boolean isRetry) throws IOException {
        byte[] own = TestFiles.random(PartBuffer.MEMORY_BYTES + 10);
        byte[] other = Arrays.copyOf(own, own.length + 1);
        other[0] = (byte) (isRetry ? own[0] : ~own[0]);
        theirs = INSTANCES.begin(setup).resolve("f");
        mine = INSTANCES
                .before("PartUpload.complete", () -> Files.write(theirs, other))
                .resolve("f");
        OutputStream out = stalledWith(own);
        if (isRetry) {
            assertThatThrownBy(out::close).isInstanceOf(FileSystemException.class);
        } else {
            out.close();
        }
        assertThat(Arrays.mismatch(Files.readAllBytes(theirs), isRetry ? other : own))
                .isEqualTo(-1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRotationByCopyOrByReadingKeepsEachLine(boolean reads) throws IOException {
        Path archive = mine.resolveSibling("f.1");
        try (FileChannel log = FileChannel.open(Files.writeString(mine, "1"), APPEND)) {
            Files.writeString(theirs, "2", APPEND);
            log.write(UTF_8.encode("3"));
            assertThat(reads ? Files.write(archive, Files.readAllBytes(mine)) : Files.copy(mine, archive))
                    .hasContent("123");
            log.truncate(0).write(UTF_8.encode("4"));
        }
        assertThat(theirs).hasContent("4");
    }

    @Test
    void aReaderDoesNotSplitWhatOneCallAppends() throws IOException {
        Files.write(
                mine,
                FluentIterable.from(List.of("a", "b")).transform(letter -> {
                    assertThat(mine).hasContent("");
                    return letter.repeat(50_000);
                }),
                CREATE,
                APPEND);
        assertThat(Files.readAllLines(theirs)).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"100, first half and second half", "5000, first half"})
    void aReaderGivesAnotherThreadASecondToFinishItsRecord(long millis, String expected) throws Exception {
        FutureTask<OutputStream> open = new FutureTask<>(() -> Files.newOutputStream(mine, CREATE, APPEND));
        new Thread(open).start();
        OutputStream record = open.get();
        record.write("first half".getBytes(UTF_8));
        FutureTask<Void> finish = new FutureTask<>(() -> {
            record.write(" and second half".getBytes(UTF_8));
            record.close();
            return null;
        });
        Instances.timeOf(mine).repeat(Duration.ofMillis(millis), finish);

        assertThat(Files.readString(mine)).isEqualTo(expected);
    }

    @Test
    void inTheNextLogAnAppenderTakesBackOnlyWhatCameWithIt() throws IOException {
        try (FileChannel log = FileChannel.open(mine, CREATE, APPEND)) {
            Files.move(theirs, theirs.resolveSibling("f.1"));
            Files.writeString(theirs, "next");
            log.write(UTF_8.encode("12"));
            log.force(false);
            log.truncate(5).write(UTF_8.encode("3"));
            assertThatThrownBy(() -> log.truncate(0)).isInstanceOf(FileSystemException.class);
        }
        assertThat(theirs).hasContent("next13");
    }

    @Test
    void aCopyWithAttributesIsAnotherLog() throws IOException {
        try (FileChannel log = FileChannel.open(Files.writeString(mine, "old"), APPEND)) {
            Files.move(Files.copy(theirs, theirs.resolveSibling("g"), COPY_ATTRIBUTES), theirs, ATOMIC_MOVE);
            assertThatThrownBy(() -> log.truncate(0)).isInstanceOf(FileSystemException.class);
            log.lock();
            log.truncate(1);
        }
        assertThat(theirs).hasContent("o");
    }

    @Test
    void aSecondChannelDoesNotLeadATruncationToAnotherFile() throws IOException {
        FileChannel outdated = FileChannel.open(mine, CREATE, WRITE);
        INSTANCES.bucket.put("f", "next".getBytes(UTF_8));
        try (OutputStream log = Files.newOutputStream(mine, APPEND)) {
            log.write('!');
            assertThatThrownBy(() -> outdated.truncate(0).close()).isInstanceOf(FileSystemException.class);
        }
        assertThat(theirs).hasContent("next!");
    }
}
