package io.keplerfs.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.daemon.Launcher;
import io.keplerfs.cli.daemon.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bin/kepler} with a Java that prints its arguments. {@code .ci/archive} runs it with a real one. */
@DisabledOnOs(OS.WINDOWS)
class LauncherTest {
    private final Map<String, String> variables = new HashMap<>();

    @TempDir
    private Path directory;

    private Path root;

    @BeforeEach
    void install() throws IOException {
        root = directory.toRealPath().resolve("my kepler");
        write(root.resolve("bin/kepler"), Files.readString(Path.of("src/main/archive/bin/kepler")));
        write(root.resolve("lib/kepler.jar"), "");
        write(directory.resolve("my java/bin/java"), "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
        write(directory.resolve("my java/release"), "JAVA_VERSION=\"17.0.1\"\nJAVA_VERSION_DATE=\"2021-10-19\"\n");
        Files.createSymbolicLink(directory.resolve("second"), Path.of("my kepler/bin/kepler"));
        Files.createSymbolicLink(directory.resolve("first"), directory.resolve("second"));
        variables.put("PATH", System.getenv("PATH"));
        variables.put("JAVA_HOME", directory.resolve("my java").toString());
    }

    private static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.setPosixFilePermissions(Files.writeString(file, text), PosixFilePermissions.fromString("rwx------"));
    }

    private List<String> launch(int exitCode, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("/bin/sh", "first"));
        command.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().putAll(variables);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output.lines().toList();
    }

    @Test
    void aShortCommandGetsItsArgumentsAsTheyAre() throws Exception {
        variables.put("LC_ALL", "C");

        assertThat(launch(0, "--url", "node", "ls", "a  b", "", "*"))
                .contains("-XX:TieredStopAtLevel=1", "-Dkepler.caller.LC_ALL=C")
                .endsWith("-jar", root + "/lib/kepler.jar", "--url", "node", "ls", "a  b", "", "*");
    }

    @Test
    void aRestoreGetsTheCompilerThatHashesQuickly() throws Exception {
        String firstCompilerOnly = "-XX:TieredStopAtLevel=1";

        assertThat(launch(0, "mirror", "restore", "offsite", "photos")).doesNotContain(firstCompilerOnly);
        assertThat(launch(0, "config", "apply", "site.config", "--restore")).doesNotContain(firstCompilerOnly);
        assertThat(launch(0, "mirror", "list")).contains(firstCompilerOnly);
    }

    @Test
    void aTransferCompilesLaterThanANode() throws Exception {
        String later = "-XX:CompileThresholdScaling=4";

        assertThat(launch(0, "put", "report.pdf", "files/"))
                .containsSequence("@" + root + "/conf/kepler.options", later);
        assertThat(launch(0, "node")).doesNotContain(later);
    }

    @Test
    void theStubOfMacOsLeadsToItsJdk() throws Exception {
        write(directory.resolve("usr/bin/java"), "#!/bin/sh\necho stub\n");
        write(directory.resolve("usr/libexec/java_home"), "#!/bin/sh\necho '" + variables.remove("JAVA_HOME") + "'\n");
        variables.put("PATH", directory.resolve("usr/bin") + ":" + System.getenv("PATH"));
        assertThat(launch(0, "ls")).endsWith("ls");

        write(directory.resolve("usr/libexec/java_home"), "#!/bin/sh\nexit 1\n");
        assertThat(launch(1, "ls")).singleElement().asString().contains("found no Java");
    }

    @Test
    void theOptionsOfTheUserOverrideThoseOfANode() throws Exception {
        variables.put("JAVA_OPTS", "-Xmx1g *");
        variables.put("KEPLER_JAVA_OPTS", "-XX:+UseG1GC");

        assertThat(launch(0, "-q", "node"))
                .containsSequence(
                        "@" + root + "/conf/kepler.options", "-XX:-UseSerialGC", "-Xmx1g", "*", "-XX:+UseG1GC", "-jar");
    }

    @Test
    void aNodeAsksForHugePagesWhereThatHelps() throws Exception {
        Path mode = Path.of("/sys/kernel/mm/transparent_hugepage/enabled");
        boolean mustAsk = Files.isReadable(mode) && Files.readString(mode).contains("[madvise]");
        String option = "-XX:+UseTransparentHugePages";

        assertThat(launch(0, "node").contains(option)).isEqualTo(mustAsk);
        assertThat(launch(0, "ls")).doesNotContain(option);
        variables.put("JAVA_OPTS", "-XX:+UseZGC");
        assertThat(launch(0, "node")).doesNotContain(option);
    }

    /** Installs a Java that can make archives, and notes each one in the file {@code made}. */
    private Path allowArchives() throws IOException {
        write(directory.resolve("my java/lib/server/classes.jsa"), "");
        write(directory.resolve("my java/bin/java"), """
                #!/bin/sh
                case $* in *AtExit=archive* | *AOTCache=archive*)
                  echo "$* ${JAVA_TOOL_OPTIONS-}" >> "$JAVA_HOME/made"
                  echo half > archive
                  [ -z "${CRASH-}" ] || kill -9 $$
                esac
                printf '%s\\n' "$@"
                """);
        variables.put("HOME", root.toString());
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));
        return root.resolve(".cache/kepler");
    }

    private Path prepare() throws Exception {
        return Path.of(launch(0, "prepare").get(0));
    }

    private void assertNoArchive() throws Exception {
        assertThat(launch(0, "ls")).endsWith("ls").noneMatch(line -> line.contains("classes-"));
    }

    @Test
    void anArchiveIsMadeOnceAndWithoutTheOptionsOfTheUser() throws Exception {
        Path cache = allowArchives();
        variables.put("JAVA_OPTS", "-Dmine");
        variables.put("JAVA_TOOL_OPTIONS", "-Dmine");
        assertNoArchive();

        Path archive = prepare();

        assertThat(prepare()).isEqualTo(archive).hasParentRaw(cache);
        assertThat(Files.readAllLines(directory.resolve("my java/made")))
                .singleElement()
                .asString()
                .doesNotContain("mine");
        assertThat(launch(0, "ls")).contains("-XX:SharedArchiveFile=" + archive, "-XX:+VerifySharedSpaces");
        assertThat(launch(0, "prepare", "--help")).endsWith("prepare", "--help");
    }

    @Test
    void java25GetsAnAotCacheUnlessTheUserChoosesOtherwise() throws Exception {
        allowArchives();
        write(directory.resolve("my java/release"), "JAVA_VERSION=\"25\"\n");
        Path archive = prepare();
        assertThat(launch(0, "node")).contains("-XX:AOTCache=" + archive);

        for (String own : List.of("-Xshare:off", "-XX:SharedArchiveFile=x", "-XX:AOTMode=off", "-Da @options")) {
            variables.put("JAVA_OPTS", own);
            assertNoArchive();
        }
        variables.remove("JAVA_OPTS");
        write(root.resolve("conf/kepler.options"), "-XX:SharedArchiveFile=x\n");
        assertNoArchive();
    }

    @Test
    void aChangedJarOrJvmGetsANewArchive() throws Exception {
        Path cache = allowArchives();
        Path jar = Files.writeString(root.resolve("lib/kepler.jar"), "one");
        FileTime built = Files.getLastModifiedTime(jar);
        prepare();

        Files.setLastModifiedTime(Files.writeString(jar, "two"), built);
        assertNoArchive();
        prepare();
        write(directory.resolve("my java/lib/server/classes.jsa"), "updated");
        assertNoArchive();

        Path archive = prepare();
        assertThat(cache.toFile().listFiles())
                .containsExactlyInAnyOrder(
                        archive.toFile(), Path.of(archive + ".size").toFile());
    }

    @Test
    void anArchiveThatOthersCanReplaceIsNotUsed() throws Exception {
        Path cache = allowArchives();
        Path archive = prepare();

        for (Path path : List.of(archive, cache, root)) {
            for (String open : List.of("rwxrwx---", "rwx---rwx")) {
                Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(open));
                assertNoArchive();
            }
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwx------"));
            assertThat(launch(0, "ls")).contains("-XX:SharedArchiveFile=" + archive);
        }
        Files.createSymbolicLink(archive, Files.move(archive, directory.resolve("elsewhere")));
        assertNoArchive();
    }

    @Test
    void anArchiveThatIsCutShortIsMadeAgain() throws Exception {
        allowArchives();
        Path archive = prepare();
        Files.delete(archive);
        write(archive, "ha");

        assertNoArchive();
        assertThat(prepare()).hasContent("half");
    }

    @Test
    void aHalfWrittenArchiveIsNotKept() throws Exception {
        Path cache = allowArchives();
        variables.put("CRASH", "yes");

        assertThat(launch(1, "prepare")).last().asString().contains("could not make a class archive");
        assertThat(cache).isEmptyDirectory();
    }

    @Test
    void aNodeStartsWithoutAPlaceForTheArchive() throws Exception {
        allowArchives();
        variables.remove("HOME");
        assertThat(launch(0, "node")).allMatch(line -> line.matches("[-@/].*|node"));
        assertThat(launch(1, "prepare").get(0)).contains("KEPLER_CACHE_DIR");

        variables.put("XDG_CACHE_HOME", root.toString());
        assertThat(prepare()).hasParentRaw(root.resolve("kepler"));
        variables.put("KEPLER_CACHE_DIR", "");
        assertNoArchive();
        variables.put("KEPLER_CACHE_DIR", root + "/a/b");
        assertThat(prepare()).hasParentRaw(root.resolve("a/b"));
    }

    @Test
    void theBenchmarkFindsTheLauncherOfAJar() {
        assertThat(Launcher.of(Optional.of(root.resolve("lib/kepler.jar")))).isPresent();
        assertThat(Launcher.of(Optional.of(root.resolve("lib/old.jar")))).isEmpty();
        assertThat(Launcher.of(Optional.of(directory.resolve("lib/kepler.jar"))))
                .isEmpty();
    }

    @Test
    void anotherJarKeepsItsOwnOptions() throws IOException {
        Path jar = directory.resolve("old.jar");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
            zip.putNextEntry(new ZipEntry("io/keplerfs/cli/daemon/kepler.options"));
            zip.write("# old\n-Xold\n".getBytes(UTF_8));
        }
        assertThat(NodeProcess.shippedOptions(Optional.of(jar))).containsExactly("-Xold");
    }

    @Test
    void anOldJavaIsNamed() throws Exception {
        write(directory.resolve("my java/release"), "JAVA_VERSION=\"11.0.2\"\n");
        assertThat(launch(1).get(0)).contains("is Java 11.0.2", "Java 17");

        Files.delete(directory.resolve("my java/release"));
        write(directory.resolve("my java/bin/java"), "#!/bin/sh\necho 'openjdk version \"1.8.0_402\"' >&2\n");
        assertThat(launch(1).get(0)).contains("is Java 1.8.0_402");
    }

    @Test
    void aMissingJavaIsNamed() throws Exception {
        variables.put("JAVA_HOME", root.toString());
        assertThat(launch(1).get(0)).contains("JAVA_HOME", "no bin/java");

        variables.remove("JAVA_HOME");
        variables.put("PATH", root.toString());
        assertThat(launch(1).get(0)).contains("found no Java");
    }
}
