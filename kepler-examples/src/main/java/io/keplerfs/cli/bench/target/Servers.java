package io.keplerfs.cli.bench.target;

import io.keplerfs.cli.console.CommandEnvironment;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** The servers of a target. Creating them only checks their description. */
public interface Servers extends AutoCloseable {
    /** Long enough for several JVMs on a busy machine. */
    Duration START_TIMEOUT = Duration.ofMinutes(5);

    /** More do not fit on one machine. */
    int MAX_NODES = 26;

    static Servers of(Description line, CommandEnvironment environment) {
        return switch (line.firstWord()) {
            case "local" -> new LocalServers(line);
            case "embedded" -> new EmbeddedServers(line, environment.starter());
            case "http", "s3", "filer" -> new RunningServers(line, environment.variables());
            default -> throw line.invalid("a target begins with local, embedded, http, s3 or filer");
        };
    }

    /** Does what only the first start on a machine needs, and what therefore does not count as time of start. */
    default void prepare(StopSignal stop) throws IOException, InterruptedException {}

    /** Returns when all nodes own data. The caller closes the servers also if this fails. */
    void start(Path directory, StopSignal stop) throws IOException, InterruptedException;

    /** Creates a client. The clients are spread evenly over the nodes by their numbers. */
    Client client(int number, String bucket);

    Processes processes();

    /** Whether the benchmark starts and stops these servers. */
    boolean isOwn();

    @Override
    void close();
}
