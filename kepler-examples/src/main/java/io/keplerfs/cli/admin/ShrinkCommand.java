package io.keplerfs.cli.admin;

import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Moves all data to some nodes: {@code kepler shrink}. */
@Command(
        name = "shrink",
        description = {
            "Moves all data to some nodes, and removes the others from the cluster.",
            "Returns when the others can be stopped, and says whose disks can be wiped. With fewer nodes than the replication factor, files have fewer replicas."
        },
        footer = {"", "Examples:", "  kepler shrink --keep node-a"})
public final class ShrinkCommand extends ViewCommand {
    @Option(
            names = "--keep",
            required = true,
            split = ",",
            paramLabel = "NODE",
            description = "Labels or ids of the nodes that stay.")
    private List<String> keep = new ArrayList<>();

    @Override
    String change(ClusterViews views, ViewStatus before) throws IOException {
        List<NodeId> kept = new ArrayList<>();
        for (String name : keep) {
            kept.add(find(views, before, name.strip()));
        }
        views.drainAllBut(kept);
        beginWait("begun to drain the other nodes");
        List<NodeId> leaving = before.members().stream()
                .map(ViewStatus.Member::id)
                .filter(id -> !kept.contains(id))
                .toList();
        if (!leaving.isEmpty()) {
            output().note("draining " + before.labels(leaving)
                    + ". Keep all nodes running until this command has ended");
        }
        try {
            views.awaitShrinkTo(kept, before, new DrainProgress(output()::note, System::nanoTime));
        } catch (InterruptedException interrupted) {
            throw interruption();
        }
        if (leaving.isEmpty()) {
            return "The cluster has no other members, so no node was drained. Keep the disk of any former member that is not listed as drained and removed.";
        }
        return adviceForDisks(before, leaving, views.status())
                + fewerReplicas(Set.copyOf(kept).size(), before.replicationFactor());
    }

    /** The autopilot lets a shrink evict dead owners, which hand over nothing. */
    private String adviceForDisks(ViewStatus before, List<NodeId> leaving, ViewStatus after) {
        Map<Boolean, List<NodeId>> byDrain =
                leaving.stream().collect(Collectors.partitioningBy(after.departed()::contains));
        String drained = before.labels(byDrain.getOrDefault(true, List.of()));
        String evicted = before.labels(byDrain.getOrDefault(false, List.of()));
        StringJoiner advice = new StringJoiner("\n");
        if (!drained.isEmpty()) {
            output().note("these nodes have handed over all data, and can be stopped: " + drained);
            advice.add(
                    "Stop the removed nodes (" + drained
                            + ") and disable their services, because a node joins the cluster again if it restarts. You may then wipe their disks.");
        }
        if (!evicted.isEmpty()) {
            advice.add("These nodes may not have handed over their data: " + evicted
                    + ". Keep their disks until 'kepler repair --wait' has succeeded.");
        }
        return advice.toString();
    }

    private static String fewerReplicas(int nodes, int wanted) {
        return nodes >= wanted
                ? ""
                : "\nEach file now has " + Amounts.of(nodes, "replica", "replicas") + " instead of " + wanted + ". "
                        + (nodes == 1
                                ? "If the remaining disk fails, all files are lost"
                                : "Calls fail while a node is down")
                        + ". Add nodes to get more replicas, or keep a backup with 'kepler mirror'.";
    }
}
