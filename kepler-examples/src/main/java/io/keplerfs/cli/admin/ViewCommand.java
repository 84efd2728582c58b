package io.keplerfs.cli.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.commands.ClientCommand;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.cli.console.Output;
import java.io.IOException;

/** Changes the agreed view and prints the new one. */
abstract class ViewCommand extends ClientCommand {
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
}
