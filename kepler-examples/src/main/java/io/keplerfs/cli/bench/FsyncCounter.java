package io.keplerfs.cli.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.cli.bench.target.Processes;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Lets the kernel count the calls of fsync and fdatasync by any processes, through {@code perf stat}. */
final class FsyncCounter implements AutoCloseable {
    static final FsyncCounter OFF = new FsyncCounter(null);

    private static final String EVENTS = "syscalls:sys_enter_fsync,syscalls:sys_enter_fdatasync";

    /** Perf fails if a thread of a server ends while it attaches. */
    private static final int ATTEMPTS = 3;

    private final @Nullable Process perf;

    private FsyncCounter(@Nullable Process perf) {
        this.perf = perf;
    }

    static FsyncCounter start(Processes servers) throws IOException {
        String complaint = "";
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            // Perf counts while the shell runs: from its first line of output until its input ends.
            Process perf = new ProcessBuilder(
                            "perf",
                            "stat",
                            "-x,",
                            "-e",
                            EVENTS,
                            "-p",
                            servers.commaSeparated(),
                            "--",
                            "sh",
                            "-c",
                            "echo; cat")
                    .start();
            if (perf.getInputStream().read() >= 0) {
                return new FsyncCounter(perf);
            }
            complaint = new String(perf.getErrorStream().readAllBytes(), UTF_8);
        }
        throw new IOException(
                "--fsyncs needs perf and the right to trace system calls. Perf says: " + complaint.strip());
    }

    /** Ends the count and returns it, or NaN. */
    double stop() throws IOException {
        if (perf == null) {
            return Double.NaN;
        }
        close();
        return new String(perf.getErrorStream().readAllBytes(), UTF_8)
                .lines()
                .filter(line -> line.matches("[0-9]+,.*sys_enter_.*"))
                .mapToDouble(line -> Double.parseDouble(line.split(",")[0]))
                .reduce(Double::sum)
                .orElse(Double.NaN);
    }

    @Override
    public void close() throws IOException {
        if (perf != null) {
            perf.getOutputStream().close();
        }
    }
}
