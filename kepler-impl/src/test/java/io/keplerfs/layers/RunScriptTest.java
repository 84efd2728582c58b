package io.keplerfs.layers;

import static io.keplerfs.layers.SampleProject.TESTS;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code .ci/run}, which may skip only what has passed with the same sources and tools. */
@EnabledOnOs(OS.LINUX)
@Tag("long")
class RunScriptTest {
    /** The variable DURING_VERIFY has what happens after the first class of that stage has passed. */
    private static final String MAVEN = """
            [[ $* != *--version ]] || exit 0
            echo "mvn $*"
            [[ $* = *" verify" ]] || exit 0
            [[ $* != *excludesFile* ]] || sed 's/^/excludes /' target/ci-passed/*/verify.classes
            report() { echo "[INFO] Tests run: 2, Failures: 0, Errors: 0, Skipped: $2, Time elapsed: 1 s -- in io.keplerfs.$1"; }
            report FirstTest 0
            eval "$DURING_VERIFY"
            """;

    private static final String VERIFIES = " verify\n";

    @TempDir
    Path root;

    private SampleProject project;

    @BeforeEach
    void makeASampleProject() throws Exception {
        project = new SampleProject(root, MAVEN, "run", "resume.sh", "stages.sh", "tests");
        String stages = "lint analysis api-changes archive user-projects fuzz";
        for (String script : (stages + " build-last-release slowest-tests code-lines").split(" ", -1)) {
            project.script(".ci/" + script, "echo runs " + script + "; [ \"$FAILS\" != " + script + " ]");
        }
        project.script(".ci/install", "");
        project.script("target/bin/java", "echo \"${JDK:-17}\"");
        project.script("target/bin/id", "echo \"${USER_ID:-0}\"");
        project.script("target/bin/apt-get", "");
        project.write(".ci/groups", "[files]\n.\n");
        project.write(".ci/releases", "0.1.0-M1 eb7be69e 1\n");
        project.write(".gitignore", "target/\n");
        project.run(
                0,
                "git init -q && git add . && git -c user.name=a -c user.email=a -c commit.gpgsign=false commit -qm a");
    }

    @Test
    void aRepetitionBuildsAndRunsOnlyTheStageThatHasFailed() throws Exception {
        assertThat(project.run(1, "FAILS=fuzz .ci/run all")).contains(VERIFIES, "runs archive", "FAILED: fuzz");

        assertThat(project.run(0, ".ci/run all"))
                .contains("-DskipTests package", "runs fuzz", "all passed")
                .doesNotContain(VERIFIES, "runs archive", "surefire:test");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CI=true .ci/run",
                "JDK=25 .ci/run",
                ".ci/run all",
                "echo >> " + TESTS + "FirstTest.java; .ci/run",
                "rm " + TESTS + "FirstTest.java; .ci/run",
                "echo new > untracked; .ci/run"
            })
    void nothingIsSkippedAfterAChangeOrInCi(String command) throws Exception {
        project.run(0, "echo old > untracked; .ci/run");

        assertThat(project.run(0, command)).contains(VERIFIES, "runs lint").doesNotContain("earlier run");
    }

    @Test
    void anInterruptedStageGoesOnAfterItsPassedClasses() throws Exception {
        assertThat(project.run(130, "export RUN=$$; DURING_VERIFY='kill $RUN; sleep 60' exec .ci/run all"))
                .contains("verify, of which 1 test classes have passed", "  fuzz\n");

        assertThat(project.run(0, ".ci/run all")).contains("excludes io/keplerfs/FirstTest.java");
    }

    @Test
    void aRunStopsWhenItsTimeIsOver() throws Exception {
        assertThat(project.run(3, "DURING_VERIFY='sleep 600' .ci/run all --minutes 0.01"))
                .contains("The time is over", "  archive\n")
                .doesNotContain("all passed");
        assertThat(project.run(2, ".ci/run all --minutes soon")).contains("needs a number");
    }

    /** Maven may count the failure of a concurrent test for another class. */
    @Test
    void aClassWithAFailureRunsAgain() throws Exception {
        project.run(
                1,
                "DURING_VERIFY='report SecondTest 0; echo \"io.keplerfs.SecondTest.works <<< FAILURE!\"; false' .ci/run");

        assertThat(project.run(0, ".ci/run"))
                .contains("excludes io/keplerfs/FirstTest.java")
                .doesNotContain("excludes io/keplerfs/SecondTest.java");
    }

    @Test
    void aClassThatMayHaveMissedAToolRunsAgain() throws Exception {
        project.run(0, "USER_ID=1000 DURING_VERIFY='report SecondTest 1' .ci/run");

        assertThat(project.run(0, "USER_ID=1000 .ci/run"))
                .contains("excludes io/keplerfs/FirstTest.java")
                .doesNotContain("excludes io/keplerfs/SecondTest.java");
    }

    @Test
    void aChangeDuringARunRecordsNothingAndFailsAll() throws Exception {
        assertThat(project.run(1, "DURING_VERIFY='touch edited' .ci/run all"))
                .contains("sources have changed", "edited");

        assertThat(project.run(0, "rm edited; .ci/run all"))
                .contains(VERIFIES, "runs fuzz")
                .doesNotContain("excludes");
    }

    @Test
    void anEditThatIsUndoneWithinAStageRecordsNothing() throws Exception {
        String edit = "echo >> " + TESTS + "FirstTest.java; report SecondTest 0; git checkout -q .";
        assertThat(project.run(1, "DURING_VERIFY='" + edit + "' .ci/run all"))
                .contains("sources have changed", "FirstTest.java");

        assertThat(project.run(0, ".ci/run all")).contains(VERIFIES).doesNotContain("excludes");
    }

    @Test
    void aRunThatAllowsShiftedSeedsDoesNotCountForARelease() throws Exception {
        assertThat(project.run(0, ".ci/run all --allow-shifted")).doesNotContain("seeds.required=true");

        assertThat(project.run(0, ".ci/run all")).contains(VERIFIES).doesNotContain("earlier run");
    }

    @Test
    void onlyAllRequiresTheSeedsToReachTheirCases() throws Exception {
        assertThat(project.run(0, ".ci/run")).doesNotContain("seeds.required=true");
        assertThat(project.run(0, ".ci/run all").lines().filter(line -> line.startsWith("mvn ")))
                .hasSize(5)
                .allMatch(line -> line.contains("-Dseeds.required=true"));
    }
}
