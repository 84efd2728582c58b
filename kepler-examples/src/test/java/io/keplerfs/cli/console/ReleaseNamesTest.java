package io.keplerfs.cli.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.Terminal;
import io.keplerfs.text.ReleaseName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ReleaseNamesTest {
    @Test
    void eachRecordedReleaseIsKnownByItsCommitAndIsNotTheNextOne() throws IOException {
        assertThat(Files.readAllLines(Path.of("../.ci/releases")))
                .filteredOn(line -> !line.startsWith("#"))
                .isNotEmpty()
                .allSatisfy(line -> {
                    assertThat(line).matches("\\S+ [0-9a-f]{40} \\d+");
                    String[] fields = line.split(" ", -1);
                    assertThat(ReleaseNames.of("0.1.0-SNAPSHOT+" + fields[1].substring(0, 8)))
                            .contains(fields[0]);
                    assertThat(ReleaseNames.describe(ReleaseName.read()))
                            .doesNotEndWith("snapshot of " + fields[0] + ")");
                });
    }

    @Test
    void aBuildFromATagHasItsVersionAsItsNameAndAnUnknownBuildHasNone() {
        assertThat(ReleaseNames.of("0.1.0-M9+0123abcd")).contains("0.1.0-M9");
        assertThat(ReleaseNames.describe("0.1.0-M9+0123abcd")).isEqualTo("0.1.0-M9+0123abcd");
        assertThat(ReleaseNames.describe("0.1.0-SNAPSHOT+0123abcd")).isEqualTo("0.1.0-SNAPSHOT+0123abcd");
        assertThat(ReleaseNames.of("")).isEmpty();
    }

    @Test
    void theVersionHasTheNameOnATerminalAndTwoWordsInAPipe() {
        assertThat(new Terminal().watched().run("--version").out())
                .startsWith("kepler " + ReleaseName.read())
                .containsPattern("\\d\\.\\d+\\.\\d+(?!-SNAPSHOT)");
        assertThat(new Terminal().run("--version").lines()).containsExactly("kepler " + ReleaseName.read());
    }

    @Test
    void theUpgradeStatusHasTheNameOnATerminalAndInJson() {
        assertThat(new Terminal().watched().run("upgrade", "status").out()).contains("eb7be69e (0.1.0-M1)");
        assertThat(new Terminal().run("upgrade", "status", "--json").out())
                .contains("\"release\":\"eb7be69e\"", "\"releaseName\":\"0.1.0-M1\"");
        assertThat(new Terminal().run("upgrade", "status").out()).containsPattern("eb7be69e +1 +no\\R");
    }
}
