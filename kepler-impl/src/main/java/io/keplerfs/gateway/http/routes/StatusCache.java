package io.keplerfs.gateway.http.routes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerCluster;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Caches the cluster status for a second, so that many scrapers cost one request. Thread-safe. */
final class StatusCache {
    private static final long FRESH_NANOS = Duration.ofSeconds(1).toNanos();

    /** After this time a request without an answer is repeated. */
    private static final long RETRY_NANOS = Duration.ofSeconds(30).toNanos();

    private final KeplerCluster cluster;
    private final LongSupplier nanoClock;

    @GuardedBy("this")
    private @Nullable CompletableFuture<ClusterStatus> newest;

    @GuardedBy("this")
    private long requestedAt;

    StatusCache(KeplerCluster cluster, LongSupplier nanoClock) {
        this.cluster = cluster;
        this.nanoClock = nanoClock;
    }

    synchronized CompletableFuture<ClusterStatus> get() {
        CompletableFuture<ClusterStatus> status = newest;
        long age = nanoClock.getAsLong() - requestedAt;
        if (status == null || age > (status.isDone() ? FRESH_NANOS : RETRY_NANOS)) {
            requestedAt = nanoClock.getAsLong();
            status = cluster.statusAsync();
            newest = status;
        }
        return status;
    }
}
