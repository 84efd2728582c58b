package io.keplerfs.inner;

import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.Waiting;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/** Finds buckets page by page, because the settings of all buckets may not fit into memory. */
public final class BucketSearch {
    private BucketSearch() {}

    public static List<String> names(KeplerCluster cluster, Predicate<BucketInfo> isWanted) throws KeplerException {
        return Waiting.forResult(namesAsync(Waiting.withoutCallbackExecutor(cluster), isWanted));
    }

    /** Async twin of {@link #names}. */
    public static CompletableFuture<List<String>> namesAsync(KeplerCluster cluster, Predicate<BucketInfo> isWanted) {
        return collect(cluster, bucket -> isWanted.test(bucket) ? Optional.of(bucket.name()) : Optional.empty());
    }

    /** @param keep takes from a bucket what stays in memory after its page */
    public static <T> CompletableFuture<List<T>> collect(
            KeplerCluster cluster, Function<BucketInfo, Optional<T>> keep) {
        return collect(cluster, keep, ListOptions.prefix(""), new ArrayList<>());
    }

    private static <T> CompletableFuture<List<T>> collect(
            KeplerCluster cluster, Function<BucketInfo, Optional<T>> keep, ListOptions from, List<T> found) {
        return cluster.bucketPageAsync(from).thenCompose(page -> {
            page.buckets().forEach(bucket -> keep.apply(bucket).ifPresent(found::add));
            return page.next()
                    .map(after -> collect(cluster, keep, from.withAfter(after), found))
                    .orElseGet(() -> CompletableFuture.completedFuture(List.copyOf(found)));
        });
    }
}
