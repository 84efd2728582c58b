package io.keplerfs.cli.commands;

import io.keplerfs.text.PathText;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Expands {@code *} and {@code ?} in the last part of local paths on Windows. No shell does that there, and no file has them in its name. */
public final class Wildcards implements IParameterPreprocessor {
    /** For picocli. */
    public Wildcards() {}

    /** Adds the matches of the next argument to a list of paths. Picocli would miscount positions if they went back on the stack. */
    @Override
    public boolean preprocess(Stack<String> rest, CommandSpec command, ArgSpec parameter, Map<String, Object> info) {
        if (File.separatorChar != '\\') {
            return false;
        }
        List<Path> paths = new ArrayList<>(parameter.<List<Path>>getValue());
        try {
            matches(rest.pop()).forEach(match -> paths.add(PathText.argument(match)));
        } catch (IllegalArgumentException noPath) {
            throw new ParameterException(command.commandLine(), "no such file: " + noPath.getMessage(), noPath);
        }
        parameter.setValue(paths);
        return true;
    }

    static List<String> expand(String path) {
        return File.separatorChar == '\\' ? matches(path) : List.of(path);
    }

    /** Returns the path itself if nothing matches, as a shell does. */
    static List<String> matches(String path) {
        String directory = path.replaceFirst("[^/\\\\:]*$", "");
        String name = path.substring(directory.length());
        if (!name.contains("*") && !name.contains("?")) {
            return List.of(path);
        }
        Pattern pattern = patternOf(name);
        try (Stream<Path> entries = Files.list(PathText.argument(directory))) {
            List<String> found = entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(pattern.asMatchPredicate())
                    .sorted()
                    .map(directory::concat)
                    .toList();
            return found.isEmpty() ? List.of(path) : found;
        } catch (IOException | InvalidPathException noDirectory) {
            return List.of(path);
        }
    }

    private static Pattern patternOf(String name) {
        String quoted = "\\Q" + name.replace("*", "\\E.*\\Q").replace("?", "\\E.\\Q") + "\\E";
        return Pattern.compile(quoted, Pattern.CASE_INSENSITIVE | Pattern.UNICODE_CASE);
    }
}
