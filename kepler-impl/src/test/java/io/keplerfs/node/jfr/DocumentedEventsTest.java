package io.keplerfs.node.jfr;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import jdk.jfr.Event;
import jdk.jfr.Name;
import org.junit.jupiter.api.Test;

class DocumentedEventsTest {
    /** Reads the classes, because a recorder would stay initialised for the other tests of this JVM. */
    @Test
    void theManualHasEveryEventWithItsFields() throws Exception {
        Path folder = Path.of(
                        FlightEvents.class.getResource("FlightEvents.class").toURI())
                .getParent();
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "[A-Z]*.class")) {
            for (Path file : files) {
                String name = FlightEvents.class.getPackageName() + "."
                        + file.getFileName().toString().replace(".class", "");
                Class<?> type = Class.forName(name, false, FlightEvents.class.getClassLoader());
                if (type.isAnnotationPresent(Name.class)) {
                    collect(type, names);
                }
            }
        }

        assertThat(names).isNotEmpty().containsExactlyInAnyOrderElementsOf(documented());
    }

    private static List<String> documented() throws Exception {
        List<String> names = new ArrayList<>();
        for (String row : Files.readAllLines(Path.of("../docs/reference/metrics.md"))) {
            if (row.startsWith("| `io.keplerfs.")) {
                List<String> words = Pattern.compile("`(.+?)`")
                        .matcher(row)
                        .results()
                        .map(code -> code.group(1))
                        .toList();
                names.addAll(List.of(words.get(0), words.get(0) + " node"));
                words.stream().skip(1).forEach(field -> names.add(words.get(0) + " " + field));
            }
        }
        return names;
    }

    private static void collect(Class<?> event, List<String> names) {
        String name = event.getAnnotation(Name.class).value();
        names.add(name);
        for (Class<?> type = event; type != Event.class; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                // The JVM adds transient fields of its own to an event.
                if (!Modifier.isStatic(field.getModifiers())
                        && !Modifier.isTransient(field.getModifiers())
                        && !field.isSynthetic()) {
                    names.add(name + " " + field.getName());
                }
            }
        }
    }
}
