package io.keplerfs;

import static io.keplerfs.PublicTypes.SOURCES;
import static io.keplerfs.PublicTypes.TYPES;
import static io.keplerfs.PublicTypes.internal;
import static io.keplerfs.PublicTypes.withNested;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Internal types stay out of the Javadoc. */
class PublicApiTest {
    private final String module = Files.readString(SOURCES.resolve("module-info.java"));

    PublicApiTest() throws IOException {}

    @Test
    void plumbingSaysThatItIsInternalAndIsHiddenFromTheJavadoc() {
        assertThat(internal())
                .isNotEmpty()
                .allSatisfy(type -> assertThat(TYPES.get(type)).contains("<p>Internal: "));
    }

    @Test
    void theReleasedJavadocLeavesOutInternalTypesAndPackages() throws IOException {
        List<String> exported = groups("exports ([\\w.]+);", module);
        List<String> expected = new ArrayList<>();
        internal().forEach(type -> expected.add(type.getName().replace('.', '/') + ".java"));
        try (Stream<Path> files = Files.walk(SOURCES.resolve("io"))) {
            files.filter(Files::isRegularFile)
                    .map(file -> SOURCES.relativize(file.getParent()).toString().replace(File.separatorChar, '/'))
                    .filter(folder -> !exported.contains(folder.replace('/', '.')))
                    .distinct()
                    .forEach(folder -> expected.add(folder + "/*.java"));
        }
        assertThat(groups("<exclude>(io/.*)</exclude>", Files.readString(Path.of("pom.xml"))))
                .as("sourceFileExcludes in pom.xml")
                .containsExactlyInAnyOrderElementsOf(expected);
    }

    @Test
    void theJavadocNeverLeadsToAnInternalType() {
        String names = internal().stream().map(Class::getSimpleName).collect(Collectors.joining("|", "(", ")\\b"));
        List<String> leads = new ArrayList<>();
        TYPES.forEach((type, source) -> {
            if (!internal().contains(type)) {
                groups("(?:@link|@linkplain|@see)[\\s*]+(?:[a-z.]+\\.)?" + names, source)
                        .forEach(name -> leads.add(type.getName() + " links to " + name));
                withNested(type)
                        .flatMap(PublicApiTest::declarations)
                        .filter(Pattern.compile("\\." + names).asPredicate())
                        .forEach(leads::add);
            }
        });
        assertThat(leads).isEmpty();
    }

    /** The comment of the module is the first page. */
    @Test
    void theFirstPageOfTheJavadocLeadsToTheEverydayTypes() {
        List<String> linked = groups("\\{@link\\s+([\\w.]+)", module);

        assertThat(linked)
                .contains(Stream.of(
                                KeplerNode.class,
                                KeplerOptions.class,
                                KeplerCluster.class,
                                Bucket.class,
                                PutOptions.class,
                                FileInfo.class,
                                KeplerException.class)
                        .map(Class::getName)
                        .toArray(String[]::new))
                .isSubsetOf(TYPES.keySet().stream()
                        .filter(type -> !internal().contains(type))
                        .map(Class::getName)
                        .toList());
    }

    private static Stream<String> declarations(Class<?> type) {
        return Stream.of(
                        Arrays.stream(type.getMethods()).map(Executable::toGenericString),
                        Arrays.stream(type.getConstructors()).map(Executable::toGenericString),
                        Arrays.stream(type.getFields()).map(Field::toGenericString))
                .flatMap(some -> some);
    }

    private static List<String> groups(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
