package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands with actions take every spelling that they took when the action was a plain argument. */
@Tag("long")
@Tag("busy")
class ActionsTest {
    private final Terminal terminal = new Terminal();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mirror",
                "mirror --failed",
                "mirror LIST a",
                "mirror -- list",
                "mirror --no-deletes Add photos offsite",
                "mirror --from all resume photos offsite",
                "mirror --from=NOW -qv resume photos offsite",
                "mirror add list remove",
                "mirror pause photos offsite --failed=false",
                "mirror --to 2h restore offsite photos",
                "--json mirror -q pause -- photos -x",
                "webhook",
                "webhook --prefix list add photos hook",
                "webhook pause photos hook --prefix EMPTY",
                "access",
                "access list EMPTY",
                "access --read new --operate NEW list",
                "access --no-operate change id",
                "access --name remove import id",
                "keys",
                "keys list EMPTY",
                "keys USE 3F2A81C0",
                "repair",
                "repair status EMPTY",
                "repair --node start",
                "repair --node a,b PAUSE Queue",
                "repair start EMPTY",
                "scrub",
                "scrub --node a Start",
                "upgrade",
                "upgrade --json hold"
            })
    void aSpellingReachesTheCluster(String line) {
        Terminal.Result result = run("--url http://127.0.0.1:1 " + line);

        assertThat(terminal.connectedTo()).as(result.err()).containsExactly("http://127.0.0.1:1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mirror mend",
                "mirror add photos",
                "mirror add photos EMPTY",
                "mirror --force",
                "mirror restore offsite",
                "webhook list --prefix a",
                "access remove id --read EMPTY",
                "access remove id --operate=false",
                "access new",
                "access new EMPTY",
                "access new a --name b",
                "access change id",
                "access change id --read",
                "keys hunter2",
                "keys add hunter2",
                "keys use",
                "profile hunter2",
                "profile set a hunter2",
                "profile --key hunter2",
                "profile remove",
                "repair status queue",
                "repair throttle",
                "repair start nothing",
                "upgrade now"
            })
    void aMistakeIsAUsageErrorThatRepeatsNoSecret(String line) {
        Terminal.Result result = run(line);

        assertThat(result.exitCode()).as(result.err()).isEqualTo(2);
        assertThat(result.err()).doesNotContain("hunter2");
        assertThat(run(line + " --json").err()).startsWith("{\"error\":\"usage\"");
        assertThat(terminal.connectedTo()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"mirror restore --help", "mirror -h RESTORE", "mirror restore --force -h"})
    void theHelpOfAnActionHasOnlyItsOwnArguments(String line) {
        assertThat(run(line).out())
                .containsPattern("TARGET\\s+BUCKET")
                .contains("--overwrite", "--url")
                .doesNotContain("--no-deletes", "--force");
    }

    @ParameterizedTest
    @ValueSource(strings = {"mirror --help", "mirror --failed -h", "mirror mend --help", "help mirror"})
    void theHelpOfACommandNamesItsActions(String line) {
        assertThat(run(line).out()).contains("adopt", "restore", "pause");
    }

    private Terminal.Result run(String line) {
        return terminal.run(line.replace("EMPTY", "").split(" ", -1));
    }
}
