package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Measures how long a new JVM with default options takes to build a node's options, start it, create a bucket and put a file.
 *
 * <p>On two cores, the JVM's own work is the limit: compiling, loading classes, and generating classes for lambdas and records.
 *
 * <p>{@code -Dbaseline=JAR} alternates with the kepler.jar of another release. {@code -Drounds=N} sets the runs of each jar.
 */
class FirstPutFigures {
    private static final int ROUNDS = Integer.getInteger("rounds", 7);
    private static final String BASELINE = System.getProperty("baseline", "");

    @TempDir
    private Path home;

    private record Sample(long millis, long cpuMillis, long classes) {}

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void fromTheStartToTheFirstPut() throws Exception {
        List<Sample> current = new ArrayList<>();
        List<Sample> baseline = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            current.add(run(Daemon.JAR));
            if (!BASELINE.isEmpty()) {
                baseline.add(run(Path.of(BASELINE)));
            }
        }
        print("ms to the first put", Sample::millis, current, baseline);
        print("ms of CPU meanwhile", Sample::cpuMillis, current, baseline);
        print("classes in the JVM", Sample::classes, current, baseline);
    }

    private Sample run(Path jar) throws Exception {
        Path directory = Files.createTempDirectory(home, "run");
        Path log = directory.resolve("log");
        // The resources of the tests stay off the class path, because they could configure the log.
        String file = Host.class.getName().replace('.', '/') + ".class";
        Files.createDirectories(directory.resolve(file).getParent());
        Files.copy(Path.of("target", "test-classes", file), directory.resolve(file));
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                jar + File.pathSeparator + directory,
                Host.class.getName(),
                directory.resolve("data").toString());

        Daemon.builder(command, Map.of(), log).start().waitFor();

        Matcher sample = Pattern.compile("sample (\\d+) (\\d+) (\\d+)").matcher(Files.readString(log));
        assertThat(sample.find()).as(Files.readString(log)).isTrue();
        return new Sample(
                Long.parseLong(sample.group(1)), Long.parseLong(sample.group(2)), Long.parseLong(sample.group(3)));
    }

    private static void print(String name, ToLongFunction<Sample> figure, List<Sample> current, List<Sample> baseline) {
        List<Long> now = current.stream().map(figure::applyAsLong).toList();
        List<Long> before = baseline.stream().map(figure::applyAsLong).toList();
        System.out.printf("%s: median %d of %s%n", name, median(now), now);
        if (!before.isEmpty()) {
            System.out.printf(
                    "  baseline: median %d of %s, ratio %.2f%n",
                    median(before), before, (double) median(now) / median(before));
        }
    }

    private static long median(List<Long> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    /** An application that has set up its log before it starts a node. */
    static final class Host {
        private Host() {}

        public static void main(String[] arguments) throws IOException {
            LoggerFactory.getLogger("host").warn("starting");
            Duration cpuBefore = cpu();
            long begunNanos = System.nanoTime();

            KeplerNode node = KeplerNode.start(
                    KeplerOptions.local("a", Path.of(arguments[0])).build());
            node.cluster().createBucket("reports").put("first", new byte[100]);

            System.out.println("sample " + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos)
                    + " " + cpu().minus(cpuBefore).toMillis()
                    + " " + ManagementFactory.getClassLoadingMXBean().getTotalLoadedClassCount());
            Runtime.getRuntime().halt(0);
        }

        private static Duration cpu() {
            return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
        }
    }
}
