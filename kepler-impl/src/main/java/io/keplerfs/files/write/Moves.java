package io.keplerfs.files.write;

import io.keplerfs.UnavailableException;
import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.register.Terms;
import io.keplerfs.files.context.CallContext;
import io.keplerfs.spi.RegisterKey;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Ends the moves that other changes of a file meet. A move commits files itself, so this interface keeps the commit from depending on it. */
@FunctionalInterface
public interface Moves {
    /** Ends the move of which the current version is the source or the copy, or fails as unavailable. It takes no turn of the file. */
    CompletableFuture<?> awaitEnd(RegisterKey register, CallContext call);

    /** Runs a commit, and again after each move that it meets. The move ends outside the commit, because it must commit the same file. */
    default <T> CompletableFuture<T> commitAfter(
            RegisterKey register, Terms terms, CallContext call, Function<Terms, CompletableFuture<T>> commit) {
        return commit.apply(terms)
                .exceptionallyCompose(Futures.recover(
                        UnavailableException.class,
                        refused -> !refused.isInMove() || call.isOver() || call.deadline.isOver()
                                ? CompletableFuture.failedFuture(refused)
                                : awaitEnd(register, call)
                                        .thenCompose(ended ->
                                                commitAfter(register, terms.within(call.deadline), call, commit))));
    }
}
