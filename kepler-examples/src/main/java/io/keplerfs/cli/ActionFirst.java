package io.keplerfs.cli;

import io.keplerfs.text.Words;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/**
 * Puts the action of a command first, where picocli looks for a subcommand. People may write it in any case, behind its options,
 * or not at all. No error repeats an argument, which may be a secret.
 */
final class ActionFirst implements IParameterPreprocessor {
    /** Options that ask for nothing, so scripts may pass them to any action. */
    private static final String IDLE =
            "(?i)--(failed|no-deletes|no-history|bytes|force|overwrite|enable|disable|key-stdin|no-key)=false|--(prefix|suffix)=";

    static String defaultOf(CommandSpec command) {
        return command.subcommands().containsKey("list") ? "list" : "status";
    }

    /** The top of the stack is the first word. */
    @Override
    @SuppressWarnings("JdkObsolete") // picocli passes a Stack
    public boolean preprocess(Stack<String> stack, CommandSpec command, ArgSpec unused, Map<String, Object> info) {
        List<List<String>> options = new ArrayList<>();
        List<String> arguments = new ArrayList<>();
        boolean optionsEnded = false;
        while (!stack.isEmpty()) {
            String word = stack.pop();
            if (optionsEnded || !word.matches("(?s)-[^0-9].*")) {
                arguments.add(word);
            } else if (word.equals("--")) {
                optionsEnded = true;
            } else {
                boolean hasValue = actionsWith(word, command)
                        .anyMatch(action -> action.findOption(word).arity().min() > 0);
                options.add(hasValue && !stack.isEmpty() ? List.of(word, stack.pop()) : List.of(word));
            }
        }
        stack.addAll(inOrder(command, options, arguments));
        Collections.reverse(stack);
        return false;
    }

    private static List<String> inOrder(CommandSpec command, List<List<String>> options, List<String> arguments) {
        boolean isNamed = !arguments.isEmpty();
        String name = isNamed ? Words.keyword(arguments.remove(0)) : defaultOf(command);
        CommandLine action = command.subcommands().get(name);
        if (options.stream().anyMatch(option -> option.get(0).matches("--help|-[qv]*h[qv]*"))) {
            return isNamed && action != null ? List.of(name, "--help") : List.of("--help");
        } else if (action == null) {
            throw new ParameterException(
                    command.commandLine(),
                    "the actions are " + String.join(", ", command.subcommands().keySet()));
        }
        List<String> words = new ArrayList<>(List.of(name));
        options.stream().filter(option -> isFor(action, option)).forEach(words::addAll);
        // A variable that is not set leaves an empty argument. It counts as missing, except as the name of a profile,
        // which has a default.
        while (!command.name().equals("profile")
                && !arguments.isEmpty()
                && arguments.get(arguments.size() - 1).isEmpty()) {
            arguments.remove(arguments.size() - 1);
        }
        words.add("--");
        words.addAll(arguments);
        return words;
    }

    /** Refuses the option of another action, unless it is idle. Picocli refuses an unknown one. */
    private static boolean isFor(CommandLine action, List<String> option) {
        String flag = option.get(0).split("=", 2)[0];
        List<String> owners = actionsWith(flag, action.getCommandSpec().parent())
                .map(CommandSpec::qualifiedName)
                .toList();
        if (owners.isEmpty() || owners.contains(action.getCommandSpec().qualifiedName())) {
            return true;
        } else if (String.join("=", option).matches(IDLE)) {
            return false;
        }
        throw new ParameterException(action, flag + " is only for '" + String.join("', '", owners) + "'");
    }

    private static Stream<CommandSpec> actionsWith(String flag, CommandSpec command) {
        return command.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(action -> action.optionsMap().containsKey(flag));
    }
}
