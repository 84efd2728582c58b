package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.keplerfs.folder.NameFilter;
import io.keplerfs.sim.SeedReplay;
import io.keplerfs.sim.Seeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Gives random patterns and names to {@code git check-ignore} and to a filter. Each case is a directory with a .gitignore. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "the names have backslashes and stars")
class GitPatternsTest {
    private static final int CASES = 400;
    private static final int NAMES_PER_CASE = 60;

    /** Leaves out what a filter reads beyond git: braces, a leading # or ./, and characters of several bytes. */
    private static final List<String> GLOB_PIECES = List.of(
            "a",
            "a",
            "b",
            "b",
            "A",
            "1",
            "x.",
            "*",
            "*",
            "*",
            "**",
            "?",
            "/",
            "/",
            "/",
            "**/",
            "/**",
            " ",
            "-",
            "!",
            "^",
            "[",
            "]",
            "\\",
            "\\*",
            "\\ ",
            "\\!",
            "[ab]",
            "[^a]",
            "[!a]",
            "[a-b]",
            "[]a]",
            "[!]]",
            "[a-]",
            "[--1]",
            "[1-a-b]",
            "[\\]]",
            "[a&&b]",
            "[[:digit:]]",
            "[^[:alpha:]]",
            "[[:upper:]-]",
            "[[:punct:][:space:]]",
            "[[:a]");

    private static final List<String> NAME_PIECES =
            List.of("a", "a", "a", "a", "b", "b", "b", "A", "1", "x.", " ", "-", "!", "^", "]", "[", "*", "\\", "&");

    @TempDir
    private Path work;

    static LongStream seeds() {
        return Seeds.range(2);
    }

    @ParameterizedTest(name = "-Dseed={0}")
    @MethodSource("seeds")
    @ExtendWith(SeedReplay.class)
    void aPatternMatchesWhatGitIgnoresOrIsRefused(long seed) throws Exception {
        Random random = new Random(seed);
        Map<String, String[]> globsByPath = new LinkedHashMap<>();
        for (int number = 0; number < CASES; number++) {
            String[] globs = globs(random);
            Files.write(Files.createDirectory(work.resolve("case" + number)).resolve(".gitignore"), List.of(globs));
            for (int name = 0; name < NAMES_PER_CASE && isAccepted(globs); name++) {
                globsByPath.put("case" + number + "/" + name(random), globs);
            }
        }
        git("", "init", "--quiet", "--template=");
        Set<String> ignored =
                Set.of(git(String.join("\0", globsByPath.keySet()), "check-ignore", "--no-index", "-z", "--stdin")
                        .split("\0"));

        List<String> wrong = new ArrayList<>();
        globsByPath.forEach((path, globs) -> {
            String name = path.substring(path.indexOf('/') + 1);
            boolean matches = ignored.contains(path);
            boolean takesBack =
                    Stream.of(globs).anyMatch(glob -> glob.replace("\uFEFF", "").startsWith("!"));
            boolean isBlank = Stream.of(globs).allMatch(glob -> glob.matches(" +"));
            if (isBlank) {
                assertThatIllegalArgumentException().isThrownBy(() -> NameFilter.ALL.withInclude(globs));
            }
            if (NameFilter.ALL.withExclude(globs).test(name) == matches
                    || (!takesBack
                            && !isBlank
                            && NameFilter.ALL.withInclude(globs).test(name) != matches)) {
                wrong.add(List.of(globs) + (matches ? " must match '" : " must not match '") + name + "'");
            }
        });
        assertThat(wrong.stream().limit(20)).isEmpty();
        if (Seeds.areFixed()) {
            assertThat(globsByPath.size()).as("names of accepted patterns").isGreaterThan(CASES * NAMES_PER_CASE / 3);
            assertThat(ignored.size()).as("names that git ignores").isGreaterThan(globsByPath.size() / 20);
        }
    }

    private static String[] globs(Random random) {
        String[] globs = new String[1 + random.nextInt(3)];
        for (int index = 0; index < globs.length; index++) {
            globs[index] = (index > 0 && random.nextBoolean() ? "!" : "")
                    + text(random, GLOB_PIECES, 4)
                    + (random.nextInt(4) == 0 ? "\r" : "");
        }
        globs[0] = (random.nextInt(8) == 0 ? "\uFEFF" : "") + globs[0];
        return globs;
    }

    private static String name(Random random) {
        return Stream.generate(() -> text(random, NAME_PIECES, 2))
                .limit(1 + random.nextInt(3))
                .collect(Collectors.joining("/"));
    }

    private static String text(Random random, List<String> pieces, int most) {
        return random.ints(1 + random.nextInt(most), 0, pieces.size())
                .mapToObj(pieces::get)
                .collect(Collectors.joining());
    }

    private static boolean isAccepted(String[] globs) {
        try {
            NameFilter.ALL.withExclude(globs);
            return true;
        } catch (IllegalArgumentException refused) {
            return false;
        }
    }

    private String git(String input, String... arguments) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(ToolCheck.program("git"), "-c", "core.ignoreCase=false")
                .directory(work.toFile())
                .redirectInput(Files.writeString(work.resolve("input"), input).toFile())
                .redirectErrorStream(true);
        builder.command().addAll(List.of(arguments));
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().putAll(Map.of("HOME", work.toString(), "GIT_CONFIG_NOSYSTEM", "1"));
        Process git = builder.start();
        String output = new String(git.getInputStream().readAllBytes(), UTF_8);
        assertThat(git.waitFor()).as(output).isZero();
        return output;
    }
}
