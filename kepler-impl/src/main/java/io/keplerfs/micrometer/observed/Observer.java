package io.keplerfs.micrometer.observed;

import io.keplerfs.KeplerException;
import io.keplerfs.inner.PathChange;
import io.micrometer.observation.Observation;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Runs calls as spans about one subject. Thread-safe.
 *
 * <p>An operation is a name such as {@code put} or {@code versions.listPage}. A blocking method and its async twin have the same.
 */
record Observer(Spans spans, Subject subject) {
    interface Call<R, E extends Exception> {
        R run() throws KeplerException, E;
    }

    interface Action<E extends Exception> {
        void run() throws KeplerException, E;
    }

    /** The target refuses a name that is null, so this method does not. */
    Observer in(String bucket) {
        return new Observer(spans, new Subject(Objects.toString(bucket, ""), subject.key()));
    }

    /** A copy or a move is about its target. */
    Observer at(String key) {
        return new Observer(spans, new Subject(subject.bucket(), Objects.toString(key, "")));
    }

    <R, E extends Exception> R call(String operation, Call<R, E> call) throws KeplerException, E {
        return within(spans.start(operation, subject, null), call);
    }

    /** @param wrap observes the result, which has calls of its own */
    <R, E extends Exception> R call(String operation, Call<R, E> call, BiFunction<R, Observer, R> wrap)
            throws KeplerException, E {
        return wrap.apply(call(operation, call), this);
    }

    <E extends Exception> void run(String operation, Action<E> action) throws KeplerException, E {
        this.<Boolean, E>call(operation, () -> {
            action.run();
            return true;
        });
    }

    <R> CompletableFuture<R> async(String operation, Supplier<CompletableFuture<R>> call) {
        return until(spans.start(operation, subject, null), call, result -> result);
    }

    /** @param wrap observes the result, which has calls of its own */
    <R> CompletableFuture<R> async(
            String operation, Supplier<CompletableFuture<R>> call, BiFunction<R, Observer, R> wrap) {
        return until(spans.start(operation, subject, null), call, result -> wrap.apply(result, this));
    }

    <R> R offer(PathChange change, Call<R, KeplerException> call) throws KeplerException {
        return within(startOffer(change), call);
    }

    <R> CompletableFuture<R> offerAsync(PathChange change, Supplier<CompletableFuture<R>> call) {
        return until(startOffer(change), call, result -> result);
    }

    private Spans.Span startOffer(PathChange change) {
        return spans.startOffer(
                change, change instanceof PathChange.Move move ? at(move.targetKey()).subject : subject);
    }

    @SuppressWarnings("try")
    private static <R, E extends Exception> R within(Spans.Span span, Call<R, E> call) throws KeplerException, E {
        R result;
        try (Observation.Scope ignored = span.openScope()) {
            result = call.run();
        } catch (Throwable failure) {
            span.end(failure);
            throw failure;
        }
        span.end(null);
        return result;
    }

    private <R> CompletableFuture<R> until(
            Spans.Span span, Supplier<CompletableFuture<R>> call, UnaryOperator<R> wrap) {
        Observation caller = spans.current();
        try {
            return ObservedFuture.of(call.get(), span, caller, wrap);
        } catch (Throwable refused) {
            span.end(refused);
            throw refused;
        }
    }
}
