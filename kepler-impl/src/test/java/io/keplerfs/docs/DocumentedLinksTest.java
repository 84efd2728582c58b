package io.keplerfs.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Checks that links between the documents lead to a file, and to a heading in it if they name one. */
class DocumentedLinksTest {
    private static final Path ROOT = Path.of("..");
    private static final Pattern CODE_BLOCK = Pattern.compile("^```.*?^```", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern LINK = Pattern.compile("\\]\\((?!https?:)([^)#\\s]*)(?:#([^)\\s]+))?\\)");
    private static final Pattern HEADING = Pattern.compile("^#+ (.+)$", Pattern.MULTILINE);

    @TestFactory
    Stream<DynamicTest> everyLinkLeadsToAFileAndAHeading() throws IOException {
        try (Stream<Path> top = Files.list(ROOT);
                Stream<Path> docs = Files.walk(ROOT.resolve("docs"))) {
            return Stream.concat(top, docs).filter(path -> path.toString().endsWith(".md")).toList().stream()
                    .map(document -> DynamicTest.dynamicTest(
                            ROOT.relativize(document).toString(),
                            () -> assertThat(brokenLinks(document)).isEmpty()));
        }
    }

    private static List<String> brokenLinks(Path document) throws IOException {
        return LINK.matcher(text(document))
                .results()
                .filter(link -> !leadsSomewhere(document, link))
                .map(MatchResult::group)
                .toList();
    }

    private static boolean leadsSomewhere(Path document, MatchResult link) {
        Path target = link.group(1).isEmpty() ? document : document.resolveSibling(link.group(1));
        return exists(target, link.group(2));
    }

    /** @param section null for the whole file */
    static boolean exists(Path file, String section) {
        return Files.exists(file) && (section == null || sections(file).contains(section) || hasAnchor(file, section));
    }

    /** A row of a table has no heading, so it names itself. */
    private static boolean hasAnchor(Path document, String name) {
        return text(document).contains("<a id=\"" + name + "\"></a>");
    }

    /** The names that GitHub gives to headings. */
    private static List<String> sections(Path document) {
        return HEADING.matcher(text(document))
                .results()
                .map(heading -> heading.group(1)
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("&\\w+;|[^\\w\\- ]", "")
                        .replace(' ', '-'))
                .toList();
    }

    private static String text(Path document) {
        try {
            return CODE_BLOCK.matcher(Files.readString(document)).replaceAll("");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
