package io.keplerfs.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the numbers of the known limitations, and that the manual and the simulation cite only rows that exist. */
class KnownLimitationsTest {
    private static final Path DOCS = Path.of("..", "docs");
    private static final Path SIMULATION = Path.of("src/test/java/io/keplerfs/sim");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| <a id=\"l(\\d+)\"></a>L\\1 (?:\\| [^|\\n]+ ){3}\\|$");
    private static final Pattern ANY_ROW = Pattern.compile("(?m)^\\| (?!number )");
    private static final Pattern NEXT = Pattern.compile("The next free number is L(\\d+)");
    private static final Pattern CITED = Pattern.compile("(?<!next free number is )\\bL(\\d+)\\b");

    private final String page = Files.readString(DOCS.resolve("reference/known-limitations.md"));
    private final List<Integer> rows = numbers(ROW, page);

    KnownLimitationsTest() throws IOException {}

    @Test
    void eachRowHasThreeCellsAndANumberOfItsOwn() {
        int next = numbers(NEXT, page).get(0);

        assertThat(rows)
                .hasSize((int) ANY_ROW.matcher(page).results().count())
                .doesNotHaveDuplicates()
                .as("the next free number is above all rows")
                .allMatch(number -> number < next);
    }

    @Test
    void everyCitedNumberExists() throws IOException {
        try (Stream<Path> pages = Files.walk(DOCS);
                Stream<Path> sources = Files.walk(SIMULATION)) {
            for (Path file : Stream.concat(pages, sources).toList()) {
                if (file.toString().endsWith(".md") || file.toString().endsWith(".java")) {
                    assertThat(numbers(CITED, Files.readString(file)))
                            .as("cited in %s", file)
                            .isSubsetOf(rows);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"plans/Losses.java", "platform/Law.java", "pool/package-info.java"})
    void theJudgesCiteTheFaultModel(String judge) throws IOException {
        assertThat(Files.readString(SIMULATION.resolve(judge))).contains("guarantees.md#");
    }

    private static List<Integer> numbers(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map(found -> Integer.parseInt(found.group(1)))
                .toList();
    }
}
