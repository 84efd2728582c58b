package io.keplerfs.access;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.admin.BucketUsage;
import io.keplerfs.admin.Quotas;
import io.keplerfs.base.notes.NotesWeight;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/**
 * Fills one page with the buckets that a caller may see. Its cursor names none of the others. It runs once, and each step waits for the
 * one before.
 *
 * @param <T> what the page keeps of a bucket
 */
public final class ShownBuckets<T> {
    /** A page ends with the bucket that reaches this size in memory. */
    private static final int FULL_BYTES = 2 << 20;

    private final Function<ListOptions, CompletableFuture<Page<Named<T>>>> pages;
    private final int pageSize;
    private final ToIntFunction<T> bytesOf;
    private final List<T> shown = new ArrayList<>();
    private String last = "";
    private int shownBytes;

    /** @param next the name of the last entry, if more follow */
    public record Page<T>(List<T> entries, Optional<String> next) {}

    /** @param entry empty for a bucket that the caller must not see */
    private record Named<T>(String name, Optional<T> entry) {}

    /** @param show empty for a bucket that the caller must not see. It must not keep the settings */
    public ShownBuckets(KeplerCluster cluster, int pageSize, Function<BucketInfo, Optional<T>> show) {
        this(cluster, pageSize, show, small -> 0);
    }

    private ShownBuckets(
            KeplerCluster cluster, int pageSize, Function<BucketInfo, Optional<T>> show, ToIntFunction<T> bytesOf) {
        this(
                options -> cluster.bucketPageAsync(options)
                        .thenApply(page -> new Page<>(
                                page.buckets().stream()
                                        .map(bucket -> new Named<>(bucket.name(), show.apply(bucket)))
                                        .toList(),
                                page.next())),
                pageSize,
                bytesOf);
    }

    private ShownBuckets(
            Function<ListOptions, CompletableFuture<Page<Named<T>>>> pages, int pageSize, ToIntFunction<T> bytesOf) {
        this.pages = pages;
        this.pageSize = pageSize;
        this.bytesOf = bytesOf;
    }

    /** The same for a page that keeps the settings. It ends early if they are large. */
    public static ShownBuckets<BucketInfo> withSettings(
            KeplerCluster cluster, int pageSize, Function<BucketInfo, Optional<BucketInfo>> show) {
        return new ShownBuckets<>(cluster, pageSize, show, bucket -> NotesWeight.bytesOf(bucket.settings()));
    }

    /** The same for the usage of buckets. */
    public static ShownBuckets<BucketUsage> ofUsage(Quotas quotas, int pageSize, Predicate<String> isShown) {
        Function<BucketUsage, Named<BucketUsage>> show = usage ->
                new Named<>(usage.bucket(), isShown.test(usage.bucket()) ? Optional.of(usage) : Optional.empty());
        return new ShownBuckets<>(
                options -> quotas.usagePageAsync(options)
                        .thenApply(page ->
                                new Page<>(page.buckets().stream().map(show).toList(), page.next())),
                pageSize,
                small -> 0);
    }

    /** @param patterns as in {@link io.keplerfs.admin.Rights}. Only names that begin as one of them does are read */
    public CompletableFuture<Page<T>> read(List<String> patterns, String prefix, String after) {
        List<String> beginnings = patterns.stream()
                .map(pattern -> pattern.replace("*", ""))
                .map(begin -> prefix.startsWith(begin) ? prefix : begin)
                .filter(begin -> begin.startsWith(prefix))
                .distinct()
                .sorted()
                .toList();
        CompletableFuture<Boolean> overflowed = completedFuture(false);
        for (String begin : beginnings) {
            if (beginnings.stream().noneMatch(other -> begin.startsWith(other) && !begin.equals(other))) {
                overflowed = overflowed.thenCompose(full -> full
                        ? completedFuture(true)
                        : fill(ListOptions.prefix(begin).withAfter(after), pageSize + 1 - shown.size()));
            }
        }
        return overflowed.thenApply(full -> new Page<>(shown, full ? Optional.of(last) : Optional.empty()));
    }

    /** Completes with whether a bucket has found no room. */
    private CompletableFuture<Boolean> fill(ListOptions from, int count) {
        ListOptions options = from.withPageSize(Math.min(count, ListOptions.MAX_PAGE_SIZE));
        return pages.apply(options).thenCompose(page -> {
            for (Named<T> bucket : page.entries()) {
                Optional<T> entry = bucket.entry();
                if (entry.isPresent() && (shown.size() == pageSize || shownBytes >= FULL_BYTES)) {
                    return completedFuture(true);
                } else if (entry.isPresent()) {
                    shown.add(entry.get());
                    shownBytes += bytesOf.applyAsInt(entry.get());
                    last = bucket.name();
                }
            }
            return page.next()
                    .map(after -> fill(options.withAfter(after), 2 * options.pageSize()))
                    .orElseGet(() -> completedFuture(false));
        });
    }
}
