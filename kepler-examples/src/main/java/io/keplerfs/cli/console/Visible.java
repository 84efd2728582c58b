package io.keplerfs.cli.console;

import java.util.regex.Pattern;

/**
 * Shows control characters as JSON escapes them. Anybody who may write chooses the names of files, and such characters could change
 * what a terminal shows. That also holds for output into a pipe, which often ends on a terminal.
 */
public final class Visible {
    /** Control characters, and those that change the direction of text. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\u202a-\\u202e\\u2066-\\u2069&&[^\\n]]");

    private Visible() {}

    /** Keeps line breaks. JSON keeps its meaning. */
    public static String text(String text) {
        return CONTROL.matcher(text.replace(System.lineSeparator(), "\n"))
                .replaceAll(
                        found -> String.format("\\\\u%04x", (int) found.group().charAt(0)));
    }

    /** Escapes line breaks too, so that a name cannot pass for further lines. */
    public static String name(String name) {
        return text(name).replace("\n", "\\u000a");
    }
}
