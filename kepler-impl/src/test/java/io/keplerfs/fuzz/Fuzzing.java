package io.keplerfs.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.sim.Patch;
import io.keplerfs.sim.PatchedCode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Runs Jazzer for {@code .ci/fuzz}. Only the profile fuzz has it. {@code -Dfuzz=xml,wire} chooses targets, and {@code -Dseconds} the time of each. */
class Fuzzing {
    private static final Path WORK = Path.of("target/fuzz");
    private static final int SECONDS = Integer.getInteger("seconds", 600);

    /** At each start, Jazzer reads every class that the JVM can load. So it gets only the modules and libraries that are needed. */
    private static final String MODULES = "java.instrument,java.naming,java.net.http,java.scripting,java.sql,"
            + "jdk.attach,jdk.charsets,jdk.crypto.ec,jdk.jfr,jdk.management,jdk.unsupported";

    private static final String CLASS_PATH = Arrays.stream(
                    System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(
                    entry -> !entry.endsWith(".jar")
                            || Path.of(entry)
                                    .getFileName()
                                    .toString()
                                    .matches(
                                            "(kepler|jazzer|gson|guava|failureaccess|hash4j|jimfs|netty|slf4j|logback|assertj|junit|opentest4j).*"))
            .collect(Collectors.joining(File.pathSeparator));

    private static final String INPUTS = "stat::number_of_executed_units:";

    /** The first would steer inputs to the addresses of other hosts. The second fails while Netty starts. */
    private static final List<String> DISABLED_HOOKS = List.of(
            "com.code_intelligence.jazzer.sanitizers.XmlParserSsrfGuidance",
            "com.code_intelligence.jazzer.sanitizers.UnsafeSanitizer");

    /** Steers inputs through regular expressions, and allocates at each of their steps. */
    private static final String REGEX_HOOK = "com.code_intelligence.jazzer.sanitizers.RegexRoadblocks";

    @TestFactory
    Stream<DynamicTest> jazzerFindsNothing() {
        String chosen = System.getProperty("fuzz", "");
        List<FuzzTarget> targets = chosen.isEmpty()
                ? List.of(FuzzTarget.values())
                : Arrays.stream(chosen.split(",")).map(FuzzTarget::named).toList();
        return targets.stream().map(target -> DynamicTest.dynamicTest(target.word(), () -> fuzz(target)));
    }

    /** The seeds pass with this bug, so only a mutation finds it. */
    @Test
    void jazzerFindsAPlantedBug(@TempDir Path folder) throws IOException {
        PatchedCode bug = Patch.named("NEGATIVE_FRAME_LENGTH").plant();
        bug.run(() -> FuzzTarget.FRAMES.seeds().forEach(FuzzTarget.FRAMES::run));
        Path classes = folder.resolve("classes");
        bug.writeTo(classes);
        Path findings = folder.resolve("findings");

        Run run = new Run(FuzzTarget.FRAMES, folder, findings, classes + File.pathSeparator + CLASS_PATH);
        assertThatThrownBy(() -> run.findsNothing("--keep_going=1", "-seed=1", "-runs=500000"))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(NegativeArraySizeException.class.getName());
        assertThat(findings).isNotEmptyDirectory();
    }

    private static void fuzz(FuzzTarget target) throws IOException, InterruptedException {
        new Run(target, WORK, target.findings(), CLASS_PATH)
                .findsNothing("--keep_going=50", "-max_total_time=" + SECONDS);
    }

    /** One process of Jazzer. It keeps its log and the inputs so far in {@code work}. */
    private record Run(FuzzTarget target, Path work, Path findings, String classPath) {
        void findsNothing(String... limits) throws IOException, InterruptedException {
            Path corpus = Files.createDirectories(work.resolve(target.word()));
            List<byte[]> seeds = target.seeds();
            for (int i = 0; i < seeds.size(); i++) {
                Files.write(corpus.resolve("seed-" + i), seeds.get(i));
            }
            long known;
            try (Stream<Path> files = Files.list(corpus)) {
                known = files.count();
            }
            Path log = work.resolve(target.word() + ".log");
            Process jazzer = new ProcessBuilder(command(corpus, limits))
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            try {
                int exitCode = jazzer.waitFor();
                List<String> lines = Files.readAllLines(log, ISO_8859_1);
                assertThat(lines.stream().filter(line -> line.startsWith("== Java Exception")))
                        .as("findings in " + log)
                        .isEmpty();
                assertThat(exitCode).as("exit code of Jazzer, see " + log).isZero();
                long inputs = lines.stream()
                        .filter(line -> line.startsWith(INPUTS))
                        .mapToLong(line ->
                                Long.parseLong(line.substring(INPUTS.length()).strip()))
                        .max()
                        .orElse(0);
                System.out.println(target.word() + ": " + inputs + " inputs");
                assertThat(inputs)
                        .as("inputs beyond the known ones and the empty one, see " + log)
                        .isGreaterThan(known + 1);
            } finally {
                jazzer.destroyForcibly();
            }
        }

        /** Each address of a profile passes so many expressions that the hook alone would exceed the limit of allocations. */
        private List<String> disabledHooks() {
            return target == FuzzTarget.PROFILES
                    ? Stream.concat(DISABLED_HOOKS.stream(), Stream.of(REGEX_HOOK))
                            .toList()
                    : DISABLED_HOOKS;
        }

        private List<String> command(Path corpus, String... limits) throws IOException {
            List<String> command = new ArrayList<>(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-ea",
                    "-Xmx512m",
                    "-XX:+UseSerialGC",
                    "-XX:-OmitStackTraceInFastThrow",
                    // In a short run, the optimising compiler takes more time than it saves.
                    "-XX:TieredStopAtLevel=" + (SECONDS > 60 ? 4 : 1),
                    "--limit-modules=" + MODULES,
                    "-Dfuzz.corpus=" + corpus,
                    "-Dfuzz.target=" + target.name(),
                    "-Dtest.log=" + work.resolve(target.word() + "-node.log"),
                    "-cp",
                    classPath,
                    "com.code_intelligence.jazzer.Jazzer",
                    "--target_class=" + FuzzTarget.class.getName(),
                    "--instrumentation_includes=io.keplerfs.**",
                    "--instrumentation_excludes=io.keplerfs.sim.**",
                    // Hooks in the libraries would take most of a short run to install.
                    "--custom_hook_includes=io.keplerfs.**",
                    "--disabled_hooks=" + String.join(File.pathSeparator, disabledHooks()),
                    "--reproducer_path=" + work,
                    "-artifact_prefix=" + Files.createDirectories(findings) + "/",
                    "-max_len=32768",
                    "-timeout=300",
                    "-report_slow_units=300",
                    "-print_final_stats=1"));
            command.addAll(List.of(limits));
            command.add(corpus.toString());
            return command;
        }
    }
}
