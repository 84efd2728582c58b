package io.keplerfs.cli.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Continues after a majority was lost for good: {@code kepler force-view}. */
@Command(
        name = "force-view",
        description = {
            "LOSES DATA. Continues with the surviving nodes after a majority was permanently lost.",
            "Every write without a replica on the survivors is lost, even if it was acknowledged. Lost nodes that "
                    + "return join as "
                    + "new members.",
            "Run the command once. A node that is no survivor passes it on. Never run it while the other nodes can still be running behind "
                    + "a broken "
                    + "network."
        },
        footer = {"", "Example (on node-a):", "  kepler force-view --survivors node-a,node-b --i-accept-data-loss"})
public final class ForceViewCommand extends ViewCommand {
    @Option(
            names = "--survivors",
            required = true,
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            paramLabel = "NODE",
            description =
                    "Labels or ids of all members that still run, including draining ones. Leave out members without data.")
    private List<String> survivors = new ArrayList<>();

    @Option(names = "--i-accept-data-loss", description = "Required confirmation.")
    private boolean accepted;

    @Override
    public void check() {
        require(
                accepted,
                "this loses all data that only the lost nodes had. Read docs/operating/recovery.md, then add "
                        + "--i-accept-data-loss");
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        ExitCode code = super.run(cluster, output);
        if (canLevelRise(cluster)) {
            output.note(
                    "The format level of this cluster can rise. Replacements that have founded a cluster at the higher "
                            + "level bring their files only after 'kepler upgrade finish' on this node.");
        }
        return code;
    }

    /** False if the node cannot tell. The view is forced, so the command must not fail. */
    private static boolean canLevelRise(KeplerCluster cluster) {
        try {
            UpgradeStatus status = ClusterAdmin.of(cluster).upgrade().status();
            return status.targetLevel() > status.level();
        } catch (IOException unknown) {
            return false;
        }
    }

    @Override
    String change(ClusterViews views, ViewStatus before) throws IOException {
        if (before.epoch() == 0) {
            throw new NotFoundException(
                    "the answering node has not joined a cluster yet, so it has no view to force. "
                            + "If it is an empty replacement, run the command on a survivor that has its old data directory, and select that node with --url. "
                            + "If no survivor has a gateway, restart this node with OWNS_DATA=false, so that it can pass the command on. "
                            + "If the cluster is new, it needs no forced view: start its other nodes, or check SEEDS and EXPECTED_NODES");
        }
        List<NodeId> nodes = new ArrayList<>();
        for (String name : survivors) {
            try {
                nodes.add(before.find(name));
            } catch (NotFoundException unknown) {
                throw new NotFoundException(
                        unknown.getMessage()
                                + ". Run the command on a survivor, not on a replacement. Leave out members without data, and nodes that have left the cluster");
            }
        }
        views.force(nodes);
        return outcome(before, nodes);
    }

    /** The health has the share of the keys that had no surviving owner. */
    @Override
    String remark(KeplerCluster cluster) throws IOException {
        return "\nHealth of this node: " + cluster.status().health().reason() + ".";
    }

    private static String outcome(ViewStatus before, List<NodeId> survivors) {
        List<NodeId> lost = before.members().stream()
                .map(ViewStatus.Member::id)
                .filter(id -> !survivors.contains(id))
                .toList();
        return "The cluster now continues with " + before.labels(survivors)
                + (lost.isEmpty() ? "" : ", and without " + before.labels(lost))
                + ". Writes and deletes that no survivor has are lost, and the other files may have only one replica."
                + (lost.isEmpty()
                        ? ""
                        : "\nKeep any disk of the lost nodes that still exists, and start replacements with empty data directories.")
                + "\nRun 'kepler repair missing --wait' to list the files that have lost their content."
                + "\nKeep the survivors running until " + ViewText.howToAwaitReplicas(before, ViewText.owners(before))
                + " has succeeded."
                + "\nEvery mirror has stopped, so nothing is backed up until you run 'kepler mirror adopt' for each one that 'kepler mirror list' shows."
                + "\nRevoked access keys may be valid again, so review 'kepler access list'.";
    }
}
