package io.keplerfs.folder;

import static io.keplerfs.folder.FileResult.Action.FAILED;
import static io.keplerfs.folder.FileResult.Action.SKIPPED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import com.google.common.jimfs.PathNormalization;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What becomes of keys that no disk takes, and of local entries that are no plain files. */
class LocalNamesTest extends FolderCase {
    private void storeInFolder(List<String> names) throws IOException {
        store(names.stream().map(folder::keyOf).toArray(String[]::new));
    }

    @Test
    void noKeyLeadsOutOfTheTarget() throws IOException {
        Path target = work.resolve("deep/target");
        List<String> illegal = List.of(
                "../out",
                "a/../../out",
                "..",
                ".",
                "./b",
                "/" + work.resolve("out"),
                "a//b",
                "nul\0",
                "x".repeat(300),
                "bytes/");
        storeInFolder(illegal);
        store("top/fine");

        assertThat(failedNames(() -> folder.download(target))).containsExactlyInAnyOrderElementsOf(illegal);

        assertThat(contents(work)).containsOnlyKeys("deep/target/fine");
    }

    @Test
    void aSyncUpDoesNotDeleteAKeyThatNoLocalFileCanHave() throws IOException {
        store("top/a//b", "top/../c", "top/extra");

        folder.syncFrom(work, heard.withDelete().withConfirmation(emptySource -> true));

        assertThat(keys()).containsExactly("top/../c", "top/a//b");
        assertThat(namesOf(SKIPPED)).containsExactly("../c", "a//b");
    }

    @Test
    void windowsGetsNoDriveBackslashStreamOrDevice() throws IOException {
        List<String> illegal = List.of(
                "..\\out",
                "C:out",
                "C:\\out",
                "\\\\host\\share",
                "a:stream",
                "CON",
                "d/nul.txt",
                "com1 .x",
                "dot.",
                ".. /out",
                "why?");
        storeInFolder(illegal);
        store("top/console/null");
        try (FileSystem windows = Jimfs.newFileSystem(Configuration.windows())) {
            assertThat(failedNames(() -> folder.download(windows.getPath("C:\\target"))))
                    .containsExactlyInAnyOrderElementsOf(illegal);

            assertThat(contents(windows.getPath("C:\\"))).containsOnlyKeys("target/console/null");
        }
    }

    @Test
    void unixTakesBackslashesAndDrivesAsPartOfAName() throws IOException {
        store("top/..\\out", "top/C:/x");
        try (FileSystem unix = Jimfs.newFileSystem(Configuration.unix())) {
            folder.download(unix.getPath("/target"));

            assertThat(contents(unix.getPath("/"))).containsOnlyKeys("target/..\\out", "target/C:/x");
        }
    }

    @Test
    void ofKeysThatCollideTheFirstWinsEveryTime() throws IOException {
        store("top/A", "top/a", "top/D/x", "top/d/y", "top/e\u0301", "top/\u00e9", "top/f", "top/f/g");
        Configuration likeMacOs = Configuration.unix().toBuilder()
                .setNameCanonicalNormalization(PathNormalization.NFD, PathNormalization.CASE_FOLD_ASCII)
                .build();
        try (FileSystem disk = Jimfs.newFileSystem(likeMacOs)) {
            Path target = disk.getPath("/target");
            for (FolderOptions options : List.of(heard, heard, DELETE)) {
                assertThat(failedNames(() -> folder.syncTo(target, options)))
                        .containsExactly("a", "d/y", "f/g", "\u00e9");

                assertThat(contents(target))
                        .containsExactly(
                                entry("A", "top/A"),
                                entry("D/x", "top/D/x"),
                                entry("e\u0301", "top/e\u0301"),
                                entry("f", "top/f"));
            }
        }
    }

    @Test
    void aDownloadFollowsNoLinkInItsTarget() throws IOException {
        store("top/directory/new", "top/file", "top/broken");
        try (FileSystem unix = Jimfs.newFileSystem(Configuration.unix())) {
            Path outside = write(unix.getPath("/outside"), "old");
            Path target = write(unix.getPath("/target"));
            Files.createSymbolicLink(target.resolve("directory"), outside);
            Files.createSymbolicLink(target.resolve("file"), outside.resolve("old"));
            Files.createSymbolicLink(target.resolve("broken"), outside.resolve("none"));

            assertThat(failedNames(() -> folder.syncTo(target, DELETE)))
                    .containsExactly("broken", "directory/new", "file");

            assertThat(contents(unix.getPath("/"))).containsExactly(entry("outside/old", "old"));
        }
    }

    @Test
    void anUploadSkipsLinksAndKeepsTheirKeysUnlessItFollowsThem() throws IOException {
        store("top/link/earlier");
        try (FileSystem unix = Jimfs.newFileSystem(Configuration.unix())) {
            Path source = write(unix.getPath("/source"), "a");
            Files.createSymbolicLink(source.resolve("link"), write(unix.getPath("/outside"), "b"));
            Files.createSymbolicLink(source.resolve("loop"), source);
            Files.createSymbolicLink(source.resolve("broken"), unix.getPath("/none"));

            folder.syncFrom(source, heard.withDelete());
            assertThat(namesOf(SKIPPED)).containsExactly("broken", "link", "link/earlier", "loop");
            assertThat(keys()).containsExactly("top/a", "top/link/earlier");

            assertThat(failedNames(() -> folder.syncFrom(source, DELETE.withLinksFollowed())))
                    .containsExactly("broken", "loop/");
            assertThat(keys()).containsExactly("top/a", "top/link/b", "top/link/earlier");
        }
    }

    @Test
    void aMarkerBecomesADirectoryAndAnEmptyDirectoryIsSkipped() throws IOException {
        bucket.put("top/", new byte[0]);
        bucket.put("top/a/b/", new byte[0]);

        folder.syncTo(work, DELETE);
        folder.syncFrom(work, heard.withDelete());

        assertThat(work.resolve("a/b")).isEmptyDirectory();
        assertThat(namesOf(SKIPPED)).containsExactly("a/b/");
        assertThat(keys()).containsExactly("top/", "top/a/b/");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aSocketIsSkippedAndANameThatIsNoTextFails() throws IOException {
        store("top/M\u00fcller");
        Path latin1 = Files.writeString(Path.of(URI.create(work.toUri() + "M%FCller")), "bytes");
        Files.writeString(Path.of(URI.create(work.toUri() + "text%EF%BF%BD")), "");
        try (ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            socket.bind(UnixDomainSocketAddress.of(work.resolve("s")));

            incomplete(() -> folder.syncFrom(work, heard.withDelete()));
        }

        assertThat(namesOf(SKIPPED)).containsExactly("s");
        assertThat(namesOf(FAILED)).containsExactly("M\ufffdller");
        assertThat(keys()).containsExactly("top/M\u00fcller", "top/text\ufffd");
        incomplete(() -> folder.syncTo(work, DELETE));
        assertThat(latin1).exists();
    }

    @Test
    void aDirectoryBeyondTheBudgetIsReadOnce(@TempDir Path scratch) throws IOException {
        List<String> names = IntStream.range(0, 200)
                .mapToObj(number -> "\u00e9" + number)
                .sorted()
                .toList();
        List<String> read = new ArrayList<>();
        Path directory = work.resolve("directory");
        Files.createDirectory(directory);
        for (String name : names) {
            Files.createFile(LocalNames.entryOf(directory, name));
        }

        try (SortedNames sorted = new SortedNames(directory, 1000, scratch, stray -> {})) {
            Files.move(directory, work.resolve("gone"));
            for (String name = sorted.peek(); name != null; name = sorted.peek()) {
                read.add(name);
                sorted.drop();
            }
        }

        assertThat(read).isEqualTo(names);
        assertThat(scratch).isEmptyDirectory();
    }

    @Test
    void withoutATemporaryFileItIsReadInSeveralPasses() throws IOException {
        List<String> names = IntStream.range(0, 200)
                .mapToObj(number -> number + "x".repeat(number % 50))
                .sorted()
                .toList();
        SortedNames sorted =
                new SortedNames(write(work, names.toArray(String[]::new)), 1000, work.resolve("none"), stray -> {});

        List<String> read = new ArrayList<>();
        for (String name = sorted.peek(); name != null; name = sorted.peek()) {
            read.add(name);
            sorted.drop();
        }

        assertThat(read).isEqualTo(names);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            *.tmp        | a.tmp d/e/a.tmp a.tmp/b | a.tmpx a.TMP
            /build       | build build/a           | d/build builder
            help/*.md    | help/a.md               | d/help/a.md help/d/a.md
            cache/       | cache/a d/cache/e/a     | cache d/cache
            **/a/b       | a/b d/e/a/b             | da/b
            a/**/b       | a/b a/d/e/b             | ab
            ./logs/**    | logs/a logs/d/a         | d/logs/a
            *.{jpg,png}  | a.jpg d/a.png           | a.gif
            """)
    void aGlobAppliesAsInAGitignore(String glob, String matching, String others) {
        assertThat(matching.split(" "))
                .allMatch(NameFilter.ALL.withInclude(glob))
                .noneMatch(NameFilter.ALL.withInclude("*").withExclude(glob));
        assertThat(others.split(" "))
                .noneMatch(NameFilter.ALL.withInclude(glob))
                .allMatch(NameFilter.ALL.withExclude(glob));
    }

    @Test
    void aTextThatIsNoGlobIsRefused() {
        assertThatThrownBy(() -> NameFilter.ALL.withExclude("[a")).hasMessage("'[a' is no glob: ] is missing");
        assertThatThrownBy(() -> NameFilter.ALL.withExclude("")).hasMessageContaining("names no file");
    }
}
