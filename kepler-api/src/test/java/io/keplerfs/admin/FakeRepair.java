package io.keplerfs.admin;

import io.keplerfs.InvalidRequestException;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.RepairJob;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** Records all commands. Thread-safe. */
public class FakeRepair implements ClusterRepair {
    public static final RepairReport REPORT = new RepairReport(
            List.of(new RepairStatus(
                    new NodeId(new UUID(1, 1)),
                    "node-1",
                    List.of(
                            new JobProgress(
                                    RepairJob.QUEUE,
                                    JobProgress.State.RUNNING,
                                    10,
                                    30,
                                    10_000,
                                    40_000,
                                    1_000,
                                    30,
                                    Optional.of(Instant.parse("2026-03-04T05:06:07.089Z"))),
                            new JobProgress(
                                    RepairJob.SCRUB, JobProgress.State.PAUSED, 0, 0, 0, 0, 0, 0, Optional.empty())),
                    List.of(
                            new Backlog(Priority.SMALL, 3, 0, 0),
                            new Backlog(Priority.ONE_COPY_LEFT, 12, 7, 20_000),
                            new Backlog(Priority.MOVE, 8, 8, 10_000)),
                    7,
                    50_000_000,
                    111,
                    222,
                    List.of(),
                    Optional.empty())),
            List.of(FakeViews.TWO));

    private final List<String> orders = new CopyOnWriteArrayList<>();
    private volatile List<MissingFiles.File> missing = List.of();

    /** The members that the next answers about missing files name as unchecked, one for each answer. */
    public final Queue<NodeId> unchecked = new ConcurrentLinkedQueue<>();

    public List<String> orders() {
        return List.copyOf(orders);
    }

    @Override
    public CompletableFuture<RepairReport> statusAsync() {
        return CompletableFuture.completedFuture(REPORT);
    }

    /** Sets the files that lack data. A page has one of them. */
    public void lose(MissingFiles.File... files) {
        missing = List.of(files);
    }

    @Override
    public CompletableFuture<MissingFiles> missingFilesAsync(String after, int limit) {
        List<MissingFiles.File> all = missing;
        int from = after.isEmpty() ? 0 : Integer.parseInt(after);
        List<MissingFiles.File> page =
                all.stream().skip(from).limit(Math.min(limit, 1)).toList();
        Optional<String> next =
                Optional.of(Integer.toString(from + 1)).filter(more -> limit > 0 && from + 1 < all.size());
        return CompletableFuture.completedFuture(new MissingFiles(
                all.size(), page, next, Stream.ofNullable(unchecked.poll()).toList()));
    }

    @Override
    public CompletableFuture<RepairReport> startAsync(RepairJob job, List<NodeId> nodes) {
        return order("start " + job.word(), job, nodes);
    }

    @Override
    public CompletableFuture<RepairReport> pauseAsync(RepairJob job, List<NodeId> nodes) {
        return order("pause " + job.word(), job, nodes);
    }

    @Override
    public CompletableFuture<RepairReport> resumeAsync(RepairJob job, List<NodeId> nodes) {
        return order("resume " + job.word(), job, nodes);
    }

    @Override
    public CompletableFuture<RepairReport> throttleAsync(long bytesPerSecond, List<NodeId> nodes) {
        return order("throttle " + bytesPerSecond, RepairJob.QUEUE, nodes);
    }

    private CompletableFuture<RepairReport> order(String order, RepairJob job, List<NodeId> nodes) {
        if (job == RepairJob.AUDIT) {
            return CompletableFuture.failedFuture(
                    new InvalidRequestException("there is no repair job '" + job.word() + "'"));
        }
        orders.add(order + " " + nodes);
        return statusAsync();
    }
}
