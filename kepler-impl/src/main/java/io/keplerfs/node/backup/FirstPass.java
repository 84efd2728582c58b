package io.keplerfs.node.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.backup.MirrorAdmin;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.cluster.view.Releases;
import io.keplerfs.follow.feed.AwaitedWrites.Status;
import io.keplerfs.inner.BucketSearch;
import io.keplerfs.work.Backoff;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;

/**
 * Keeps a new instance with a temporary disk unready until the mirrors have ended their first passes. While an owner with a lasting disk
 * runs, the target must also have refused no file. So a rollout discards no lasting disk before the backup is whole. Later outages and
 * refusals hold up no rollout. Thread-safe.
 */
final class FirstPass {
    private static final Backoff LOOKS = new Backoff(Duration.ofMillis(250), Duration.ofSeconds(2));
    private static final int MOST_NAMED = 10;

    private final Loop loop;
    private final BackupSender sender;
    private final KeplerCluster files;
    private final NodeBackup backup;
    private final MirrorAdmin mirrors;
    private final Releases releases;

    private volatile Optional<String> obstacle =
            Optional.of("this node has yet to learn whether the backup has every file");

    FirstPass(
            Loop loop,
            BackupSender sender,
            KeplerCluster files,
            NodeBackup backup,
            MirrorAdmin mirrors,
            Releases releases) {
        this.loop = loop;
        this.sender = sender;
        this.files = files;
        this.backup = backup;
        this.mirrors = mirrors;
        this.releases = releases;
    }

    /** Empty for good once the passes have ended. */
    Optional<String> obstacle() {
        return obstacle;
    }

    /** @param isRestoring whether the buckets may still be missing */
    void start(BooleanSupplier isRestoring) {
        if (isRestoring.getAsBoolean()) {
            loop.schedule(LOOKS.first(), () -> start(isRestoring));
        } else {
            look(List.of(), 1);
        }
    }

    /** While the first of the buckets that were left is unfinished, the others need no look. */
    private void look(List<String> left, int round) {
        CompletableFuture<Boolean> mayHaveEnded = left.isEmpty() ? completedFuture(true) : isFinished(left.get(0));
        loop.when(
                mayHaveEnded.thenCompose(looksAtAll -> looksAtAll ? unfinished() : completedFuture(left)),
                (buckets, unknown) -> {
                    if (buckets != null) {
                        obstacle = Optional.of(buckets)
                                .filter(some -> !some.isEmpty())
                                .map(this::describe);
                    }
                    if (obstacle.isPresent()) {
                        loop.schedule(LOOKS.after(round), () -> look(buckets == null ? left : buckets, round + 1));
                    }
                });
    }

    private String describe(List<String> buckets) {
        return "the disks are temporary, and the backup at target '" + sender.target()
                + "' has not ended its first pass over the buckets "
                + buckets.stream().limit(MOST_NAMED).toList()
                + ", or has refused files of them. 'kepler mirror list' shows both";
    }

    private CompletableFuture<List<String>> unfinished() {
        Set<String> left = new ConcurrentSkipListSet<>();
        return BucketSearch.namesAsync(files, bucket -> backup.plan().covers(bucket.name()))
                .thenCompose(covered -> Futures.all(
                        covered, bucket -> isFinished(bucket).thenApply(isDone -> isDone || left.add(bucket))))
                .thenApply(asked -> List.copyOf(left));
    }

    private CompletableFuture<Boolean> isFinished(String bucket) {
        return mirrors.find(bucket, sender.target()).thenCompose(mirror -> {
            CompletableFuture<Boolean> hasPassed =
                    mirror.flatMap(FollowerStatus::lag).isPresent() ? completedFuture(true) : needsNoPass(bucket);
            return mirror.filter(known -> known.failedKeys() > 0).isPresent()
                    ? hasPassed.thenCombine(releases.allOwnersNeedBackup(), Boolean::logicalAnd)
                    : hasPassed;
        });
    }

    private CompletableFuture<Boolean> needsNoPass(String bucket) {
        return backup.keeper()
                .isPostponed(files, bucket)
                .thenCompose(isPostponed -> isPostponed ? completedFuture(true) : takesWrites(bucket))
                .thenCompose(isDone -> isDone ? completedFuture(true) : isDeleted(bucket));
    }

    /** A restored backup is whole while its mirror still checks each file. */
    private CompletableFuture<Boolean> takesWrites(String bucket) {
        return sender.ask(sender.probeOf(bucket))
                .thenApply(answer ->
                        answer.filter(reply -> reply.status() == Status.DONE).isPresent());
    }

    private CompletableFuture<Boolean> isDeleted(String bucket) {
        return files.bucketInfoAsync(bucket)
                .thenApply(found -> false)
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, true));
    }
}
