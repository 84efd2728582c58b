package io.keplerfs.cli.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.values.RepairJob;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Controls the scrub job of every node, as {@code kepler repair} does for all jobs: {@code kepler scrub}. */
@Command(
        name = "scrub",
        description = "Shows and controls the scrub, which reads every chunk on disk to find damaged replicas.",
        footer = {
            "",
            "Examples:",
            "  kepler scrub                      show the progress of every node",
            "  kepler scrub start --node node-b  start a scrub now",
            "  kepler scrub pause"
        })
public final class ScrubCommand extends ClientCommand {
    private static final Set<RepairJob> SCRUB = Set.of(RepairJob.SCRUB);

    /** Subcommands. */
    enum Action {
        status,
        start,
        pause,
        resume
    }

    @Parameters(
            index = "0",
            paramLabel = "status|start|pause|resume",
            defaultValue = "status",
            description = "Default: status.")
    private Action action = Action.status;

    @Option(
            names = "--node",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            paramLabel = "NODE",
            description = "Labels or ids of the nodes. Default: all nodes.")
    private List<String> nodes = new ArrayList<>();

    public ScrubCommand(CommandEnvironment environment) {
        super(environment);
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        ClusterAdmin admin = ClusterAdmin.of(cluster);
        RepairReport report = action == Action.status
                ? admin.repair().status()
                : RepairCommand.order(
                        admin.repair(),
                        RepairCommand.Action.valueOf(action.name()),
                        SCRUB,
                        output.changes(),
                        RepairCommand.ids(admin.views(), nodes));
        ViewStatus view = admin.views().status();
        output.result(
                () -> RepairText.jobs(report, SCRUB) + RepairText.silent(report, view),
                () -> JsonShapes.repair(report));
        return ExitCode.OK;
    }
}
