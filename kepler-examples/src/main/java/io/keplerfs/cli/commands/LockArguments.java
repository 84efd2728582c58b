package io.keplerfs.cli.commands;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Decides whose options follow a command that {@code kepler lock} gets without {@code --}. If lock does not know one of them, all
 * belong to the command. Else lock takes them, because scripts rely on that, and says so.
 */
final class LockArguments implements IParameterPreprocessor {
    /** The top of the stack is the first word. */
    @Override
    @SuppressWarnings("JdkObsolete") // picocli passes a Stack
    public boolean preprocess(Stack<String> stack, CommandSpec lock, ArgSpec unused, Map<String, Object> info) {
        List<String> words = new ArrayList<>(stack);
        Collections.reverse(words);
        List<String> taken = new ArrayList<>();
        int positionals = 0;
        int command = -1;
        for (int at = 0; at < words.size() && !words.get(at).equals("--"); at++) {
            String word = words.get(at);
            if (!word.matches("(?s)--?[A-Za-z].*")) {
                command = ++positionals == 2 ? at : command;
                continue;
            }
            String name = word.startsWith("--") ? word.split("=", 2)[0] : word.substring(0, 2);
            OptionSpec option = lock.optionsMap().get(name);
            // Scripts pass --kill-after to timeout(1) without '--'.
            if (command >= 0 && (option == null || name.equals("--kill-after"))) {
                stack.add(words.size() - command, "--");
                return false;
            } else if (command >= 0) {
                taken.add(name);
            }
            at += option != null && option.arity().min() > 0 && word.equals(name) ? 1 : 0;
        }
        if (!taken.isEmpty()) {
            lock.commandLine()
                    .getErr()
                    .println("kepler lock takes " + String.join(" ", taken)
                            + " for itself. Put its own options first, and '--' before the command");
        }
        return false;
    }
}
