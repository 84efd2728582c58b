package io.keplerfs.cli.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import io.keplerfs.values.NodeId;
import java.io.IOException;

/** Changes the agreed view and prints the new one. */
abstract class ViewCommand extends ClientCommand {
    ViewCommand(CommandEnvironment environment) {
        super(environment);
    }

    @Override
    public ExitCode run(KeplerCluster cluster, Output output) throws IOException {
        ClusterViews views = ClusterAdmin.of(cluster).views();
        output.changes().beginOrder();
        change(views);
        output.changes().add("changed the members");
        ViewStatus after = views.status();
        output.result(() -> StatusCommand.view(after), () -> JsonShapes.view(after));
        return ExitCode.OK;
    }

    abstract void change(ClusterViews views) throws IOException;

    /** Finds a member by its label or id, or a removed member by its id. */
    static NodeId find(ViewStatus view, String name) throws NotFoundException {
        return view.find(name);
    }
}
