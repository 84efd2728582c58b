package io.keplerfs.files.expiry;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.Member;
import io.keplerfs.NotFoundException;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Scheduler;
import io.keplerfs.base.async.Termination;
import io.keplerfs.base.async.Times;
import io.keplerfs.inner.UploadPath;
import io.keplerfs.inner.Variants;
import io.keplerfs.values.MemberState;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the outdated {@link Variants} of all buckets twice a day, so that they also go where no application sweeps. Thread-safe.
 *
 * <p>The living owner with the lowest id does that. It needs no claim, because two rounds at once do no harm. A node has no thread for it
 * until a bucket has a trash.
 */
public final class VariantRounds implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(VariantRounds.class);

    private static final int ROUNDS_PER_DAY = 2;

    /** Every ten minutes, a node looks whether the rounds have become its job. So they also run if nodes restart every hour. */
    private static final int LOOKS_PER_DAY = 144;

    /** Tests make a day last for seconds. */
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(500);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final KeplerCluster cluster;
    private final Duration betweenRounds;
    private final Duration betweenLooks;
    private final ExecutorService walker;

    /** @param day how long a day lasts, as for the lifecycle rules */
    public VariantRounds(KeplerCluster cluster, Duration day, ThreadFactory threads) {
        this.cluster = cluster;
        this.betweenRounds = day.dividedBy(ROUNDS_PER_DAY);
        this.betweenLooks = Times.max(day.dividedBy(LOOKS_PER_DAY), SHORTEST_PAUSE);
        this.walker = Scheduler.threadForBlockingJob(threads);
    }

    /** @param withNote finds the buckets that have the first note, each with its value of the second */
    public void start(Loop loop, BiFunction<String, String, CompletableFuture<Map<String, String>>> withNote) {
        Scheduler.Job job = loop.jobs()
                .selfPaced(
                        "variants",
                        failures -> betweenLooks,
                        () -> withNote.apply(UploadPath.TRASH_MARK, UploadPath.TRASH_MARK)
                                .thenApply(VariantRounds::bucketsOf)
                                .thenCompose(buckets -> buckets.isEmpty()
                                        ? completedFuture(betweenLooks)
                                        : CompletableFuture.supplyAsync(() -> runIfInCharge(buckets), walker)));
        loop.execute(() -> job.startAfter(betweenLooks));
    }

    /** A trash that was restored under another name has the mark too. */
    private static List<String> bucketsOf(Map<String, String> marksByTrash) {
        return marksByTrash.entrySet().stream()
                .filter(mark -> new UploadPath(mark.getValue(), "").trash().equals(mark.getKey()))
                .map(Map.Entry::getValue)
                .toList();
    }

    /** Returns the pause before the next run. */
    private Duration runIfInCharge(List<String> buckets) {
        if (!isInCharge()) {
            return betweenLooks;
        }
        boolean isComplete = true;
        for (String bucket : buckets) {
            isComplete &= cleanUp(bucket);
        }
        return isComplete ? betweenRounds : betweenLooks.multipliedBy(LOOKS_PER_DAY / 24);
    }

    private boolean isInCharge() {
        try {
            ClusterStatus status = cluster.status();
            return status.members().stream()
                    .filter(member -> member.owner() && member.state() == MemberState.ALIVE)
                    .map(Member::id)
                    .min(Comparator.naturalOrder())
                    .filter(status.self()::equals)
                    .isPresent();
        } catch (KeplerException unknown) {
            log.debug("the next look decides who deletes outdated variants", unknown);
            return false;
        }
    }

    /** Returns false if it must be repeated. */
    private boolean cleanUp(String bucket) {
        Variants.Cleanup cleanup = new Variants(cluster, bucket).cleanup("");
        try {
            while (!cleanup.isDone() && !walker.isShutdown()) {
                cleanup.step();
            }
        } catch (NotFoundException deleted) {
            log.debug("the trash of bucket {} was deleted", bucket, deleted);
        } catch (KeplerException failure) {
            if (!walker.isShutdown()) {
                log.warn("the outdated variants of bucket {} stay for another hour: {}", bucket, failure.toString());
            }
            return false;
        }
        return true;
    }

    /** Breaks off a running round. */
    @Override
    public void close() {
        walker.shutdownNow();
        if (!Termination.await(walker, CLOSE_TIMEOUT)) {
            log.warn("a round of variants has not ended within {} s", CLOSE_TIMEOUT.toSeconds());
        }
    }
}
