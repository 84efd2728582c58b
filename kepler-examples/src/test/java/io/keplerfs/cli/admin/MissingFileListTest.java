package io.keplerfs.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.admin.FakeViews;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.cli.Terminal;
import io.keplerfs.cli.Terminal.Result;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MissingFileListTest {
    private final Terminal terminal = new Terminal();

    private void loseTwoFiles() {
        terminal.cluster()
                .repair()
                .lose(
                        new MissingFiles.File("docs", "a.txt", List.of(), "the first problem"),
                        new MissingFiles.File("photos", "b.jpg", List.of(), "the second problem"));
    }

    @Test
    void everyPageIsListedAndTheExitCodeSaysThatFilesAreDamaged() {
        loseTwoFiles();

        Result result = terminal.run("repair", "missing");

        assertThat(result.lines()).containsExactly("docs/a.txt  the first problem", "photos/b.jpg  the second problem");
        assertThat(result.err()).contains("2 files cannot be read");
        assertThat(result.exitCode()).isEqualTo(ExitCode.CORRUPT.code());
        assertThat(terminal.run("repair", "missing", "--json").lines().get(0)).contains("\"key\":\"a.txt\"");
    }

    @Test
    void withoutMissingFilesTheListIsEmptyAndNoReportWarns() {
        Result result = terminal.run("repair", "missing", "--wait");

        assertThat(result.out()).isEmpty();
        assertThat(result.exitCode()).isZero();
        assertThat(terminal.run("status").out()).doesNotContain("MISSING");
    }

    @Test
    void statusAndRepairBeginWithTheWarning() {
        loseTwoFiles();

        for (String command : List.of("status", "repair")) {
            assertThat(terminal.run(command).out())
                    .startsWith("DATA IS MISSING: no node has a complete copy of 2 files");
            assertThat(terminal.run(command, "--json").out()).contains("\"missingFiles\":2");
        }
    }

    @Test
    void repairSaysThatItsTablesDoNotCountLostChunks() {
        assertThat(terminal.run("repair").out()).endsWith("Then run 'kepler repair --wait'." + System.lineSeparator());
        loseTwoFiles();

        assertThat(terminal.run("repair").out())
                .containsSubsequence("DATA IS MISSING", "do not count their lost chunks", "UNDER-REPLICATED");
    }

    @Test
    void theAdviceIsAboutDisksOnlyIfANodeHasLeftWithoutADrain() {
        loseTwoFiles();
        assertThat(terminal.run("repair", "missing").err())
                .contains("Upload the file again")
                .doesNotContain("disk");
        assertThat(terminal.run("status").out()).doesNotContain("removed nodes");

        terminal.cluster().views().former.put(new NodeId(new UUID(9, 9)), "node-x");

        assertThat(terminal.run("repair", "missing").err()).contains("without handing over their data: node-x.");
    }

    @Test
    void theAdviceNamesTheCommandThatDropsAConflict() {
        loseTwoFiles();

        assertThat(terminal.run("repair", "missing").err()).contains("'kepler conflicts rm --id'");
    }

    @Test
    void aSearchThatIsAboutToEndIsAwaitedButASilentNodeIsNot() {
        terminal.cluster().repair().unchecked.add(FakeViews.ONE);
        assertThat(terminal.run("repair", "missing").exitCode()).isZero();

        terminal.cluster().repair().unchecked.addAll(List.of(FakeViews.TWO, FakeViews.TWO));
        Result silent = terminal.run("repair", "missing");
        assertThat(silent.exitCode()).isEqualTo(ExitCode.UNAVAILABLE.code());
        assertThat(silent.err()).contains("node-b", "--wait");
    }

    @Test
    void theListCannotBeLimitedToOneNode() {
        assertThat(terminal.run("repair", "missing", "--node", "node-a").exitCode())
                .isEqualTo(ExitCode.USAGE.code());
    }
}
