package io.keplerfs;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.values.VersionId;
import io.keplerfs.work.Backoff;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a write whose outcome is unknown under the same id, so that it happens once at most. Uploads, file systems and the S3 endpoint
 * all use this loop, and differ only in their pauses. One attempt runs at a time.
 *
 * <p>Only a success, a failed condition or a missing source tells what has become of an attempt in doubt. After any other failure, the
 * caller gets the {@link IndeterminateException} of that attempt.
 */
final class RepeatedWrite<T> {
    private static final Backoff OF_BLOCKING_CALLER = new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1));

    /** If the cluster answers, and still cannot tell the outcome, waiting does not help. */
    private static final int MOST_IN_DOUBT = 8;

    private final Function<Optional<VersionId>, CompletableFuture<T>> write;
    private final boolean waitsForCluster;
    private final IntFunction<CompletableFuture<Boolean>> pause;
    private final CompletableFuture<T> outcome = new CompletableFuture<>();
    private @Nullable IndeterminateException doubt;
    private int failures;

    private RepeatedWrite(
            Function<Optional<VersionId>, CompletableFuture<T>> write,
            boolean waitsForCluster,
            IntFunction<CompletableFuture<Boolean>> pause) {
        this.write = write;
        this.waitsForCluster = waitsForCluster;
        this.pause = pause;
    }

    /** See {@link Waiting#forOutcomeAsync}. */
    static <T> CompletableFuture<T> start(
            Function<Optional<VersionId>, CompletableFuture<T>> write,
            boolean waitsForCluster,
            IntFunction<CompletableFuture<Boolean>> pause) {
        RepeatedWrite<T> repeated = new RepeatedWrite<>(write, waitsForCluster, pause);
        repeated.goOn();
        return repeated.outcome;
    }

    /** See {@link Waiting#forOutcome}. Every step is complete when it returns, so all of them run on the calling thread. */
    static <T> T run(
            Function<Optional<VersionId>, Callable<T>> write,
            boolean waitsForCluster,
            Duration timeout,
            LongSupplier nanoClock,
            Predicate<Duration> pause)
            throws IOException {
        long[] firstFailureNanos = new long[1];
        CompletableFuture<T> outcome = start(id -> call(write.apply(id)), waitsForCluster, failures -> {
            long now = nanoClock.getAsLong();
            firstFailureNanos[0] = failures == 1 ? now : firstFailureNanos[0];
            return completedFuture((waitsForCluster || failures < MOST_IN_DOUBT)
                    && Duration.ofNanos(now - firstFailureNanos[0]).compareTo(timeout) < 0
                    && pause.test(OF_BLOCKING_CALLER.after(failures)));
        });
        try {
            return outcome.join();
        } catch (CompletionException wrapped) {
            if (wrapped.getCause() instanceof IOException failure) {
                throw failure;
            } else if (wrapped.getCause() instanceof RuntimeException bug) {
                throw bug;
            } else if (wrapped.getCause() instanceof Error error) {
                throw error;
            }
            throw wrapped;
        }
    }

    private static <T> CompletableFuture<T> call(Callable<T> attempt) {
        try {
            return completedFuture(Interrupts.repeated(UnavailableException.class, attempt::call));
        } catch (Exception failure) {
            return failedFuture(failure);
        }
    }

    /** Whether the same step may succeed later. Full disks do not count, because waiting writes help to fill them. */
    static boolean mayPass(Throwable failure) {
        return failure instanceof IndeterminateException
                || (failure instanceof UnavailableException unavailable && !unavailable.isNoSpace());
    }

    /** It loops while the steps end at once, because a blocking caller may make thousands of attempts. */
    private void goOn() {
        while (!outcome.isDone()) {
            CompletableFuture<Boolean> step = completedFuture(
                            Optional.ofNullable(doubt).map(IndeterminateException::version))
                    .thenCompose(write)
                    .thenApply(outcome::complete)
                    .exceptionallyCompose(failure -> afterFailure(Waiting.unwrap(failure)))
                    .exceptionally(failure -> outcome.completeExceptionally(Waiting.unwrap(failure)));
            if (!step.isDone()) {
                var unused = step.thenRun(this::goOn);
                return;
            }
        }
    }

    /** Completes when the next attempt is due, or fails with the outcome of the write. */
    private CompletableFuture<Boolean> afterFailure(Throwable failure) {
        if (!(failure instanceof KeplerException)
                || failure instanceof PreconditionFailedException
                || failure instanceof NotFoundException) {
            return failedFuture(failure);
        }
        doubt = failure instanceof IndeterminateException maybe ? maybe : doubt;
        Throwable reported = doubt == null ? failure : doubt;
        return mayPass(failure) && (waitsForCluster || doubt != null)
                ? pause.apply(++failures).thenCompose(goesOn -> goesOn ? completedFuture(true) : failedFuture(reported))
                : failedFuture(reported);
    }
}
