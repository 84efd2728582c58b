package io.keplerfs.cli.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.content.WorkDirectory;
import io.keplerfs.values.Secrets;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Runs the code of nodes and commands once, so that the JVM can record it: {@code kepler prepare}. The launcher adds the options for
 * that, and keeps the archive.
 */
@Command(
        name = "prepare",
        description = {
            "Makes the class archive, with which nodes and commands start sooner.",
            "The launcher does so automatically at the first start of a node. Use this command when you build an image.",
            "It runs a short workload on three temporary nodes on loopback. Without the launcher, pass the JVM option",
            "that writes the archive, such as -XX:ArchiveClassesAtExit."
        },
        footer = {"", "Examples:", "  kepler prepare", "  KEPLER_CACHE_DIR=/opt/kepler/cache kepler prepare"})
public final class PrepareCommand implements Callable<Integer> {
    private static final List<String> LABELS = List.of("a", "b", "c");
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(5);

    /** Java 25 also records profiles, but only of methods that have become hot. Older ones need each class just once. */
    private static final int SMALL_FILES = Runtime.version().feature() >= 25 ? 6000 : 50;

    private final CommandEnvironment environment;
    private final Function<CommandEnvironment, CommandLine> commands;

    public PrepareCommand(CommandEnvironment environment, Function<CommandEnvironment, CommandLine> commands) {
        this.environment = environment;
        this.commands = commands;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        // The secret keeps other users of this machine out.
        String secret = Secrets.random(new SecureRandom());
        List<KeplerNode> nodes = new ArrayList<>();
        try (WorkDirectory work =
                WorkDirectory.inside(Path.of(System.getProperty("java.io.tmpdir")), "kepler-prepare-", false)) {
            try {
                start(nodes, work.path(), secret);
                load(nodes, work.path().resolve("folder"), secret);
            } finally {
                nodes.forEach(KeplerNode::close);
            }
        }
        return ExitCode.OK.code();
    }

    private void start(List<KeplerNode> nodes, Path directory, String secret) throws IOException, InterruptedException {
        for (String label : LABELS) {
            KeplerOptions.Builder options = KeplerOptions.local(label, directory.resolve(label))
                    .httpPort(0)
                    .clusterSecret(secret)
                    .expectedNodes(LABELS.size());
            if (!nodes.isEmpty()) {
                options.seeds("127.0.0.1:" + nodes.get(0).address().gossipPort());
            }
            nodes.add(environment.starter().start(options.build()));
        }
        for (KeplerNode node : nodes) {
            if (!node.awaitReady(READY_TIMEOUT)) {
                throw new IOException(
                        "a temporary node is not ready: " + node.health().reason());
            }
        }
    }

    private void load(List<KeplerNode> nodes, Path folder, String secret) throws IOException {
        String urls = nodes.stream()
                .map(node -> node.httpUri().orElseThrow().toString())
                .collect(Collectors.joining(","));
        Map<String, String> variables = Map.of("KEPLER_URL", urls, "CLUSTER_SECRET", secret);
        run(variables, "node", "--print-config");
        run(variables, "put", "-", "files/one", "--create-bucket");
        run(variables, "cat", "files/one");
        run(variables, "ls", "files");
        Path file = Files.createDirectory(folder).resolve("one");
        run(variables, "get", "files/one", file.toString());
        run(variables, "put", file.toString(), "files/one");
        run(variables, "sync", folder.toString(), "kepler://files/");
        run(
                variables,
                "bench",
                "--url=" + urls,
                "--runs=1",
                "--settle=0s",
                "-w=4KiB clients=32 time=1s warmup=1ms files=" + SMALL_FILES,
                "-w=1MB ops=put,get time=100ms warmup=1ms files=5");
    }

    private void run(Map<String, String> variables, String... arguments) throws IOException {
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(said, true, UTF_8);
        CommandEnvironment own = new CommandEnvironment(
                variables,
                InputStream.nullInputStream(),
                out,
                out,
                false,
                urls -> KeplerCluster.connect(urls, Credentials.from(variables)),
                environment.starter());
        if (commands.apply(own).execute(arguments) != ExitCode.OK.code()) {
            throw new IOException(
                    "'kepler " + arguments[0] + "' failed on the temporary nodes: " + said.toString(UTF_8));
        }
    }
}
