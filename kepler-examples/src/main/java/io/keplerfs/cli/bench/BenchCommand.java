package io.keplerfs.cli.bench;

import io.keplerfs.cli.bench.target.Description;
import io.keplerfs.cli.bench.target.StopSignal;
import io.keplerfs.cli.commands.Subcommand;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.cli.content.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures stores and compares them: {@code kepler bench}. */
@Command(
        name = "bench",
        description =
                "Measures the speed and the cost of puts, gets, copies, listings and deletes, and compares stores.",
        footer = {
            "",
            "A workload is a file size such as 100B, 4KiB, 1MB or 1GB, and any of these settings:",
            "  ops=put,get,...          the steps: put, get, list and delete (the default), copy, bulk-delete",
            "  clients=N  listers=N     concurrent requests, and concurrent listings. Default: 1",
            "  time=5s  warmup=20s      duration of each step in a run, and in the warm-up",
            "  files=N                  put exactly N files in a run, however long it takes",
            "  keys=N                   the puts of a run share N names, and a get accepts any of their contents",
            "  rate=N                   send N requests a second, and count latency from when each is due",
            "  consistency=local        for gets and listings of KeplerFS",
            "",
            "A target is one of these:",
            "  local [nodes=3] [jar=FILE] [jvm=OPTION...] [set=VARIABLE=VALUE...]   new processes, called over HTTP",
            "                           the nodes get -Xmx512m and the launcher's JVM options, which jvm= replaces",
            "                           add api=s3,http to measure both APIs of one cluster, with a generated key",
            "  embedded [nodes=3]       new nodes in this process, called through the Java API",
            "  http url=URL,...         a running cluster. Reads KEPLER_KEY and KEPLER_CA_FILE",
            "  s3 url=URL,...           reads AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and AWS_CA_BUNDLE",
            "  filer url=URL bucket=DIR the HTTP port of a SeaweedFS filer, without copy and bulk-delete",
            "Each takes name=TEXT, warmups=N to run the warm-up N times, and preload=N to begin with N tiny files.",
            "http, s3 and filer also take pids=N,... of servers on this machine, bucket=NAME of an existing bucket,",
            "and env=PREFIX to prepend to their variables. The benchmark deletes what it wrote, and nothing else.",
            "",
            "Examples:",
            "  kepler bench --html report.html",
            "  kepler bench -w '4KiB clients=32 ops=put,get' -t 'local name=new' -t 'local name=old jar=old.jar'",
            "  kepler bench -w '4KiB clients=32 ops=put,get' -t 'local api=s3,http'",
            "  kepler bench -w '1GB files=1 ops=put,get' -t local -t 's3 url=http://127.0.0.1:9000 pids=4711'"
        })
public final class BenchCommand extends Subcommand implements Callable<Integer> {
    private static final List<String> DEFAULT_WORKLOADS = List.of(
            "4KiB clients=32 time=3s",
            "1MB clients=8 ops=put,get files=100 time=2s warmup=3s",
            "200MB ops=put,get files=1 time=2s warmup=3s");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = {"-w", "--workload"},
            paramLabel = "WORKLOAD",
            description = "What to measure, see below. May be repeated. Default: files of 4KiB, 1MB and 200MB.")
    private List<String> workloadLines = new ArrayList<>();

    @Option(
            names = {"-t", "--target"},
            paramLabel = "TARGET",
            description =
                    "The store to measure, see below. Several alternate, and the first is compared with each other one. Default: local.")
    private List<String> targetLines = new ArrayList<>();

    @Option(names = "--url", paramLabel = "URL[,URL...]", description = "Short for a first target 'http url=URL'.")
    private Optional<String> url = Optional.empty();

    @Option(names = "--runs", paramLabel = "N", description = "Number of runs after the warm-up. Default: 5.")
    private int runs = 5;

    @Option(
            names = "--settle",
            paramLabel = "TIME",
            description = "Minimum pause after puts and deletes, for servers that defer work. Default: 2s.")
    private Duration settle = Duration.ofSeconds(2);

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description = "Time after which a request is given up, checked every 0.2 s. Default: 5m.")
    private Duration timeout = Duration.ofMinutes(5);

    @Option(
            names = "--fsyncs",
            description = "Count the fsyncs of the servers. Needs their pids, Linux, perf and usually root.")
    private boolean countsFsyncs;

    @Option(names = "--html", paramLabel = "FILE", description = "Also write a report with charts.")
    private Optional<Path> htmlFile = Optional.empty();

    @Option(names = "--json-file", paramLabel = "FILE", description = "Also write what --json prints.")
    private Optional<Path> jsonFile = Optional.empty();

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "New nodes get a new directory inside this one. Default: the temporary directory.")
    private Path parent = Path.of(System.getProperty("java.io.tmpdir"));

    @Option(names = "--keep", description = "Keep the data and the logs of new nodes.")
    private boolean keep;

    @Option(names = "--keep-files", description = "Leave the files and the bucket of the benchmark on running servers.")
    private boolean keepsFiles;

    @Override
    public Integer call() throws IOException, InterruptedException {
        checkOptions();
        List<Workload> workloads = (workloadLines.isEmpty() ? DEFAULT_WORKLOADS : workloadLines)
                .stream().map(Workload::parse).toList();
        List<BenchTarget> targets = targets();
        Output output = output();
        boolean succeeded = true;
        try (StopSignal stop = new StopSignal(output);
                WorkDirectory work = WorkDirectory.inside(parent, "kepler-bench-", keep)) {
            try {
                start(targets, work.path(), stop, output);
                Report report = measure(workloads, targets, stop, output);
                publish(report, output);
                succeeded = report.errors().isEmpty();
            } finally {
                for (BenchTarget target : targets) {
                    succeeded &= cleanUp(target);
                }
            }
        }
        return (succeeded ? ExitCode.OK : ExitCode.FAILED).code();
    }

    private void checkOptions() throws IOException {
        require(runs >= 1 && !timeout.isZero(), "--runs and --timeout must be more than 0");
        Set<String> names = new HashSet<>();
        for (Path file : Stream.concat(htmlFile.stream(), jsonFile.stream()).toList()) {
            if (!names.add(file.toFile().getCanonicalPath())) {
                throw new IllegalArgumentException("--html and --json-file need a file each, but both name " + file);
            }
            if (Files.isDirectory(file) || !Files.isWritable(file.resolveSibling("."))) {
                throw new IllegalArgumentException("cannot write " + file + ". Name a file in a writable directory");
            }
        }
    }

    private List<BenchTarget> targets() {
        List<String> lines = new ArrayList<>(targetLines);
        url.ifPresent(urls -> lines.add(0, "http url=" + urls));
        List<BenchTarget> targets = (lines.isEmpty() ? Stream.of("local") : lines.stream())
                .map(Description::new)
                .flatMap(line -> BenchTarget.of(line, environment(), timeout).stream())
                .toList();
        if (targets.stream().map(BenchTarget::name).distinct().count() < targets.size()) {
            throw new IllegalArgumentException("two targets have the same name. Give each its own with name=TEXT");
        }
        return targets;
    }

    private void start(List<BenchTarget> targets, Path directory, StopSignal stop, Output output)
            throws IOException, InterruptedException {
        if (keep) {
            output.note("data and logs stay in " + directory);
        }
        for (int i = 0; i < targets.size(); i++) {
            BenchTarget target = targets.get(i);
            target.start(directory.resolve("target-" + (i + 1)), stop);
            String pids = target.processes().commaSeparated();
            output.note(target.name() + " is ready" + (pids.isEmpty() ? "" : ", pids " + pids));
        }
    }

    private Report measure(List<Workload> workloads, List<BenchTarget> targets, StopSignal stop, Output output)
            throws IOException, InterruptedException {
        Instant startedAt = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        String machine = machine();
        Bench bench = new Bench(targets, new Bench.Settings(runs, settle, countsFsyncs), stop, output);
        List<Comparison> comparisons = new ArrayList<>();
        for (Workload workload : workloads) {
            comparisons.addAll(bench.run(workload));
        }
        return new Report(
                command(),
                startedAt,
                machine,
                runs,
                targets.stream().map(BenchTarget::summary).toList(),
                comparisons);
    }

    private String command() {
        return spec.root().commandLine().getParseResult().expandedArgs().stream()
                .map(word -> word.matches("[\\w./:=,-]+") ? word : "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" ", "kepler ", ""));
    }

    private String machine() throws IOException {
        return Amounts.of(Runtime.getRuntime().availableProcessors(), "core", "cores") + ", "
                + System.getProperty("os.name") + " " + System.getProperty("os.arch") + ", Java "
                + System.getProperty("java.version") + ", --dir on "
                + Files.getFileStore(parent).type();
    }

    private void publish(Report report, Output output) throws IOException {
        output.result(report::asText, () -> JsonReport.of(report));
        if (jsonFile.isPresent()) {
            Files.writeString(jsonFile.get(), JsonReport.of(report) + "\n");
        }
        if (htmlFile.isPresent()) {
            Files.writeString(htmlFile.get(), HtmlReport.of(report));
        }
    }

    /** Prints a failure instead of throwing it, because the other targets need their turn. */
    private boolean cleanUp(BenchTarget target) throws InterruptedException {
        try {
            target.cleanUp(keepsFiles);
            return true;
        } catch (IOException failure) {
            environment().err().println("kepler bench: " + Visible.name(String.valueOf(failure.getMessage())));
            return false;
        }
    }
}
