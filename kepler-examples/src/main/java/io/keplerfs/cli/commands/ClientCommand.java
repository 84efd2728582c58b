package io.keplerfs.cli.commands;

import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.OutputOptions;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Runs a command with a connection to a running cluster. */
public abstract class ClientCommand implements Callable<Integer> {
    static final String URL_VARIABLE = "KEPLER_URL";
    static final String DEFAULT_NODE =
            "KEPLER_URL, else the node that BIND_HOST and HTTP_PORT name, else http://127.0.0.1:3000";

    @Option(
            names = "--url",
            paramLabel = "URL[,URL...]",
            description = "HTTP addresses of one or more nodes. If one does not answer, the next is tried. "
                    + "The key is KEPLER_KEY, else the root key of CLUSTER_SECRET. "
                    + "For https, KEPLER_CA_FILE names the PEM file of a private authority. "
                    + "Default: " + DEFAULT_NODE + ".")
    private String url = "";

    @Mixin
    private final OutputOptions outputOptions = new OutputOptions();

    private final CommandEnvironment environment;

    public ClientCommand(CommandEnvironment environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
        check();
        try (KeplerCluster cluster = environment.connector().connect(urls(url, environment))) {
            return runToCode(cluster, output());
        }
    }

    /** Checks options and local files before connecting. Throws an IllegalArgumentException or IOException. */
    public void check() throws IOException {}

    /**
     * Runs the command and returns its exit code. Overridden by {@link LockCommand}, which returns the code of
     * another process.
     */
    int runToCode(KeplerCluster cluster, Output output) throws IOException {
        return run(cluster, output).code();
    }

    public abstract ExitCode run(KeplerCluster cluster, Output output) throws IOException;

    /** Whether the command can ask for what only one node can answer. */
    public boolean namesOneNode() {
        return !urls(url, environment).contains(",");
    }

    public Output output() {
        return outputOptions.on(environment);
    }

    public CommandEnvironment environment() {
        return environment;
    }

    /** Returns the option if it is given, else the variable, else the address of the node with the same environment. */
    static String urls(String option, CommandEnvironment environment) {
        String variable = environment.variables().getOrDefault(URL_VARIABLE, "");
        return !option.isBlank() ? option : !variable.isBlank() ? variable : urlOfNode(environment.variables());
    }

    /** The address on which {@code kepler node} listens with these variables. */
    private static String urlOfNode(Map<String, String> variables) {
        String host = variables.getOrDefault("BIND_HOST", "");
        String port = variables.getOrDefault("HTTP_PORT", "");
        boolean everywhere = host.isEmpty() || host.equals("0.0.0.0") || host.equals("::");
        String scheme = (variables.getOrDefault("HTTP_TLS_CERT", "") + variables.getOrDefault("HTTP_TLS_CERT_FILE", ""))
                        .isEmpty()
                ? "http://"
                : "https://";
        return scheme + (everywhere ? "127.0.0.1" : host.contains(":") ? "[" + host + "]" : host) + ":"
                + (port.isEmpty() ? "3000" : port);
    }

    /** Waits a second before the command asks for the progress of the cluster again. */
    public static void pause() throws InterruptedIOException {
        try {
            TimeUnit.SECONDS.sleep(1);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted. The cluster continues without this command");
        }
    }
}
