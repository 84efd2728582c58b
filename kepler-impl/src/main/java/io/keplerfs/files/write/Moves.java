package io.keplerfs.files.write;

import io.keplerfs.files.context.CallContext;
import io.keplerfs.spi.RegisterKey;
import java.util.concurrent.CompletableFuture;

/** Ends the moves that puts and appends meet. A move commits files itself, so this interface keeps the commit from depending on it. */
@FunctionalInterface
public interface Moves {
    /** Ends the move of which the current version is the source or the copy, or fails as unavailable. It takes no turn of the file. */
    CompletableFuture<?> awaitEnd(RegisterKey register, CallContext call);
}
