package io.keplerfs.cluster.repair.control;

import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerEvent.RepairProgress;
import io.keplerfs.admin.CompressionStatus;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.cluster.repair.context.PausableJob;
import io.keplerfs.cluster.repair.context.RepairContext;
import io.keplerfs.cluster.repair.context.RepairControlMessages;
import io.keplerfs.cluster.repair.context.RepairControlMessages.Command;
import io.keplerfs.cluster.repair.loss.MissingFileSearch;
import io.keplerfs.cluster.repair.space.CompressionJob;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Store;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.Measure;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.RecurringJob;
import io.keplerfs.values.RepairJob;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the repair jobs of this node to operators and follows their commands. Confined to the loop.
 *
 * <p>It serves {@link MessageKind#REPAIR} to the {@link RepairControlClient} of every member. No status waits for the disk, so a node that is
 * busy repairing still answers.
 */
public final class RepairControlServer {
    /** The name of a job that runs every second, in every release. So its last success shows the wall clock of its node. */
    static final String REPORT_JOB = "repair-report";

    private static final Duration CHECK_EVERY = Duration.ofSeconds(1);
    private static final long REPORT_NANOS = Duration.ofSeconds(5).toNanos();
    /** Interval between two sums of the bytes that could be freed, which read a whole index. */
    private static final Duration SPACE_EVERY = Duration.ofSeconds(30);

    private static final Logger log = LoggerFactory.getLogger("io.keplerfs.cluster.repair.RepairControlServer");

    private final RepairContext node;
    private final Loop loop;
    private final List<PausableJob> jobs;
    private final CompressionJob compression;
    private final MissingFileSearch missing;
    private final Consumer<KeplerEvent> listeners;
    private final Map<RepairJob, Reported> reported = new HashMap<>();

    private Store.Space space = new Store.Space(0, 0);
    private SilentShare counted = new SilentShare(0, Set.of(), 0);
    private volatile RepairStatus latest;

    /**
     * What listeners heard last about a job.
     *
     * @param logged whether this round has been logged
     */
    private record Reported(JobProgress.State state, long nanos, boolean logged) {}

    /** The share of this node's partitions that have a silent owner. It is kept, because there are thousands of partitions. */
    private record SilentShare(long epoch, Set<NodeId> silent, double share) {}

    /**
     * Must be called before any message can arrive.
     *
     * @param jobs jobs that operators can watch and control
     * @param compression is reported apart from them, with its own figures
     * @param missing answers questions about missing files
     * @param listeners receive an event when a job begins, makes progress or ends
     */
    public RepairControlServer(
            RepairContext node,
            List<PausableJob> jobs,
            CompressionJob compression,
            MissingFileSearch missing,
            Consumer<KeplerEvent> listeners) {
        this.node = node;
        this.loop = node.loop();
        this.jobs = jobs;
        this.compression = compression;
        this.missing = missing;
        this.listeners = listeners;

        this.latest = new RepairStatus(
                node.self(),
                "",
                List.of(),
                List.of(),
                0,
                node.bandwidth().bytesPerSecond(),
                0,
                0,
                List.of(),
                Optional.empty());
        node.rpc().answer(MessageKind.REPAIR, (from, head, body) -> {
            Command command = head.constant(Command.class);
            String job = head.text();
            long limit = head.int64();
            return head.remaining() > 0
                    ? missing.answer(head)
                    : CompletableFuture.supplyAsync(() -> follow(command, job, limit), loop::execute);
        });
    }

    /** Starts to watch the jobs. Call once, on the loop. */
    public void start() {
        loop.jobs()
                .selfPaced("garbage-count", failures -> SPACE_EVERY, this::readSpace)
                .start();
        loop.jobs().every(REPORT_JOB, CHECK_EVERY, this::watch).start();
    }

    private void watch() {
        latest = status();
        latest.jobs().forEach(this::report);
    }

    private RepairStatus status() {
        Optional<View> view = node.views().ownership().map(Ownership::current);
        List<Backlog> backlog = node.queue().counts().backlog();
        // A silent member may be the one whose copies wait to be moved.
        boolean allAnswer = view.stream().flatMap(now -> now.ids().stream()).allMatch(node.rpc()::reachable);
        long queuedShort = Backlog.shortChunks(backlog) + (allAnswer ? 0 : moving(backlog));
        return new RepairStatus(
                node.self(),
                "",
                jobs.stream().map(PausableJob::progress).toList(),
                backlog,
                Math.max(queuedShort, view.map(this::chunksOfSilentOwners).orElse(0L)),
                node.bandwidth().bytesPerSecond(),
                space.trashBytes(),
                space.unreferencedBytes(),
                loop.jobs().status(),
                Optional.of(compression.status()));
    }

    /**
     * Number of this node's chunks with an owner that does not answer. Nobody queues copies of them until that owner is evicted, and
     * in a small cluster it never is. Chunks are spread evenly, so the share of the partitions tells the number without a scan.
     */
    private long chunksOfSilentOwners(View view) {
        Set<NodeId> silent = new HashSet<>(view.owners());
        silent.removeIf(node.rpc()::reachable);
        if (silent.isEmpty()) {
            return 0;
        }
        if (!counted.silent().equals(silent) || counted.epoch() != view.epoch()) {
            double share = IntStream.range(0, view.ring().partitions())
                    .mapToObj(view.ring()::owners)
                    .filter(owners -> owners.contains(node.self()))
                    .collect(Collectors.averagingInt(owners -> Collections.disjoint(owners, silent) ? 0 : 1));
            counted = new SilentShare(view.epoch(), silent, share);
        }
        return (long) Math.ceil(counted.share() * node.store().usage().chunks());
    }

    private static long moving(List<Backlog> backlog) {
        return backlog.stream()
                .filter(tasks -> tasks.priority() == Priority.MOVE)
                .mapToLong(Backlog::chunks)
                .sum();
    }

    private CompletableFuture<Duration> readSpace() {
        long began = loop.nanoTime();
        return loop.onLoop(node.store().read(Store.Snapshot::space)).thenApply(read -> {
            space = read;
            // However much garbage there is, its sum gets a hundredth of the time.
            return Times.max(SPACE_EVERY, Duration.ofNanos(100 * (loop.nanoTime() - began)));
        });
    }

    private Message follow(Command command, String job, long limit) {
        try {
            switch (command) {
                case STATUS -> {}
                case THROTTLE -> node.bandwidth().throttle(limit);
                case START -> jobNamed(job).startNow();
                case PAUSE -> jobNamed(job).pause();
                case RESUME -> jobNamed(job).resume();
            }
        } catch (IllegalArgumentException refused) {
            return RepairControlMessages.refused(String.valueOf(refused.getMessage()));
        }
        switch (command) {
            case STATUS -> {}
            case THROTTLE ->
                log.info(
                        "operator set the copy limit to {} bytes per second",
                        node.bandwidth().bytesPerSecond());
            default -> log.info("{}: operator sent {}", job, command);
        }
        return RepairControlMessages.write(status());
    }

    private PausableJob jobNamed(String name) {
        if (name.equals(RepairJob.COMPRESSION.word())) {
            return compression;
        }
        return jobs.stream()
                .filter(job -> job.progress().job().word().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("this node has no repair job '" + name + "'. It has "
                        + jobs.stream().map(job -> job.progress().job().word()).toList()));
    }

    private void report(JobProgress job) {
        long now = loop.nanoTime();
        Reported before = reported.getOrDefault(job.job(), new Reported(JobProgress.State.WAITING, now, false));
        boolean same = before.state() == job.state();
        if (same && (job.state() != JobProgress.State.RUNNING || now - before.nanos() < REPORT_NANOS)) {
            return;
        }
        boolean logged = log(job, before, same);
        reported.put(job.job(), new Reported(job.state(), now, logged));
        listeners.accept(new RepairProgress(stage(before.state(), job.state()), job));
    }

    private static RepairProgress.Stage stage(JobProgress.State before, JobProgress.State now) {
        return switch (now) {
            case WAITING -> RepairProgress.Stage.FINISHED;
            case PAUSED -> RepairProgress.Stage.PAUSED;
            case RUNNING ->
                before == JobProgress.State.WAITING ? RepairProgress.Stage.BEGUN : RepairProgress.Stage.RUNNING;
        };
    }

    /** Logs the start and end of a round that takes longer than five seconds. Most are shorter. */
    private boolean log(JobProgress job, Reported before, boolean same) {
        if (job.state() == JobProgress.State.RUNNING && same && !before.logged()) {
            log.info("{}: running, {} of {} done, {} bytes left", job.job().word(), job.done(), job.total(), left(job));
            return true;
        } else if (job.state() == JobProgress.State.WAITING && before.logged()) {
            log.info("{}: finished", job.job().word());
            return false;
        }
        return before.logged();
    }

    private static long left(JobProgress job) {
        return job.totalBytes() - job.doneBytes();
    }

    /** Metrics, at most one second old. Thread-safe. */
    public List<Measure> measures() {
        RepairStatus now = latest;
        List<Measure> measures = new ArrayList<>();
        backlog(measures, now, "kepler_repair_queue_tasks", "queued tasks for this node and others", Backlog::tasks);
        backlog(measures, now, "kepler_repair_queue_bytes", "bytes to copy at most", Backlog::bytes);
        gauge(measures, "under_replicated_chunks", "chunks that lack a copy", now.underReplicatedChunks());
        gauge(measures, "missing_files", "files of which no node has a complete copy", missing.count());
        gauge(measures, "bandwidth_bytes_per_second", "limit for copies", now.bandwidthBytesPerSecond());
        gauge(measures, "trash_bytes", "chunks in the trash", now.trashBytes());
        gauge(measures, "unreferenced_bytes", "chunks without a reference", now.unreferencedBytes());
        gauge(
                measures,
                "damaged_rows",
                "calls that failed because of a damaged row",
                node.store().damagedRows());
        jobs(measures, now, "kepler_repair_running", "1 while running", job -> isIn(job, JobProgress.State.RUNNING));
        jobs(measures, now, "kepler_repair_paused", "1 while paused", job -> isIn(job, JobProgress.State.PAUSED));
        jobs(measures, now, "kepler_repair_left", "units left in this round", job -> job.total() - job.done());
        jobs(measures, now, "kepler_repair_left_bytes", "bytes left in this round", RepairControlServer::left);
        jobs(measures, now, "kepler_repair_bytes_per_second", "measured rate", JobProgress::bytesPerSecond);
        jobs(measures, now, "kepler_repair_found", "differences or damages found in this round", JobProgress::found);
        now.compression().ifPresent(status -> compression(measures, status));
        List<RecurringJob> recurring = loop.jobs().status();
        for (RecurringJob job : recurring) {
            measures.add(Measure.counter("kepler_job_failures_total", "failed runs", work(job.name()), job.failures()));
        }
        for (RecurringJob job : recurring) {
            double seconds = job.lastSuccess().orElse(Instant.EPOCH).toEpochMilli() / 1e3;
            measures.add(Measure.gauge(
                    "kepler_job_last_success_timestamp_seconds",
                    "end of the last good run",
                    work(job.name()),
                    seconds));
        }
        return measures;
    }

    private static void compression(List<Measure> measures, CompressionStatus now) {
        String name = "kepler_compression_";
        measures.add(Measure.gauge(name + "saved_bytes", "disk space saved in chunks", "", (double) now.savedBytes()));
        measures.add(Measure.gauge(
                name + "original_bytes", "compressed chunks before compression", "", (double) now.originalBytes()));
        measures.add(Measure.gauge(
                name + "pending_bytes", "chunks that are not examined yet", "", (double) now.pendingBytes()));
        measures.add(Measure.gauge(
                name + "running", "1 during a pass", "", isIn(now.progress(), JobProgress.State.RUNNING)));
    }

    /** Prometheus has its own label {@code job}. */
    private static String work(String job) {
        return "work=\"" + job + "\"";
    }

    private static int isIn(JobProgress job, JobProgress.State state) {
        return job.state() == state ? 1 : 0;
    }

    private static void gauge(List<Measure> measures, String name, String help, long value) {
        measures.add(Measure.gauge("kepler_repair_" + name, help, "", (double) value));
    }

    private static void backlog(
            List<Measure> measures, RepairStatus now, String name, String help, ToDoubleFunction<Backlog> value) {
        // Also reports zeros. A series that vanishes would look like a node that does not answer.
        for (Priority priority : Priority.values()) {
            Optional<Backlog> ofPriority = now.backlog().stream()
                    .filter(one -> one.priority() == priority)
                    .findFirst();
            double number = ofPriority.map(value::applyAsDouble).orElse(0.0);
            measures.add(Measure.gauge(name, help, "priority=\"" + priority.word() + "\"", number));
        }
    }

    private static void jobs(
            List<Measure> measures, RepairStatus now, String name, String help, ToDoubleFunction<JobProgress> value) {
        for (JobProgress job : now.jobs()) {
            measures.add(Measure.gauge(name, help, work(job.job().word()), value.applyAsDouble(job)));
        }
    }
}
