package io.keplerfs.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a sample needs beyond the {@link Stage}. The file scripts.txt has the scripts, and explains their parts.
 *
 * @param when a sample gets the script if it contains one of these texts
 */
record Script(List<String> when, String given, String before, String then) {
    private static final Path FILE = Path.of("src/test/resources/manual/scripts.txt");
    private static final Script NONE = new Script(List.of(), "", "", "");

    static List<Script> all() throws IOException {
        return Stream.of(Files.readString(FILE)
                        .replaceAll("(?m)^#.*\\R", "")
                        .strip()
                        .split("\\R\\R+"))
                .map(text -> new Script(
                        parts(text, "when").toList(),
                        joined(text, "given"),
                        joined(text, "before"),
                        joined(text, "then")))
                .toList();
    }

    static Script of(String code, List<Script> scripts) {
        return scripts.stream()
                .filter(script -> script.when().stream().anyMatch(code::contains))
                .findFirst()
                .orElse(NONE);
    }

    private static Stream<String> parts(String text, String key) {
        return Pattern.compile("(?m)^" + key + ": (.*(?:\\R .*)*)")
                .matcher(text)
                .results()
                .map(part -> part.group(1));
    }

    /** One line, so that the lines of the sample keep their numbers. */
    private static String joined(String text, String key) {
        return parts(text, key).flatMap(String::lines).collect(Collectors.joining(" "));
    }
}
