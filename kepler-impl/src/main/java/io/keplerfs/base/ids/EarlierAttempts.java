package io.keplerfs.base.ids;

import io.keplerfs.DeleteOptions;
import io.keplerfs.KeplerException;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A bucket that can look into the ledgers of its files. Only a node has one. */
public interface EarlierAttempts {
    /** Completes with the attempt {@linkplain InvocationIds#areOfOneCall of the same call} whose outcome the file keeps. */
    CompletableFuture<Optional<VersionId>> findAttemptAsync(String key, VersionId attempt);

    /**
     * Makes a refusal the outcome of a write, and fails with it, or with the refusal that the write has already. Completes if an earlier
     * attempt has happened.
     *
     * @param write only its id and its timeout count
     */
    CompletableFuture<?> refuseAsync(String key, DeleteOptions write, KeplerException refusal);
}
