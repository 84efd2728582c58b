package io.keplerfs.cli.commands;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Finds the processes that a command has started. Confined to one thread.
 *
 * <p>A process whose parent has ended is no descendant any more. So this class remembers the descendants that it has seen. On
 * Linux it also finds those that it has never seen: they are in the process group of this JVM, and have inherited a variable. A
 * group of the command's own would be simpler, but would lose the terminal.
 */
final class JobProcesses {
    private static final int STATE = 0;
    private static final int GROUP = 2;

    private final Process command;
    private final String marker;
    private final Set<ProcessHandle> seen = new LinkedHashSet<>();

    private JobProcesses(Process command, String marker) {
        this.command = command;
        this.marker = marker;
        seen.add(command.toHandle());
    }

    static JobProcesses start(ProcessBuilder builder) throws IOException {
        // The name is unique, so that the job of a nested lock has both variables.
        String marker = "KEPLER_JOB_" + UUID.randomUUID().toString().replace("-", "");
        builder.environment().put(marker, "1");
        return new JobProcesses(builder.start(), marker);
    }

    Process command() {
        return command;
    }

    /** Remembers the present descendants, and returns all known processes that run. The command is the first. */
    List<ProcessHandle> track() {
        seen.removeIf(process -> !runs(process));
        Set<ProcessHandle> covered = new LinkedHashSet<>();
        for (ProcessHandle process : List.copyOf(seen)) {
            if (!covered.contains(process)) {
                process.descendants().filter(JobProcesses::runs).forEach(covered::add);
            }
        }
        seen.addAll(covered);
        return List.copyOf(seen);
    }

    /** As {@link #track}, with those that were never seen as descendants. */
    List<ProcessHandle> all() {
        seen.addAll(inGroup());
        return track();
    }

    /** The running processes of the job that have not detached themselves, as a daemon does. Empty except on Linux. */
    List<ProcessHandle> inGroup() {
        Optional<String> group = statusField(ProcessHandle.current(), GROUP);
        if (group.isEmpty()) {
            return List.of();
        }
        return ProcessHandle.allProcesses()
                .filter(process -> statusField(process, GROUP).equals(group))
                .filter(process -> runs(process) && (seen.contains(process) || hasMarker(process)))
                .toList();
    }

    private boolean hasMarker(ProcessHandle process) {
        return read(process, "environ").filter(text -> text.contains(marker)).isPresent();
    }

    /** The JDK takes a zombie for alive, and the first process of a container may never reap it. */
    private static boolean runs(ProcessHandle process) {
        return process.isAlive() && !statusField(process, STATE).equals(Optional.of("Z"));
    }

    /** Counts from behind the name of the program, which may have spaces and brackets. See proc_pid_stat(5). */
    private static Optional<String> statusField(ProcessHandle process, int index) {
        return read(process, "stat")
                .map(line -> line.substring(line.lastIndexOf(')') + 1).strip().split(" "))
                .filter(fields -> fields.length > index)
                .map(fields -> fields[index]);
    }

    private static Optional<String> read(ProcessHandle process, String file) {
        try {
            return Optional.of(Files.readString(Path.of("/proc", Long.toString(process.pid()), file), ISO_8859_1));
        } catch (IOException endedOrNotLinux) {
            return Optional.empty();
        }
    }
}
