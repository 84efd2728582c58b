package io.keplerfs.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the table in promises.md against the tags of the tests that it names. */
class PromisesTest {
    private static final String HEADER = "| promise | in `mvn verify` | in the gate | in its group |";
    private static final Pattern TEST = Pattern.compile("`(\\w+(?:#\\w+)?)`");
    private static final Pattern TAG = Pattern.compile("@Tag\\(\"(\\w+)\"\\)");
    private static final List<Path> SOURCES = new ArrayList<>();

    private enum Tier {
        VERIFY(2),
        GATE(3),
        GROUP(4);

        private final int column;

        Tier(int column) {
            this.column = column;
        }

        List<String> testsIn(String row) {
            return TEST.matcher(row.split("\\|", -1)[column])
                    .results()
                    .map(test -> test.group(1))
                    .toList();
        }
    }

    @BeforeAll
    static void findTheTests() throws IOException {
        for (String module : List.of("kepler-api", "kepler-impl", "kepler-examples")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/test/java"))) {
                files.forEach(SOURCES::add);
            }
        }
    }

    static List<String> promises() throws IOException {
        return Files.readAllLines(Path.of("src/test/resources/promises.md")).stream()
                .dropWhile(line -> !line.equals(HEADER))
                .skip(2)
                .takeWhile(line -> line.startsWith("|"))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("promises")
    void eachPromiseHasATestInTheGateAndEachTestRunsWhereTheTableSays(String row) throws IOException {
        for (Tier tier : Tier.values()) {
            for (String test : tier.testsIn(row)) {
                assertThat(tierOf(test)).as(test).isEqualTo(tier);
            }
        }
        if (Tier.VERIFY.testsIn(row).isEmpty()) {
            assertThat(Tier.GATE.testsIn(row))
                    .as("only a promise that needs processes may lack a test in mvn verify")
                    .isNotEmpty()
                    .allMatch(test -> test.matches("\\w+IT(#.*)?"));
        }
    }

    private static Tier tierOf(String test) throws IOException {
        String[] names = test.split("#");
        String source = Files.readString(SOURCES.stream()
                .filter(file -> file.endsWith(names[0] + ".java"))
                .findFirst()
                .orElseThrow(() -> new AssertionError("there is no " + names[0])));
        List<String> tags = new ArrayList<>(tagsBefore("class " + names[0], source));
        if (names.length > 1) {
            tags.addAll(tagsBefore("void " + names[1], source));
        }
        if (!tags.contains("long") || tags.contains("promise")) {
            return Tier.VERIFY;
        }
        return tags.contains("gate") ? Tier.GATE : Tier.GROUP;
    }

    /** The annotations of a declaration stand between it and the last blank line. */
    private static List<String> tagsBefore(String declaration, String source) {
        Matcher found = Pattern.compile(declaration + "\\b").matcher(source);
        assertThat(found.find()).as(declaration).isTrue();
        String annotations = source.substring(source.lastIndexOf("\n\n", found.start()), found.start());
        return TAG.matcher(annotations).results().map(tag -> tag.group(1)).toList();
    }
}
