package io.keplerfs.cli.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.profile.Profile;
import io.keplerfs.text.SecretText;
import io.keplerfs.text.TextFile;
import io.keplerfs.text.Words;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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

        default KeplerCluster connect(Profile profile) {
            return profile.connect();
        }
    }

    /** Starts a node as {@link KeplerNode#start} does. */
    @FunctionalInterface
    public interface Starter {
        KeplerNode start(KeplerOptions options) throws IOException;
    }

    public CommandEnvironment {
        variables = Map.copyOf(variables);
    }

    /** Reads a secret from the first line of standard input that is no comment, because other users can see a command line. */
    public String readSecret() throws IOException {
        if (terminal) {
            err.println("Type the secret. It is visible, so better pipe it in:");
        }
        // With one character for each byte, whatever follows the secret need not be text.
        BufferedReader lines = new BufferedReader(new InputStreamReader(in, ISO_8859_1));
        List<String> seen = new ArrayList<>();
        for (String bytes = lines.readLine(); bytes != null; bytes = lines.readLine()) {
            String line = textOf(bytes.getBytes(ISO_8859_1));
            seen.add(line);
            if (terminal || !Words.trim(line).matches("|#.*")) {
                break;
            }
        }
        String secret = SecretText.single(String.join("\n", seen));
        if (secret.isEmpty()) {
            throw new IllegalArgumentException("no secret came on standard input");
        }
        return secret;
    }

    private static String textOf(byte[] line) {
        try {
            return TextFile.decode(line);
        } catch (IOException otherBytes) {
            throw new IllegalArgumentException("the secret on standard input: " + otherBytes.getMessage(), otherBytes);
        }
    }

    /** Returns the environment of this process. */
    public static CommandEnvironment system(Map<String, String> variables) {
        return new CommandEnvironment(
                variables,
                System.in,
                System.out,
                System.err,
                isTerminal(System.console()),
                KeplerCluster::connect,
                KeplerNode::start);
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
