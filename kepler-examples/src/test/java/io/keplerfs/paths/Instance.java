package io.keplerfs.paths;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.daemon.FreePorts;
import io.keplerfs.nio.KeplerFileSystems;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** An application with an embedded node, as a process of its own. It runs the programs that it reads on its standard input. */
final class Instance implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(5);
    static final String BUCKET = "shared";

    private static final String READY = "instance is ready";

    private final Path home;
    private final String label;
    private final List<Integer> ports = List.of(FreePorts.next(), FreePorts.next(), FreePorts.next());
    private String seeds = "";
    private @Nullable Process process;

    private Instance(Path home, String label) throws IOException {
        this.home = home;
        this.label = label;
    }

    /** Three instances of one cluster, which are not started yet. */
    static List<Instance> three(Path home) throws IOException {
        List<Instance> all = List.of(new Instance(home, "a"), new Instance(home, "b"), new Instance(home, "c"));
        String seeds = all.stream().map(one -> "127.0.0.1:" + one.ports.get(0)).collect(Collectors.joining(","));
        all.forEach(one -> one.seeds = seeds);
        return all;
    }

    List<String> arguments() {
        List<String> arguments =
                new ArrayList<>(List.of(label, home.resolve(label).toString(), seeds));
        ports.forEach(port -> arguments.add(port.toString()));
        return arguments;
    }

    static KeplerOptions.Builder options(List<String> arguments) {
        return KeplerOptions.local(arguments.get(0), Path.of(arguments.get(1)))
                .seeds(arguments.get(2).split(","))
                .gossipPort(Integer.parseInt(arguments.get(3)))
                .transferPort(Integer.parseInt(arguments.get(4)))
                .httpPort(Integer.parseInt(arguments.get(5)))
                .expectedNodes(3)
                .buckets(List.of(BUCKET));
    }

    static KeplerNode ready(KeplerNode node) throws InterruptedException {
        if (!node.awaitReady(PATIENCE)) {
            throw new IllegalStateException(node.label() + " is not ready after " + PATIENCE);
        }
        return node;
    }

    String url() {
        return "http://127.0.0.1:" + ports.get(2);
    }

    /** Starts the process unless it runs, and does not wait for it. */
    void start(Class<?> main, String... jvmOptions) throws IOException {
        if (process == null || !process.isAlive()) {
            List<String> command = new ArrayList<>(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:+UseSerialGC",
                    "-cp",
                    System.getProperty("java.class.path")));
            command.addAll(List.of(jvmOptions));
            command.add(main.getName());
            command.addAll(arguments());
            process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(home.resolve(label + ".log").toFile())
                    .start();
        }
    }

    void awaitReady() {
        awaitLine(READY, PATIENCE);
    }

    void run(String program, String directory) throws IOException {
        running().getOutputStream().write((program + " " + directory + "\n").getBytes(UTF_8));
        running().getOutputStream().flush();
    }

    void awaitLine(String start, Duration timeout) {
        await(label + " prints '" + start + "'").atMost(timeout).until(() -> {
            boolean wasAlive = running().isAlive();
            if (linesAfter(start).isEmpty() && !wasAlive) {
                throw new AssertionError(label + " has ended:\n" + String.join("\n", linesAfter("")));
            }
            return !linesAfter(start).isEmpty();
        });
    }

    /** The rest of each printed line that begins with this text. */
    List<String> linesAfter(String start) throws IOException {
        return Files.readAllLines(home.resolve(label + ".log")).stream()
                .filter(line -> line.startsWith(start))
                .map(line -> line.substring(start.length()))
                .toList();
    }

    private Process running() {
        return Objects.requireNonNull(process, label + " was never started");
    }

    /** As {@code kill -9}. */
    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    /** So the test sees the failure at once, and does not wait for a line that never comes. */
    static void haltOnFailure() {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        haltOnFailure();
        KeplerNode node = ready(KeplerNode.start(options(List.of(arguments)).build()));
        Path root = KeplerFileSystems.of(node.cluster().bucket(BUCKET)).getPath("/");
        System.out.println(READY);
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = orders.readLine(); line != null; line = orders.readLine()) {
            String[] words = line.split(" ", 2);
            Path directory = (Boolean.getBoolean("disk") ? Path.of("/") : root).resolve(words[1]);
            switch (words[0]) {
                case "index" -> SearchIndex.writeAndKeepOpen(directory);
                case "work" ->
                    new InboxWorker(directory, "victim", name -> System.out.println("claimed " + name)).run();
                default -> throw new IllegalArgumentException(line);
            }
        }
        Runtime.getRuntime().halt(0); // the test has ended
    }
}
