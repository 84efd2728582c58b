package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.console.CommandEnvironment;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** A command starts without the others. */
class CommandsAloneTest {
    private static final CommandEnvironment ENVIRONMENT = CommandEnvironment.system(Map.of());
    private static final CommandLine ALL = Kepler.commands(ENVIRONMENT);

    static Stream<String> names() {
        return ALL.getSubcommands().keySet().stream().filter(name -> !name.matches("help|completion"));
    }

    @ParameterizedTest
    @MethodSource("names")
    void aCommandLoadsNoOtherAndKeepsItsOptions(String name) {
        Map<String, CommandLine> alone = Kepler.commandsFor(name, ENVIRONMENT).getSubcommands();

        assertThat(alone).containsOnlyKeys(name, "help");
        assertThat(alone.get(name).getUsageMessage())
                .isEqualTo(ALL.getSubcommands().get(name).getUsageMessage());
    }
}
