package io.keplerfs.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.Terminal;
import io.keplerfs.cli.console.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Compares the examples and tables of the README and of the first steps with the code. */
class ReadmeTest {
    private static final Path README = Path.of("..", "README.md");
    private static final Path START = Path.of("..", "docs", "start.md");
    private static final Path PERFORMANCE = Path.of("..", "docs", "performance.md");
    private static final Path EXAMPLE = Path.of("src/main/java/io/keplerfs/examples/EmbeddingExample.java");
    private static final int FIRST_SCREEN_LINES = 36;

    @Test
    void theEmbeddingSnippetIsTheCompiledExample() throws IOException {
        String readme = Files.readString(README);
        String source = Files.readString(EXAMPLE);
        String shown = between(readme, "```java\n", "```");
        String compiled =
                between(source, "// README begins\n", "// README ends").stripIndent();

        assertThat(shown).isEqualTo(compiled);
        assertThat(shown.lines()).hasSizeLessThanOrEqualTo(12);
        assertThat(readme.substring(0, readme.indexOf(shown) + shown.length()).lines())
                .as("the snippet is on the first screen")
                .hasSizeLessThanOrEqualTo(FIRST_SCREEN_LINES);
    }

    @Test
    void theCommandsToInstallRunAndTestComeBeforeTheSnippet() throws IOException {
        String readme = Files.readString(README);

        assertThat(readme.substring(0, readme.indexOf("```java")))
                .containsSubsequence("-DskipTests install", "kepler demo", "mvn -B verify");
    }

    @Test
    void theFiguresAreThoseOfThePageOnPerformance() throws IOException {
        List<String> all = firstTable(PERFORMANCE, "## In an application");

        assertThat(firstTable(README, "## Speed"))
                .isNotEmpty()
                .allSatisfy(headline -> assertThat(all).anyMatch(row -> row.startsWith(headline)));
    }

    private static List<String> firstTable(Path page, String heading) throws IOException {
        return between(Files.readString(page), heading, "\n## ")
                .lines()
                .dropWhile(line -> !line.startsWith("|"))
                .takeWhile(line -> line.startsWith("|"))
                .toList();
    }

    @Test
    void theExitCodesAreTheOnesOfTheRunner() throws IOException {
        List<String> expected = Arrays.stream(ExitCode.values())
                .map(code -> "| " + code.code() + " | " + code.meaning() + " |")
                .toList();

        assertThat(ExitCode.values()).extracting(ExitCode::code).doesNotHaveDuplicates();
        assertThat(Files.readAllLines(START)).containsSubsequence(expected);
    }

    @Test
    void everyCommandOfTheReadmeAndTheFirstStepsExists() throws IOException {
        String pages = Files.readString(README) + Files.readString(START);
        List<String> commands = Pattern.compile("(?m)(?:^|bin/|[0-9$] )kepler ([a-z]+)")
                .matcher(pages)
                .results()
                .map((MatchResult match) -> match.group(1))
                .distinct()
                .toList();

        assertThat(commands).contains("demo", "node", "put", "ls", "get", "status");
        assertThat(commands)
                .allSatisfy(command -> assertThat(
                                new Terminal().run(command, "--help").exitCode())
                        .as("kepler " + command)
                        .isZero());
    }

    private static String between(String text, String begin, String end) {
        int from = text.indexOf(begin) + begin.length();
        return text.substring(from, text.indexOf(end, from));
    }
}
