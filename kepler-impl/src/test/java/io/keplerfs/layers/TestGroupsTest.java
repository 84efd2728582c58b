package io.keplerfs.layers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code .ci/tests}, which keeps a test from belonging to no group of {@code .ci/groups}. */
@EnabledOnOs(OS.LINUX)
class TestGroupsTest {
    private static final Path CLONE = Path.of("..");
    private static final String TESTS = "kepler-impl/src/test/java/io/keplerfs/";

    @TempDir
    Path sample;

    @BeforeEach
    void makeASampleProject() throws IOException {
        Path scripts = Files.createDirectory(sample.resolve(".ci"));
        Files.copy(CLONE.resolve(".ci/tests"), scripts.resolve("tests"));
        Files.writeString(scripts.resolve("groups"), "[wide]\nfiles.*\n[narrow]\nneeds gcc\nfiles.fast NamedIT\n");
        for (String test : List.of("files/commit/DeepTest", "files/fast/FastTest", "files/NamedIT")) {
            add(test);
        }
    }

    @Test
    void eachTestOfThisProjectBelongsToAGroup() throws Exception {
        assertThat(run(CLONE, 0)).contains(TESTS + "layers/TestGroupsTest.java");
    }

    /** Such a test runs at the lowest priority, where a node with a real clock misses its time limits. */
    @Test
    void noTestWithTheTagBusyStartsARealNode() throws Exception {
        Pattern realNodes = Pattern.compile("\\b(KeplerNode|KeplerTest|KeplerTestCluster|RealGateways|TestFiles)\\b");
        List<String> offenders = new ArrayList<>();
        for (String test : run(CLONE, 0).lines().toList()) {
            String source = Files.readString(CLONE.resolve(test));
            if (source.contains("@Tag(\"busy\")") && realNodes.matcher(source).find()) {
                offenders.add(test);
            }
        }

        assertThat(offenders).isEmpty();
    }

    @Test
    void aNameWinsOverAPackageAndAPackageOverItsParent() throws Exception {
        assertThat(run(sample, 0, "wide").lines()).containsExactly(TESTS + "files/commit/DeepTest.java");
        assertThat(run(sample, 0, "narrow").lines())
                .containsExactlyInAnyOrder(TESTS + "files/fast/FastTest.java", TESTS + "files/NamedIT.java");
        assertThat(run(sample, 0, "--needs", "narrow")).isEqualTo("gcc\n");
        assertThat(run(sample, 0, "--needs", "wide")).isEmpty();
    }

    @Test
    void aTestOfNoGroupIsRefused() throws Exception {
        add("elsewhere/LostTest");

        assertThat(run(sample, 1, "wide")).contains("LostTest.java belongs to no group");
    }

    @Test
    void aTestThatMavenWouldNotFindIsRefused() throws Exception {
        add("files/Stories");

        assertThat(run(sample, 1)).contains("Stories.java has tests, but no build runs it");
    }

    @Test
    void aGroupThatNamesAMissingTestIsRefused() throws Exception {
        Files.delete(sample.resolve(TESTS + "files/NamedIT.java"));

        assertThat(run(sample, 1)).contains("NamedIT, which matches no test");
    }

    private void add(String test) throws IOException {
        Path file = sample.resolve(TESTS + test + ".java");
        Files.createDirectories(file.getParent());
        Files.writeString(file, "class Sample {\n    @Test\n    void works() {}\n}\n");
    }

    private static String run(Path project, int exitCode, String... arguments) throws Exception {
        List<String> command =
                new ArrayList<>(List.of("bash", project.resolve(".ci/tests").toString()));
        command.addAll(List.of(arguments));
        Process script = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(script.getInputStream().readAllBytes(), UTF_8);
        assertThat(script.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
