package io.keplerfs.layers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Types decide, so that a message can be reworded. This finds the usual ways to search one, and cannot find all. */
class MessageTextTest {
    private static final Pattern SEARCH = Pattern.compile(
            "(getMessage|\\b(message|detail|reason|problem|why))[()\\s]*\\.(contains|startsWith|endsWith|matches|indexOf|replaceFirst)\\("
                    + "|matcher\\([^;]*getMessage"
                    + "|\\b(difference|obstacle|advice|sentence)[()\\s]*\\.(contains|startsWith|endsWith|matches)\\(");

    private static final String SENTENCE = "\"[a-zA-Z][^\"\\n]*[a-z]{2} [a-z]{2}[^\"\\n]*\"";
    private static final Pattern NAMED_SENTENCE = Pattern.compile("String ([A-Z_]+) =\\s*" + SENTENCE);
    private static final String COMPARISON = "\\.(contains|startsWith|endsWith|matches|indexOf|equals)\\(\\s*";

    private static final Map<String, String> ALLOWED = Map.ofEntries(
            Map.entry("Remark.java", "a released record has only a text"),
            Map.entry("GatewayTrust.java", "the JDK has no type for a server without TLS"),
            Map.entry("WatchedDisk.java", "the JDK has no type for a full or broken disk"),
            Map.entry("XmlParser.java", "the JDK has no type for its limits"),
            Map.entry("ErrorReport.java", "shortens the text of a server for display"),
            Map.entry("RebuildCommand.java", "does not print the name of a file twice"),
            Map.entry("NodeSettings.java", "spells the names of settings as variables"));

    @Test
    void noCodeSearchesTheTextOfAMessage() throws IOException {
        Set<String> searching = new TreeSet<>();
        for (String module : List.of("kepler-api", "kepler-impl", "kepler-examples")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (searchesText(Files.readString(file))) {
                        searching.add(file.getFileName().toString());
                    }
                }
            }
        }
        assertThat(searching).containsExactlyInAnyOrderElementsOf(ALLOWED.keySet());
    }

    @Test
    void aComparisonWithASentenceCountsWhateverItsVariableIsCalled() {
        assertThat(searchesText("if (told.equals(\"has no room\"))")).isTrue();
        assertThat(searchesText("String FULL = \"has no room\"; if (answer.work().equals(FULL))"))
                .isTrue();
        assertThat(searchesText("String FULL = \"full\"; if (state.equals(FULL))"))
                .isFalse();
    }

    private static boolean searchesText(String source) {
        String sentences = Stream.concat(
                        Stream.of(SENTENCE),
                        NAMED_SENTENCE.matcher(source).results().map(constant -> constant.group(1) + "\\b"))
                .collect(Collectors.joining("|", "(", ")"));
        return SEARCH.matcher(source).find()
                || Pattern.compile(COMPARISON + sentences).matcher(source).find();
    }
}
