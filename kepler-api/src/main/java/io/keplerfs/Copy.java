package io.keplerfs;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Names one server-side copy for {@link Bucket#copyBatch}.
 *
 * @param source what to copy, from any bucket
 * @param key key of the new file
 * @param options those of this copy, such as its condition
 */
public record Copy(Piece source, String key, PutOptions options) {
    public Copy {
        Objects.requireNonNull(source, "source");
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(options, "options");
    }

    /** A copy with {@link PutOptions#defaults()}. */
    public static Copy of(Piece source, String key) {
        return new Copy(source, key, PutOptions.defaults());
    }

    /** Replaces {@link #options()}. */
    public Copy withOptions(PutOptions value) {
        return new Copy(source, key, value);
    }

    /** Sends this copy by itself. A {@link KeplerException} becomes its result. */
    CompletableFuture<CopyResult> sendTo(Bucket bucket) {
        return bucket.joinAsync(key, List.of(source), options)
                .thenApply(file -> new CopyResult(this, Optional.of(file.version()), Optional.empty()))
                .exceptionallyCompose(thrown -> Waiting.unwrap(thrown) instanceof KeplerException failure
                        ? completedFuture(CopyResult.failed(this, failure))
                        : failedFuture(thrown));
    }
}
