package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.console.CommandEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Picocli's own converters know no units. So a flag that is a plain number must be neither a size nor a time. */
class FlagUnitsTest {
    private static final Set<Class<?>> NUMBERS =
            Set.of(int.class, Integer.class, long.class, Long.class, double.class, Double.class);

    private static final List<String> COUNTS = List.of(
            "--parallel",
            "--from",
            "--limit",
            "--runs",
            "--max-files",
            "--max-depth",
            "--await-redundant",
            "--max-delete",
            "--fencing-token",
            "--count");

    private static Stream<ArgSpec> arguments(CommandLine command) {
        return Stream.concat(
                command.getCommandSpec().args().stream(),
                command.getSubcommands().values().stream().flatMap(FlagUnitsTest::arguments));
    }

    private static Stream<ArgSpec> all() {
        return arguments(Kepler.commands(CommandEnvironment.system(Map.of())));
    }

    private static String name(ArgSpec argument) {
        return argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
    }

    @Test
    void everyPlainNumberIsACount() {
        assertThat(all().filter(argument -> Stream.of(argument.auxiliaryTypes()).anyMatch(NUMBERS::contains))
                        .map(FlagUnitsTest::name)
                        .distinct())
                .isNotEmpty()
                .isSubsetOf(COUNTS);
    }

    @Test
    void everyTimeTakesItsUnit() {
        assertThat(all().filter(argument -> List.of(argument.auxiliaryTypes()).contains(Duration.class)))
                .isNotEmpty()
                .allSatisfy(argument -> {
                    CommandSpec command = argument.command();
                    // The other arguments of the command are missing.
                    command.parser().collectErrors(true);
                    String line = command.qualifiedName() + " " + name(argument) + "=1m30s";
                    command.root()
                            .commandLine()
                            .parseArgs(line.substring(line.indexOf(' ') + 1).split(" "));
                    assertThat(argument.typedValues())
                            .as(line)
                            .singleElement()
                            .asString()
                            .contains("PT1M30S");
                });
    }
}
