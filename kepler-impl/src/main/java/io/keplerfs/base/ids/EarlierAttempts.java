package io.keplerfs.base.ids;

import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A bucket that can look into the ledgers of its files. Only a node has one. */
public interface EarlierAttempts {
    /** Completes with the attempt {@linkplain InvocationIds#areOfOneCall of the same call} whose outcome the file keeps. */
    CompletableFuture<Optional<VersionId>> findAttemptAsync(String key, VersionId attempt);
}
