package io.keplerfs.nio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemAlreadyExistsException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Paths, globs and URIs. The default file system of Unix says what is right. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "a bucket follows the rules of Unix")
class PathsTest {
    @RegisterExtension
    static final TestFiles FILES = new TestFiles();

    private static final List<String> PATHS = List.of(
            "", "/", ".", "..", "a", "/a", "a/", "ab", "a/b", "/a/b", "//a//b/", "b", "a/b/c", "/a/c", "a/..", "/..",
            "../a", "../..", "./a", "a/./b", "a/../..", "/a/../b", "a.b", "a-b", "-", "^", "a,b", "]", "\\", "A", "&");

    private static final List<String> GLOBS = List.of(
            "",
            "*",
            "**",
            "?",
            "a*",
            "*/b",
            "**/b",
            "/**",
            "a?b",
            "a.b",
            "{a,b}",
            "{a,a/*,}",
            "a,b",
            "a}",
            "[ab]",
            "[a-c]",
            "[!a]",
            "[!a-c]*",
            "[-a]",
            "[a-]",
            "[^a]",
            "[\\]",
            "[a&&b]",
            "a[!x]b",
            "a[+-9]b",
            "\\a",
            "\\*",
            "]",
            "^",
            "(a)",
            "a+",
            "{[ab],?b}",
            "[",
            "[]",
            "[a/b]",
            "[c-a]",
            "{a",
            "{a,{b}}",
            "a\\");

    private static List<Object> outcomes(List<Supplier<Object>> calls) {
        return calls.stream().map(PathsTest::outcome).toList();
    }

    private static Object outcome(Supplier<Object> call) {
        try {
            return String.valueOf(call.get());
        } catch (RuntimeException failure) {
            return failure.getClass();
        }
    }

    private static List<Object> ofOne(Path path) {
        return outcomes(List.of(
                path::toString,
                path::isAbsolute,
                path::getRoot,
                path::getParent,
                path::getFileName,
                path::getNameCount,
                path::normalize,
                () -> path.getName(0),
                () -> path.getName(-1),
                () -> path.subpath(1, 3),
                () -> path.subpath(1, 1),
                () -> path.iterator().next()));
    }

    private static List<Object> ofTwo(Path one, Path other) {
        return outcomes(List.of(
                () -> one.resolve(other),
                () -> one.resolveSibling(other),
                () -> one.relativize(other),
                () -> one.startsWith(other),
                () -> one.endsWith(other),
                () -> one.equals(other),
                () -> Integer.signum(one.compareTo(other)),
                () -> one.getFileSystem().getPath(one.toString(), other.toString())));
    }

    @Test
    void everyPairOfPathsBehavesAsOnUnix() {
        for (String one : PATHS) {
            assertThat(ofOne(FILES.path(one))).as("'%s'", one).isEqualTo(ofOne(Path.of(one)));
            for (String other : PATHS) {
                assertThat(ofTwo(FILES.path(one), FILES.path(other)))
                        .as("'%s' and '%s'", one, other)
                        .isEqualTo(ofTwo(Path.of(one), Path.of(other)));
            }
        }
    }

    @Test
    void everyGlobMatchesAsOnUnix() {
        for (String glob : GLOBS) {
            assertThat(matches(FILES.system, glob)).as(glob).isEqualTo(matches(FileSystems.getDefault(), glob));
        }
    }

    @Test
    @ExtendWith(SeedReplay.class)
    void randomGlobsMatchAsOnUnix() {
        String characters = "aab-^![[]]{},*?/\\&";
        Random random = new Random(Seeds.one(1));
        for (int round = 0; round < 5000; round++) {
            StringBuilder text = new StringBuilder();
            random.ints(1 + random.nextInt(6), 0, characters.length())
                    .forEach(at -> text.append(characters.charAt(at)));
            String glob = text.toString();
            assertThat(matches(FILES.system, glob)).as(glob).isEqualTo(matches(FileSystems.getDefault(), glob));
        }
    }

    private static Object matches(FileSystem system, String glob) {
        return outcome(() -> PATHS.stream()
                .map(system::getPath)
                .filter(system.getPathMatcher("glob:" + glob)::matches)
                .toList());
    }

    @Test
    void noPathLeadsOutOfTheBucket() throws IOException {
        Files.writeString(FILES.path("../../a"), "text");

        assertThat(FILES.keys()).containsExactly("a");
        assertThatThrownBy(FILES.path("a")::toFile).isInstanceOf(UnsupportedOperationException.class);
        assertThatThrownBy(() -> FILES.path("\ud800")).isInstanceOf(InvalidPathException.class);
    }

    @Test
    void aUriFindsAFileWhileItsNodeIsRegistered() throws IOException {
        FILES.put("a b/%20?#ü");
        URI uri = URI.create("kepler://node_a/" + FILES.bucket.name() + "/a%20b/%2520%3F%23ü");

        Closeable registration = KeplerFileSystems.register(FILES.node);
        Path path = Path.of(uri);
        assertThat(Files.readString(path)).isEqualTo("a b/%20?#ü");
        assertThat(path.toUri()).isEqualTo(uri);
        assertThatThrownBy(() -> Path.of(URI.create(uri + "%FC"))).hasMessageContaining("no UTF-8");
        assertThat(Path.of(URI.create(uri + "%ef%bf%bd")).toString()).endsWith("\ufffd");
        assertThat(Path.of(URI.create("kepler:/" + uri.getRawPath()))).isEqualTo(path);
        assertThat(FileSystems.getFileSystem(uri)).isSameAs(path.getFileSystem());
        assertThatThrownBy(() -> KeplerFileSystems.register(FILES.node))
                .isInstanceOf(FileSystemAlreadyExistsException.class);

        registration.close();
        assertThat(path.getFileSystem().isOpen()).isFalse();
        assertThatThrownBy(() -> Path.of(uri)).isInstanceOf(FileSystemNotFoundException.class);
    }

    @Test
    void aBucketOfARegisteredNodeHasOneOpenFileSystem() throws IOException {
        URI uri = URI.create("kepler://node_a/" + FILES.bucket.name());
        Closeable registration = KeplerFileSystems.register(FILES.node);
        try (registration) {
            FileSystem first = FileSystems.newFileSystem(uri, Map.of());
            assertThatThrownBy(() -> FileSystems.newFileSystem(uri, Map.of()))
                    .isInstanceOf(FileSystemAlreadyExistsException.class);

            first.close();
            assertThat(Files.isDirectory(Path.of(uri))).isTrue();
        }
    }

    @Test
    void aUriWithoutANodeOrABucketIsRefused() {
        assertThatThrownBy(() -> Path.of(URI.create("kepler:///unknown/a")))
                .isInstanceOf(FileSystemNotFoundException.class);
        for (String uri : List.of("kepler://node_a/", "kepler:files/a", "kepler://node_a/files/a?b")) {
            assertThatThrownBy(() -> Path.of(URI.create(uri))).isInstanceOf(IllegalArgumentException.class);
        }
    }
}
