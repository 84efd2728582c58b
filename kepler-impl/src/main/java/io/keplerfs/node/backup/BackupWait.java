package io.keplerfs.node.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.async.Futures;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.Times;
import io.keplerfs.base.notes.FollowRule;
import io.keplerfs.files.context.Backup;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.follow.feed.AwaitedWrites.Status;
import io.keplerfs.node.backup.SenderRpc.Reply;
import io.keplerfs.node.backup.SenderRpc.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lets the writes of one node wait for the backup. Thread-safe.
 *
 * <p>A write begins only if the mirror has just said that it takes keys. So an outage changes few files, and most callers learn that
 * nothing has happened. What makes an acknowledgement safe is only the wait after the commit.
 */
final class BackupWait implements Backup {
    private static final Duration OPEN_FOR = Duration.ofSeconds(1);
    private static final Duration ASK_EVERY = Duration.ofSeconds(1);
    private static final Duration RETRY_AFTER = Duration.ofMillis(100);

    /** A write that waits has no turn yet, so the budget of the node does not limit these. */
    private static final int MOST_WAITING = 1000;

    private static final Reply DONE = new Reply(Status.DONE, "");

    private record Waiter(CallContext call, CompletableFuture<Boolean> turn) {}

    /** The writes of one bucket that have not begun. */
    private static final class Queue {
        final List<Waiter> waiters = new ArrayList<>();

        /** Empty until the mirror has told one. */
        String problem = "";
    }

    private final Loop loop;
    private final BackupSender sender;
    private final KeplerCluster files;
    private final NodeBackup backup;

    @GuardedBy("this")
    private final Map<String, Queue> queues = new HashMap<>();

    @GuardedBy("this")
    private final Map<String, Long> openUntilNanos = new HashMap<>();

    /** @param files the cluster of the node, without the gate */
    BackupWait(Loop loop, BackupSender sender, KeplerCluster files, NodeBackup backup) {
        this.loop = loop;
        this.sender = sender;
        this.files = files;
        this.backup = backup;
    }

    @Override
    public boolean covers(String bucket) {
        return backup.plan().covers(bucket);
    }

    @Override
    public CompletableFuture<Boolean> admit(String bucket, CallContext call) {
        Waiter waiter = new Waiter(call, new CompletableFuture<>());
        synchronized (this) {
            Queue queue = queues.get(bucket);
            Long untilNanos = openUntilNanos.get(bucket);
            if (queue == null && untilNanos != null && loop.nanoTime() - untilNanos < 0) {
                return completedFuture(true);
            } else if (queue != null && queue.waiters.size() >= MOST_WAITING) {
                return queue.problem.isEmpty() ? completedFuture(true) : failedFuture(refusal(bucket, queue.problem));
            } else if (queue == null) {
                queue = new Queue();
                queues.put(bucket, queue);
                loop.execute(() -> askForAdmission(bucket));
            }
            queue.waiters.add(waiter);
        }
        return waiter.turn;
    }

    /** Without a majority, a write fails at once, as it does without a backup. */
    private void askForAdmission(String bucket) {
        loop.when(
                ask(sender.probeOf(bucket)),
                (reply, failure) -> release(
                        bucket, reply != null ? reply : new Reply(Status.STOPPED, messageOf(failure)), reply != null));
    }

    /** @param isOfMirror false if the question has failed */
    private void release(String bucket, Reply reply, boolean isOfMirror) {
        Queue queue;
        List<Waiter> waiters;
        synchronized (this) {
            queue = Objects.requireNonNull(queues.get(bucket));
            queue.problem = reply.reason();
            waiters = List.copyOf(queue.waiters);
        }

        for (Waiter waiter : waiters) {
            if (reply.status() == Status.DONE) {
                waiter.turn.complete(true);
            } else if (reply.status() == Status.STOPPED && isOfMirror && waiter.call.writesRestoredFile()) {
                waiter.turn.complete(false);
            } else if (reply.status() == Status.STOPPED || mustEnd(waiter.call) || waiter.call.isNodeClosing()) {
                waiter.turn.completeExceptionally(refusal(bucket, reply.reason()));
            }
        }

        synchronized (this) {
            queue.waiters.removeIf(waiter -> waiter.turn.isDone());
            if (queue.waiters.isEmpty()) {
                queues.remove(bucket);
            } else if (reply.status() == Status.DONE) {
                loop.execute(() -> release(bucket, reply, isOfMirror));
            } else {
                loop.schedule(RETRY_AFTER, () -> askForAdmission(bucket));
            }
        }
    }

    /** It ends a little before the deadline, which would cut the call off without the reason. */
    private static boolean mustEnd(CallContext call) {
        return call.isOver() || call.left().compareTo(RETRY_AFTER.multipliedBy(2)) <= 0;
    }

    private UnavailableException refusal(String bucket, String why) {
        return new UnavailableException("the disks are temporary, and the backup at target '" + sender.target()
                + "' takes no change of bucket " + bucket + ": " + why);
    }

    @Override
    public CompletableFuture<?> saveFile(String bucket, String key, CallContext call) {
        CompletableFuture<Boolean> saved = new CompletableFuture<>();
        askUntilSaved(sender.requestFor(bucket, key), call, saved);
        return saved;
    }

    private void askUntilSaved(Request request, CallContext call, CompletableFuture<Boolean> saved) {
        ask(request.waiting(Times.min(ASK_EVERY, call.left().dividedBy(2).plusMillis(1))))
                .exceptionally(failure -> new Reply(Status.WAITING, messageOf(failure)))
                .thenAccept(reply -> {
                    if (reply.status() == Status.MOVING) {
                        call.deadline.restart();
                    }

                    boolean isUnderWay = reply.round() != 0;
                    if (reply.status() == Status.DONE) {
                        saved.complete(true);
                    } else if (reply.status() == Status.STOPPED
                            || (isUnderWay ? call.isOver() || call.deadline.isOver() : mustEnd(call))) {
                        saved.completeExceptionally(refusal(request.bucket(), reply.reason()));
                    } else {
                        loop.schedule(
                                isUnderWay ? Duration.ZERO : RETRY_AFTER,
                                () -> askUntilSaved(request.inRound(reply.round()), call, saved));
                    }
                });
    }

    @Override
    public CompletableFuture<?> saveCatalog(CallContext call) {
        CompletableFuture<Boolean> saved = new CompletableFuture<>();
        askForCatalog(call, "the target has not answered", saved);
        return saved;
    }

    private void askForCatalog(CallContext call, String problem, CompletableFuture<Boolean> saved) {
        CompletableFuture<Void> attempt = backup.keeper().awaitCatalog();
        Loop.Timer timer = loop.schedule(call.left(), () -> saved.completeExceptionally(lackOfCatalog(problem)));
        loop.when(attempt, (done, failure) -> {
            timer.cancel();
            if (failure == null) {
                saved.complete(true);
            } else if (call.isOver()
                    || call.isNodeClosing()
                    || backup.keeper().refusal().isPresent()
                    || call.left().compareTo(ASK_EVERY.multipliedBy(2)) <= 0) {
                saved.completeExceptionally(lackOfCatalog(messageOf(failure)));
            } else {
                loop.schedule(ASK_EVERY, () -> askForCatalog(call, messageOf(failure), saved));
            }
        });
    }

    private UnavailableException lackOfCatalog(String why) {
        return new UnavailableException(
                "the disks are temporary, and the backup at target '" + sender.target() + "' lacks the change: " + why);
    }

    private CompletableFuture<Reply> ask(Request request) {
        String bucket = request.bucket();
        return sender.ask(request).thenCompose(answer -> {
            Reply reply = answer.orElse(DONE);
            note(bucket, answer.isPresent() ? reply.status() : Status.ELSEWHERE);
            if (reply.status() == Status.PAUSED) {
                return isPaused(bucket)
                        .thenApply(isPaused -> new Reply(isPaused ? Status.STOPPED : Status.WAITING, reply.reason()));
            }
            boolean mayBeMissing = reply.status() == Status.UNFOLLOWED
                    || (reply.status() == Status.ELSEWHERE && request.key().isEmpty());
            return mayBeMissing ? needsMirror(bucket).thenApply(needs -> needs ? reply : DONE) : completedFuture(reply);
        });
    }

    private synchronized void note(String bucket, Status status) {
        if (status == Status.DONE) {
            openUntilNanos.put(bucket, loop.nanoTime() + OPEN_FOR.toNanos());
        } else if (status != Status.SENDING && status != Status.MOVING) {
            openUntilNanos.remove(bucket);
        }
    }

    /** The sender learns of a resume a second after the operator has got its answer. */
    private CompletableFuture<Boolean> isPaused(String bucket) {
        return files.bucketInfoAsync(bucket)
                .thenApply(found -> FollowRule.in(found.settings(), sender.target())
                        .filter(FollowRule::paused)
                        .isPresent())
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, false));
    }

    private CompletableFuture<Boolean> needsMirror(String bucket) {
        return backup.keeper()
                .isPostponed(files, bucket)
                .thenCompose(isPostponed -> isPostponed ? completedFuture(false) : exists(bucket));
    }

    /** A write to a missing bucket must get its own error. */
    private CompletableFuture<Boolean> exists(String bucket) {
        return files.bucketInfoAsync(bucket)
                .thenApply(found -> true)
                .exceptionallyCompose(Futures.fallback(NotFoundException.class, false))
                .exceptionallyCompose(Futures.fallback(InvalidRequestException.class, false));
    }

    private static String messageOf(@Nullable Throwable failure) {
        return String.valueOf(
                Objects.requireNonNull(CompletionFailures.unwrap(failure)).getMessage());
    }
}
