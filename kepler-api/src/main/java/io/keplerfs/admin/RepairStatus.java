package io.keplerfs.admin;

import io.keplerfs.text.Description;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.RecurringJob;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What one node has to repair, some seconds ago at most. Each node reports only what it knows itself, so two nodes may report
 * the same missing copy.
 *
 * @param node the node that reports
 * @param label its configured name
 * @param jobs progress of each repair job. That of compression is in {@code compression}
 * @param backlog tasks that this node has to deliver to other nodes, by priority. Priorities without tasks are left out
 * @param underReplicatedChunks number of chunks that have fewer copies than wanted as far as this node knows: those for which it has
 *     to make a copy, or those that it shares with an owner that does not answer, whichever are more. If another node has made a copy,
 *     the chunk counts until this node has asked the owner. Copies for new owners do not count if all old owners have theirs
 * @param bandwidthBytesPerSecond limit for copies in the background
 * @param trashBytes disk space of chunks in the trash, which are deleted after a retention of one day
 * @param unreferencedBytes disk space of chunks that no file needs as far as this node knows, and that are not in the trash yet
 * @param recurringJobs all work that the node repeats in the background, by name
 * @param compression space saved by compressed chunks, and the progress. Empty if the node has not told
 */
public record RepairStatus(
        NodeId node,
        String label,
        List<JobProgress> jobs,
        List<Backlog> backlog,
        long underReplicatedChunks,
        long bandwidthBytesPerSecond,
        long trashBytes,
        long unreferencedBytes,
        List<RecurringJob> recurringJobs,
        Optional<CompressionStatus> compression) {
    public RepairStatus {
        jobs = List.copyOf(jobs);
        backlog = List.copyOf(backlog);
        recurringJobs = List.copyOf(recurringJobs);
    }

    /** The number of chunk copies that this node has to deliver. */
    public long copiesLeft() {
        return Backlog.copies(backlog);
    }

    /** The number of tasks that copy no chunk: they release references, or deliver manifests and fast writes. */
    public long smallTasksLeft() {
        return backlog.stream()
                .filter(one -> one.priority() == Priority.SMALL)
                .mapToLong(Backlog::tasks)
                .sum();
    }

    /** The number of bytes that this node has to copy at most. */
    public long bytesLeft() {
        return Backlog.bytes(backlog);
    }

    /** The progress of one job. Empty if the node does not run it. */
    public Optional<JobProgress> job(RepairJob wanted) {
        return wanted == RepairJob.COMPRESSION
                ? compression.map(CompressionStatus::progress)
                : jobs.stream().filter(one -> one.job() == wanted).findFirst();
    }

    /** The measured rate of copies in the background, 0 while it is unknown. */
    public long copyBytesPerSecond() {
        return job(RepairJob.QUEUE).map(JobProgress::bytesPerSecond).orElse(0L);
    }

    /** The time that {@link #bytesLeft} take at the measured rate. Empty while the rate is unknown. */
    public Optional<Duration> remaining() {
        return job(RepairJob.QUEUE).flatMap(JobProgress::remaining);
    }

    /** The same status with another label. */
    public RepairStatus labelled(String name) {
        return new RepairStatus(
                node,
                name,
                jobs,
                backlog,
                underReplicatedChunks,
                bandwidthBytesPerSecond,
                trashBytes,
                unreferencedBytes,
                recurringJobs,
                compression);
    }

    @Override
    public String toString() {
        return new Description("RepairStatus")
                .with("label", label)
                .with("underReplicatedChunks", underReplicatedChunks)
                .with("jobs", jobs)
                .toString();
    }
}
