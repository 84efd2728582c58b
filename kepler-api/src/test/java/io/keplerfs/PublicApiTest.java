package io.keplerfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A public name is permanent, so each new one needs a line in a recorded list. Internal types stay out of the Javadoc. */
class PublicApiTest {
    private static final Path SOURCES = Path.of("src/main/java");

    /** The tag ends the comment of a type that is not nested. */
    private static final Pattern HIDDEN = Pattern.compile("(?m)^ \\* @hidden");

    /** The source of each public type of an exported package. */
    private static final Map<Class<?>, String> TYPES = new LinkedHashMap<>();

    private static String module;

    @BeforeAll
    static void findTypes() throws IOException, ClassNotFoundException {
        module = Files.readString(SOURCES.resolve("module-info.java"));
        for (String name : groups("exports ([\\w.]+);", module)) {
            try (Stream<Path> files = Files.list(SOURCES.resolve(name.replace('.', '/')))) {
                for (Path file : files.filter(
                                path -> path.getFileName().toString().matches("\\w+\\.java"))
                        .toList()) {
                    String type = name + "." + file.getFileName().toString().replace(".java", "");
                    Class<?> loaded = Class.forName(type, false, PublicApiTest.class.getClassLoader());
                    if (Modifier.isPublic(loaded.getModifiers())) {
                        TYPES.put(loaded, Files.readString(file));
                    }
                }
            }
        }
    }

    @Test
    void aNewPublicTypeIsADecision() {
        Released.check(
                "api-types",
                TYPES.keySet().stream()
                        .flatMap(PublicApiTest::withNested)
                        .map(Class::getName)
                        .toList());
    }

    /** A new capability gets a handle of its own, as {@link Bucket#versions} is. */
    @Test
    void aNewMethodOfBucketIsADecision() {
        Released.check(
                "bucket-methods",
                Arrays.stream(Bucket.class.getMethods())
                        .map(PublicApiTest::signature)
                        .toList());
    }

    @Test
    void plumbingSaysThatItIsInternalAndIsHiddenFromTheJavadoc() {
        Released.check("internal-types", internal().stream().map(Class::getName).toList());
        assertThat(internal()).allSatisfy(type -> assertThat(TYPES.get(type)).contains("<p>Internal: "));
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

    private static List<Class<?>> internal() {
        return TYPES.keySet().stream()
                .filter(type -> HIDDEN.matcher(TYPES.get(type)).find())
                .toList();
    }

    private static Stream<Class<?>> withNested(Class<?> type) {
        return Stream.concat(
                Stream.of(type),
                Arrays.stream(type.getDeclaredClasses())
                        .filter(nested -> (nested.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
                        .flatMap(PublicApiTest::withNested));
    }

    private static Stream<String> declarations(Class<?> type) {
        return Stream.of(
                        Arrays.stream(type.getMethods()).map(Executable::toGenericString),
                        Arrays.stream(type.getConstructors()).map(Executable::toGenericString),
                        Arrays.stream(type.getFields()).map(Field::toGenericString))
                .flatMap(some -> some);
    }

    private static String signature(Method method) {
        return Arrays.stream(method.getParameterTypes())
                .map(Class::getSimpleName)
                .collect(Collectors.joining(", ", method.getName() + "(", ")"));
    }

    private static List<String> groups(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
