package io.keplerfs.inner;

import io.keplerfs.KeplerException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.Waiting;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Repeats a read and a conditional write for as long as other writers come in between. */
public final class CompareAndSet {
    /** Each lost attempt means that another writer has succeeded. So this many writers at once all succeed. */
    static final int MOST_ATTEMPTS = 200;

    private CompareAndSet() {}

    public static <T> CompletableFuture<T> repeat(Supplier<CompletableFuture<T>> attempt) {
        return Waiting.unwrapped(repeat(attempt, 1));
    }

    private static <T> CompletableFuture<T> repeat(Supplier<CompletableFuture<T>> attempt, int number) {
        return attempt.get().exceptionallyCompose(failure -> {
            if (!(Waiting.unwrap(failure) instanceof PreconditionFailedException lost)) {
                return CompletableFuture.failedFuture(failure);
            }
            return number < MOST_ATTEMPTS ? repeat(attempt, number + 1) : CompletableFuture.failedFuture(lostAll(lost));
        });
    }

    /** A read and a conditional write that block. */
    public interface BlockingAttempt<T> {
        T run() throws KeplerException;
    }

    /** Runs the attempts on the caller's thread. So an interrupt ends them, and tells whether a write may still happen. */
    public static <T> T repeatBlocking(BlockingAttempt<T> attempt) throws KeplerException {
        for (int number = 1; ; number++) {
            try {
                return attempt.run();
            } catch (PreconditionFailedException lost) {
                if (number == MOST_ATTEMPTS) {
                    throw lostAll(lost);
                }
            }
        }
    }

    private static UnavailableException lostAll(PreconditionFailedException last) {
        return new UnavailableException(
                "other writers were first " + MOST_ATTEMPTS + " times. Nothing was changed, so try again", last);
    }
}
