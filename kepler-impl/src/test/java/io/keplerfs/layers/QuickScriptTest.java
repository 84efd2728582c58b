package io.keplerfs.layers;

import static io.keplerfs.layers.SampleProject.TESTS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code .ci/quick}, which must never report a success for a test that has not passed. */
@EnabledOnOs(OS.LINUX)
class QuickScriptTest {
    private static final String MAVEN = """
            [ -z "$FAILS" ] || exit 1
            [ -z "$FINDS_NOTHING" ] || exit 0
            mkdir -p kepler-impl/target/surefire-reports
            cat > kepler-impl/target/surefire-reports/TEST-io.keplerfs.FirstTest-quick.xml << END
              <testcase name="works" time="0"/>
              <testcase name="counts(int)[1]" time="0">
                $OUTCOME
                <system-out><![CDATA[<error code="1">]]></system-out>
              </testcase>
              <testcase name="counts(int)[2]" time="0">
                <skipped/>
              </testcase>
            END
            """;

    @TempDir
    Path root;

    private SampleProject project;

    @BeforeEach
    void makeASampleProject() throws IOException {
        project = new SampleProject(root, MAVEN, "quick");
    }

    @Test
    void itCountsTheTestsOfEachName() throws Exception {
        assertThat(project.run(0, ".ci/quick FirstTest FirstTest#works+cou*").lines())
                .containsExactly(
                        "FirstTest: 2 passed, 0 failed, 1 skipped",
                        "FirstTest#works: 1 passed, 0 failed, 0 skipped",
                        "FirstTest#cou*: 1 passed, 0 failed, 1 skipped");
    }

    @Test
    void neitherAFailureNorAnEarlierReportPasses() throws Exception {
        project.run(0, ".ci/quick FirstTest");

        assertThat(project.run(2, "FINDS_NOTHING=true .ci/quick FirstTest")).contains("no test has the name");
        assertThat(project.run(1, "FAILS=true .ci/quick FirstTest")).doesNotContain("passed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"failure", "error"})
    void aFailureThatMavenIgnoresFails(String element) throws Exception {
        assertThat(project.run(1, "OUTCOME='<" + element + "/>' .ci/quick FirstTest -Dmaven.test.failure.ignore"))
                .contains("FirstTest: 1 passed, 1 failed, 1 skipped");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ThirdTest", "FirstTest#work", "FirstTest#works+missing", "FirstTest SecondTest"})
    void anUnknownNameFails(String names) throws Exception {
        assertThat(project.run(2, ".ci/quick " + names)).contains("no test has the name");
    }

    @Test
    void theClassesOfARemovedSourceGo() throws Exception {
        String classes = "kepler-impl/target/test-classes/io/keplerfs/";
        for (String name : new String[] {"FirstTest", "SecondTest", "SecondTest$Inner"}) {
            project.write(classes + name + ".class", "");
        }

        project.run(0, ".ci/quick FirstTest && rm " + TESTS + "SecondTest.java && .ci/quick FirstTest");

        assertThat(root.resolve(classes).toFile().list()).containsExactly("FirstTest.class");
    }
}
