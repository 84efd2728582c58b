package io.keplerfs.cli.bench.target;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;

/** Reads what the operating system counts for some processes. A figure is NaN unless it is known for all of them. */
public record Processes(List<Long> pids) {
    public static final Processes SELF =
            new Processes(List.of(ProcessHandle.current().pid()));

    /** Returns user and system time together. */
    public double cpuSeconds() {
        return each(pid -> ProcessHandle.of(pid)
                        .flatMap(process -> process.info().totalCpuDuration())
                        .map(time -> time.toNanos() / 1e9)
                        .orElse(Double.NaN))
                .sum();
    }

    /** Linux counts a cached page when a process makes it dirty, so this includes what the kernel writes later. */
    public double writtenBytes() {
        return each(pid -> read(pid, "io", "write_bytes:")).sum();
    }

    public double largestResidentBytes() {
        return each(pid -> 1024 * read(pid, "status", "VmRSS:")).max().orElseThrow();
    }

    public double largestPeakResidentBytes() {
        return each(pid -> 1024 * read(pid, "status", "VmHWM:")).max().orElseThrow();
    }

    public String commaSeparated() {
        return pids.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    private DoubleStream each(ToDoubleFunction<Long> figure) {
        return pids.isEmpty() ? DoubleStream.of(Double.NaN) : pids.stream().mapToDouble(figure);
    }

    private static double read(long pid, String file, String label) {
        try {
            return Files.readAllLines(Path.of("/proc", Long.toString(pid), file), ISO_8859_1).stream()
                    .filter(line -> line.startsWith(label))
                    .mapToDouble(line -> Long.parseLong(line.split("\\s+")[1]))
                    .findFirst()
                    .orElse(Double.NaN);
        } catch (IOException notAvailable) {
            return Double.NaN;
        }
    }
}
