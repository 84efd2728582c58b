package io.keplerfs.cli;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.FakeCluster;
import io.keplerfs.cli.commands.FilePath;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.profile.Profile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Runs commands against a {@link FakeCluster}. */
public final class Terminal {
    /** The exit code and output of a command. */
    public record Result(int exitCode, String out, String err) {
        public List<String> lines() {
            return out.lines().toList();
        }
    }

    private final FakeCluster cluster = new FakeCluster();
    private final Map<String, String> environment = new LinkedHashMap<>();
    private final List<String> connectedTo = new ArrayList<>();
    private final List<FakeNode> nodes = new ArrayList<>();
    private InputStream in = new ByteArrayInputStream(new byte[0]);
    private CommandEnvironment.Starter starter = this::startFake;
    private OutputStream outputReader = OutputStream.nullOutputStream();
    private OutputStream errorReader = OutputStream.nullOutputStream();
    private boolean watched;
    private boolean real;

    public FakeCluster cluster() {
        return cluster;
    }

    public List<String> connectedTo() {
        return connectedTo;
    }

    public List<FakeNode> nodes() {
        return nodes;
    }

    public Terminal with(String variable, String value) {
        environment.put(variable, value);
        return this;
    }

    /** Commands then call this node instead of the fake. */
    public Terminal calling(KeplerNode node) {
        real = true;
        return with("KEPLER_URL", node.httpUri().orElseThrow().toString());
    }

    public Terminal withInput(String text) {
        in = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
        return this;
    }

    /** Commands then find a person who reads the output, and no pipe. */
    public Terminal watched() {
        watched = true;
        return this;
    }

    /** This stream gets standard output while the command runs, and may refuse it. */
    public Terminal withOutput(OutputStream reader) {
        outputReader = reader;
        return this;
    }

    public Terminal withErrors(OutputStream reader) {
        errorReader = reader;
        return this;
    }

    private static OutputStream both(OutputStream first, OutputStream second) {
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                first.write(bytes, offset, length);
                second.write(bytes, offset, length);
            }
        };
    }

    /** All commands, to read their help or to parse arguments. */
    public static CommandLine model() {
        return Kepler.commands(new CommandEnvironment(
                Map.of(), System.in, System.out, System.err, false, urls -> new FakeCluster(), KeplerNode::start));
    }

    /** The commands with an argument whose label or type says that it names a bucket or a file in one. */
    public static List<String> commandsThatNameBuckets() {
        return model().getSubcommands().values().stream()
                .filter(command -> Stream.concat(Stream.of(command), command.getSubcommands().values().stream())
                        .flatMap(one -> one.getCommandSpec().positionalParameters().stream())
                        .anyMatch(argument ->
                                argument.paramLabel().contains("BUCKET") || argument.type() == FilePath.class))
                .map(command -> command.getCommandName())
                .toList();
    }

    /** Notes the addresses, after the name of the profile if there is one. */
    private final class Connector implements CommandEnvironment.Connector {
        @Override
        public KeplerCluster connect(String urls) {
            connectedTo.add(urls);
            return real ? KeplerCluster.connect(urls, Credentials.from(environment)) : cluster;
        }

        @Override
        public KeplerCluster connect(Profile profile) {
            connectedTo.add(profile.name() + " " + profile.urls());
            return real ? profile.connect() : cluster;
        }
    }

    public Terminal withStarter(CommandEnvironment.Starter value) {
        starter = value;
        return this;
    }

    private FakeNode startFake(KeplerOptions options) {
        FakeNode node = new FakeNode(options, cluster, true);
        nodes.add(node);
        return node;
    }

    public Result run(String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        CommandEnvironment commandEnvironment = new CommandEnvironment(
                environment,
                in,
                new PrintStream(both(outputReader, out), true, StandardCharsets.UTF_8),
                new PrintStream(both(errorReader, err), true, StandardCharsets.UTF_8),
                watched,
                new Connector(),
                starter);
        String name = ArgumentOrder.commandFirst(List.of(arguments)).stream()
                .findFirst()
                .orElse("");
        int exitCode = Kepler.commandsFor(name, commandEnvironment).execute(arguments);
        return new Result(exitCode, text(out), text(err));
    }

    /** With the line ends of Unix on every system. */
    private static String text(ByteArrayOutputStream printed) {
        return printed.toString(StandardCharsets.UTF_8).replace(System.lineSeparator(), "\n");
    }
}
