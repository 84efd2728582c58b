package io.keplerfs.cli.demo;

import com.google.gson.JsonObject;
import io.keplerfs.cli.commands.Subcommand;
import io.keplerfs.cli.commands.Wildcards;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.cli.console.Table;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.cli.content.ContentSource;
import io.keplerfs.cli.content.WorkDirectory;
import io.keplerfs.cli.demo.Corpus.Extent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows with real files that a cluster survives the loss of a node: {@code kepler demo}. */
@Command(
        name = "demo",
        description = {
            "Starts three nodes, kills one, and verifies every file.",
            "Stores real files, reads them through another node, kills a node while files are written, restarts it, "
                    + "and "
                    + "compares every byte. The exit code is 0 only if all files are equal."
        },
        footer = {
            "",
            "Examples:",
            "  kepler demo                 store the files of the running JDK",
            "  kepler demo --small         store about 60 MB of them",
            "  kepler demo ~/Pictures      store your own files",
            "  kepler demo --stay          then keep five busy nodes running, to see them in a browser"
        })
public final class DemoCommand extends Subcommand implements Callable<Integer> {
    private static final int SHOWN_PROBLEMS = 5;
    private static final Duration GROWTH_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration TRAFFIC_PAUSE = Duration.ofMillis(500);
    /** Three copies on one disk, and some space for metadata. */
    private static final double DISK_FACTOR = 3.3;

    @Parameters(
            preprocessor = Wildcards.class,
            arity = "0..*",
            paramLabel = "FILE|DIR",
            description = "Files and directories to store. Default: " + "the running JDK.")
    private List<Path> paths = new ArrayList<>();

    @Option(names = "--small", description = "Store only about 60 MB of the JDK.")
    private boolean small;

    @Option(
            names = "--stay",
            description = "Afterwards keep five busy nodes running, and print the address of their web console.")
    private boolean stay;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Directory for the data of the nodes, which is kept. Default: a temporary directory.")
    private Optional<Path> directory = Optional.empty();

    @Override
    public Integer call() throws IOException, InterruptedException {
        Output output = output();
        Extent extent = small ? Extent.SMALL : Extent.FULL;
        long seed = System.nanoTime();
        List<ContentSource> files = paths.isEmpty() ? Corpus.ofThisJdk(extent) : Corpus.of(paths);
        List<ContentSource> outageFiles = Corpus.forTheOutage(seed, extent);
        output.line("This demo starts three nodes, kills one while files are written, and checks every byte.");
        output.line("It stores " + files.size() + " files (" + Amounts.bytes(Corpus.bytes(files)) + ") from "
                + (paths.isEmpty() ? "the running JDK" : "your disk") + ", and then " + outageFiles.size()
                + " random ones ("
                + Amounts.bytes(Corpus.bytes(outageFiles)) + ", seed " + seed + ").");
        try (WorkDirectory work = WorkDirectory.at("kepler-demo-", directory)) {
            requireSpace(work.path(), Corpus.bytes(files) + Corpus.bytes(outageFiles));
            return runDemo(work, output, files, outageFiles).code();
        }
    }

    private ExitCode runDemo(
            WorkDirectory work, Output output, List<ContentSource> files, List<ContentSource> outageFiles)
            throws IOException, InterruptedException {
        try (DemoCluster cluster = new DemoCluster(environment(), work.path(), output)) {
            Runnable closeCluster = cluster::close;
            work.closeAtShutdown(() -> {
                output.end();
                closeCluster.run();
            });
            List<PhaseResult> phases = new Demo(cluster, output).run(files, outageFiles);
            boolean ok = phases.stream().allMatch(PhaseResult::ok);
            output.result(() -> text(phases, ok), () -> asJson(phases, ok));
            if (stay) {
                stayOpen(cluster, output);
            }
            return ok ? ExitCode.OK : ExitCode.FAILED;
        }
    }

    /** Runs until the process is stopped. */
    private void stayOpen(DemoCluster cluster, Output output) throws IOException, InterruptedException {
        output.note("Starting two more nodes, and storing files to look at");
        long processD = cluster.add("node-d", "hall-1");
        cluster.add("node-e", "hall-2");
        List<String> urls = cluster.urls();
        cluster.awaitOwners(GROWTH_TIMEOUT);
        try (Observatory observatory = new Observatory(
                urls.stream().map(environment().connector()::connect).toList())) {
            observatory.startTraffic(TRAFFIC_PAUSE);
            output.note("The cluster is running until Ctrl-C: " + String.join("  ", urls));
            output.note("Try: kepler ls demo --url " + cluster.urlC());
            output.note("See node-d die: kill -9 " + processD);
            output.note("Open the web console: " + urls.get(1) + "/#/cluster");
            new CountDownLatch(1).await();
        }
    }

    private static void requireSpace(Path directory, long bytes) throws IOException {
        long needed = (long) (bytes * DISK_FACTOR);
        long free = Files.getFileStore(directory).getUsableSpace();
        if (free < needed) {
            throw new IOException("three copies need " + Amounts.bytes(needed) + " in " + directory + ", but only "
                    + Amounts.bytes(free) + " are free. Use --small, other files, or --dir on another disk");
        }
    }

    private static String text(List<PhaseResult> phases, boolean ok) {
        Table table = new Table("PHASE", "FILES", "SIZE", "TIME", "RATE", "VERDICT");
        for (PhaseResult phase : phases) {
            table.row(
                    phase.name(),
                    Integer.toString(phase.files()),
                    Amounts.bytes(phase.bytes()),
                    Amounts.seconds(phase.nanos()),
                    Amounts.rate(phase.bytes(), phase.nanos()),
                    phase.verdict());
        }
        StringBuilder text = new StringBuilder("\n").append(table).append('\n');
        for (PhaseResult phase : phases) {
            phase.problems().stream()
                    .limit(SHOWN_PROBLEMS)
                    .forEach(problem ->
                            text.append("\n").append(phase.name()).append(": ").append(Visible.name(problem)));
        }
        return text.append(ok ? "\nAll files are equal, byte by byte." : "\nFAILED, see the problems above.")
                .toString();
    }

    private static JsonObject asJson(List<PhaseResult> phases, boolean ok) {
        JsonObject object = new JsonObject();
        object.addProperty("ok", ok);
        object.add("phases", JsonShapes.array(phases, phase -> phase.asJson()));
        return object;
    }
}
