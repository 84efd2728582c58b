package io.keplerfs.cli.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.console.ErrorReport;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.values.NodeId;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Changes the agreed view, and prints the new one with what the operator should do next. */
abstract class ViewCommand extends ClientCommand implements ErrorReport.WithAdvice {
    private boolean waits;

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        ClusterViews views = ClusterAdmin.of(cluster).views();
        output.changes().beginOrder();
        ViewStatus before = views.status();
        String outcome = change(views, before);
        output.changes().add("changed the members");
        String remark = remark(cluster);
        ViewStatus after = views.status();
        Map<NodeId, String> labels =
                before.members().stream().collect(Collectors.toMap(ViewStatus.Member::id, ViewStatus.Member::label));
        output.result(
                () -> ViewText.of(views, after, labels).afterOrder() + "\n\n" + outcome + remark,
                () -> JsonShapes.view(after));
        return ExitCode.OK;
    }

    /** Returns what has happened, what is at risk, and which command to run next. */
    abstract String change(ClusterViews views, ViewStatus before) throws IOException;

    /** Returns further lines for the outcome, which the view does not tell. */
    String remark(KeplerCluster cluster) throws IOException {
        return "";
    }

    /** Call it when the order holds, and the command begins to wait for the drains. */
    void beginWait(String order) {
        output().changes().add(order);
        waits = true;
    }

    /** As {@link ViewStatus#find}. If the name is the label of a removed node, the failure says so. */
    static NodeId find(ClusterViews views, ViewStatus view, String name) throws NotFoundException {
        try {
            return view.find(name);
        } catch (NotFoundException unknown) {
            boolean isAmbiguous =
                    view.members().stream().anyMatch(member -> member.label().equals(name));
            Map<NodeId, String> labels = ViewText.of(views, view, Map.of()).labels();
            NodeId removed = view.departed().stream()
                    .filter(id -> !isAmbiguous && name.equals(labels.get(id)))
                    .reduce((earlier, later) -> later)
                    .orElseThrow(() -> unknown);
            throw new NotFoundException("'" + name
                    + "' is no member of the cluster. A node of that name was drained and removed, and commands find it by its id, "
                    + removed + ". To take it back, restart it, or run 'kepler drain " + removed + " --cancel'");
        }
    }

    /** The usual advice is about buckets, or tells the operator to repeat a wait that has failed for a lasting reason. */
    @Override
    public Optional<String> advice(Throwable failure) {
        if (waits && failure instanceof UnavailableException && !ErrorReport.isCausedBy(failure, IOException.class)) {
            return Optional.of("Wipe no disk yet. 'kepler status' shows the state of each node.");
        }
        return failure instanceof NotFoundException && !waits
                ? Optional.of("Nothing changed. 'kepler status' shows the state of each node.")
                : Optional.empty();
    }
}
