package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the time from the start of three empty servers until each has a settled view with three owners. They have a secret and the same
 * seeds, and start through the launcher. It reads their logs, because requests would take processor time from them.
 *
 * <p>The time goes to the start of three JVMs, to about two seconds of timers before one node creates the cluster, and to a chain of
 * synced writes. If the servers share two cores, the CPU is the limit, so shorter timers gain little.
 *
 * <p>{@code -Dbaseline=JAR} alternates with another release. {@code -Darchive=true} runs {@code kepler prepare} first, as an image does.
 */
class BootstrapFigures {
    private static final int ROUNDS = Integer.getInteger("rounds", 5);
    private static final boolean WITH_ARCHIVE = Boolean.getBoolean("archive");
    private static final Map<String, String> SETTINGS = Map.of("CLUSTER_SECRET", "correct-horse-battery-staple");

    @TempDir
    private Path home;

    private record Round(long listenMillis, long foundedMillis, long ownersMillis, long cpuMillis) {}

    private record Build(Path root, List<Round> rounds) {
        long median(ToLongFunction<Round> figure) {
            return rounds.stream().mapToLong(figure).sorted().toArray()[rounds.size() / 2];
        }

        Process launch(Map<String, String> settings, Path log, String... arguments) throws IOException {
            List<String> command =
                    new ArrayList<>(List.of("sh", root.resolve("bin/kepler").toString()));
            command.addAll(List.of(arguments));
            Map<String, String> environment = new HashMap<>(settings);
            environment.put("JAVA_HOME", System.getProperty("java.home"));
            environment.put(
                    "KEPLER_CACHE_DIR", WITH_ARCHIVE ? root.resolve("cache").toString() : "");
            return Daemon.builder(command, environment, log).start();
        }
    }

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void fromTheStartToThreeOwners() throws Exception {
        List<Build> builds = new ArrayList<>(List.of(install("current", Daemon.JAR)));
        if (System.getProperty("baseline") != null) {
            builds.add(install("baseline", Path.of(System.getProperty("baseline"))));
        }

        for (int round = 0; round < ROUNDS; round++) {
            for (int turn = 0; turn < builds.size(); turn++) {
                Build build = builds.get((round + turn) % builds.size());
                build.rounds().add(measure(build));
            }
        }

        for (Build build : builds) {
            System.out.printf(
                    "%-8s medians in ms: all listen %d, founded %d, three owners %d of %s, CPU of all %d%n",
                    build.root().getFileName(),
                    build.median(Round::listenMillis),
                    build.median(Round::foundedMillis),
                    build.median(Round::ownersMillis),
                    build.rounds().stream().map(Round::ownersMillis).toList(),
                    build.median(Round::cpuMillis));
        }
        if (builds.size() > 1) {
            System.out.printf(
                    "ratio to the baseline: %.2f%n",
                    (double) builds.get(0).median(Round::ownersMillis)
                            / builds.get(1).median(Round::ownersMillis));
        }
    }

    /** Each jar gets the launcher and the JVM options of this build. */
    private Build install(String name, Path jar) throws Exception {
        Build build = new Build(home.resolve(name), new ArrayList<>());
        for (String file : List.of("bin/kepler", "conf/kepler.options", "lib/kepler.jar")) {
            Path copy = build.root().resolve(file);
            Files.createDirectories(copy.getParent());
            Files.copy(file.endsWith(".jar") ? jar : Path.of("target/kepler", file), copy);
        }
        if (WITH_ARCHIVE) {
            Path log = build.root().resolve("prepare.log");
            assertThat(build.launch(Map.of(), log, "prepare").waitFor())
                    .as(Files.readString(log))
                    .isZero();
        }
        return build;
    }

    private Round measure(Build build) throws IOException {
        Path directory = Files.createTempDirectory(home, "round");
        Daemons cluster = Daemons.prepare(directory, 3, SETTINGS);
        List<Daemon> nodes = cluster.all();
        List<Process> processes = new ArrayList<>();
        try {
            long startNanos = System.nanoTime();
            for (Daemon node : nodes) {
                processes.add(build.launch(
                        node.settings(), directory.resolve(node.label() + ".log"), "node", "--exit-with-stdin"));
            }
            return new Round(
                    millisUntil(
                            startNanos,
                            () -> nodes.stream().allMatch(node -> node.log().contains(" listens: "))),
                    millisUntil(startNanos, () -> cluster.logs().contains("founding cluster")),
                    millisUntil(startNanos, () -> nodes.stream().allMatch(node -> hasSettled(node, nodes))),
                    processes.stream()
                            .mapToLong(process -> process.info()
                                    .totalCpuDuration()
                                    .orElseThrow()
                                    .toMillis())
                            .sum());
        } finally {
            processes.forEach(process -> process.destroyForcibly().onExit().join());
        }
    }

    private static boolean hasSettled(Daemon node, List<Daemon> owners) {
        return node.log()
                .lines()
                .anyMatch(line -> line.endsWith(" is settled")
                        && owners.stream().map(Daemon::label).allMatch(line::contains));
    }

    private static long millisUntil(long startNanos, Callable<Boolean> condition) {
        await().atMost(Daemons.PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(25))
                .until(condition);
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }
}
