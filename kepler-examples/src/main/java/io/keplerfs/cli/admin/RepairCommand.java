package io.keplerfs.cli.admin;

import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairWait;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.text.SizeText;
import io.keplerfs.text.Words;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** Shows and controls the repair jobs of all nodes: {@code kepler repair}. */
@Command(
        name = "repair",
        description = "Shows and controls the background jobs that restore missing and damaged replicas.",
        footer = {
            "",
            "UNDER-REPLICATED: chunks with fewer replicas than wanted, as far as the node knows. Two nodes can report the "
                    + "same chunk. Chunks without any good replica are not counted, but their files are listed by 'kepler repair missing'.",
            "",
            "Examples:",
            "  kepler repair                     show missing replicas and the progress of every job",
            "  kepler repair --wait              wait until no copy is missing",
            "  kepler repair missing             list the files of which no node has a complete copy",
            "  kepler repair throttle 20MB       limit each node to 20 MB/s until it restarts",
            "  kepler repair pause queue --node node-c",
            "  kepler repair start               start every job now"
        })
public final class RepairCommand extends JobsCommand {
    private static final String JOB = "queue, anti-entropy, scrub or audit. Default: all of them.";

    @Option(
            names = "--wait",
            scope = ScopeType.INHERIT,
            description =
                    "Wait until no replica is missing, and show the progress. Fails if a node does not answer for a "
                            + "minute.")
    private boolean wait;

    private String lastNote = "";

    @Command(name = "status", description = "Shows missing replicas, and the state of every job.")
    int status() throws IOException {
        return showStatus();
    }

    @Command(
            name = "missing",
            description = {
                "Lists the files that cannot be read, because no node has a good copy of some part.",
                "Exits with 7 if there are any. Exits with 5 if a node does not answer, or is still searching after half a "
                        + "minute. With --wait, it waits until all nodes can tell."
            })
    int missing() throws IOException {
        return exitCodeOf(cluster -> {
            ClusterAdmin admin = ClusterAdmin.of(cluster);
            if (ids(admin).length > 0) {
                throw new IllegalArgumentException("missing files are listed for the whole cluster. Leave out --node");
            }
            MissingFileList list = new MissingFileList(admin, output());
            if (wait) {
                list.awaitSearches();
            } else {
                list.awaitShortSearches();
            }
            return list.print().code();
        });
    }

    @Command(name = "start", description = "Starts a job now.")
    int start(@Parameters(paramLabel = "JOB", arity = "0..1", defaultValue = "", description = JOB) String job)
            throws IOException {
        return order("start", ClusterRepair::start, job);
    }

    @Command(name = "pause", description = "Pauses a job until it is resumed or the node restarts.")
    int pause(@Parameters(paramLabel = "JOB", arity = "0..1", defaultValue = "", description = JOB) String job)
            throws IOException {
        return order("pause", ClusterRepair::pause, job);
    }

    @Command(name = "resume", description = "Continues a job where it was paused.")
    int resume(@Parameters(paramLabel = "JOB", arity = "0..1", defaultValue = "", description = JOB) String job)
            throws IOException {
        return order("resume", ClusterRepair::resume, job);
    }

    @Command(name = "throttle", description = "Limits the repair bandwidth of each node until it restarts.")
    int throttle(@Parameters(paramLabel = "RATE", description = "Bytes per second, such as 20MB.") String text)
            throws IOException {
        long rate = Words.named(
                "'" + text + "' is no rate. Write bytes per second, such as 20MB, 500kB or 1GB",
                () -> SizeText.DECIMAL.bytesPerSecond(text, 1));
        return connected(cluster -> {
            ClusterAdmin admin = ClusterAdmin.of(cluster);
            NodeId[] ids = ids(admin);
            output().changes().beginOrder();
            RepairReport report = admin.repair().throttle(rate, ids);
            output().changes().add("set the limit");
            show(admin, report);
        });
    }

    @Override
    void show(ClusterAdmin admin, RepairReport report) throws IOException {
        NodeId[] ids = ids(admin);
        RepairReport shown = only(
                wait ? RepairWait.untilDone(admin, ChronoUnit.FOREVER.getDuration(), this::noteChange) : report, ids);
        ViewStatus view = admin.views().status();
        long missing = MissingFileList.count(admin, view);
        output().result(
                        () -> text(shown, view, missing),
                        () -> MissingFileList.withCount(JsonShapes.repair(shown), missing));
    }

    private static String text(RepairReport report, ViewStatus view, long missingFiles) {
        String tables = RepairText.text(report, view) + "\n\n";
        return missingFiles == 0
                ? tables + RepairText.conclusion(report, view)
                : MissingFileList.warning(missingFiles)
                        + "Repair cannot restore such files, because it needs a good replica to copy. The tables below do not count their lost chunks.\n\n"
                        + tables + "Data is missing. Run 'kepler repair missing' next.";
    }

    private void noteChange(RepairReport report, String state) {
        String line = RepairText.line(report).orElse("repair: " + state);
        if (!line.equals(lastNote)) {
            output().note(line);
        }
        lastNote = line;
    }

    private static RepairReport only(RepairReport report, NodeId... ids) {
        List<NodeId> wanted = List.of(ids);
        return wanted.isEmpty()
                ? report
                : new RepairReport(
                        report.nodes().stream()
                                .filter(node -> wanted.contains(node.node()))
                                .toList(),
                        report.silent().stream().filter(wanted::contains).toList());
    }
}
