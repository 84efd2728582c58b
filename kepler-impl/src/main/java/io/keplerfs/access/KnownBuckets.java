package io.keplerfs.access;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.Consistency;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Tells the gateways what their node knows of buckets, beyond the public API. The defaults are for a gateway without a node. */
public interface KnownBuckets {
    /** Completes with the {@linkplain io.keplerfs.base.wire.BucketNames space} of a bucket, which a link has in place of its name. */
    default CompletableFuture<String> spaceOf(String bucket) {
        return CompletableFuture.completedFuture(bucket);
    }

    /** The same for a request that has just read a file of the bucket. It needs no further round trip. */
    default CompletableFuture<String> spaceAfterRead(String bucket) {
        return spaceOf(bucket);
    }

    /** Completes with all settings of a bucket, as new as a call with this consistency sees them. Fails if there is no such bucket. */
    default CompletableFuture<BucketSettings> settingsOf(String bucket, Consistency consistency, Duration timeout) {
        return CompletableFuture.completedFuture(BucketSettings.DEFAULTS);
    }

    /** The settings that the node has last seen, if it has read them within a minute or can read them now. */
    default CompletableFuture<BucketSettings> recentSettingsOf(String bucket, Duration timeout) {
        return CompletableFuture.completedFuture(BucketSettings.DEFAULTS);
    }

    /** Fails if the node has not read the settings of a bucket for a minute, and cannot read them now. They may allow too much then. */
    default CompletableFuture<?> requireRecentPolicy(String bucket) {
        return CompletableFuture.completedFuture(null);
    }

    /** The bucket as a member without data has last read it. It may have changed since, so it must decide no answer. */
    default Optional<BucketInfo> guess(String bucket) {
        return Optional.empty();
    }
}
