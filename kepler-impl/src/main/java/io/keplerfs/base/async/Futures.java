package io.keplerfs.base.async;

import io.keplerfs.KeplerException;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Steps that chains of futures often need. Those about failures are for {@link CompletableFuture#exceptionallyCompose}. */
public final class Futures {
    private Futures() {}

    /** Starts work, or refuses it at once. */
    public interface Checked<T> {
        CompletableFuture<T> start() throws KeplerException;
    }

    /** Returns the future of the work, or a failed one if the work refuses to start. */
    public static <T> CompletableFuture<T> start(Checked<T> work) {
        try {
            return work.start();
        } catch (KeplerException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    /** Starts the work for all items at once. Completes when all of it has ended, even if some has failed. */
    public static <T> CompletableFuture<Void> all(Collection<T> items, Function<T, CompletableFuture<?>> work) {
        return CompletableFuture.allOf(items.stream().map(work).toArray(CompletableFuture[]::new));
    }

    /** Starts the work for all items at once. Completes with true as soon as one does, and otherwise when all of it has ended. */
    public static <T> CompletableFuture<Boolean> anyTrue(
            Collection<T> items, Function<T, CompletableFuture<Boolean>> work) {
        CompletableFuture<Boolean> found = new CompletableFuture<>();
        CompletableFuture<Void> ended =
                all(items, item -> work.apply(item).thenApply(yes -> yes && found.complete(true)));
        return found.applyToEither(ended.thenApply(none -> found.isDone()), Function.identity());
    }

    /** A step that is skipped if the step before has found nothing. */
    public static <T> Function<Optional<T>, CompletableFuture<Void>> ifPresent(
            Function<T, CompletableFuture<Void>> step) {
        return found -> found.isPresent() ? step.apply(found.get()) : CompletableFuture.completedFuture(null);
    }

    /** Goes on with this step after a failure of this type. Other failures pass. */
    public static <T, E extends Throwable> Function<Throwable, CompletableFuture<T>> recover(
            Class<E> type, Function<E, CompletableFuture<T>> step) {
        return failure -> {
            Throwable cause = CompletionFailures.unwrap(failure);
            return type.isInstance(cause) ? step.apply(type.cast(cause)) : CompletableFuture.failedFuture(failure);
        };
    }

    /** Goes on with this value after a failure of this type. */
    public static <T> Function<Throwable, CompletableFuture<T>> fallback(
            Class<? extends Throwable> type, @Nullable T value) {
        return recover(type, cause -> CompletableFuture.completedFuture(value));
    }

    /** Replaces a failure of this type by another one. */
    public static <T, E extends Throwable> Function<Throwable, CompletableFuture<T>> translate(
            Class<E> type, Function<E, Throwable> other) {
        return recover(type, cause -> CompletableFuture.failedFuture(other.apply(cause)));
    }
}
