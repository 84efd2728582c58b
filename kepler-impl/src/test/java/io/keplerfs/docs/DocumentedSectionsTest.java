package io.keplerfs.docs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that the pages and sections exist that comments, messages, scripts and manifests cite. */
class DocumentedSectionsTest {
    private static final Path ROOT = Path.of("..");
    private static final Set<String> NO_SOURCES = Set.of(".git", "target", "node_modules");
    private static final Pattern CITED = Pattern.compile("\\b(docs/[\\w/-]+\\.md)(?:#([\\w-]+))?");

    /** @param section null if the source cites the whole page */
    private record Citation(Path source, String page, String section) {
        boolean exists() {
            return DocumentedLinksTest.exists(ROOT.resolve(page), section);
        }
    }

    @Test
    void everyCitedPageAndSectionExists() throws IOException {
        List<Citation> citations = citations();

        assertThat(citations).filteredOn(cited -> cited.section() != null).hasSizeGreaterThan(5);
        assertThat(citations).filteredOn(cited -> !cited.exists()).isEmpty();
    }

    private static List<Citation> citations() throws IOException {
        List<Citation> citations = new ArrayList<>();
        Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                return NO_SOURCES.contains(directory.getFileName().toString())
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                if (attributes.isRegularFile() && isSource(ROOT.relativize(file))) {
                    // This charset also reads pictures and archives.
                    CITED.matcher(Files.readString(file, ISO_8859_1))
                            .results()
                            .forEach(found -> citations.add(new Citation(file, found.group(1), found.group(2))));
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return citations;
    }

    /** Other folders may hold the data of a node that was started in the clone. */
    private static boolean isSource(Path file) {
        return file.getName(0).toString().matches("kepler-(api|impl|examples)|\\.ci|\\.github|pom\\.xml");
    }
}
