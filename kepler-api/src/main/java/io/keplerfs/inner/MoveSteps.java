package io.keplerfs.inner;

import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.values.VersionId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The calls on one bucket of which {@link MoveProtocol} builds a move. They mean the same as their namesakes in {@code Bucket} and {@code
 * Versions}. A node never blocks in them. A file system blocks, and returns futures that are complete.
 */
public interface MoveSteps {
    String bucketName();

    /** How long a claim has been on its source. Only a node knows that. Other callers compare their clock with that of the mover. */
    CompletableFuture<Duration> ageOf(MoveClaim claim, FileInfo claimed);

    CompletableFuture<Optional<FileInfo>> find(String key);

    /** Copies the version that a claim names to its target. */
    CompletableFuture<FileInfo> copy(MoveClaim claim, PutOptions options);

    CompletableFuture<?> replaceNotes(FileInfo seen, Notes notes);

    CompletableFuture<Boolean> delete(String key, DeleteOptions options);

    /**
     * Asks the owners whether a write has happened, even if it was replaced since. Fails as indeterminate if they cannot tell, which is
     * {@linkplain io.keplerfs.IndeterminateException#isForgotten forgotten} only if they have answered.
     */
    CompletableFuture<Boolean> hasHappened(String key, VersionId write);

    /** Repeats a write under its id while its outcome is unknown. */
    <T> CompletableFuture<T> untilKnown(PutOptions options, Function<PutOptions, CompletableFuture<T>> write);
}
