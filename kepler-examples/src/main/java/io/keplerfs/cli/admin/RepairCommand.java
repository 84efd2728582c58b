package io.keplerfs.cli.admin;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.console.Changes;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.text.SizeText;
import io.keplerfs.text.Words;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows and controls the repair jobs of all nodes: {@code kepler repair}. */
@Command(
        name = "repair",
        description = "Shows and controls the background jobs that restore missing and damaged replicas.",
        footer = {
            "",
            "LACK A COPY: chunks with fewer replicas than wanted, as far as the node knows. Two nodes can report the "
                    + "same chunk.",
            "",
            "Examples:",
            "  kepler repair                     show missing replicas and the progress of every job",
            "  kepler repair --wait              wait until no copy is missing",
            "  kepler repair throttle 20MB       limit each node to 20 MB/s until it restarts",
            "  kepler repair pause queue --node node-c",
            "  kepler repair start               start every job now"
        })
public final class RepairCommand extends ClientCommand {
    /** Subcommands. */
    enum Action {
        status,
        start,
        pause,
        resume,
        throttle
    }

    @Parameters(
            index = "0",
            paramLabel = "status|start|pause|resume|throttle",
            defaultValue = "status",
            description = "Default: status.")
    private Action action = Action.status;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "JOB|RATE",
            description =
                    "A job: queue, anti-entropy, scrub or audit. Default: all. For throttle, the limit in bytes per "
                            + "second, such as 20MB.")
    private String subject = "";

    @Option(
            names = "--node",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            paramLabel = "NODE",
            description = "Labels or ids of the nodes. Default: all nodes.")
    private List<String> nodes = new ArrayList<>();

    @Option(
            names = "--wait",
            description =
                    "Wait until no replica is missing, and show the progress. Fails if a node does not answer for a "
                            + "minute.")
    private boolean wait;

    public RepairCommand(CommandEnvironment environment) {
        super(environment);
    }

    @Override
    public void check() {
        if (action == Action.status && !subject.isEmpty()) {
            throw new IllegalArgumentException("'kepler repair status' takes no job. It shows all of them");
        } else if (action == Action.throttle) {
            rate();
        } else if (!subject.isEmpty()) {
            RepairJob.parse(subject);
        }
    }

    private long rate() {
        return Words.named(
                "'" + subject + "' is no rate. Write bytes per second, such as 20MB, 500kB or 1GB",
                () -> SizeText.DECIMAL.bytesPerSecond(subject, 1));
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        ClusterAdmin admin = ClusterAdmin.of(cluster);
        NodeId[] ids = ids(admin.views(), nodes);
        RepairReport report = report(admin.repair(), ids);
        if (wait) {
            report = new RepairWait(admin.repair(), admin.views(), output::note, ClientCommand::pause).untilDone();
        }
        RepairReport shown = only(report, ids);
        ViewStatus view = admin.views().status();
        output.result(() -> RepairText.text(shown, view), () -> JsonShapes.repair(shown));
        return ExitCode.OK;
    }

    private RepairReport report(ClusterRepair repair, NodeId... ids) throws IOException {
        return switch (action) {
            case status -> repair.status();
            case throttle -> {
                output().changes().beginOrder();
                RepairReport report = repair.throttle(rate(), ids);
                output().changes().add("set the limit");
                yield report;
            }
            case start, pause, resume -> order(repair, action, jobs(repair), output().changes(), ids);
        };
    }

    /** Returns the given job, or all jobs that the nodes run. */
    private Set<RepairJob> jobs(ClusterRepair repair) throws IOException {
        if (!subject.isEmpty()) {
            return EnumSet.of(RepairJob.parse(subject));
        }
        Set<RepairJob> jobs = EnumSet.noneOf(RepairJob.class);
        repair.status().nodes().forEach(node -> node.jobs().forEach(one -> jobs.add(one.job())));
        return jobs;
    }

    static RepairReport order(
            ClusterRepair repair, Action action, Set<RepairJob> jobs, Changes changes, NodeId... nodes)
            throws IOException {
        RepairReport report = repair.status();
        changes.beginOrder();
        for (RepairJob one : jobs) {
            report = switch (action) {
                case start -> repair.start(one, nodes);
                case pause -> repair.pause(one, nodes);
                case resume -> repair.resume(one, nodes);
                case status, throttle -> throw new InvalidRequestException(action + " does not apply to a job");
            };
            changes.add("told the nodes to " + action + " a job");
        }
        return report;
    }

    static NodeId[] ids(ClusterViews views, List<String> names) throws IOException {
        List<NodeId> ids = new ArrayList<>();
        if (!names.isEmpty()) {
            ViewStatus view = views.status();
            for (String name : names) {
                ids.add(ViewCommand.find(view, name));
            }
        }
        return ids.toArray(NodeId[]::new);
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
