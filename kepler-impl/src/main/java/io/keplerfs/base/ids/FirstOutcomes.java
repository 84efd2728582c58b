package io.keplerfs.base.ids;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.values.VersionId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Gives a request the outcome of its first attempt where the gateway decides, and no commit does. The cluster of a node has these calls,
 * and takes the id from the request to which it is bound. Without an id, a refusal stands and a command runs.
 */
public interface FirstOutcomes {
    /** For a cluster that keeps no ledgers in this process. */
    FirstOutcomes NONE = new FirstOutcomes() {};

    static FirstOutcomes of(KeplerCluster cluster) {
        return cluster instanceof FirstOutcomes own ? own : NONE;
    }

    /** Makes the refusal the outcome of a change of notes. It succeeds if an earlier attempt has stored these notes. */
    default CompletableFuture<FileInfo> refuseNotesAsync(
            String bucket, String key, Notes notes, KeplerException refusal) {
        return failedFuture(refusal);
    }

    /** The same for a change of the settings of a bucket. */
    default CompletableFuture<BucketInfo> refuseSettingsAsync(
            String bucket, BucketSettings settings, KeplerException refusal) {
        return failedFuture(refusal);
    }

    /** As {@link EarlierAttempts#findAttemptAsync}, for a change of the bucket itself. */
    default CompletableFuture<Optional<VersionId>> findAttemptAsync(String bucket, VersionId attempt) {
        return completedFuture(Optional.empty());
    }

    /**
     * Runs the command of an operator, unless another attempt has begun to.
     *
     * @param state gives the answer if that attempt has succeeded
     */
    default <T> CompletableFuture<T> runOnceAsync(
            Supplier<CompletableFuture<T>> command, Supplier<CompletableFuture<T>> state) {
        return runOnceAsync(InOutage.FAILS, command, state);
    }

    /** The same for a command that may be needed in an outage. */
    default <T> CompletableFuture<T> runOnceAsync(
            InOutage inOutage, Supplier<CompletableFuture<T>> command, Supplier<CompletableFuture<T>> state) {
        return command.get();
    }

    /** What a command does if too few nodes answer to tell whether another attempt has begun. */
    enum InOutage {
        /** It is unavailable. */
        FAILS,
        /** It can end the outage, so it runs, and a copy of it may run too. */
        RUNS
    }
}
