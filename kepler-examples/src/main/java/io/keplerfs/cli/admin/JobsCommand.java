package io.keplerfs.cli.admin;

import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.commands.ClusterCommand;
import io.keplerfs.cli.console.JsonShapes;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Sends orders for repair jobs to the nodes, and shows their answer. */
abstract class JobsCommand extends ClusterCommand {
    @Option(
            names = "--node",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            paramLabel = "NODE",
            scope = ScopeType.INHERIT,
            description = "Labels or ids of the nodes. Default: all nodes.")
    private List<String> nodes = new ArrayList<>();

    /** Starts, pauses or resumes a job. */
    interface Order {
        RepairReport send(ClusterRepair repair, RepairJob job, NodeId[] nodes) throws IOException;
    }

    abstract void show(ClusterAdmin admin, RepairReport report) throws IOException;

    /** Prints a table, and below it the members that have not answered. With {@code --json}, it prints the whole report. */
    void showTable(ClusterAdmin admin, RepairReport report, String table) throws IOException {
        ViewStatus view = admin.views().status();
        output().result(() -> table + RepairText.silent(report, view), () -> JsonShapes.repair(report));
    }

    int showStatus() throws IOException {
        return connected(cluster -> {
            ClusterAdmin admin = ClusterAdmin.of(cluster);
            show(admin, admin.repair().status());
        });
    }

    /** @param job empty for all jobs that the nodes run */
    int order(String verb, Order order, String job) throws IOException {
        Set<RepairJob> jobs = job.isEmpty() ? EnumSet.noneOf(RepairJob.class) : EnumSet.of(RepairJob.parse(job));
        return connected(cluster -> {
            ClusterAdmin admin = ClusterAdmin.of(cluster);
            NodeId[] ids = ids(admin);
            RepairReport report = admin.repair().status();
            if (jobs.isEmpty()) {
                report.nodes().forEach(node -> node.jobs().forEach(one -> jobs.add(one.job())));
            }
            output().changes().beginOrder();
            for (RepairJob one : jobs) {
                report = order.send(admin.repair(), one, ids);
                output().changes().add("told the nodes to " + verb + " a job");
            }
            show(admin, report);
        });
    }

    NodeId[] ids(ClusterAdmin admin) throws IOException {
        List<NodeId> ids = new ArrayList<>();
        if (!nodes.isEmpty()) {
            ViewStatus view = admin.views().status();
            for (String name : nodes) {
                ids.add(view.find(name));
            }
        }
        return ids.toArray(NodeId[]::new);
    }
}
