package io.keplerfs.cli.admin;

import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import java.io.IOException;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Orders two clusters that have met to become one: {@code kepler merge}. */
@Command(
        name = "merge",
        description = {
            "Merges this cluster with another one that it has met. This cannot be undone.",
            "Two clusters that both have files merge only on this command. Run it once, on any node of either cluster. "
                    + "The smaller cluster joins the larger one."
        },
        footer = {"", "Example:", "  kepler merge $other"})
public final class MergeCommand extends ViewCommand {
    @Parameters(paramLabel = "CLUSTER", description = "Id of the other cluster, as 'kepler status' names it.")
    private UUID other = new UUID(0, 0);

    @Override
    String change(ClusterViews views, ViewStatus before) throws IOException {
        views.merge(other);
        return "The merge with cluster " + other
                + " is ordered, and 'kepler status' shows how far it is. Keep all nodes running until "
                + ViewText.howToAwaitReplicas(before, 0)
                + " has succeeded with the nodes of both.\nThen review 'kepler conflicts ls BUCKET' and 'kepler access list'.";
    }
}
