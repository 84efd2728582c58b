package io.keplerfs.sim;

import static java.util.stream.Collectors.joining;

import com.google.common.base.Suppliers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Plants a bug in the production code, to prove that a simulation or a scenario finds it. Each bug is a file under
 * {@code src/test/resources/planted-bugs}:
 *
 * <pre>{@code
 * What goes wrong, in one sentence.
 *
 * @@ SimpleNameOfAClass
 *  code that stays
 * -code that goes
 * +code that comes
 * }</pre>
 *
 * <p>{@code plant().inPlace()} swaps a patch into the loaded classes, which is faster than loading a patched copy of
 * them. Its test must be {@code @Isolated}, and it cannot patch a static initializer. A patch that adds a lambda, or
 * changes what one captures, runs in such a copy instead.
 *
 * <p>A patch has one or more such hunks. The old code of a hunk must occur exactly once in its class. It can be a part of a
 * line, and white space does not count. So a patch survives the formatter and a move to another package. If two classes have
 * the same name, a hunk names its folder too, as in {@code paths/Caller}.
 *
 * <p>A patch that does not apply or does not compile throws an {@link IllegalStateException}. No test can take that for a
 * failed check.
 */
public final class Patch {
    private static final String SUFFIX = ".patch";
    private static final Supplier<List<Path>> PATCHES =
            Suppliers.memoize(() -> filesIn("src/test/resources/planted-bugs"));
    private static final Supplier<List<Path>> SOURCES = Suppliers.memoize(() -> Stream.of(
                    "src/main/java",
                    "src/test/java/io/keplerfs/sim/paths",
                    "../kepler-api/src/main/java/io/keplerfs/inner",
                    "../kepler-api/src/main/java/io/keplerfs/jdbc",
                    "../kepler-api/src/main/java/io/keplerfs/lock/file",
                    "../kepler-api/src/main/java/io/keplerfs/nio",
                    "../kepler-api/src/main/java/io/keplerfs/restore",
                    "../kepler-api/src/main/java/io/keplerfs/admin/ViewStatus.java")
            .flatMap(folder -> filesIn(folder).stream())
            .toList());

    private final String name;
    private final List<Hunk> hunks = new ArrayList<>();

    private record Hunk(String className, String before, String after) {}

    Patch(String name, String text) {
        this.name = name;
        String[] parts = text.split("(?m)^@@ ", -1);
        for (String part : Arrays.asList(parts).subList(1, parts.length)) {
            List<String> lines = part.lines().toList();
            List<String> code = lines.subList(1, lines.size());
            if (!code.stream().allMatch(line -> line.matches("([-+ ].*)?"))) {
                throw new IllegalStateException(name + " has a line that begins with none of '-', '+' and ' '");
            }
            hunks.add(new Hunk(lines.get(0).strip(), without("+", code), without("-", code)));
        }
        if (hunks.isEmpty()) {
            throw new IllegalStateException(name + " has no hunk");
        }
    }

    /** Reads the patch whose file has this name, without folder and suffix. */
    public static Patch named(String name) {
        return new Patch(name, read(theOnly(name + SUFFIX, PATCHES.get())));
    }

    /** A patch of one line, for a test that lists its bugs itself. */
    public static Patch replacing(String className, String right, String wrong) {
        return new Patch(className + ": " + wrong, "@@ " + className + "\n-" + right + "\n+" + wrong);
    }

    static List<String> names() {
        return PATCHES.get().stream()
                .map(file -> file.getFileName().toString().replace(SUFFIX, ""))
                .toList();
    }

    /** Compiles the patched classes, and loads the product and its tests anew with them. */
    public PatchedCode plant() {
        return PatchedCode.compile(name, patchedSources());
    }

    /** Returns the new text of each file that the patch changes. */
    Map<Path, String> patchedSources() {
        Map<Path, String> sources = new LinkedHashMap<>();
        for (Hunk hunk : hunks) {
            sources.compute(
                    theOnly(hunk.className() + ".java", SOURCES.get()),
                    (file, patched) -> apply(hunk, patched == null ? read(file) : patched));
        }
        return sources;
    }

    private String apply(Hunk hunk, String source) {
        String anySpacing = hunk.before()
                .chars()
                .filter(letter -> !Character.isWhitespace(letter))
                .mapToObj(letter -> Pattern.quote(Character.toString(letter)))
                .collect(joining("\\s*"));
        List<MatchResult> places =
                Pattern.compile(anySpacing).matcher(source).results().toList();
        if (places.size() != 1) {
            throw new IllegalStateException(name + " fits " + places.size() + " places of " + hunk.className()
                    + " instead of one. Adapt the patch to the code. It looks for:\n" + hunk.before());
        }
        MatchResult place = places.get(0);
        return source.substring(0, place.start()) + hunk.after() + source.substring(place.end());
    }

    private static String without(String mark, List<String> lines) {
        return lines.stream()
                .filter(line -> !line.isEmpty() && !line.startsWith(mark))
                .map(line -> line.substring(1))
                .collect(joining("\n"));
    }

    private static Path theOnly(String fileName, List<Path> files) {
        List<Path> found =
                files.stream().filter(file -> file.endsWith(fileName)).toList();
        if (found.size() != 1) {
            throw new IllegalStateException("expected one file named " + fileName + ", found " + found);
        }
        return found.get(0);
    }

    static List<Path> filesIn(String folder) {
        try (Stream<Path> files = Files.walk(Path.of(folder))) {
            return files.filter(Files::isRegularFile).sorted().toList();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
