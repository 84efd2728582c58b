package io.keplerfs.cli.admin;

import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.Table;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.RecurringJob;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Formats the state of repair for people. */
public final class RepairText {
    private RepairText() {}

    /** Formats the missing copies and the jobs of every node. */
    static String text(RepairReport report, ViewStatus view) {
        Table nodes = new Table(
                "NODE", "UNDER-REPLICATED", "COPIES", "BYTES", "RATE", "LEFT", "CAP", "SMALL", "TRASH", "NOT NEEDED");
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
        return nodes + "\n\n" + jobs(report, EnumSet.allOf(RepairJob.class)) + recurring(report) + silent(report, view);
    }

    /** One row for each job, because a row for each node too would fill many screens. */
    private static String recurring(RepairReport report) {
        Map<String, List<RecurringJob>> byName = new TreeMap<>();
        Map<String, String> failingOn = new HashMap<>();
        for (RepairStatus node : report.nodes()) {
            for (RecurringJob job : node.recurringJobs()) {
                byName.computeIfAbsent(job.name(), first -> new ArrayList<>()).add(job);
                if (job.consecutiveFailures() > 0) {
                    failingOn.merge(job.name(), node.label(), (others, label) -> others + ", " + label);
                }
            }
        }
        Table table = new Table("BACKGROUND JOB", "NODES", "LAST SUCCESS", "FAILURES", "FAILING ON");
        byName.forEach((name, jobs) -> table.row(
                name,
                Integer.toString(jobs.size()),
                oldestSuccess(jobs),
                Long.toString(jobs.stream().mapToLong(RecurringJob::failures).sum()),
                failingOn.getOrDefault(name, "-")));
        return byName.isEmpty() ? "" : "\n\n" + table;
    }

    private static String oldestSuccess(List<RecurringJob> jobs) {
        return Collections.min(
                        jobs, Comparator.comparing(job -> job.lastSuccess().orElse(Instant.MIN)))
                .lastSuccess()
                .map(time -> time.truncatedTo(ChronoUnit.SECONDS).toString())
                .orElse("-");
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

    /** Says what the tables mean for the files, and what to do next. */
    static String conclusion(RepairReport report, ViewStatus view) {
        List<RepairStatus> busy = report.nodes().stream()
                .filter(node -> node.copiesLeft() > 0 || node.underReplicatedChunks() > 0)
                .toList();
        if (!report.silent().isEmpty()) {
            return "Some files may have fewer replicas than wanted. Start " + view.labels(report.silent())
                    + " again, with an empty data directory if a disk is lost. Then run 'kepler repair --wait'.";
        } else if (busy.stream().anyMatch(RepairText::isPaused)) {
            return "Copies are paused, so some chunks keep fewer replicas than wanted. To continue, run 'kepler repair resume queue'.";
        }
        if (!busy.isEmpty()) {
            return "Some chunks have fewer replicas than wanted, or are moving. Keep all nodes running until 'kepler repair --wait' has succeeded.";
        }
        return view.obstacle().isEmpty()
                ? "No listed node has a replica to repair."
                : "No listed node has a chunk to copy, but the cluster is not redundant: " + view.obstacle();
    }

    private static boolean isPaused(RepairStatus node) {
        return node.job(RepairJob.QUEUE)
                .filter(job -> job.state() == JobProgress.State.PAUSED)
                .isPresent();
    }

    static String silent(RepairReport report, ViewStatus view) {
        return report.silent().isEmpty() ? "" : "\nno answer from " + view.labels(report.silent());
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
        boolean paused = report.nodes().stream().anyMatch(RepairText::isPaused);
        return Optional.of("repair: at most " + Amounts.of(lacking, "chunk lacks", "chunks lack") + " a copy, "
                + (copies == 0
                        ? "and nothing can be copied now"
                        : Amounts.of(copies, "copy", "copies") + " to make, " + Amounts.bytes(bytes) + ", " + rate(rate)
                                + ", " + time(longest) + " left")
                + (paused ? ", PAUSED on some nodes" : "")
                + (report.silent().isEmpty()
                        ? ""
                        : ". " + Amounts.of(report.silent().size(), "member does", "members do")
                                + " not answer, so these counts cover only the other members"));
    }

    private static String rate(long bytesPerSecond) {
        return bytesPerSecond == 0 ? "-" : Amounts.bytes(bytesPerSecond) + "/s";
    }

    private static String time(Optional<Duration> left) {
        return left.map(duration -> Amounts.seconds(duration.toNanos())).orElse("unknown time");
    }
}
