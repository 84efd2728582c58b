package io.keplerfs.gateway.s3.call;

import io.keplerfs.DeleteOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.Waiting;
import io.keplerfs.base.async.Patience;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Says how long the S3 endpoint lets {@link Waiting#forOutcomeAsync} repeat a write whose outcome is unknown. The retry of a client is a new
 * write unless it is an {@link Invocation}, and a conditional one would fail on the result of the first.
 *
 * @param patience of the client, which also ends the repeats
 * @param again repeats the write with this id
 */
public record RepeatedWrite<T>(
        ScheduledExecutorService timer,
        LongSupplier nanoClock,
        Patience patience,
        Function<VersionId, CompletableFuture<T>> again) {
    static final Duration LONGEST = Duration.ofSeconds(10);
    static final Duration PAUSE = Duration.ofMillis(250);

    /** Runs a put that can be repeated, and repeats it while its outcome is unknown. */
    public static <T> CompletableFuture<T> put(
            Invocation invocation, PutOptions options, Function<PutOptions, CompletableFuture<T>> put) {
        return of(invocation, id -> put.apply(options.retryOf(id))).after(put.apply(options));
    }

    /** The same for a delete. */
    public static <T> CompletableFuture<T> delete(
            Invocation invocation, DeleteOptions options, Function<DeleteOptions, CompletableFuture<T>> delete) {
        return of(invocation, id -> delete.apply(options.retryOf(id))).after(delete.apply(options));
    }

    private static <T> RepeatedWrite<T> of(Invocation invocation, Function<VersionId, CompletableFuture<T>> again) {
        Call call = invocation.call();
        return new RepeatedWrite<>(
                call.exchange().loop(),
                call.context().server::nanoTime,
                call.exchange().patience(),
                inDoubt -> invocation.idOfRetry(inDoubt).thenCompose(again));
    }

    CompletableFuture<T> after(CompletableFuture<T> first) {
        AtomicLong deadlineNanos = new AtomicLong();
        return Waiting.forOutcomeAsync(inDoubt -> inDoubt.map(again).orElse(first), failures -> {
            if (failures == 1) {
                deadlineNanos.set(nanoClock.getAsLong() + LONGEST.toNanos());
            } else if (nanoClock.getAsLong() - deadlineNanos.get() >= 0 || patience.isOver()) {
                return CompletableFuture.completedFuture(false);
            }
            CompletableFuture<Boolean> paused = new CompletableFuture<>();
            var unused = timer.schedule(() -> paused.complete(true), PAUSE.toNanos(), TimeUnit.NANOSECONDS);
            return paused;
        });
    }
}
