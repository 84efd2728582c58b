package io.keplerfs.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerNode;
import io.keplerfs.cli.console.CommandEnvironment;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Runs the {@code kepler} commands of a shell in one JVM, which saves a start of Java for each. It is a process of its own because
 * a JVM cannot change its working directory. A request is the name of a directory with arguments, variables and streams.
 */
public final class CommandServer {
    /** The program {@code kepler} of that shell. */
    public static final String CLIENT = """
            #!/usr/bin/env bash
            . "$CONTROL/variables"
            call=$(mktemp -d "$CONTROL/call.XXXXXX")
            printf '%s\\0' "$@" > "$call/arguments"
            env -0 > "$call/variables"
            cat > "$call/in"
            exec 3<> "/dev/tcp/127.0.0.1/$(cat "$CONTROL/port")"
            echo "$call" >&3
            read -r code <&3
            cat "$call/out"
            cat "$call/err" >&2
            exit "${code:-99}"
            """;

    private CommandServer() {}

    public static void main(String[] unused) throws IOException {
        Path control = Path.of(System.getenv("CONTROL"));
        try (ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            Files.move(
                    Files.writeString(control.resolve("port.new"), Integer.toString(server.getLocalPort())),
                    control.resolve("port"));
            while (!server.isClosed()) {
                Socket caller = server.accept();
                new Thread(() -> answer(caller)).start();
            }
        }
    }

    private static void answer(Socket caller) {
        try (caller) {
            Path call = Path.of(new BufferedReader(new InputStreamReader(caller.getInputStream(), UTF_8)).readLine());
            caller.getOutputStream().write((run(call) + "\n").getBytes(UTF_8));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static int run(Path call) throws IOException {
        Map<String, String> variables = new HashMap<>();
        for (String entry : Files.readString(call.resolve("variables")).split("\0")) {
            variables.put(entry.split("=", 2)[0], entry.split("=", 2)[1]);
        }
        String words = Files.readString(call.resolve("arguments"));
        String[] arguments = words.substring(0, words.length() - 1).split("\0", -1);
        try (InputStream in = Files.newInputStream(call.resolve("in"));
                PrintStream out = new PrintStream(call.resolve("out").toFile(), UTF_8);
                PrintStream err = new PrintStream(call.resolve("err").toFile(), UTF_8)) {
            CommandEnvironment.Connector connector = urls -> KeplerCluster.connect(urls, Credentials.from(variables));
            return Kepler.commandsFor(
                            arguments[0],
                            new CommandEnvironment(variables, in, out, err, false, connector, KeplerNode::start))
                    .execute(arguments);
        }
    }
}
