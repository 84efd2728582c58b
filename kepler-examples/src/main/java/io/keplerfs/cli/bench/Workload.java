package io.keplerfs.cli.bench;

import io.keplerfs.Consistency;
import io.keplerfs.cli.bench.target.Description;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.text.SizeText;
import io.keplerfs.text.Words;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the clients do, whatever API they call.
 *
 * @param description the line from which it was read
 * @param sizeBytes size of each file
 * @param operations the steps that are measured, in their order
 * @param clients number of concurrent puts, gets, copies or deletes
 * @param listers number of concurrent listings
 * @param files number of files that a run writes. 0 means as many as fit into the time
 * @param keys number of names that the puts of a run share. 0 means a new name for each put
 * @param rate requests per second of all clients together. 0 means a closed loop
 * @param time duration of a step
 * @param warmUp duration of a step in the warm-up
 * @param consistency of gets and listings. S3 has no such choice
 */
record Workload(
        Description description,
        long sizeBytes,
        List<Operation> operations,
        int clients,
        int listers,
        int files,
        int keys,
        int rate,
        Duration time,
        Duration warmUp,
        Consistency consistency) {
    /** Each client is a thread with two buffers. */
    private static final int MAX_CLIENTS = 1000;

    static Workload parse(String text) {
        Description line = new Description(text);
        line.allowOnly("ops", "clients", "listers", "files", "keys", "rate", "time", "warmup", "consistency");
        Workload workload = new Workload(
                line,
                size(line),
                operations(line),
                line.number("clients", 1, MAX_CLIENTS),
                line.number("listers", 1, MAX_CLIENTS),
                line.number("files", 0, Pace.MAX_REQUESTS),
                line.number("keys", 0, Pace.MAX_REQUESTS),
                line.number("rate", 0, Pace.MAX_REQUESTS),
                line.time("time", Duration.ofSeconds(5)),
                line.time("warmup", Duration.ofSeconds(Timings.FIRST_SECONDS)),
                Consistency.parse(line.text("consistency").orElse("quorum")));
        if (workload.time.isZero()) {
            throw line.invalid("time must be more than 0");
        }
        if (workload.files == 0 && !workload.operations.contains(Operation.PUT)) {
            throw line.invalid("without put, files=N must say how many files to write beforehand");
        }
        if (workload.keys > 0 && workload.sizeBytes < Long.BYTES) {
            throw line.invalid("with keys=N a file needs at least 8B, by which a get tells its content");
        }
        return workload;
    }

    private static long size(Description line) {
        String needed = "a workload begins with a size, such as 100B, 4KiB, 1MB or 1GB";
        long bytes = Words.named("'" + line + "': " + needed, () -> SizeText.DECIMAL.bytes(line.firstWord()));
        if (bytes == 0) {
            throw line.invalid(needed);
        }
        return bytes;
    }

    private static List<Operation> operations(Description line) {
        List<String> words = line.list("ops").stream().map(Words::keyword).toList();
        List<Operation> chosen = Stream.of(Operation.values())
                .filter(operation -> words.isEmpty()
                        ? operation != Operation.COPY && operation != Operation.BULK_DELETE
                        : words.contains(operation.word()))
                .toList();
        if (chosen.size() < words.size()) {
            throw line.invalid("ops takes put, get, copy, list, delete and bulk-delete, each at most once");
        } else if (chosen.containsAll(List.of(Operation.DELETE, Operation.BULK_DELETE))) {
            throw line.invalid("delete would leave no files for bulk-delete. Give each a workload of its own");
        }
        return chosen;
    }

    /** Whether each run needs files of its own. */
    boolean writes() {
        return operations.stream().anyMatch(Operation::writes);
    }

    int clientsOf(Operation operation) {
        return operation == Operation.LIST ? listers : clients;
    }

    /** Returns a heading such as {@code put 4KiB, 32 clients, closed loop}. */
    String title(Operation operation) {
        return operation.word() + " " + description.firstWord() + ", "
                + Amounts.of(clientsOf(operation), "client", "clients")
                + (keys == 0 ? "" : ", " + Amounts.of(keys, "key", "keys"))
                + (consistency == Consistency.LOCAL && !operation.writes() ? ", consistency=local" : "")
                + (rate == 0 ? ", closed loop" : ", " + rate + " requests a second");
    }
}
