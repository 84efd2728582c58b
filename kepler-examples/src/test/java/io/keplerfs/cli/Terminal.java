package io.keplerfs.cli;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.console.CommandEnvironment;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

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
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                watched,
                urls -> {
                    connectedTo.add(urls);
                    return real ? KeplerCluster.connect(urls, Credentials.from(environment)) : cluster;
                },
                starter);
        int exitCode = Kepler.commands(commandEnvironment).execute(arguments);
        return new Result(exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }
}
