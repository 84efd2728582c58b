package io.keplerfs.cli.admin;

import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.Table;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Formats the state of repair for people. */
public final class RepairText {
    private RepairText() {}

    /** Formats the missing copies and the jobs of every node. */
    static String text(RepairReport report, ViewStatus view) {
        Table nodes = new Table(
                "NODE", "LACK A COPY", "COPIES", "BYTES", "RATE", "LEFT", "CAP", "SMALL", "TRASH", "NOT NEEDED");
        for (RepairStatus node : report.nodes()) {
            nodes.row(
                    node.label(),
                    Long.toString(node.underReplicatedChunks()),
                    Long.toString(node.copiesLeft()),
                    Amounts.bytes(node.bytesLeft()),
                    rate(node.copyBytesPerSecond()),
                    node.copiesLeft() == 0 ? "-" : time(node.remaining()),
                    rate(node.bandwidthBytesPerSecond()),
                    Long.toString(node.smallTasksLeft()),
                    Amounts.bytes(node.trashBytes()),
                    Amounts.bytes(node.unreferencedBytes()));
        }
        return nodes + "\n\n" + jobs(report, EnumSet.allOf(RepairJob.class)) + silent(report, view);
    }

    /** Formats the progress of these jobs on every node. */
    static String jobs(RepairReport report, Set<RepairJob> shown) {
        Table table =
                new Table("NODE", "JOB", "STATE", "DONE", "OF", "BYTES", "RATE", "LEFT", "FOUND", "LAST ROUND ENDED");
        for (RepairStatus node : report.nodes()) {
            for (JobProgress job : node.jobs()) {
                if (shown.contains(job.job())) {
                    row(table, node.label(), job);
                }
            }
        }
        return table.toString();
    }

    private static void row(Table table, String label, JobProgress job) {
        table.row(
                label,
                job.job().word(),
                job.state().name().toLowerCase(Locale.ROOT),
                Long.toString(job.done()),
                Long.toString(job.total()),
                Amounts.bytes(job.totalBytes() - job.doneBytes()),
                rate(job.bytesPerSecond()),
                job.state() == JobProgress.State.RUNNING ? time(job.remaining()) : "-",
                Long.toString(job.found()),
                job.lastFinished().map(Object::toString).orElse("-"));
    }

    static String silent(RepairReport report, ViewStatus view) {
        return report.silent().isEmpty() ? "" : "\nno answer from " + labels(report.silent(), view);
    }

    /** Names a node by its id if it is not in the view. */
    static String labels(List<NodeId> nodes, ViewStatus view) {
        Map<NodeId, String> labels =
                view.members().stream().collect(Collectors.toMap(ViewStatus.Member::id, ViewStatus.Member::label));
        return nodes.stream()
                .map(node -> labels.getOrDefault(node, node.toString()))
                .collect(Collectors.joining(", "));
    }

    /** Returns one line for the status of the cluster, or nothing if no copy is missing. */
    public static Optional<String> line(RepairReport report) {
        long copies =
                report.nodes().stream().mapToLong(RepairStatus::copiesLeft).sum();
        long lacking = report.nodes().stream()
                .mapToLong(RepairStatus::underReplicatedChunks)
                .sum();
        if (copies == 0 && lacking == 0) {
            return Optional.empty();
        }
        long bytes = report.nodes().stream().mapToLong(RepairStatus::bytesLeft).sum();
        long rate = report.nodes().stream()
                .mapToLong(RepairStatus::copyBytesPerSecond)
                .sum();
        Optional<Duration> longest = report.nodes().stream()
                .filter(node -> node.copiesLeft() > 0)
                .flatMap(node -> node.remaining().stream())
                .max(Comparator.naturalOrder());
        boolean paused = report.nodes().stream()
                .flatMap(node -> node.job(RepairJob.QUEUE).stream())
                .anyMatch(job -> job.state() == JobProgress.State.PAUSED);
        return Optional.of("repair: at most " + Amounts.of(lacking, "chunk lacks", "chunks lack") + " a copy, "
                + (copies == 0
                        ? "and nothing can be copied now"
                        : Amounts.of(copies, "copy", "copies") + " to make, " + Amounts.bytes(bytes) + ", " + rate(rate)
                                + ", " + time(longest) + " left")
                + (paused ? ", PAUSED on some nodes" : "")
                + (report.silent().isEmpty()
                        ? ""
                        : ". " + Amounts.of(report.silent().size(), "member does", "members do")
                                + " not answer and may know of more"));
    }

    private static String rate(long bytesPerSecond) {
        return bytesPerSecond == 0 ? "-" : Amounts.bytes(bytesPerSecond) + "/s";
    }

    private static String time(Optional<Duration> left) {
        return left.map(duration -> Amounts.seconds(duration.toNanos())).orElse("unknown time");
    }
}
