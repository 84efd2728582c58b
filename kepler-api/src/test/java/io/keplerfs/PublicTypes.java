package io.keplerfs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The public types of the packages that kepler-api exports, found in its sources. */
public final class PublicTypes {
    static final Path SOURCES = Path.of("../kepler-api/src/main/java");

    /** The tag ends the comment of a type that is not nested. */
    private static final Pattern HIDDEN = Pattern.compile("(?m)^ \\* @hidden");

    /** The source of each type that is not nested. */
    static final Map<Class<?>, String> TYPES = find();

    private PublicTypes() {}

    /** With the nested ones. */
    public static List<Class<?>> all() {
        return TYPES.keySet().stream().flatMap(PublicTypes::withNested).toList();
    }

    /** Those that are not for applications, without their nested types. */
    public static List<Class<?>> internal() {
        return TYPES.keySet().stream()
                .filter(type -> HIDDEN.matcher(TYPES.get(type)).find())
                .toList();
    }

    static Stream<Class<?>> withNested(Class<?> type) {
        return Stream.concat(
                Stream.of(type),
                Arrays.stream(type.getDeclaredClasses())
                        .filter(nested -> (nested.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
                        .flatMap(PublicTypes::withNested));
    }

    private static Map<Class<?>, String> find() {
        Map<Class<?>, String> types = new LinkedHashMap<>();
        try {
            String module = Files.readString(SOURCES.resolve("module-info.java"));
            for (String name : Pattern.compile("exports ([\\w.]+);")
                    .matcher(module)
                    .results()
                    .map(found -> found.group(1))
                    .toList()) {
                try (Stream<Path> files = Files.list(SOURCES.resolve(name.replace('.', '/')))) {
                    for (Path file : files.filter(
                                    path -> path.getFileName().toString().matches("\\w+\\.java"))
                            .toList()) {
                        String type = name + "." + file.getFileName().toString().replace(".java", "");
                        Class<?> loaded = Class.forName(type, false, PublicTypes.class.getClassLoader());
                        if (Modifier.isPublic(loaded.getModifiers())) {
                            types.put(loaded, Files.readString(file));
                        }
                    }
                }
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (ClassNotFoundException failure) {
            throw new AssertionError("a source has no class", failure);
        }
        return types;
    }
}
