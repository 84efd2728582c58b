package io.keplerfs.files.write;

import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Deadline;
import io.keplerfs.base.async.Loop;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.settings.Settings;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Decides which files are stored within their manifest, and bounds the memory of their puts. Thread-safe.
 *
 * <p>A <i>small</i> file always is. A <i>medium</i> one goes into a chunk where a large value would cost more than it saves: each
 * change of a history writes all of its recent versions, and a node reads all of its pending fast writes at once.
 */
public final class InlineFiles {
    private final int smallBytes;
    private final int mediumBytes;
    private final Predicate<String> keepsVersions;
    private final NodeBudget budget;

    /** @param keepsVersions whether a bucket does, as far as this node knows. A wrong answer costs only time */
    public InlineFiles(int smallBytes, int mediumBytes, Predicate<String> keepsVersions, NodeBudget budget) {
        this.smallBytes = smallBytes;
        this.mediumBytes = mediumBytes;
        this.keepsVersions = keepsVersions;
        this.budget = budget;
    }

    /** Whether a file of this size is stored within its manifest. */
    public boolean fits(String bucket, long sizeBytes, PutOptions options) {
        return sizeBytes <= smallBytes
                || (sizeBytes <= mediumBytes && options.durability() != Durability.FAST && !keepsVersions.test(bucket));
    }

    /**
     * Reads the first bytes of a stream, and continues with the put.
     *
     * @param put gets the whole content if it fits into the manifest. It runs on the thread that reads
     */
    <T> CompletableFuture<T> read(
            String bucket,
            UploadSource source,
            PutOptions options,
            Function<Optional<byte[]>, CompletableFuture<T>> put) {
        return upTo(smallBytes, source).thenCompose(small -> {
            if (small.isPresent() || !fits(bucket, smallBytes + 1, options) || !budget.mediumStreams.tryAcquire()) {
                return put.apply(small);
            }
            return upTo(mediumBytes, source)
                    .thenCompose(put)
                    .whenComplete((done, failure) -> budget.mediumStreams.release());
        });
    }

    private static CompletableFuture<Optional<byte[]>> upTo(int mostBytes, UploadSource source) {
        return source.first(mostBytes + 1)
                .thenApply(first -> Optional.of(first).filter(all -> all.length <= mostBytes));
    }

    /** Runs the commit of a file. One above the default size of small files waits for its turn. */
    <T> CompletableFuture<T> inTurn(
            Loop loop, int sizeBytes, Deadline deadline, Supplier<CompletableFuture<T>> commit) {
        return sizeBytes <= Settings.SMALL_INLINE_BYTES
                ? commit.get()
                : budget.mediumCommits.inTurn(loop, deadline.leftToWait(), commit);
    }
}
