package io.keplerfs.micrometer.observed;

import io.keplerfs.Waiting;
import io.micrometer.observation.Observation;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Makes the future that the application gets for an observed call. The future of the call itself would not do: it runs its latest
 * callback first, so the span would include the application's callbacks.
 */
final class ObservedFuture {
    private ObservedFuture() {}

    /**
     * @param caller the observation in whose scope the callbacks run, so that their calls have the same parent
     * @param wrap is applied to the result
     */
    @SuppressWarnings("try")
    static <R> CompletableFuture<R> of(
            CompletableFuture<R> call, Spans.Span span, @Nullable Observation caller, UnaryOperator<R> wrap) {
        CompletableFuture<R> observed =
                call instanceof Waiting.Write<R> write ? write.forWrapper() : new CompletableFuture<>();
        call.whenComplete((result, failure) -> {
            Runnable deliver = () -> complete(observed, failure == null ? wrap.apply(result) : result, failure);
            try {
                span.end(failure);
                try (Observation.Scope ignored = caller == null ? null : caller.openScope()) {
                    deliver.run();
                }
            } finally {
                if (!observed.isDone()) { // a handler has thrown
                    deliver.run();
                }
            }
        });
        // A cancellation or a timeout of the application must reach the call.
        observed.whenComplete((result, failure) -> {
            if (observed.isCancelled()) {
                call.cancel(false);
            } else {
                complete(call, result, failure);
            }
        });
        return observed;
    }

    private static <R> void complete(CompletableFuture<R> future, R result, @Nullable Throwable failure) {
        if (failure == null) {
            future.complete(result);
        } else {
            future.completeExceptionally(failure);
        }
    }
}
