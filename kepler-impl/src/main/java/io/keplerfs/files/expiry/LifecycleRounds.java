package io.keplerfs.files.expiry;

import static com.google.common.base.Preconditions.checkState;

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
import io.keplerfs.base.expiry.Lifecycle;
import io.keplerfs.base.expiry.LifecycleTime;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a {@link LifecycleWalk} over each bucket whose rules of one kind are due. Thread-safe.
 *
 * <p>There is no leader. Every node looks for buckets whose round is due, and claims one by writing the time into its settings with a
 * compare-and-set. So one node walks, and if it dies, another one takes the next round. A node walks one bucket at a time, and leaves
 * the others to the other nodes meanwhile. It has no thread for that until a bucket has rules.
 */
public final class LifecycleRounds implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(LifecycleRounds.class);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final KeplerCluster cluster;
    private final RuleSource source;
    private final WriteTimes times;
    private final ExecutorService walker;
    /** Confined to the walker. */
    private int failedSteps;

    public LifecycleRounds(KeplerCluster cluster, RuleSource source, WriteTimes times, ThreadFactory threads) {
        this.cluster = cluster;
        this.source = source;
        this.times = times;
        this.walker = Scheduler.threadForBlockingJob(threads);
    }

    /** @param withNote finds the buckets that have the first note, each with its value of the second */
    public void start(Loop loop, BiFunction<String, String, CompletableFuture<Map<String, String>>> withNote) {
        Scheduler.Job job = loop.jobs()
                .withPause(
                        source.name(),
                        source.pause(),
                        () -> withNote.apply(source.rulesNote(), source.roundNote())
                                .thenCompose(rounds -> rounds.isEmpty()
                                        ? CompletableFuture.completedFuture(null)
                                        : CompletableFuture.runAsync(() -> walkDueBuckets(rounds), walker)));
        loop.execute(() -> job.startAfter(source.pause()));
    }

    private void walkDueBuckets(Map<String, String> rounds) {
        failedSteps = 0;
        rounds.forEach((name, round) -> {
            if (!walker.isShutdown()) {
                attempt("bucket " + name, () -> {
                    if (source.isDue(round, Waiting.forResult(times.now()).wall())) {
                        walkIfDue(cluster.bucketInfo(name));
                    }
                });
            }
        });
        checkState(failedSteps == 0, "the rules of some buckets wait for the next round");
    }

    /** Returns when the walk has ended. */
    public void walkIfDue(BucketInfo seen) throws KeplerException {
        LifecycleTime now = Waiting.forResult(times.now());
        BucketSettings settings = seen.settings();
        if (!settings.notes().containsKey(source.rulesNote())
                || !source.isDue(settings.notes().getOrDefault(source.roundNote(), ""), now.wall())) {
            return;
        }
        Optional<RuleSource.Round> round = source.round(settings, now.wall());
        if (round.isEmpty()) {
            return;
        }
        Lifecycle rules = round.get().rules();
        if (settings.versioning() != BucketSettings.Versioning.OFF) {
            settings = rules.afterRound(ExpiredHistory.of(settings), now.wall()).addTo(settings);
        }
        BucketInfo claimed = cluster.replaceSettings(
                seen, settings.withNote(source.roundNote(), round.get().note()));
        new LifecycleWalk(cluster, times, claimed, source.rulesNote(), rules, now).run(ListOptions.MAX_PAGE_SIZE);
    }

    private interface Step {
        void run() throws KeplerException;
    }

    private void attempt(String subject, Step step) {
        try {
            step.run();
        } catch (PreconditionFailedException | NotFoundException lost) {
            log.debug("another node walks {}, or it was changed or deleted", subject, lost);
        } catch (KeplerException | RuntimeException failure) {
            if (!walker.isShutdown()) {
                failedSteps++;
                log.warn("the {} rules of {} wait for the next round", source.name(), subject, failure);
            }
        }
    }

    /** Breaks off a running walk. */
    @Override
    public void close() {
        walker.shutdownNow();
        if (!Termination.await(walker, CLOSE_TIMEOUT)) {
            log.warn("a round of {} rules has not ended within {} s", source.name(), CLOSE_TIMEOUT.toSeconds());
        }
    }
}
