package io.keplerfs.backup;

import static io.keplerfs.backup.StatusReader.unlessMissing;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.FileInfo;
import io.keplerfs.IndeterminateException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.FollowerStatus.Kind;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.follow.feed.FollowerState;
import io.keplerfs.follow.feed.SystemBucket;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Waits until no node sends for a rule that was just paused or removed. It serves one call, and never blocks.
 */
final class StopConfirmation {
    /** Longer than a lease and than the wait for a webhook's response, and shorter than the deadline of a client. */
    static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static final Duration LOOK_EVERY = Duration.ofMillis(200);

    private final KeplerCluster cluster;
    private final Bucket system;
    private final Loop loop;
    private final String bucket;
    private final String target;
    private final long begunNanos;

    /** The lease file, with the metadata that {@link io.keplerfs.lock.Lease} gives it, and since when it is unchanged. */
    private record SeenLease(FileInfo file, long sinceNanos) {
        long number(String name) {
            return Long.parseLong(file.metadata().getOrDefault(name, "0"));
        }

        long token() {
            return number("lease-token");
        }

        /** By the rule with which another node would take over. */
        boolean hasRunOutAt(long nanos) {
            return nanos - sinceNanos
                    > Duration.ofMillis(number("lease-ttl-millis") * 11 / 10).toNanos();
        }
    }

    StopConfirmation(KeplerCluster cluster, Loop loop, String bucket, String target) {
        this.cluster = cluster;
        this.system = cluster.bucket(SystemBucket.NAME);
        this.loop = loop;
        this.bucket = bucket;
        this.target = target;
        this.begunNanos = loop.nanoTime();
    }

    /** Fails with an {@link IndeterminateException} if the node that sends keeps its lease and does not confirm. */
    CompletableFuture<Boolean> await() {
        return look(Optional.empty());
    }

    private CompletableFuture<Boolean> look(Optional<SeenLease> before) {
        long askedNanos = loop.nanoTime();
        return unlessMissing(system.findAsync(SystemBucket.lease(target))).thenCompose(found -> {
            Optional<FileInfo> held =
                    found.flatMap(file -> file).filter(file -> file.metadata().containsKey("lease-holder"));
            if (held.isEmpty()) {
                return completedFuture(true);
            }
            SeenLease lease = before.filter(
                            seen -> seen.file.etag().equals(held.get().etag()))
                    .orElseGet(() -> new SeenLease(held.get(), loop.nanoTime()));
            // A holder that comes after the change of the rule reads the new one.
            if (lease.hasRunOutAt(askedNanos)
                    || before.filter(seen -> seen.token() != lease.token()).isPresent()) {
                return completedFuture(true);
            }
            return unlessMissing(cluster.bucketInfoAsync(bucket))
                    .thenCompose(source -> new StatusReader(cluster, loop.time()::millis, Set.of())
                            .state(bucket, target)
                            .thenCompose(state -> isSettled(source, state, lease.token())
                                    ? completedFuture(true)
                                    : lookAgain(source, lease)));
        });
    }

    private boolean isSettled(Optional<BucketInfo> source, Optional<FollowerState> state, long token) {
        Optional<FollowRule> rule = ruleIn(source);
        if (rule.isPresent()) {
            // Whoever has resumed it meanwhile has the last word.
            return !rule.get().paused() || state.filter(FollowerState::isPaused).isPresent();
        }
        // A follower stores its state before it sends, and deletes it at its end. Only a deleted bucket leaves that of
        // its mirror.
        return state.filter(found -> !found.isPaused() && found.mayBeOfHolder(token))
                .filter(found -> found.kind() == Kind.WEBHOOK
                        || source.filter(found::isOf).isPresent())
                .isEmpty();
    }

    private Optional<FollowRule> ruleIn(Optional<BucketInfo> source) {
        return source.flatMap(info -> FollowRule.in(info.settings(), target));
    }

    private CompletableFuture<Boolean> lookAgain(Optional<BucketInfo> source, SeenLease lease) {
        if (loop.nanoTime() - begunNanos < TIMEOUT.toNanos()) {
            return loop.elapsed(LOOK_EVERY).thenCompose(later -> look(Optional.of(lease)));
        }
        return failedFuture(new IndeterminateException(
                "the " + (ruleIn(source).isPresent() ? "pause" : "removal") + " is stored, but node "
                        + lease.file.metadata().getOrDefault("lease-owner", "") + " may still send changes of " + bucket
                        + " to target '" + target + "': it has not confirmed the stop within " + TIMEOUT.toSeconds()
                        + " s. It may be waiting for the target. Repeat the call to wait again, or stop that node",
                VersionId.NONE));
    }
}
