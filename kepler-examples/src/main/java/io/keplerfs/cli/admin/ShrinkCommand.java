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
        if (view.members().stream().anyMatch(member -> !kept.contains(member.id()))) {
            output().note("the other nodes hand over their data, and have it verified");
        }
        awaitRemoval(
                views,
                views.status().members().stream()
                        .map(ViewStatus.Member::id)
                        .filter(id -> !kept.contains(id))
                        .toList());
    }

    private void awaitRemoval(ClusterViews views, List<NodeId> leaving) throws IOException {
        long lastLeft = 0;
        while (true) {
            ViewStatus now = views.status();
            long left = 0;
            boolean isOver = now.settled();
            for (ViewStatus.Member member : now.members()) {
                if (leaving.contains(member.id())) {
                    if (member.state() == ViewStatus.State.ACTIVE) {
                        throw new UnavailableException(
                                "the cluster has not shrunk, because node " + member.label()
                                        + " owns data again. Its drain was cancelled, it was restarted, or a node that stays could not take its data");
                    }
                    isOver = false;
                    left += Math.max(0, member.leftToHandOver());
                }
            }
            if (isOver) {
                return;
            } else if (left > 0 && left != lastLeft) {
                output().note(left + " chunks and manifests to hand over and verify");
                lastLeft = left;
            }
            pause();
        }
    }
}
