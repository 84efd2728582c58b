package io.keplerfs.base.async;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Unwraps the exceptions that futures wrap into CompletionException or ExecutionException. Protocol code needs the original,
 * because its type is the outcome.
 */
public final class CompletionFailures {
    private CompletionFailures() {}

    /** Wraps a failure as the next stage of a future would, but without the stack trace, which is most of the cost of a refusal. */
    public static CompletionException wrap(Throwable failure) {
        return new CompletionException(failure) {
            @Override
            public synchronized Throwable fillInStackTrace() {
                return this;
            }
        };
    }

    /** Returns the original exception, or null for null. Nearly every failed future passes here, so it also reports a lack of memory. */
    public static @Nullable Throwable unwrap(@Nullable Throwable failure) {
        OutOfMemory.reportIfCauseOf(failure);
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }
}
