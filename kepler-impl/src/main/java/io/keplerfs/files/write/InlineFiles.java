package io.keplerfs.files.write;

import io.keplerfs.Durability;
import io.keplerfs.PutOptions;
import io.keplerfs.files.admission.NodeBudget;
import io.keplerfs.files.context.UploadSource;
import io.keplerfs.settings.Settings;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Decides which files are stored within their manifest, and bounds the memory of their puts. Thread-safe.
 *
 * <p>A <i>small</i> file always is. A <i>medium</i> one goes into a chunk where a large value would cost more than it saves. Each
 * change of a history writes all of its recent versions, so only the first version of a key is inline. Pending fast writes of a key are
 * read together. A <i>large</i> inline file comes only from a put or a copy into a bucket without versions. An append would write all
 * of it again.
 */
public final class InlineFiles {
    private final int smallBytes;
    private final int mediumBytes;
    private final int largeBytes;
    private final Predicate<String> keepsVersions;
    private final BiFunction<String, String, CompletableFuture<Boolean>> isNewKey;
    private final NodeBudget budget;

    /**
     * A wrong answer of the two functions costs only time.
     *
     * @param keepsVersions whether a bucket does, as far as this node knows
     * @param isNewKey whether a key of such a bucket has no version. Never fails
     */
    public InlineFiles(
            int smallBytes,
            int mediumBytes,
            int largeBytes,
            Predicate<String> keepsVersions,
            BiFunction<String, String, CompletableFuture<Boolean>> isNewKey,
            NodeBudget budget) {
        this.isNewKey = isNewKey;
        this.smallBytes = smallBytes;
        this.mediumBytes = mediumBytes;
        this.largeBytes = largeBytes;
        this.keepsVersions = keepsVersions;
        this.budget = budget;
    }

    /** Whether a file of this size is stored within its manifest, whatever its key holds. */
    public boolean fits(String bucket, long sizeBytes, PutOptions options) {
        return sizeBytes <= smallBytes || (mayBeMedium(sizeBytes, options) && !keepsVersions.test(bucket));
    }

    /** Whether a put stores a file of this size within its manifest, although it does not {@linkplain #fits fit} for other calls. */
    boolean isLarge(String bucket, long sizeBytes, PutOptions options) {
        return sizeBytes > mediumBytes
                && sizeBytes <= largeBytes
                && options.durability() != Durability.FAST
                && !keepsVersions.test(bucket);
    }

    /** Whether the copy of so many bytes of an inline file is inline too. A large one is where a put would be. */
    boolean keepsCopyInline(String bucket, long sizeBytes, PutOptions options) {
        return sizeBytes <= Settings.MEDIUM_INLINE_BYTES || isLarge(bucket, sizeBytes, options);
    }

    /** The size of the largest small file. */
    int smallBytes() {
        return smallBytes;
    }

    private boolean mayBeMedium(long sizeBytes, PutOptions options) {
        return sizeBytes <= mediumBytes && options.durability() != Durability.FAST;
    }

    /**
     * Reads the first bytes of a stream, and continues with the put or append.
     *
     * @param put gets the whole content if it is small or medium, and then runs on the thread that reads
     */
    <T> CompletableFuture<T> read(
            String bucket,
            String key,
            UploadSource source,
            PutOptions options,
            Function<Optional<byte[]>, CompletableFuture<T>> put) {
        return upTo(smallBytes, source).thenCompose(small -> {
            if (small.isPresent() || !mayBeMedium(smallBytes + 1L, options)) {
                return put.apply(small);
            }
            return keepsVersions.test(bucket)
                    ? isNewKey.apply(bucket, key)
                            .thenCompose(isNew -> isNew ? readMedium(source, put) : put.apply(small))
                    : readMedium(source, put);
        });
    }

    /** As {@link #read}, but the put also gets the whole content of a large inline file. */
    <T> CompletableFuture<T> readForPut(
            String bucket,
            String key,
            UploadSource source,
            PutOptions options,
            Function<Optional<byte[]>, CompletableFuture<T>> put) {
        return read(bucket, key, source, options, whole -> {
            // A stream that was not read beyond a medium file has found no room in the budget.
            boolean mayBeLarge = whole.isEmpty()
                    && source.readBytes() > mediumBytes
                    && isLarge(bucket, largeBytes, options)
                    && source.mayEndWithin(largeBytes);
            return mayBeLarge ? readLarge(source, put) : put.apply(whole);
        });
    }

    /** A stream that is longer gives its units back early, because its upload may take hours. */
    private <T> CompletableFuture<T> readLarge(
            UploadSource source, Function<Optional<byte[]>, CompletableFuture<T>> put) {
        // With a limit that is set, no medium read has taken the first unit.
        int units = NodeBudget.unitsOf(largeBytes) - (mediumBytes > smallBytes ? 1 : 0);
        if (!budget.mediumStreams.tryAcquire(units)) {
            return put.apply(Optional.empty());
        }
        CompletableFuture<Boolean> freed = new CompletableFuture<>();
        freed.thenRun(() -> budget.mediumStreams.release(units));
        return upTo(largeBytes, source)
                .thenCompose(whole -> {
                    source.firstTaken().thenRun(() -> freed.complete(true));
                    return put.apply(whole);
                })
                .whenComplete((done, failure) -> freed.complete(true));
    }

    private <T> CompletableFuture<T> readMedium(
            UploadSource source, Function<Optional<byte[]>, CompletableFuture<T>> put) {
        if (!budget.mediumStreams.tryAcquire()) {
            return put.apply(Optional.empty());
        }
        return upTo(mediumBytes, source)
                .thenCompose(put)
                .whenComplete((done, failure) -> budget.mediumStreams.release());
    }

    private static CompletableFuture<Optional<byte[]>> upTo(int mostBytes, UploadSource source) {
        return source.first(mostBytes + 1)
                .thenApply(first -> Optional.of(first).filter(all -> all.length <= mostBytes));
    }

    /** Whether the put of an inline file of this size must pass {@link NodeBudget#inlineWindow}. */
    boolean needsWindow(int sizeBytes) {
        return sizeBytes > Math.max(smallBytes, mediumBytes);
    }
}
