package io.keplerfs;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.values.VersionId;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Names one file or version for {@link Bucket#deleteBatch}.
 *
 * @param key key of the file
 * @param version the version that {@linkplain Versions#delete is removed for good}. Empty to {@linkplain Bucket#delete delete the file}
 * @param options those of this delete, such as its condition
 */
public record Deletion(String key, Optional<VersionId> version, DeleteOptions options) {
    public Deletion {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(version, "version");
        Objects.requireNonNull(options, "options");
    }

    /** Deletes a file. A bucket that keeps versions adds a marker. */
    public static Deletion of(String key) {
        return new Deletion(key, Optional.empty(), DeleteOptions.defaults());
    }

    /** Removes a version or a marker for good. */
    public static Deletion ofVersion(String key, VersionId version) {
        return new Deletion(key, Optional.of(version), DeleteOptions.defaults());
    }

    /** Replaces {@link #options()}. */
    public Deletion withOptions(DeleteOptions value) {
        return new Deletion(key, version, value);
    }

    /** Sends this deletion by itself. A {@link KeplerException} becomes its result. */
    public CompletableFuture<DeleteResult> sendTo(Bucket bucket) {
        CompletableFuture<DeleteResult> sent = version.isPresent()
                ? bucket.versions()
                        .deleteAsync(key, version.get(), options)
                        .thenApply(removed -> new DeleteResult(this, removed.isPresent(), removed, Optional.empty()))
                : bucket.deleteAsync(key, options)
                        .thenApply(existed -> new DeleteResult(this, existed, Optional.empty(), Optional.empty()));
        return sent.exceptionallyCompose(thrown -> Waiting.unwrap(thrown) instanceof KeplerException failure
                ? completedFuture(DeleteResult.failed(this, failure))
                : failedFuture(thrown));
    }
}
