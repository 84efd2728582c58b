package io.keplerfs.text;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads secrets. Quotes, comments and byte order marks are no part of one. A change of these rules changes the secrets of running
 * clusters, and splits them in a rolling update.
 */
public final class SecretText {
    /** A text with commas is a list if each part could found a cluster. A shorter part belongs to a password with a comma. */
    private static final int LIST_PART_CHARACTERS = 20;

    /** Secrets without blanks, and a comment after them. */
    private static final Pattern COMMENTED = Pattern.compile("^(\\S{20,}+(?:\\s++[^\\s#]\\S{19,}+)*+)\\s+#\\s.*");

    private SecretText() {}

    /** Returns the texts in a variable, or in the file that {@code name_FILE} names, for {@link #meant}. Commas separate them. */
    public static List<String> given(Map<String, String> variables, String name) {
        List<String> given = TextFile.variableOrLines(variables, name);
        String whole = String.join("\n", given);
        // The second half of a comment must not become a secret.
        return hasComment(whole)
                ? List.of(whole.strip())
                : given.stream()
                        .flatMap(text -> Stream.of(text.split(",", -1)))
                        .map(String::strip)
                        .toList();
    }

    private static boolean hasComment(String text) {
        List<String> lines =
                text.lines().map(Words::trim).filter(line -> !line.isEmpty()).toList();
        return lines.stream()
                .anyMatch(line -> (lines.size() > 1 && line.startsWith("#"))
                        || COMMENTED.matcher(line).matches());
    }

    /** Returns the secrets in the given texts, in their order. */
    public static List<String> meant(List<String> given) {
        return written(given).stream().map(Placeholders::unescaped).toList();
    }

    /** As {@link #meant}, but {@value Placeholders#LITERAL} stays before a secret. */
    public static List<String> written(List<String> given) {
        String lines = given.stream().flatMap(SecretText::lines).collect(Collectors.joining("\n"));
        // One pair of quotes may stand around a whole list.
        return Words.clean(lines)
                .lines()
                .map(SecretText::cleaned)
                .flatMap(SecretText::parts)
                .filter(secret -> !secret.isEmpty())
                .toList();
    }

    /** A single line that is given as a secret is no comment. */
    private static Stream<String> lines(String text) {
        return text.lines().count() > 1 ? TextFile.withoutComments(List.of(text)).stream() : Stream.of(text);
    }

    private static String cleaned(String line) {
        return Words.clean(COMMENTED.matcher(Words.trim(line)).replaceFirst("$1"));
    }

    private static Stream<String> parts(String line) {
        List<String> parts = Stream.of(line.split(",")).map(Words::clean).toList();
        return !parts.isEmpty() && parts.stream().allMatch(part -> part.length() >= LIST_PART_CHARACTERS)
                ? parts.stream()
                : Stream.of(line);
    }

    /** Reads a secret that is never a list, such as an access key. Empty if the text has none. */
    public static String single(String text) {
        List<String> lines = TextFile.withoutComments(List.of(text));
        if (lines.size() > 1) {
            throw new IllegalArgumentException("one secret is needed, and there are " + lines.size() + " lines");
        }
        return lines.isEmpty() ? "" : cleaned(lines.get(0));
    }
}
