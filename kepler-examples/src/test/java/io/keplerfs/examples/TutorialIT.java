package io.keplerfs.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.cli.daemon.FreePorts;
import io.keplerfs.manual.Manual;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Follows docs/tutorial.md with real processes, and compares their output with the page. Only ports and class path differ. */
@Tag("long")
class TutorialIT {
    private static final Duration DEADLINE = Duration.ofMinutes(3);
    private static final Pattern START = Pattern.compile("\\$ java -cp \"lib/\\*\" App.java (\\S+) (\\d+)");
    private static final Pattern TYPED = Pattern.compile("(app-\\d)> (.+)");
    private static final String KILL = "$ kill -9 ";
    private static final String STARTED = "started with pid ";

    @TempDir
    private Path home;

    private final Map<String, Instance> byName = new HashMap<>();
    private final Map<String, Instance> byPidOfPage = new HashMap<>();

    /** One terminal of the reader. */
    private static final class Instance {
        private final Process process;
        private final Path output;
        private final Path errors;
        private int linesRead;

        Instance(Path home, String name, String port) throws IOException {
            output = Files.createTempFile(home, name, ".out");
            errors = Files.createTempFile(home, name, ".err");
            String java =
                    Path.of(System.getProperty("java.home"), "bin", "java").toString();
            String classPath = System.getProperty("java.class.path");
            process = new ProcessBuilder(
                            java,
                            "-XX:TieredStopAtLevel=1",
                            "-XX:+UseSerialGC",
                            "-cp",
                            classPath,
                            "App.java",
                            name,
                            port)
                    .directory(home.toFile())
                    .redirectOutput(output.toFile())
                    .redirectError(errors.toFile())
                    .start();
        }

        void type(String line) throws IOException {
            process.getOutputStream().write((line + "\n").getBytes(UTF_8));
            process.getOutputStream().flush();
        }

        String nextLine() throws IOException {
            await().atMost(DEADLINE).until(() -> completeLines().size() > linesRead || !process.isAlive());
            assertThat(completeLines()).as(Files.readString(errors)).hasSizeGreaterThan(linesRead);
            return completeLines().get(linesRead++);
        }

        private List<String> completeLines() throws IOException {
            String text = Files.readString(output);
            return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
        }

        void kill() {
            process.destroyForcibly().onExit().join();
        }
    }

    @AfterEach
    void killAll() {
        byName.values().forEach(Instance::kill);
    }

    /** Today's program and transcript, and those of the last release if they differ. */
    static Stream<String> tutorials() throws IOException {
        return Stream.of(Manual.today(), Manual.ofLastRelease())
                .map(manual -> manual.page("docs/tutorial.md"))
                .map(page -> "```java\n" + blocks(page, "java") + "```\n```console\n" + blocks(page, "console") + "```")
                .distinct();
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("tutorials")
    void everyStepPrintsWhatThePageShows(String tutorial) throws IOException {
        String page = withFreePorts(tutorial);
        Files.writeString(home.resolve("App.java"), blocks(page, "java"));
        Files.writeString(home.resolve("cluster.secret"), "7c1e9b04d3a85f62e0b7491c8d25f3a6\n");
        Deque<String> transcript =
                new ArrayDeque<>(blocks(page, "console").lines().toList());
        assertThat(transcript).anyMatch(line -> line.startsWith(KILL));

        while (!transcript.isEmpty()) {
            runStep(transcript);
        }
    }

    /** Takes one command from the transcript, and the line of its output. */
    private void runStep(Deque<String> transcript) throws IOException {
        String line = transcript.remove();
        Matcher start = START.matcher(line);
        Matcher typed = TYPED.matcher(line);
        if (start.matches()) {
            Instance instance = new Instance(home, start.group(1), start.group(2));
            byName.put(start.group(1), instance);
            byPidOfPage.put(transcript.remove().replace(STARTED, ""), instance);
            assertThat(instance.nextLine()).isEqualTo(STARTED + instance.process.pid());
        } else if (typed.matches()) {
            Instance instance = byName.get(typed.group(1));
            instance.type(typed.group(2));
            assertThat(instance.nextLine()).as(line).isEqualTo(typed.group(1) + "> " + transcript.remove());
        } else {
            assertThat(line).startsWith(KILL);
            for (String pid : line.substring(KILL.length()).split(" ")) {
                byPidOfPage.get(pid).kill();
            }
        }
    }

    private static String withFreePorts(String page) throws IOException {
        String changed = page;
        for (String port : List.of("4001", "4002", "4003")) {
            changed = changed.replaceAll("\\b" + port + "\\b", Integer.toString(FreePorts.next()));
        }
        return changed;
    }

    private static String blocks(String page, String language) {
        return Pattern.compile("```" + language + "\\R(.*?)```", Pattern.DOTALL)
                .matcher(page)
                .results()
                .map(block -> block.group(1))
                .collect(Collectors.joining());
    }
}
