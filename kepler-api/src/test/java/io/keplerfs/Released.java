package io.keplerfs;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Compares the names that users rely on, such as flags and routes, with a recorded list. The list is {@code
 * src/test/resources/released/NAME.txt} in the module of the test. It has one name in a line, and a line that starts with
 * {@code #} is a comment. {@code .ci/compatibility} fails if a list loses a line that it had in the last release.
 */
public final class Released {
    private Released() {}

    /** Fails if a name of the list is not among {@code names}, or if one of these is not in the list. */
    public static void check(String list, Collection<String> names) {
        Set<String> recorded = names(list);
        String report =
                section("These names are gone. Deprecate a released name, and never remove it:", recorded, names)
                        + section(
                                "These names are new. Add these lines to src/test/resources" + path(list) + ":",
                                names,
                                recorded);
        if (!report.isEmpty()) {
            throw new AssertionError("The list of " + list + " differs from the code.\n" + report);
        }
    }

    /** The recorded names, sorted. */
    public static Set<String> names(String list) {
        try (InputStream in = Released.class.getResourceAsStream(path(list))) {
            if (in == null) {
                throw new AssertionError("There is no list src/test/resources" + path(list));
            }
            return new TreeSet<>(new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String path(String list) {
        return "/released/" + list + ".txt";
    }

    private static String section(String heading, Collection<String> names, Collection<String> except) {
        List<String> lines = names.stream()
                .filter(name -> !except.contains(name))
                .distinct()
                .sorted()
                .toList();
        return lines.isEmpty() ? "" : heading + "\n" + String.join("\n", lines) + "\n";
    }
}
