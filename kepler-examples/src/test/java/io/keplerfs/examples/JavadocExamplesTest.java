package io.keplerfs.examples;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares each {@code <pre>{@code ...}</pre>} in the Javadoc of kepler-api with code that is compiled and run. To add an example,
 * write it in {@link JavadocExamplesIT} and copy it.
 */
class JavadocExamplesTest {
    private static final Path API = Path.of("..", "kepler-api", "src", "main", "java");
    private static final List<Path> COMPILED = List.of(
            Path.of("src/test/java/io/keplerfs/examples/JavadocExamplesIT.java"),
            Path.of("src/main/java/io/keplerfs/examples/EmbeddingExample.java"));

    private static final Pattern EXAMPLE = Pattern.compile("<pre>\\{@code\\n(.*?)\\n[ *]*}</pre>", Pattern.DOTALL);

    /** An example in a test, and the file whose Javadoc shows it. */
    private record Example(Path source, String code) {}

    private static List<Example> examples() throws IOException {
        try (Stream<Path> files = Files.walk(API)) {
            return files.filter(file -> file.toString().endsWith(".java"))
                    .flatMap(file -> EXAMPLE.matcher(read(file))
                            .results()
                            .map((MatchResult found) -> new Example(API.relativize(file), lines(found.group(1)))))
                    .toList();
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Removes the indentation and the stars of the comment. */
    private static String lines(String text) {
        return text.lines()
                .map(line -> line.replaceFirst("^\\s*\\*? ?", "").strip())
                .collect(Collectors.joining("\n"));
    }

    @TestFactory
    Stream<DynamicTest> everyExampleIsCompiledCode() throws IOException {
        String compiled = compiled();
        return examples().stream()
                .map(example -> DynamicTest.dynamicTest(
                        example.source().toString(), () -> assertThat(compiled).contains(example.code())));
    }

    private static String compiled() {
        return COMPILED.stream().map(file -> lines(read(file))).collect(Collectors.joining("\n"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"locks.md", "changes.md", "outbox.md"})
    void theFirstExampleOfADocumentIsCompiledCode(String name) {
        String document = read(Path.of("..", "docs", "java", name));
        int begin = document.indexOf("```java\n") + "```java\n".length();

        assertThat(compiled()).contains(lines(document.substring(begin, document.indexOf("\n```", begin))));
    }

    @Test
    void everyEntryPointHasAnExample() throws IOException {
        assertThat(examples())
                .extracting(example -> example.source().getFileName().toString())
                .contains(
                        "KeplerNode.java",
                        "KeplerCluster.java",
                        "Bucket.java",
                        "PutOptions.java",
                        "InMemoryNetwork.java")
                .contains("Lease.java", "ClusterAdmin.java", "NodeAdmin.java");
    }
}
