package io.keplerfs.cli.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.keplerfs.Credentials;
import io.keplerfs.KeplerCluster;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.condition.OS;

/** Runs {@code kepler node} from the jar as a process that a test can kill, pause and restart. */
final class Daemon implements AutoCloseable {
    static final Path JAR = Path.of("target", "kepler.jar").toAbsolutePath();
    private static final long PATIENCE_SECONDS = Daemons.PATIENCE.toSeconds();

    /** Most of these processes live for seconds, so the second compiler would cost more than it gains. */
    static final String FIRST_COMPILER_ONLY = "-XX:TieredStopAtLevel=1";

    /** Compiling is a quarter of what such a process costs. */
    private static final List<String> LITTLE_INLINING = List.of("-XX:C1MaxInlineSize=10", "-XX:C1MaxInlineLevel=2");

    /** Lets the second compiler work on hashes and ciphers alone. It needs no profiles for them. */
    private static final List<String> FAST_CRYPTO = List.of(
            "-XX:TieredStopAtLevel=4",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:CompilerDirectivesFile="
                    + Path.of("src/test/resources/c2-for-crypto.json").toAbsolutePath(),
            "-XX:-C1ProfileBranches",
            "-XX:-C1ProfileCalls",
            "-XX:-C1ProfileCheckcasts",
            "-XX:-C1ProfileInlinedCalls",
            "-XX:-C1ProfileVirtualCalls");

    private final Map<String, String> settings = new LinkedHashMap<>();
    private final Path home;
    private List<String> jvmOptions = List.of();
    private Path jar = JAR;
    private Optional<Process> process = Optional.empty();

    /**
     * A node that is not started yet.
     *
     * @param home gets the data directory {@code <label>} and the log {@code <label>.log}
     */
    Daemon(String label, Path home, int httpPort, int gossipPort, int transferPort) {
        this.home = home;
        settings.put("NODE_ID", label);
        settings.put("DATA_DIR", home.resolve(label).toString());
        settings.put("HTTP_PORT", Integer.toString(httpPort));
        settings.put("GOSSIP_PORT", Integer.toString(gossipPort));
        settings.put("TRANSFER_PORT", Integer.toString(transferPort));
    }

    Daemon with(String variable, String value) {
        settings.put(variable, value);
        return this;
    }

    /** Halves the cost of large files, but makes the start and small requests dearer. */
    Daemon withFastCrypto() {
        return withJvmOptions(FAST_CRYPTO);
    }

    Daemon withJvmOptions(List<String> options) {
        jvmOptions = options;
        return this;
    }

    /** Chooses the jar of the next start, such as that of another release. */
    Daemon withJar(Path file) {
        jar = file;
        return this;
    }

    int port(String variable) {
        return Integer.parseInt(settings.getOrDefault(variable, "0"));
    }

    String label() {
        return settings.getOrDefault("NODE_ID", "");
    }

    Path dataDirectory() {
        return Path.of(settings.getOrDefault("DATA_DIR", ""));
    }

    URI uri(String pathAndQuery) {
        return URI.create(url() + pathAndQuery);
    }

    String url() {
        return url("HTTP_PORT");
    }

    String url(String portVariable) {
        String scheme = settings.containsKey("HTTP_TLS_CERT") ? "https" : "http";
        return scheme + "://" + settings.getOrDefault("BIND_HOST", "127.0.0.1") + ":" + port(portVariable);
    }

    KeplerCluster connect() {
        return KeplerCluster.connect(url(), Credentials.from(settings));
    }

    Map<String, String> settings() {
        return Map.copyOf(settings);
    }

    boolean isRunning() {
        return process.filter(Process::isAlive).isPresent();
    }

    /** Fails with the log if the process has ended by itself. */
    void requireRunning() {
        if (!isRunning()) {
            throw new AssertionError(label() + " ended by itself:\n" + log());
        }
    }

    /** Starts the process if it is not running. */
    Daemon start() throws IOException {
        if (!isRunning()) {
            process = Optional.of(launch(jar, jvmOptions, List.of("node", "--exit-with-stdin"), settings, logFile()));
        }
        return this;
    }

    private Path logFile() {
        return home.resolve(label() + ".log");
    }

    String log() {
        try {
            return Files.readString(logFile());
        } catch (IOException unreadable) {
            return unreadable.toString();
        }
    }

    /** Kills the process, and waits until it has ended. */
    void kill() throws InterruptedException {
        Process running = process.orElseThrow();
        running.destroyForcibly();
        assertThat(running.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS))
                .as("killed")
                .isTrue();
    }

    /** Sends SIGTERM, and returns the exit status. */
    int terminate() throws InterruptedException {
        Process running = process.orElseThrow();
        running.destroy();
        assertThat(running.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS))
                .as("stopped")
                .isTrue();
        return running.exitValue();
    }

    /** Closes standard input, as when the parent process dies, and returns the exit status. */
    int orphan() throws IOException, InterruptedException {
        Process running = process.orElseThrow();
        running.getOutputStream().close();
        assertThat(running.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS))
                .as("stopped")
                .isTrue();
        return running.exitValue();
    }

    /** Waits until the process ends, and returns the exit status. */
    int awaitExit() throws InterruptedException {
        Process running = process.orElseThrow();
        assertThat(running.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS))
                .as("ended by itself")
                .isTrue();
        return running.exitValue();
    }

    /** Pauses the process. Its sockets stay open. */
    void pause() throws IOException, InterruptedException {
        signal("-STOP");
    }

    /** Sends SIGTERM, and leaves standard input open, which {@link Process#destroy} would close. */
    void askToStop() throws IOException, InterruptedException {
        signal("-TERM");
    }

    void resume() throws IOException, InterruptedException {
        signal("-CONT");
    }

    long pid() {
        return process.orElseThrow().pid();
    }

    private void signal(String signal) throws IOException, InterruptedException {
        assumeFalse(OS.WINDOWS.isCurrentOs(), "needs signals");
        String pid = Long.toString(pid());
        assertThat(new ProcessBuilder("kill", signal, pid).start().waitFor()).isZero();
    }

    @Override
    public void close() {
        process.ifPresent(running -> running.destroyForcibly().onExit().join());
    }

    /** Runs the jar with these settings. From the environment of this process it gets only the path. */
    static Process launch(List<String> arguments, Map<String, String> environment, Path log) throws IOException {
        return launch(JAR, List.of(), arguments, environment, log);
    }

    private static Process launch(
            Path jar, List<String> jvmOptions, List<String> arguments, Map<String, String> environment, Path log)
            throws IOException {
        return java(jarArguments(jar, jvmOptions, arguments), environment, log);
    }

    private static List<String> jarArguments(Path jar, List<String> jvmOptions, List<String> arguments)
            throws IOException {
        List<String> command = new ArrayList<>(jvmOptions);
        if (jar.equals(JAR) && jvmOptions.stream().noneMatch(option -> option.startsWith(ClassArchive.RECORD))) {
            command.addAll(List.of(ClassArchive.option(), "-Xlog:cds*=off"));
        }
        command.addAll(List.of("-jar", jar.toString()));
        command.addAll(arguments);
        return command;
    }

    /** The words that a shell needs in place of {@code kepler}. */
    static List<String> keplerCommand() throws IOException {
        return javaCommand(jarArguments(JAR, List.of(), List.of()));
    }

    private static List<String> javaCommand(List<String> arguments) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(List.of(java, "-Xmx256m", FIRST_COMPILER_ONLY, "-XX:+UseSerialGC"));
        command.addAll(LITTLE_INLINING);
        command.addAll(arguments);
        return command;
    }

    static Process java(List<String> arguments, Map<String, String> environment, Path log) throws IOException {
        return builder(javaCommand(arguments), environment, log).start();
    }

    static ProcessBuilder builder(List<String> command, Map<String, String> environment, Path log) {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        String path = System.getenv().getOrDefault("PATH", "/usr/bin" + File.pathSeparator + "/bin");
        builder.environment().keySet().retainAll(List.of("SystemRoot", "TEMP", "TMP")); // Windows needs these
        builder.environment().put("PATH", path);
        builder.environment().putAll(environment);
        return builder;
    }

    /** The exit code and output of a command. */
    record Outcome(int exitCode, String output) {}

    /** Runs the jar until it ends. */
    static Outcome run(Map<String, String> environment, Path log, String... arguments)
            throws IOException, InterruptedException {
        Process process = launch(List.of(arguments), environment, log);
        try {
            assertThat(process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS))
                    .as("'kepler %s' ended", String.join(" ", arguments))
                    .isTrue();
            return new Outcome(process.exitValue(), Files.readString(log, StandardCharsets.UTF_8));
        } finally {
            process.destroyForcibly();
        }
    }
}
