package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.keplerfs.cli.CommandServer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/** A bash in a directory of its own, whose {@code kepler} is a {@link CommandServer}. */
final class ExampleShell implements AutoCloseable {
    private final Path control;
    private final Path directory;
    private final Map<String, String> environment;
    private final List<Process> started = new ArrayList<>();

    ExampleShell(Path home) throws IOException {
        control = Files.createDirectory(home.resolve("control"));
        directory = Files.createDirectory(home.resolve("work"));
        environment = Map.of(
                "CONTROL",
                control.toString(),
                "HOME",
                directory.toString(),
                "LC_ALL",
                "C.UTF-8",
                "PATH",
                control + File.pathSeparator + System.getenv("PATH"));
        assertThat(Files.writeString(control.resolve("kepler"), CommandServer.CLIENT)
                        .toFile()
                        .setExecutable(true))
                .isTrue();
        String classPath = Daemon.JAR + File.pathSeparator + Daemon.JAR.resolveSibling("test-classes");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        start(
                List.of(
                        java,
                        Daemon.FIRST_COMPILER_ONLY,
                        "-XX:+UseSerialGC",
                        ClassArchive.option(),
                        "-cp",
                        classPath,
                        CommandServer.class.getName()),
                "server.log");
        await().atMost(Daemons.PATIENCE).until(() -> Files.exists(control.resolve("port")));
    }

    Path directory() {
        return directory;
    }

    void clear() throws IOException {
        MoreFiles.deleteDirectoryContents(directory, RecursiveDeleteOption.ALLOW_INSECURE);
        Files.writeString(control.resolve("variables"), "");
    }

    /** Sets a variable for the shell, and for the commands that {@code kepler lock} starts. */
    void export(String name, Object value) throws IOException {
        Path file = control.resolve("variables");
        Files.writeString(file, Files.readString(file) + "export " + name + "='" + value + "'\n");
    }

    /** Runs a line, which must succeed in each part of a pipeline. Calls {@code meanwhile} while it runs. */
    void run(String line, Callable<?> meanwhile) throws IOException {
        Process bash = begin(line);
        await(line).pollInterval(Duration.ofMillis(20)).atMost(Daemons.PATIENCE).until(() -> {
            meanwhile.call();
            return !bash.isAlive();
        });
        assertThat(bash.exitValue())
                .as("%s%n%s", line, Files.readString(control.resolve("shell.log"), ISO_8859_1))
                .isZero();
    }

    Process begin(String line) throws IOException {
        Files.deleteIfExists(control.resolve("shell.log"));
        return start(List.of("bash", "-o", "pipefail", "-c", ". \"$CONTROL/variables\"; " + line), "shell.log");
    }

    private Process start(List<String> command, String log) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectInput(new File("/dev/null"))
                .redirectErrorStream(true)
                .redirectOutput(control.resolve(log).toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process = builder.start();
        started.add(process);
        return process;
    }

    @Override
    public void close() {
        started.forEach(process -> process.destroyForcibly().onExit().join());
    }
}
