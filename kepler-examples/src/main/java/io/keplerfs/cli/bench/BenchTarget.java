package io.keplerfs.cli.bench;

import io.keplerfs.Consistency;
import io.keplerfs.cli.bench.target.BenchFile;
import io.keplerfs.cli.bench.target.Client;
import io.keplerfs.cli.bench.target.Description;
import io.keplerfs.cli.bench.target.LocalApi;
import io.keplerfs.cli.bench.target.LocalServers;
import io.keplerfs.cli.bench.target.Processes;
import io.keplerfs.cli.bench.target.Servers;
import io.keplerfs.cli.bench.target.StopSignal;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.text.BucketAndKey;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** One store under test: its servers, its bucket, and the files that the benchmark has written there. */
final class BenchTarget {
    /** Number of clients for requests that are not measured. */
    private static final int BULK_CLIENTS = 32;

    private static final int PRELOADED_FILE_BYTES = 100;
    private static final int MAX_WARM_UPS = 1000;

    private final String name;
    private final Description description;
    private final Servers servers;
    private final Duration timeout;
    private final String bucket;
    private final int preloadedFiles;
    private final int warmUps;
    private final List<Client> clients = new ArrayList<>();
    private final List<FileSet> fileSets = new ArrayList<>();
    private boolean createdBucket;
    private double startSeconds = Double.NaN;
    private double idleBytes = Double.NaN;

    private BenchTarget(String name, Description description, Servers servers, Duration timeout) {
        this.name = name;
        this.description = description;
        this.servers = servers;
        this.timeout = timeout;
        preloadedFiles = description.number("preload", 0, Pace.MAX_REQUESTS);
        warmUps = description.number("warmups", 1, MAX_WARM_UPS);
        bucket = description
                .text("bucket")
                .map(text -> text.contains("://") ? BucketAndKey.bucketOnly(text) : text)
                .orElse("kepler-bench-" + HexFormat.of().toHexDigits(new SecureRandom().nextLong()));
        if (!bucket.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
            throw description.invalid("'" + bucket + "' is no name of a bucket");
        }
    }

    /** A line describes one target, or one for each API of a local cluster. */
    static List<BenchTarget> of(Description line, CommandEnvironment environment, Duration timeout) {
        String name = line.text("name").orElse(line.firstWord());
        Servers servers = Servers.of(line, environment);
        List<String> apis = line.list("api", ",");
        if (servers instanceof LocalServers cluster && !apis.isEmpty()) {
            return apis.stream()
                    .map(api -> new BenchTarget(name + "-" + api, line, LocalApi.of(cluster, api, line), timeout))
                    .toList();
        }
        return List.of(new BenchTarget(name, line, servers, timeout));
    }

    String name() {
        return name;
    }

    /** How often this target runs the warm-up. A JVM needs longer than a server that was compiled ahead. */
    int warmUps() {
        return warmUps;
    }

    Processes processes() {
        return servers.processes();
    }

    Report.TargetSummary summary() {
        return new Report.TargetSummary(
                name(),
                description.toString(),
                startSeconds,
                idleBytes / 1e6,
                processes().largestPeakResidentBytes() / 1e6);
    }

    void start(Path directory, StopSignal stop) throws IOException, InterruptedException {
        servers.prepare(stop);
        long started = System.nanoTime();
        servers.start(directory, stop);
        startSeconds = servers.isOwn() ? (System.nanoTime() - started) / 1e9 : Double.NaN;
        if (description.text("bucket").isEmpty()) {
            call("create the bucket", Client::createBucket);
            createdBucket = true;
        }
        connectToEveryUrl();
        idleBytes = processes().largestResidentBytes();
        if (preloadedFiles > 0) {
            beginFileSet(PRELOADED_FILE_BYTES, 0);
            fill(preloadedFiles, BULK_CLIENTS, stop);
        }
    }

    private void connectToEveryUrl() throws IOException, InterruptedException {
        List<Client> onePerUrl =
                clients(Math.max(1, description.list("url", ",").size()));
        Load noRequest = new Load(Pace.counted(0, 0), timeout, () -> false);
        requireSuccess("reach every server of", noRequest.run(onePerUrl, () -> (client, number) -> 0));
    }

    /** The following steps work on a new, empty set of files. */
    void beginFileSet(long sizeBytes, int keys) {
        fileSets.add(new FileSet(sizeBytes, keys));
    }

    private FileSet files() {
        return fileSets.get(fileSets.size() - 1);
    }

    /** Writes files without measuring. */
    void fill(int count, int clientCount, StopSignal stop) throws IOException, InterruptedException {
        Timings timings = new Load(Pace.counted(count, 0), timeout, stop::isRaised)
                .run(clients(clientCount), () -> files().request(Operation.PUT, Consistency.QUORUM));
        stop.throwIfRaised();
        requireSuccess("write the first files to", timings);
    }

    Timings step(Workload workload, Operation operation, Duration time, StopSignal stop) throws InterruptedException {
        Pace pace = operation == Operation.PUT && workload.files() > 0
                ? Pace.counted(workload.files(), workload.rate())
                : new Pace(files().mostRequests(operation), time.toNanos(), workload.rate());
        Timings timings = new Load(pace, timeout, stop::isRaised)
                .run(clients(workload.clientsOf(operation)), () -> files().request(operation, workload.consistency()));
        stop.throwIfRaised();
        return timings;
    }

    /** Stops own servers. From others it deletes the names that it has written, and never what a listing shows. */
    void cleanUp(boolean keepsFiles) throws IOException, InterruptedException {
        try (servers) {
            if (!servers.isOwn() && !keepsFiles) {
                for (FileSet files : fileSets) {
                    for (FileSet each : files.withCopies()) {
                        delete(each);
                    }
                }
                if (createdBucket) {
                    call("delete the bucket", Client::deleteBucket);
                }
            }
        }
    }

    private void delete(FileSet files) throws IOException, InterruptedException {
        String task = "delete the files below " + files.prefix() + " from";
        for (BenchFile file : files.uncertainFiles()) {
            call(task, client -> client.delete(file));
        }
        List<Client> deleters = clients((int) Math.min(BULK_CLIENTS, files.remaining()));
        if (!deleters.isEmpty()) {
            Load load = new Load(Pace.counted(files.remaining(), 0), timeout, () -> false);
            requireSuccess(task, load.run(deleters, () -> files.request(Operation.DELETE, Consistency.QUORUM)));
        }
    }

    @FunctionalInterface
    private interface Call {
        void on(Client client) throws IOException;
    }

    /** Sends a single request, as a load so that the timeout applies. */
    private void call(String task, Call call) throws IOException, InterruptedException {
        Load.Request request = (client, number) -> {
            call.on(client);
            return 1;
        };
        requireSuccess(task, new Load(Pace.counted(1, 0), timeout, () -> false).run(clients(1), () -> request));
    }

    private void requireSuccess(String task, Timings timings) throws IOException {
        if (timings.errors() > 0) {
            throw new IOException(name() + ": cannot " + task + " " + bucket + ": " + timings.firstError());
        }
    }

    private List<Client> clients(int count) {
        while (clients.size() < count) {
            clients.add(servers.client(clients.size(), bucket));
        }
        return List.copyOf(clients.subList(0, count));
    }
}
