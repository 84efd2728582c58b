package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Reads the arguments of this process on Windows.
 *
 * <p>java.exe expands wildcards in every argument, also in a pattern that is meant for the program. It also converts arguments to the
 * code page of the system, with a question mark or a similar letter for what that lacks. Variables arrive unchanged, so kepler.cmd
 * passes its command line in one.
 */
final class WindowsCommandLine {
    /** Names the variable. A child process inherits the variable, but not this property. */
    private static final String VARIABLE_PROPERTY = "kepler.caller.line";

    private static final Pattern URL_WITH_QUERY = Pattern.compile("[^?]*https?://[^?]*\\?[\\w.-]+=[^?]*");

    private WindowsCommandLine() {}

    /** @param decoded the arguments of {@code main} */
    static List<String> arguments(List<String> decoded, Charset codePage) {
        String variable = System.getProperty(VARIABLE_PROPERTY);
        String line = variable == null ? null : System.getenv(variable);
        if (line != null) {
            return split(line).stream().skip(1).toList();
        }
        for (int i = 0; i < decoded.size(); i++) {
            if (mayHaveLostCharacters(decoded.get(i), codePage) && !isPattern(decoded, i)) {
                throw new IllegalArgumentException(
                        "argument " + (i + 1) + " has a '?', which Java puts for each character that " + codePage
                                + " lacks. Start kepler with its launcher bin\\kepler.cmd, which passes on all characters");
            }
        }
        return decoded;
    }

    /** There a question mark stands for any character, so it also matches a lost one. */
    private static boolean isPattern(List<String> arguments, int index) {
        String option = "--?(include|exclude|i?name)";
        return arguments.get(index).matches(option + "=.*")
                || (index > 0 && arguments.get(index - 1).matches(option));
    }

    private static boolean mayHaveLostCharacters(String argument, Charset codePage) {
        return argument.contains("?")
                && !codePage.equals(UTF_8)
                && !URL_WITH_QUERY.matcher(argument).matches();
    }

    /** Splits as Microsoft's C runtime does. Backslashes escape only before a quote, and two quotes within quotes are one. */
    static List<String> split(String line) {
        List<String> words = new ArrayList<>();
        int at = 0;
        while (at < line.length()) {
            if (isBlank(line.charAt(at))) {
                at++;
            } else {
                StringBuilder word = new StringBuilder();
                at = readWord(line, at, word);
                words.add(word.toString());
            }
        }
        return words;
    }

    /** Returns the position after the word. */
    private static int readWord(String line, int start, StringBuilder word) {
        boolean quoted = false;
        int backslashes = 0;
        int at = start;
        while (at < line.length() && (quoted || !isBlank(line.charAt(at)))) {
            char next = line.charAt(at++);
            if (next == '"') {
                word.setLength(word.length() - (backslashes + 1) / 2);
            }
            if (next != '"' || backslashes % 2 == 1) {
                word.append(next);
            } else if (quoted && line.startsWith("\"", at)) {
                word.append(line.charAt(at++));
            } else {
                quoted = !quoted;
            }
            backslashes = next == '\\' ? backslashes + 1 : 0;
        }
        return at;
    }

    private static boolean isBlank(char character) {
        return character == ' ' || character == '\t';
    }
}
