package io.keplerfs.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.Released;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Scripts of users name commands, flags, exit codes and system properties. */
class ReleasedCommandLineTest {
    @Test
    void commandsActionsAndFlags() {
        List<String> names = new ArrayList<>();
        collect("kepler", Kepler.commands(CommandEnvironment.system(Map.of())), names);

        Released.check("commands", names);
    }

    /** The model also has aliases and hidden flags. */
    private static void collect(String path, CommandLine command, List<String> names) {
        CommandSpec spec = command.getCommandSpec();
        names.add(path);
        for (PositionalParamSpec parameter : spec.positionalParameters()) {
            words(parameter).forEach(action -> names.add(path + " " + action));
        }
        for (OptionSpec option : spec.options()) {
            if (option.inherited() || (option.usageHelp() && command.getCommand() instanceof Method)) {
                continue; // recorded for the command
            }
            for (String flag : option.names()) {
                names.add(path + " " + flag + (option.arity().min() > 0 ? " VALUE" : ""));
                words(option).forEach(word -> names.add(path + " " + flag + " " + word));
            }
        }
        spec.negatedOptionsMap().keySet().forEach(flag -> names.add(path + " " + flag));
        command.getSubcommands().forEach((name, child) -> {
            collect(path + " " + name, child, names);
            if (spec.parent() != null) {
                collect(path, child, names); // the flags of an action may come before it
            }
        });
    }

    /** The values that an argument allows, from its enum or from a label such as {@code list|new}. */
    private static List<String> words(ArgSpec argument) {
        List<String> words = new ArrayList<>();
        if (argument.completionCandidates() != null) {
            argument.completionCandidates().forEach(word -> words.add(word.toLowerCase(Locale.ROOT)));
        }
        if (argument.paramLabel().matches("[a-z-]+(\\|[a-z-]+)+")) {
            words.addAll(List.of(argument.paramLabel().split("\\|")));
        }
        return words;
    }

    @Test
    void exitCodes() {
        assertThat(ExitCode.values()).extracting(ExitCode::code).doesNotHaveDuplicates();
        Released.check(
                "exit-codes",
                Stream.of(ExitCode.values())
                        .map(exit -> exit.code() + " " + exit.name())
                        .toList());
    }

    @Test
    void systemProperties() {
        Released.check("system-properties", List.of(LogSetup.LEVEL, LogSetup.AUDIT_LEVEL));
    }
}
