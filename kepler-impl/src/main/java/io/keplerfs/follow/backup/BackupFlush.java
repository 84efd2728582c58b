package io.keplerfs.follow.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.FollowerState;
import io.keplerfs.follow.feed.SystemBucket;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Finds out when the mirror of one bucket has sent all that was written before a request. It never blocks.
 *
 * <p>The request is a resume of the mirror, which also ends its pauses after failures and before the copies of growing files. The
 * follower stores for which resume it has last reached the end of the feed, so no clock is compared.
 *
 * @param newest reads a bucket, never from a cache
 */
public record BackupFlush(
        KeplerCluster cluster,
        Function<String, CompletableFuture<BucketInfo>> newest,
        String target,
        LongSupplier clusterMillis) {

    /** How far a mirror is with a request. */
    public enum Progress {
        DONE,
        SENDING,
        /** The target has failed, and another request shortens the pause. */
        RETRYING,
        /** It is paused or stopped, or the target refuses files. Waiting does not help. */
        STUCK
    }

    /**
     * Returns the bucket with the request in its settings. Empty if there is nothing to wait for.
     *
     * @param mayDeclare whether a missing mirror is added. That of a bucket which is not restored yet must stay missing
     */
    public CompletableFuture<Optional<BucketInfo>> request(String bucket, boolean mayDeclare) {
        return newest.apply(bucket)
                .thenCompose(found -> mayDeclare || ruleIn(found.settings()).isPresent()
                        ? cluster.changeBucketAsync(bucket, this::resumed).thenApply(Optional::of)
                        : completedFuture(Optional.<BucketInfo>empty()))
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, Optional.empty()));
    }

    private BucketSettings resumed(BucketSettings settings) {
        FollowRule rule = ruleIn(settings)
                .orElseGet(() -> FollowRule.mirror(target, clusterMillis.getAsLong(), MirrorOptions.defaults()));
        return rule.paused() ? settings : rule.resume().addTo(settings);
    }

    private Optional<FollowRule> ruleIn(BucketSettings settings) {
        return FollowRule.in(settings, target);
    }

    /** @param request a result of {@link #request} */
    public CompletableFuture<Progress> progressOf(BucketInfo request) {
        FollowRule rule = ruleIn(request.settings()).orElseThrow();
        return rule.paused()
                ? completedFuture(Progress.STUCK)
                : cluster.bucket(SystemBucket.NAME)
                        .getAsync(SystemBucket.state(target, request.name()))
                        .thenApply(bytes -> FollowerState.fromBytes(bytes)
                                .filter(state -> state.isOf(request, rule))
                                .map(state -> progressOf(state, rule))
                                .orElse(Progress.SENDING))
                        .exceptionallyCompose(Futures.fallback(NotFoundException.class, Progress.SENDING));
    }

    private static Progress progressOf(FollowerState state, FollowRule rule) {
        if (state.hasCaughtUpAfter(rule)) {
            return state.failedKeys() == 0 ? Progress.DONE : Progress.STUCK;
        } else if (state.isStopped()) {
            return Progress.STUCK;
        }
        return state.problem().isEmpty() ? Progress.SENDING : Progress.RETRYING;
    }
}
