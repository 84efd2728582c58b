package io.keplerfs.nio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Directories over keys that were not written through the file system. */
class DirectoriesTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    private static List<String> names(String directory) throws IOException {
        try (Stream<Path> entries = Files.list(FILES.path(directory))) {
            return entries.map(entry -> entry.getFileName().toString()).toList();
        }
    }

    @Test
    void aDirectoryStaysWhenItsLastFileIsDeleted() throws IOException {
        FILES.put("a/b/c");

        Files.delete(FILES.path("a/b/c"));
        assertThat(FILES.bucket.find("a/b/").orElseThrow().contentType()).isEqualTo("application/x-directory");
        Files.delete(FILES.path("a/b"));
        Files.delete(FILES.path("a"));

        assertThat(FILES.keys()).isEmpty();
    }

    @Test
    void aFileThatArrivesWhileItsDirectoryIsDeletedStays() throws IOException {
        Path directory = Files.createDirectory(FILES.path("a"));
        FILES.before("delete", () -> FILES.put("a/b"));

        Files.delete(directory);

        assertThat(names("a")).containsExactly("b");
    }

    @Test
    void keysThatNoPathCanNameAreNeitherListedNorDeleted() throws IOException {
        FILES.put("/a", "a//b", "a/./b", "a/..", "a/\0", "data/");

        assertThat(names("/")).containsExactly("a", "data");
        for (String directory : List.of("a", "data")) {
            assertThat(names(directory)).isEmpty();
            assertThatThrownBy(() -> Files.delete(FILES.path(directory)))
                    .isInstanceOf(DirectoryNotEmptyException.class);
        }
    }

    @Test
    void aFileHidesTheDirectoryOfItsNameUntilItIsDeleted() throws IOException {
        FILES.put("a", "a/b");

        assertThat(names("/")).containsExactly("a");
        assertThatThrownBy(() -> names("a")).isInstanceOf(NotDirectoryException.class);
        assertThat(Files.readString(FILES.path("a/b"))).isEqualTo("a/b");

        Files.delete(FILES.path("a"));
        assertThat(names("a")).containsExactly("b");
    }

    @Test
    void aListingReadsAPageWhenItNeedsItAndNamesEachEntryOnce() throws IOException {
        FILES.put("a", "a/b", "z");
        // They sort between "a" and "a/", and their metadata ends a page early.
        PutOptions heavy = PutOptions.defaults().withMetadata("ballast", "x".repeat(4000));
        for (int i = 0; i < 70; i++) {
            FILES.bucket.put("a." + i, new byte[0], heavy);
        }

        try (DirectoryStream<Path> listing = Files.newDirectoryStream(FILES.path("/"))) {
            Iterator<Path> entries = listing.iterator();
            List<Path> seen = new ArrayList<>(List.of(entries.next()));
            assertThat(FILES.calls).containsOnlyOnce("listPage");

            FILES.fail("listPage");
            assertThatThrownBy(() -> entries.forEachRemaining(seen::add))
                    .isInstanceOf(DirectoryIteratorException.class)
                    .hasCauseInstanceOf(UnavailableException.class);
            entries.forEachRemaining(seen::add);
            assertThat(seen).hasSize(72).doesNotHaveDuplicates();
        }
    }

    @Test
    void theRootIsADirectoryThatStays() throws IOException {
        Path root = FILES.path("/");

        assertThat(names("/")).isEmpty();
        assertThat(Files.createDirectories(root)).isDirectory();
        assertThatThrownBy(() -> Files.delete(root)).isExactlyInstanceOf(FileSystemException.class);
        assertThatThrownBy(() -> Files.readString(root)).isExactlyInstanceOf(FileSystemException.class);
    }

    @Test
    void aMissingBucketIsNamedWhenAFileIsOpened() {
        Path path = KeplerFileSystems.of(FILES.node.cluster().bucket("missing")).getPath("/a");

        assertThat(Files.notExists(path.getRoot())).isTrue();
        assertThatThrownBy(() -> Files.newOutputStream(path))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("missing");
    }

    @Test
    void aClusterThatDoesNotAnswerIsNotTakenForAMissingFile() {
        FILES.fail("find");

        assertThatThrownBy(() -> Files.deleteIfExists(FILES.path("a"))).isInstanceOf(UnavailableException.class);
    }
}
