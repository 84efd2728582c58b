package io.keplerfs;

import io.keplerfs.inner.OwnProxy;
import io.keplerfs.values.VersionId;
import io.keplerfs.work.Interrupts;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Waits for an async call as the blocking calls do: on the caller's thread, and with exceptions of the documented
 * types.
 *
 * <p>Internal: it is public only for the other parts of KeplerFS, and is not for applications.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public final class Waiting {
    private Waiting() {}

    /**
     * Implemented by API objects whose futures complete on the application's callback executor. Blocking calls have no
     * callback, so they do not wait for a free thread of that executor.
     */
    public interface Direct<A> {
        /** Returns an object for one call. Its future completes on a thread that no callback may block. */
        A direct();
    }

    /** The future of a write. A caller that is interrupted while it waits learns whether the write may still happen. */
    public static final class Write<T> extends CompletableFuture<T> {
        private final CompletableFuture<VersionId> version;
        private final Runnable giveUp;

        /** @param version see {@link Waiting#interrupted} */
        public Write(CompletableFuture<VersionId> version) {
            this(version, () -> {});
        }

        /** @param giveUp keeps further attempts from beginning. A caller that is interrupted runs it */
        public Write(CompletableFuture<VersionId> version, Runnable giveUp) {
            this.version = version;
            this.giveUp = giveUp;
        }

        /** Returns an incomplete future of the same write, for a wrapper of this API that completes it later. */
        public Write<T> forWrapper() {
            return new Write<>(version, giveUp);
        }
    }

    /**
     * Returns the outcome of a write whose caller was interrupted.
     *
     * @param version completes with the id of the write before anything is sent. If it fails first, nothing is ever sent
     */
    public static KeplerException interrupted(CompletableFuture<VersionId> version, InterruptedException interrupt) {
        String interrupted = "the calling thread was interrupted while it waited";
        UnavailableException stopped = new UnavailableException(interrupted + ". Nothing was written", interrupt);
        if (version.completeExceptionally(stopped) || version.isCompletedExceptionally()) {
            return stopped;
        }
        VersionId id = version.join();
        return new IndeterminateException(
                interrupted + ". Version " + id + " may still appear. Repeating it is safe", id, interrupt);
    }

    /** Returns the object that a blocking call uses for its async call. It never leads around an application's proxy. */
    @SuppressWarnings("unchecked") // a Direct object returns one of its own type
    public static <A> A withoutCallbackExecutor(A api) {
        return api instanceof Direct<?> twofold && !OwnProxy.isForeign(api) ? (A) twofold.direct() : api;
    }

    /**
     * Waits for a call and returns its result.
     *
     * @throws KeplerException if the call failed. This is a new exception of the same type, with the stack of the
     *     caller. Its cause is the original one. An interrupted thread gets an {@link UnavailableException}, or an {@link
     *     IndeterminateException} if it waits for a {@link Write} that may still happen
     */
    public static <T> T forResult(CompletableFuture<T> future) throws KeplerException {
        try {
            return Interrupts.<T, ExecutionException>await(future::get);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            if (future instanceof Write<T> write) {
                write.giveUp.run();
                throw interrupted(write.version, interrupted);
            }
            throw new UnavailableException("the calling thread was interrupted while it waited", interrupted);
        } catch (ExecutionException failure) {
            throw outcome(failure.getCause() == null ? failure : failure.getCause());
        }
    }

    /**
     * Runs a write, and repeats it under its id while its outcome is unknown. Any other exception than an {@link IndeterminateException}
     * means that it has not happened.
     *
     * @param write makes one attempt. It gets the id of an earlier attempt that is in doubt
     * @param timeout counts from the first failure
     * @param pause blocks the calling thread, and returns false if that is interrupted
     */
    public static <T> T forOutcome(
            Function<Optional<VersionId>, Callable<T>> write,
            Duration timeout,
            LongSupplier nanoClock,
            Predicate<Duration> pause)
            throws IOException {
        return RepeatedWrite.run(write, false, timeout, nanoClock, pause);
    }

    /**
     * Async twin of {@link #forOutcome}.
     *
     * @param pause gets the number of failures so far. Completes when the next attempt is due, or with false if there is none
     */
    public static <T> CompletableFuture<T> forOutcomeAsync(
            Function<Optional<VersionId>, CompletableFuture<T>> write, IntFunction<CompletableFuture<Boolean>> pause) {
        return RepeatedWrite.start(write, false, pause);
    }

    /**
     * Returns a future with the same outcome, but without the {@link CompletionException} that the stages of a future put around
     * a failure.
     */
    public static <T> CompletableFuture<T> unwrapped(CompletableFuture<T> stage) {
        CompletableFuture<T> future = new CompletableFuture<>();
        stage.whenComplete((result, failure) -> {
            if (failure == null) {
                future.complete(result);
            } else {
                future.completeExceptionally(unwrap(failure));
            }
        });
        return future;
    }

    /** Returns the failure without the {@link CompletionException} of a stage. */
    public static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Returns a new exception of the same type with the stack of the caller. The original is its cause. */
    static KeplerException outcome(Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        if (cause instanceof NotFoundException) {
            return new NotFoundException(message, cause);
        } else if (cause instanceof PreconditionFailedException failed) {
            return new PreconditionFailedException(message, failed.storedToken(), cause);
        } else if (cause instanceof IndeterminateException maybe) {
            return maybe.again();
        } else if (cause instanceof UnavailableException unavailable) {
            return unavailable.again();
        } else if (cause instanceof ForbiddenException forbidden) {
            return forbidden.again();
        } else if (cause instanceof CorruptFileException) {
            return new CorruptFileException(message, cause);
        } else if (cause instanceof InvalidRequestException) {
            return new InvalidRequestException(message, cause);
        } else if (cause instanceof RuntimeException bug) {
            throw bug;
        } else if (cause instanceof Error error) {
            throw error;
        }
        throw new IllegalStateException("a call ended with an undocumented failure: " + cause, cause);
    }

    /** Waits for a bulk call. After an interrupt no further batch begins. */
    static <T> T forBatches(CompletableFuture<T> call, String ifInterrupted) throws KeplerException {
        try {
            return forResult(call);
        } catch (UnavailableException interrupted) {
            call.cancel(false);
            throw new IndeterminateException(ifInterrupted, VersionId.NONE, interrupted);
        }
    }
}
