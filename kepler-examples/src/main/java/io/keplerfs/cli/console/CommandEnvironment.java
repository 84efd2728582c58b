package io.keplerfs.cli.console;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives a command its standard streams, environment variables and cluster. Tests replace them.
 *
 * @param variables environment variables of the process
 * @param in standard input
 * @param out standard output, for results
 * @param err standard error, for errors, notes and progress
 * @param terminal true to show progress as a bar, false for plain lines
 * @param connector connects to a running cluster
 * @param starter starts a node in this process
 */
public record CommandEnvironment(
        Map<String, String> variables,
        InputStream in,
        PrintStream out,
        PrintStream err,
        boolean terminal,
        Connector connector,
        Starter starter) {

    /** Connects as {@link KeplerCluster#connect(String)} does. */
    @FunctionalInterface
    public interface Connector {
        KeplerCluster connect(String urls);
    }

    /** Starts a node as {@link KeplerNode#start} does. */
    @FunctionalInterface
    public interface Starter {
        KeplerNode start(KeplerOptions options) throws IOException;
    }

    public CommandEnvironment {
        variables = Map.copyOf(variables);
    }

    /** Returns the environment of this process. */
    public static CommandEnvironment system() {
        return new CommandEnvironment(
                System.getenv(),
                System.in,
                System.out,
                System.err,
                isTerminal(System.console()),
                urls -> KeplerCluster.connect(urls, withTrust(Credentials.NONE, System.getenv())),
                KeplerNode::start);
    }

    /** Trusts the authority that the user names, else the certificate of the node with the same environment. */
    private static Credentials withTrust(Credentials credentials, Map<String, String> variables) {
        return Stream.of("KEPLER_CA_FILE", "HTTP_TLS_CERT")
                .map(name -> variables.getOrDefault(name, ""))
                .filter(file -> !file.isEmpty())
                .findFirst()
                .map(file -> credentials.trusting(Path.of(file)))
                .orElse(credentials);
    }

    /**
     * Since Java 22 a console can exist without a terminal. Its method isTerminal is missing in Java 17, hence the
     * reflection.
     */
    private static boolean isTerminal(@Nullable Console console) {
        if (console == null) {
            return false;
        }
        try {
            return (boolean) Console.class.getMethod("isTerminal").invoke(console);
        } catch (NoSuchMethodException olderJava) {
            return true;
        } catch (ReflectiveOperationException unknown) {
            return false;
        }
    }
}
