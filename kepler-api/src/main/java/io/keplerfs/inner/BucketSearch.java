package io.keplerfs.inner;

import io.keplerfs.BucketInfo;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.Waiting;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Finds buckets page by page, because the settings of all buckets may not fit into memory. */
public final class BucketSearch {
    private BucketSearch() {}

    public static List<String> names(KeplerCluster cluster, Predicate<BucketInfo> isWanted) throws KeplerException {
        return Waiting.forResult(namesAsync(Waiting.withoutCallbackExecutor(cluster), isWanted));
    }

    /** Async twin of {@link #names}. */
    public static CompletableFuture<List<String>> namesAsync(KeplerCluster cluster, Predicate<BucketInfo> isWanted) {
        return addNames(cluster, isWanted, ListOptions.prefix(""), new ArrayList<>());
    }

    private static CompletableFuture<List<String>> addNames(
            KeplerCluster cluster, Predicate<BucketInfo> isWanted, ListOptions from, List<String> found) {
        return cluster.bucketPageAsync(from).thenCompose(page -> {
            page.buckets().stream().filter(isWanted).map(BucketInfo::name).forEach(found::add);
            return page.next()
                    .map(after -> addNames(cluster, isWanted, from.withAfter(after), found))
                    .orElseGet(() -> CompletableFuture.completedFuture(found));
        });
    }
}
