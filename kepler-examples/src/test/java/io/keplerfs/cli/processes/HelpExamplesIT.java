package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.Terminal;
import io.keplerfs.cli.daemon.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/**
 * Runs the examples of each {@code --help} in bash, against real nodes. An example is an indented line of the footer that has a
 * {@code kepler} command. Two spaces begin its comment. {@link ExampleScene} provides what it needs.
 */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
@EnabledOnOs(OS.LINUX)
class HelpExamplesIT {
    /** These run for minutes or until Ctrl-C. {@code DemoTest} and {@code BenchIT} run them with less data. */
    private static final Set<String> ONLY_PARSED = Set.of("kepler", "demo", "bench");

    /** Only for reading. */
    private static final CommandLine KEPLER = Terminal.model();

    /** The shells that no test uses now. A new one costs the start of a JVM. */
    private static final Queue<ExampleShell> IDLE = new ConcurrentLinkedQueue<>();

    @TempDir
    private static Path homes;

    private static ExampleShell takeShell() throws IOException {
        ExampleShell idle = IDLE.poll();
        return idle != null ? idle : new ExampleShell(Files.createTempDirectory(homes, "shell"));
    }

    @AfterAll
    static void stopShells() {
        IDLE.forEach(ExampleShell::close);
        IDLE.clear();
    }

    static Stream<String> commands() {
        return KEPLER.getSubcommands().keySet().stream()
                .filter(name ->
                        !ONLY_PARSED.contains(name) && !Set.of("node", "help").contains(name));
    }

    /** Conflicts need fast writes, which S3 does not have. */
    static Stream<String> commandsOnFiles() {
        return Stream.concat(Terminal.commandsThatNameBuckets().stream(), Stream.of("sync", "buckets", "rebuild"))
                .filter(name -> !name.equals("conflicts"))
                .distinct();
    }

    private static List<String> examplesOf(String command) {
        String[] footer = KEPLER.getSubcommands()
                .getOrDefault(command, KEPLER)
                .getCommandSpec()
                .usageMessage()
                .footer();
        List<String> examples = String.join("\n", footer)
                .replaceAll(" \\\\\n +", " ")
                .lines()
                .filter(line -> line.startsWith("  "))
                .map(line -> line.strip().split("  ")[0])
                .filter(line -> line.matches("(.*[ (])?kepler .*"))
                .toList();
        assertThat(examples).as("the examples of %s", command).isNotEmpty();
        return examples;
    }

    @ParameterizedTest
    @MethodSource("commands")
    void theExamplesSucceed(String command) throws Exception {
        run(command, false);
    }

    @ParameterizedTest
    @MethodSource("commandsOnFiles")
    void theExamplesSucceedOnFilesOfS3Clients(String command) throws Exception {
        run(command, true);
    }

    private static void run(String command, boolean throughS3) throws Exception {
        ExampleShell shell = takeShell();
        try (ExampleScene scene = new ExampleScene(command, shell)) {
            scene.set(throughS3);
            for (String example : examplesOf(command)) {
                scene.run(example);
            }
        } finally {
            IDLE.add(shell);
        }
    }

    @Test
    void theExamplesOfNodeFormOneCluster(@TempDir Path home) throws IOException {
        Map<String, String> ports = new HashMap<>();
        try (ExampleShell terminals = new ExampleShell(home)) {
            terminals.clear();
            for (String example : examplesOf("node")) {
                terminals.begin(Pattern.compile("\\b[345]00\\d\\b")
                        .matcher(example)
                        .replaceAll(port -> ports.computeIfAbsent(port.group(), first -> freePort())));
            }
            try (KeplerCluster cluster = KeplerCluster.connect("http://127.0.0.1:" + ports.get("3001"))) {
                await().atMost(Daemons.PATIENCE)
                        .ignoreExceptions()
                        .untilAsserted(() -> assertThat(cluster.status().members())
                                .filteredOn(member -> member.owner())
                                .hasSize(examplesOf("node").size()));
            }
        }
    }

    private static String freePort() {
        try {
            return Integer.toString(FreePorts.next());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Test
    void theExamplesThatRunForMinutesParse() throws IOException {
        ExampleShell shell = takeShell();
        try {
            shell.clear();
            Path words = shell.directory().resolve("words");
            for (String example : ONLY_PARSED.stream()
                    .flatMap(name -> examplesOf(name).stream())
                    .toList()) {
                shell.run("kepler() { printf '%s\\0' \"$@\" > words; }; " + example, () -> null);

                assertThat(Terminal.model()
                                .parseArgs(Files.readString(words).split("\0"))
                                .hasSubcommand())
                        .as(example)
                        .isTrue();
            }
        } finally {
            IDLE.add(shell);
        }
    }
}
