package io.keplerfs.cli.daemon;

import com.google.gson.JsonObject;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.NodeAdmin;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.OutputOptions;
import io.keplerfs.cli.console.Table;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.text.HostText;
import io.keplerfs.text.SystemText;
import io.keplerfs.values.HttpAccess;
import io.keplerfs.values.NodeAddress;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** Runs one node until the process is stopped: {@code kepler node}. */
@Command(
        name = "node",
        description = {
            "Runs one node until SIGTERM or Ctrl-C.",
            "Settings are environment variables. A flag overrides its variable, which overrides the file of --config.",
            "CLUSTER_SECRET has no flag, because other users can see flags. 'kepler keys new' makes a secret.",
            "NAME_FILE reads any setting from a file with mode 600, as in CLUSTER_SECRET_FILE=/etc/kepler/secret."
        },
        footer = {
            "",
            "Examples (three terminals):",
            "  kepler node --node-id node-a --http-port 3001 --gossip-port 4001 --transfer-port 5001 \\",
            "    --seeds 127.0.0.1:4001,127.0.0.1:4002,127.0.0.1:4003",
            "  kepler node --node-id node-b --http-port 3002 --gossip-port 4002 --transfer-port 5002 \\",
            "    --seeds 127.0.0.1:4001,127.0.0.1:4002,127.0.0.1:4003",
            "  kepler node --node-id node-c --http-port 3003 --gossip-port 4003 --transfer-port 5003 \\",
            "    --seeds 127.0.0.1:4001,127.0.0.1:4002,127.0.0.1:4003"
        })
public final class NodeCommand implements Callable<Integer> {
    /**
     * Long enough for three JVMs that start together on a busy machine. After it the node prints why it is not ready.
     */
    private static final Duration READY_NOTE_AFTER = Duration.ofSeconds(30);

    /** A start that hangs, as on a dead disk, must not make the process ignore SIGTERM. */
    private static final Duration LONGEST_START = Duration.ofMinutes(1);

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--config", paramLabel = "FILE", description = "File with one NAME=value in each line.")
    private Optional<Path> configFile = Optional.empty();

    @Option(names = "--print-config", description = "Print every setting with its origin, and exit.")
    private boolean printConfig;

    @Option(
            names = "--exit-with-stdin",
            description = "Stop when standard input ends, so that this node does not outlive its parent process.")
    private boolean exitWithStandardInput;

    @Mixin
    private final OutputOptions outputOptions = new OutputOptions();

    private final CommandEnvironment environment;

    private NodeCommand(CommandEnvironment environment) {
        this.environment = environment;
    }

    /** Builds the command with one flag for each {@link NodeVariable}. */
    public static CommandSpec spec(CommandEnvironment environment) {
        CommandSpec spec = CommandSpec.forAnnotatedObject(new NodeCommand(environment));
        for (NodeVariable variable : NodeVariable.all()) {
            spec.addOption(OptionSpec.builder(variable.flag())
                    .type(String.class)
                    .paramLabel(variable.name())
                    .description(variable.description())
                    .hidden(variable.isSecret()) // known only to be refused with a reason
                    .build());
        }
        return spec;
    }

    /** Whether a node reads this environment variable. */
    public static boolean reads(String variable) {
        return NodeVariable.all().stream()
                .anyMatch(known -> variable.equals(known.name()) || variable.equals(known.name() + "_FILE"));
    }

    @Override
    public Integer call() throws IOException {
        Output output = outputOptions.on(environment);
        ConfigFile config = configFile.map(ConfigFile::read).orElse(ConfigFile.NONE);
        if (config.exposesSecret()) {
            output.note("other users have access to the secret in " + config + ". Run: chmod 600 " + config);
        }
        Map<String, String> variables = environment.variables();
        if (printConfig) {
            List<NodeSettings.Effective> settings = NodeSettings.toPrint(config, variables, flags());
            output.result(() -> asText(settings), () -> asJson(settings));
            return ExitCode.OK.code();
        }
        run(NodeSettings.read(config, variables, flags()), output);
        return ExitCode.OK.code();
    }

    private Map<String, String> flags() {
        Map<String, String> flags = new HashMap<>();
        for (NodeVariable variable : NodeVariable.all()) {
            ParseResult parsed = spec.commandLine().getParseResult();
            if (parsed.hasMatchedOption(variable.flag())) {
                flags.put(variable.name(), parsed.matchedOptionValue(variable.flag(), ""));
            }
        }
        return flags;
    }

    private void run(NodeSettings settings, Output output) throws IOException {
        SystemText.requireReachable(settings.options().dataDirectory().toString());
        CountDownLatch stopped = new CountDownLatch(1);
        CompletableFuture<KeplerNode> starting = new CompletableFuture<>();
        Runnable stop = () -> closeAtShutdown(starting, settings.stopDelay(), stopped, output);
        Runtime.getRuntime().addShutdownHook(new Thread(stop, "kepler-shutdown"));
        try (KeplerNode node = environment.starter().start(settings.options())) {
            starting.complete(node);
            Path data = settings.options().dataDirectory().toAbsolutePath().normalize();
            if (output.json() || !output.quiet()) {
                output.result(() -> greeting(node, data, settings.options()), () -> started(node, data));
            }
            if (exitWithStandardInput) {
                stopAtEndOf(environment.in(), stopped);
            }
            boolean ready = node.awaitReady(READY_NOTE_AFTER);
            if (!ready && node.health().live()) {
                output.note("not ready yet: " + node.health().reason() + ". The node keeps trying");
            }
            while (!ready && !stopped.await(1, TimeUnit.SECONDS)) {
                ready = node.awaitReady(Duration.ZERO);
            }
            if (ready) {
                output.note("ready");
            }
            stopped.await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            starting.cancel(false);
        }
    }

    /**
     * Closes the node some time after SIGTERM, but at once if it has stopped for another reason. The library itself has no shutdown
     * hook. A node that is still starting gets no traffic, so it is closed as soon as it has started.
     */
    private static void closeAtShutdown(
            CompletableFuture<KeplerNode> starting, Duration delay, CountDownLatch stopped, Output output) {
        boolean hasServed = starting.isDone();
        try (KeplerNode node = starting.get(LONGEST_START.toSeconds(), TimeUnit.SECONDS)) {
            if (hasServed && !delay.isZero() && stopped.getCount() > 0) {
                NodeAdmin.of(node).announceStop();
                output.note("stops in " + delay.toSeconds() + " s, and is not ready meanwhile");
                stopped.await(delay.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (TimeoutException hangs) {
            output.note("stops without closing, because the start has not ended. The next start recovers");
        } catch (CancellationException | ExecutionException failed) {
            // A start that fails closes what it has opened.
        }
    }

    private static void stopAtEndOf(InputStream in, CountDownLatch stopped) {
        Thread watcher = new Thread(
                () -> {
                    try {
                        in.transferTo(java.io.OutputStream.nullOutputStream());
                    } catch (IOException gone) {
                        // a broken pipe also means that the parent is gone
                    }
                    stopped.countDown();
                },
                "kepler-stdin");
        watcher.setDaemon(true);
        watcher.start();
    }

    private static String greeting(KeplerNode node, Path data, KeplerOptions options) {
        NodeAddress address = node.address();
        String host = HostText.bracketed(address.host());
        String seed = host + ":" + address.gossipPort();
        // A drill opens no port for other nodes.
        boolean isAlone = address.gossipPort() == 0;
        String url = node.httpUri().map(URI::toString).orElse("(off)");
        return String.join(
                "\n",
                "kepler node " + node.label() + " (" + node.id() + ") is listening",
                "  http      " + url,
                "  s3        " + node.s3Uri().map(URI::toString).orElse("(off)"),
                "  gossip    " + (isAlone ? "(off)" : seed + "   give every node all such addresses in SEEDS"),
                "  transfer  " + (isAlone ? "(off)" : host + ":" + address.transferPort()),
                "  data      " + (options.ownsData() ? Visible.name(data.toString()) : "(none, as OWNS_DATA says)"),
                "  access    " + access(options),
                "Store a file:  kepler put FILE my-bucket/ --create-bucket --url " + url,
                "Show status:   kepler status --url " + url,
                "Stop:          Ctrl-C, or kill " + ProcessHandle.current().pid());
    }

    private static String access(KeplerOptions options) {
        if (options.httpAccess().auth().equals(Optional.of(HttpAccess.Auth.OPEN))) {
            return "open to every caller, as HTTP_AUTH says";
        }
        return options.clusterSecret().isPresent()
                ? "callers need a key"
                : "open to every caller, until the cluster has a CLUSTER_SECRET";
    }

    private static JsonObject started(KeplerNode node, Path data) {
        JsonObject object = new JsonObject();
        object.addProperty("event", "listening");
        object.addProperty("id", node.id().toString());
        object.addProperty("label", node.label());
        object.add("address", JsonShapes.address(node.address()));
        object.addProperty("http", node.httpUri().map(URI::toString).orElse(""));
        object.addProperty("s3", node.s3Uri().map(URI::toString).orElse(""));
        object.addProperty("data", data.toString());
        object.addProperty("pid", ProcessHandle.current().pid());
        return object;
    }

    private static String asText(List<NodeSettings.Effective> settings) {
        Table table = new Table("SETTING", "VALUE", "FROM");
        settings.forEach(setting -> table.row(setting.name(), setting.value(), setting.origin()));
        return table.toString();
    }

    private static JsonObject asJson(List<NodeSettings.Effective> settings) {
        JsonObject object = new JsonObject();
        for (NodeSettings.Effective setting : settings) {
            JsonObject entry = new JsonObject();
            entry.addProperty("value", setting.value());
            entry.addProperty("from", setting.origin());
            object.add(setting.name(), entry);
        }
        return object;
    }
}
