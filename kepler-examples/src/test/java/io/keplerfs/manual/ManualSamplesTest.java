package io.keplerfs.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.manual.Samples.Outcome;
import io.keplerfs.manual.Samples.Verdict;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Java samples of today's manual. They become those of {@link LastReleaseTest} with the next release. */
@Tag("long")
@Tag("gate")
class ManualSamplesTest {
    @TempDir
    private Path folder;

    @Test
    void everyJavaSampleRunsWithoutDeprecatedCalls() throws Exception {
        Map<Manual.Block, Outcome> outcomes = Samples.run(Manual.today().javaSamples(), folder, "-Xlint:deprecation");

        assertThat(outcomes).hasSizeGreaterThan(25);
        assertThat(outcomes.entrySet().stream()
                        .filter(one -> one.getValue().verdict() != Verdict.RAN)
                        .map(one -> one.getKey().name() + " " + one.getValue()))
                .as("Stage and scripts.txt give a sample what its page takes for granted")
                .isEmpty();
    }

    @Test
    void eachKindOfSampleGetsItsVerdictBesideOneThatDoesNotCompile() throws Exception {
        List<Manual.Block> samples = new Manual(Map.of("page.md", """
                # Title
                ```java
                bucket.name();
                bucket.shred();
                ```
                ```java
                bucket.get("missing");
                ```
                ```java
                class Unused {}
                ```
                ```java
                boolean existed = bucket.delete("a.pdf");
                ```
                """)).javaSamples();

        List<Outcome> outcomes =
                samples.stream().map(Samples.run(samples, folder)::get).toList();

        assertThat(outcomes)
                .extracting(Outcome::verdict)
                .containsExactly(Verdict.FAILED, Verdict.FAILED, Verdict.ONLY_COMPILED, Verdict.RAN);
        assertThat(outcomes.get(0).text()).contains("line 4", "shred");
        assertThat(outcomes.get(1).text()).contains("NotFoundException");
        assertThat(outcomes.get(3).text()).startsWith("existed = true\n- reports/a.pdf");
    }
}
