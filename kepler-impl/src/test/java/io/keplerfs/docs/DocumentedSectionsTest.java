package io.keplerfs.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the rules of docs/internals/protocol.md that the code cites, and the planted bugs that the document names, exist. */
class DocumentedSectionsTest {
    private static final Path DOCUMENT = Path.of("..", "docs", "internals", "protocol.md");
    private static final Path PACKAGES = Path.of("src", "main", "java", "io", "keplerfs");
    private static final Pattern HEADING = Pattern.compile("^#+ (.+)$", Pattern.MULTILINE);
    private static final Pattern CITED = Pattern.compile("docs/internals/protocol\\.md#([\\w-]+)");
    private static final Pattern OWN_LINK = Pattern.compile("\\]\\(#([\\w-]+)\\)");
    private static final Pattern CONSTANT = Pattern.compile("`([A-Z]+(?:_[A-Z]{2,})+)`");

    private final String document = Files.readString(DOCUMENT);
    private final String code = code();

    DocumentedSectionsTest() throws IOException {}

    private static String code() throws IOException {
        StringBuilder all = new StringBuilder();
        try (Stream<Path> files = Files.walk(PACKAGES)) {
            for (Path file :
                    (Iterable<Path>) files.filter(path -> path.toString().endsWith(".java"))::iterator) {
                all.append(Files.readString(file));
            }
        }
        return all.toString();
    }

    private static Set<String> all(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map(found -> found.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void everyCitedSectionExists() {
        Set<String> sections = all(HEADING, document).stream()
                .map(heading -> heading.toLowerCase(Locale.ROOT).replace(' ', '-'))
                .collect(Collectors.toSet());

        assertThat(sections).containsAll(all(CITED, code)).containsAll(all(OWN_LINK, document));
        assertThat(all(CITED, code)).hasSizeGreaterThan(5);
    }

    @Test
    void everyNamedBugCanBePlanted() {
        for (String bug : all(CONSTANT, document)) {
            assertThat(Pattern.compile("\n    " + bug + ",?\n").matcher(code).find())
                    .as(bug)
                    .isTrue();
        }
    }
}
