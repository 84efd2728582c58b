package io.keplerfs.gateway.s3.bucket;

import static com.google.common.base.Preconditions.checkState;
import static io.keplerfs.text.S3Notes.LIFECYCLE_ROUND;

import com.google.common.primitives.Longs;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.ExpiredHistory;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Scheduler;
import io.keplerfs.base.async.Termination;
import io.keplerfs.base.async.Times;
import io.keplerfs.gateway.s3.protocol.BucketDocument;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a {@link LifecycleWalk} over each bucket with rules, four times a day. Thread-safe.
 *
 * <p>There is no leader. Every node with an S3 port looks for buckets whose round is due, and claims one by writing the time into its
 * settings with a compare-and-set. So one node walks, and if it dies, another one takes the next round. A node walks one bucket at a
 * time, and leaves the others to the other nodes meanwhile.
 */
public final class LifecycleRounds implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(LifecycleRounds.class);

    private static final int ROUNDS_PER_DAY = 4;
    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(5);

    /** Enough to share the syncs of the disks, and few enough to leave them to the clients. */
    private static final int REMOVERS = 8;

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final KeplerCluster cluster;
    private final Supplier<LifecycleTime> clock;
    private final Duration day;
    private final Duration round;
    private final ExecutorService walker;
    private final ThreadPoolExecutor removers;
    /** Confined to the walker. */
    private int failedSteps;

    /** @param day how long a day of the rules lasts */
    public LifecycleRounds(KeplerCluster cluster, Supplier<LifecycleTime> clock, Duration day, ThreadFactory threads) {
        this.cluster = cluster;
        this.clock = clock;
        this.day = day;
        this.round = day.dividedBy(ROUNDS_PER_DAY);
        this.walker = Scheduler.threadForBlockingJob(threads);
        this.removers =
                new ThreadPoolExecutor(REMOVERS, REMOVERS, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(), threads);
        removers.allowCoreThreadTimeOut(true);
    }

    /** @param withNote finds the buckets that have the first note, each with its value of the second */
    public void start(Loop loop, BiFunction<String, String, CompletableFuture<Map<String, String>>> withNote) {
        Duration pause = Times.min(round, LONGEST_PAUSE);
        Scheduler.Job job = loop.jobs()
                .withPause(
                        "lifecycle", pause, () -> CompletableFuture.runAsync(() -> walkDueBuckets(withNote), walker));
        loop.execute(() -> job.startAfter(pause));
    }

    private void walkDueBuckets(BiFunction<String, String, CompletableFuture<Map<String, String>>> withNote) {
        failedSteps = 0;
        attempt(
                "all buckets",
                () ->
                        Waiting.forResult(withNote.apply(BucketDocument.LIFECYCLE.note, LIFECYCLE_ROUND))
                                .entrySet()
                                .stream()
                                .takeWhile(bucket -> !walker.isShutdown())
                                .filter(bucket -> isTime(bucket.getValue()))
                                .map(Map.Entry::getKey)
                                .forEach(name -> attempt("bucket " + name, () -> walkIfDue(cluster.bucketInfo(name)))));
        checkState(failedSteps == 0, "the rules of some buckets wait for the next round");
    }

    /** Returns when the walk has ended. */
    void walkIfDue(BucketInfo bucket) {
        if (BucketDocument.LIFECYCLE.text(bucket.settings()).isPresent()
                && isTime(bucket.settings().notes().getOrDefault(LIFECYCLE_ROUND, ""))) {
            attempt("bucket " + bucket.name(), () -> walk(bucket));
        }
    }

    /** A round in the far future was claimed with a wrong clock. */
    private boolean isTime(String lastRound) {
        Long last = Longs.tryParse(lastRound);
        return last == null || Math.abs(clock.get().wall().toEpochMilli() - last) >= round.toMillis();
    }

    private void walk(BucketInfo seen) throws KeplerException, InterruptedException {
        LifecycleTime now = clock.get();
        Lifecycle rules = BucketLifecycle.of(seen).orElseThrow().withDay(day);
        BucketSettings settings = seen.settings();
        if (settings.versioning() != BucketSettings.Versioning.OFF) {
            settings = rules.afterRound(ExpiredHistory.of(settings), now.wall()).addTo(settings);
        }
        BucketInfo claimed = cluster.replaceSettings(
                seen,
                settings.withNote(LIFECYCLE_ROUND, Long.toString(now.wall().toEpochMilli())));
        new LifecycleWalk(cluster, claimed, rules, now, removers).run(ListOptions.MAX_PAGE_SIZE);
    }

    private interface Step {
        void run() throws KeplerException, InterruptedException;
    }

    private void attempt(String subject, Step step) {
        try {
            step.run();
        } catch (PreconditionFailedException | NotFoundException lost) {
            log.debug("another node walks {}, or it was changed or deleted", subject, lost);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        } catch (KeplerException | RuntimeException failure) {
            if (!walker.isShutdown()) {
                failedSteps++;
                log.warn("the lifecycle rules of {} wait for the next round", subject, failure);
            }
        }
    }

    /** Breaks off a running walk. */
    @Override
    public void close() {
        walker.shutdownNow();
        removers.shutdownNow();
        if (!Termination.await(walker, CLOSE_TIMEOUT) || !Termination.await(removers, CLOSE_TIMEOUT)) {
            log.warn("a round of lifecycle rules has not ended within {} s", CLOSE_TIMEOUT.toSeconds());
        }
    }
}
