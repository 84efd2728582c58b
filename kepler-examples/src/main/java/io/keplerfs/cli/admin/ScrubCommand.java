package io.keplerfs.cli.admin;

import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.values.RepairJob;
import java.io.IOException;
import java.util.Set;
import picocli.CommandLine.Command;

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
public final class ScrubCommand extends JobsCommand {
    @Command(name = "status", description = "Shows the progress of every node.")
    int status() throws IOException {
        return showStatus();
    }

    @Command(name = "start", description = "Starts the scrub now.")
    int start() throws IOException {
        return order("start", ClusterRepair::start, RepairJob.SCRUB.word());
    }

    @Command(name = "pause", description = "Pauses the scrub until it is resumed or the node restarts.")
    int pauseScrub() throws IOException {
        return order("pause", ClusterRepair::pause, RepairJob.SCRUB.word());
    }

    @Command(name = "resume", description = "Continues the scrub where it was paused.")
    int resume() throws IOException {
        return order("resume", ClusterRepair::resume, RepairJob.SCRUB.word());
    }

    @Override
    void show(ClusterAdmin admin, RepairReport report) throws IOException {
        showTable(admin, report, RepairText.jobs(report, Set.of(RepairJob.SCRUB)));
    }
}
