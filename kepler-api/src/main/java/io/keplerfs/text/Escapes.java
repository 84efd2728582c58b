package io.keplerfs.text;

import java.util.regex.Pattern;

/** Makes a name safe for a terminal and a log. Anybody who may write chooses the names of files. */
public final class Escapes {
    /** Control characters, line ends, marks that change the direction of text, and halves of surrogate pairs. */
    private static final Pattern CONTROL =
            Pattern.compile("[\\p{Cc}\\p{Cs}\\u061c\\u200e\\u200f\\u2028-\\u202e\\u2066-\\u2069]");

    private Escapes() {}

    /** Returns one line, with such characters as JSON escapes them. So a line of JSON keeps its meaning. */
    public static String visible(String text) {
        // Every exception passes here.
        if (text.chars().allMatch(each -> each >= ' ' && each <= '~')) {
            return text;
        }
        return CONTROL.matcher(text)
                .replaceAll(
                        found -> String.format("\\\\u%04x", (int) found.group().charAt(0)));
    }
}
