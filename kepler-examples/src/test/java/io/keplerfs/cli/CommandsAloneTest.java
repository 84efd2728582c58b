package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.console.CommandEnvironment;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Some commands start without the others. */
class CommandsAloneTest {
    private static final CommandEnvironment ENVIRONMENT = CommandEnvironment.system(Map.of());
    private static final CommandLine ALL = Kepler.commands(ENVIRONMENT);

    @ParameterizedTest
    @ValueSource(strings = {"node", "put", "get", "sync", "ls", "cat", "rm", "restore", "import"})
    void aCommandLoadsNoOtherAndKeepsItsOptions(String name) {
        Map<String, CommandLine> alone = Kepler.commandsFor(name, ENVIRONMENT).getSubcommands();

        assertThat(alone).doesNotContainKey("mirror");
        assertThat(alone.get(name).getUsageMessage())
                .isEqualTo(ALL.getSubcommands().get(name).getUsageMessage());
    }
}
