package io.keplerfs.node.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.follow.feed.AwaitedWrites.Status;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Keeps a new instance with a temporary disk unready until the backup has had every file once. So a rollout from lasting disks discards
 * none of them before. A later outage of the target holds up no rollout. Thread-safe.
 */
final class FirstPass {
    private static final Duration LOOK_EVERY = Duration.ofMillis(250);
    private static final int MOST_NAMED = 10;

    private final Loop loop;
    private final BackupSender sender;
    private final KeplerCluster files;
    private final NodeBackup backup;
    private final Supplier<CompletableFuture<List<FollowerStatus>>> followers;

    private volatile Optional<String> obstacle =
            Optional.of("this node has yet to learn whether the backup has every file");

    FirstPass(
            Loop loop,
            BackupSender sender,
            KeplerCluster files,
            NodeBackup backup,
            Supplier<CompletableFuture<List<FollowerStatus>>> followers) {
        this.loop = loop;
        this.sender = sender;
        this.files = files;
        this.backup = backup;
        this.followers = followers;
    }

    /** Empty for good once the passes have ended. */
    Optional<String> obstacle() {
        return obstacle;
    }

    /** @param isRestoring whether the buckets may still be missing */
    void start(BooleanSupplier isRestoring) {
        if (isRestoring.getAsBoolean()) {
            loop.schedule(LOOK_EVERY, () -> start(isRestoring));
            return;
        }

        loop.when(unfinished(), (buckets, unknown) -> {
            if (buckets != null) {
                obstacle = Optional.of(buckets).filter(some -> !some.isEmpty()).map(this::describe);
            }
            if (obstacle.isPresent()) {
                loop.schedule(LOOK_EVERY, () -> start(isRestoring));
            }
        });
    }

    private String describe(Set<String> buckets) {
        return "the disks are temporary, and the backup at target '" + sender.target()
                + "' has not ended its first pass over the buckets "
                + buckets.stream().limit(MOST_NAMED).toList()
                + ", or has refused files of them. 'kepler mirror list' shows both";
    }

    private CompletableFuture<Set<String>> unfinished() {
        Set<String> left = new ConcurrentSkipListSet<>();
        return files.bucketsAsync()
                .thenCompose(all -> Futures.all(
                        all.stream()
                                .map(BucketInfo::name)
                                .filter(backup.plan()::covers)
                                .toList(),
                        bucket -> needsNoPass(bucket).thenApply(isDone -> isDone || left.add(bucket))))
                .thenCompose(asked -> followers.get())
                .thenApply(mirrors -> {
                    for (FollowerStatus mirror : mirrors) {
                        if (!mirror.target().equals(sender.target())
                                || !backup.plan().covers(mirror.bucket())) {
                            continue;
                        }
                        if (mirror.failedKeys() > 0) {
                            left.add(mirror.bucket());
                        } else if (mirror.lag().isPresent()) {
                            left.remove(mirror.bucket());
                        }
                    }
                    return left;
                });
    }

    private CompletableFuture<Boolean> needsNoPass(String bucket) {
        return backup.keeper()
                .isPostponed(files, bucket)
                .thenCompose(isPostponed -> isPostponed ? completedFuture(true) : takesWrites(bucket));
    }

    /** A restored backup is whole while its mirror still checks each file. */
    private CompletableFuture<Boolean> takesWrites(String bucket) {
        return sender.ask(sender.probeOf(bucket))
                .thenApply(answer ->
                        answer.filter(reply -> reply.status() == Status.DONE).isPresent());
    }
}
