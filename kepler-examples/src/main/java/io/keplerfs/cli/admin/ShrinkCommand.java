package io.keplerfs.cli.admin;

import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Moves all data to some nodes: {@code kepler shrink}. */
@Command(
        name = "shrink",
        description = {
            "Moves all data to some nodes, and removes the others from the cluster.",
            "Returns when the others can be stopped. With fewer nodes than the replication factor, files have fewer replicas."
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
    void change(ClusterViews views) throws IOException {
        ViewStatus view = views.status();
        List<NodeId> kept = new ArrayList<>();
        for (String name : keep) {
            kept.add(view.find(name.strip()));
        }
        views.drainAllBut(kept);
        output().changes().add("begun to drain the other nodes");
        output().note("the other nodes hand over their data. 'kepler status' shows the progress");
        try {
            views.shrinkTo(kept);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("interrupted while waiting. The drains continue", interrupted);
        }
    }
}
