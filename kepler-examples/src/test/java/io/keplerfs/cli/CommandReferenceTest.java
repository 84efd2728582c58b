package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.console.CommandEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;

/** Generates docs/reference/cli.md from the help of the commands. */
class CommandReferenceTest {
    private static final Path PAGE = Path.of("..", "docs", "reference", "cli.md");
    private static final String WRITE = "rewrite";
    private static final String REGENERATE = "mvn -B test -pl kepler-examples -am -Dtest=CommandReferenceTest"
            + " -Dsurefire.failIfNoSpecifiedTests=false -D" + WRITE + "=true";

    @Test
    void thePageHasTheHelpOfEveryCommand() throws IOException {
        String generated = page(Kepler.commands(CommandEnvironment.system(Map.of())));
        if (Boolean.getBoolean(WRITE)) {
            Files.writeString(PAGE, generated);
        }

        assertThat(generated).contains("## kepler put\n", "--create-bucket");
        assertThat(Files.readAllLines(PAGE))
                .withFailMessage("%s is outdated. Regenerate it with: %s", PAGE, REGENERATE)
                .isEqualTo(generated.lines().toList());
    }

    private static String page(CommandLine kepler) {
        List<CommandLine> commands = kepler.getSubcommands().values().stream()
                .distinct()
                .filter(command -> !command.getCommandSpec().usageMessage().hidden())
                .toList();
        String index = commands.stream()
                .map(command -> "[" + command.getCommandName() + "](#kepler-" + command.getCommandName() + ")")
                .collect(Collectors.joining(", "));
        return "# All commands and options\n\n<!-- Generated from the help of the commands: " + REGENERATE + " -->\n\n"
                + "This is the output of `kepler COMMAND --help`. [Commands](commands.md) explains names, patterns and profiles.\n"
                + "[Getting started](../start.md#the-command-line) lists the exit codes.\n\n"
                + index + "\n"
                + commands.stream().map(CommandReferenceTest::section).collect(Collectors.joining());
    }

    private static String section(CommandLine command) {
        return "\n## kepler " + command.getCommandName() + "\n" + help(command)
                + command.getSubcommands().values().stream()
                        .distinct()
                        .map(CommandReferenceTest::action)
                        .collect(Collectors.joining());
    }

    /** Leaves out what the help of the command has said. */
    private static String action(CommandLine action) {
        CommandSpec spec = action.getCommandSpec();
        CommandSpec own = CommandSpec.create().name(spec.qualifiedName());
        spec.options().stream()
                .filter(option -> !option.inherited() && !option.usageHelp())
                .forEach(own::addOption);
        spec.positionalParameters().forEach(own::addPositional);
        return own.args().stream().allMatch(argument -> argument.hidden())
                ? ""
                : help(new CommandLine(own)
                        .setUsageHelpWidth(action.getUsageHelpWidth())
                        .setUsageHelpLongOptionsMaxWidth(action.getUsageHelpLongOptionsMaxWidth()));
    }

    private static String help(CommandLine command) {
        return command.getUsageMessage(Ansi.OFF)
                .lines()
                .map(String::stripTrailing)
                .collect(Collectors.joining("\n", "```text\n", "\n```\n"));
    }
}
