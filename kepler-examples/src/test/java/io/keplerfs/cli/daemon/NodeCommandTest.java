package io.keplerfs.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.keplerfs.cli.FakeNode;
import io.keplerfs.cli.Terminal;
import io.keplerfs.cli.Terminal.Result;
import java.net.BindException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeCommandTest {
    private final Terminal terminal = new Terminal();

    @Test
    void printConfigShowsEveryValueAndItsOriginWithoutStartingAnything() {
        Result result = terminal.with("NODE_ID", "node-a").run("node", "--print-config", "--http-port", "3100");

        assertThat(result.exitCode()).isZero();
        assertThat(result.out())
                .containsPattern("NODE_ID\\s+node-a\\s+environment")
                .containsPattern("HTTP_PORT\\s+3100\\s+flag --http-port")
                .containsPattern("GOSSIP_PORT\\s+4000\\s+default");
        assertThat(terminal.nodes()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "BACKUP_FILE, /no/such.tar",
        "BACKUP, /x",
        "RESTORE_FROM, /backups/x",
        "RESTORE_WITHOUT, photos/cat.jpg",
        "DISKS, /dev/sda",
        "DISKS, sda",
        "ON_SHUTDOWN, ./clean-up.sh"
    })
    void aVariableWithTheNameOfASettingIsThatSetting(String name, String value) {
        Result result = terminal.with(name, value).run("node", "--print-config");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.err()).contains(name);
    }

    @ParameterizedTest
    @CsvSource({
        "DISKS, lastng, --zone=a, DISKS=lastng",
        "BACKUP, /x, --disks=lasting, BACKUP=/x",
        "ZONE, a, --backup=/x, BACKUP=/x",
        "ZONE, a, --disks=sda, DISKS=sda"
    })
    void aBadValueIsRefusedByName(String name, String value, String flag, String named) {
        Result result = terminal.with(name, value).run("node", "--print-config", flag);

        assertThat(result.exitCode()).isNotZero();
        assertThat(result.err()).contains(named);
    }

    @Test
    void theNameOfATargetCountsBesideATargetsFile() {
        Result result = terminal.with("BACKUP", "offsite")
                .with("TARGETS_FILE", "targets.json")
                .run("node", "--print-config");

        assertThat(result.out()).containsPattern("BACKUP\\s+offsite\\s+environment");
    }

    @Test
    void printConfigNeedsNoName() {
        Result result = terminal.run("node", "--print-config");

        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(result.out()).containsPattern("HTTP_PORT\\s+3000\\s+default");
    }

    @Test
    void printConfigSpeaksJson() {
        Result result = terminal.run("node", "--node-id=n", "--print-config", "--json");

        JsonObject config = JsonParser.parseString(result.out()).getAsJsonObject();
        assertThat(config.keySet())
                .containsExactlyElementsOf(
                        NodeVariable.all().stream().map(NodeVariable::name).toList());
        assertThat(config.getAsJsonObject("NODE_ID").get("from").getAsString()).isEqualTo("flag --node-id");
    }

    @Test
    void allBadSettingsAreReportedWithExitCodeTwo() {
        Result result = terminal.with("HTTP_PORT", "x").run("node", "--weight", "y");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.err())
                .contains("NODE_ID is not set", "HTTP_PORT=x", "WEIGHT=y")
                .doesNotContain("\tat ");
    }

    @Test
    void unknownFlagsAreRefusedWithASuggestion() {
        Result result = terminal.run("node", "--node-id=n", "--htp-port=1");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.err()).contains("--htp-port", "--http-port");
    }

    @Test
    void whatKeepsANodeFromStartingIsOneLineAndEndsWithOne() {
        Result result = terminal.withStarter(options -> {
                    throw new BindException("HTTP port 3000 on 127.0.0.1 is taken; choose another with HTTP_PORT");
                })
                .run("node", "--node-id=n");

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err())
                .isEqualTo("kepler node: HTTP port 3000 on 127.0.0.1 is taken; choose another with HTTP_PORT\n");
    }

    @Test
    void aNodeSaysWhereItIsAndEndsInOrderWhenItsParentIsGone() {
        Result result = terminal.run("node", "--node-id=node-a", "--http-port=3001", "--exit-with-stdin");

        assertThat(result.exitCode()).isZero();
        assertThat(result.out())
                .contains(
                        "node-a",
                        "http://127.0.0.1:3001",
                        "127.0.0.1:4000   give every node all such addresses in SEEDS",
                        Path.of("data", "node-a").toString(),
                        "Ctrl-C",
                        "open to every caller");
        assertThat(result.err()).contains("ready");
        assertThat(terminal.nodes()).singleElement().matches(FakeNode::isClosed);
    }

    @Test
    void aQuietNodePrintsNothing() {
        Result result = terminal.run("node", "--node-id=node-a", "--exit-with-stdin", "--quiet");

        assertThat(result.exitCode()).isZero();
        assertThat(result.out() + result.err()).isEmpty();
    }

    @Test
    void scriptsReadTheAddressesAsJson() {
        Result result = terminal.run("node", "--node-id=node-a", "--exit-with-stdin", "--json");

        JsonObject started = JsonParser.parseString(result.out()).getAsJsonObject();
        assertThat(started.keySet()).containsExactly("event", "id", "label", "address", "http", "s3", "data", "pid");
        assertThat(result.err()).isEmpty();
    }

    @Test
    void aNodeThatIsNotReadySaysWhyAndGoesOn() {
        Result result = terminal.withStarter(options -> new FakeNode(options, terminal.cluster(), false))
                .run("node", "--node-id=node-a", "--exit-with-stdin");

        assertThat(result.exitCode()).isZero();
        assertThat(result.err()).contains("not ready yet: 1 of 3 owners reachable");
    }

    @Test
    void aKeyInPlaceOfTheKeyFileIsNotPrinted() {
        Result result = terminal.with("S3_KEY_FILE", "default " + "q7hunter2x".repeat(4) + "abc=")
                .run("node", "--print-config");

        assertThat(result.out() + result.err()).contains("S3_KEY_FILE").doesNotContain("hunter2");
    }

    @Test
    void aPrivateKeyInPlaceOfItsPathIsNotPrinted() {
        Result result = terminal.with("HTTP_TLS_CERT", "cert.pem")
                .with("HTTP_TLS_KEY", "-----BEGIN PRIVATE KEY-----\nMIGH")
                .run("node", "--print-config");

        assertThat(result.out() + result.err()).contains("not its content").doesNotContain("MIGH");
    }

    @Test
    void onlyTheListOfProblemsHasLineBreaks() {
        Result listed = terminal.run("node", "--node-id=n", "--http-port=x\nforged", "--weight=y");
        Result failed = terminal.withStarter(options -> {
                    throw new BindException("a\nforged");
                })
                .run("node", "--node-id=n");

        assertThat(listed.err()).contains("x\\u000aforged").hasLineCount(2);
        assertThat(failed.err()).contains("a\\u000aforged").hasLineCount(1);
    }
}
