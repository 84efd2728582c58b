package io.keplerfs.gateway.s3.call;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.BucketInfo;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.KeplerCluster;
import io.keplerfs.NotFoundException;
import io.keplerfs.access.Authenticator;
import io.keplerfs.access.KeyCache;
import io.keplerfs.access.KnownBuckets;
import io.keplerfs.access.Users;
import io.keplerfs.base.async.CompletionFailures;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.base.notes.WebhookOptions;
import io.keplerfs.base.rules.TrashPolicy;
import io.keplerfs.gateway.s3.encryption.EncryptionKeys;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.signature.Authentication;
import io.keplerfs.gateway.web.WebServer;
import io.keplerfs.values.S3Options;
import io.keplerfs.values.VersionId;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Holds what all requests to one endpoint share. Thread-safe. */
public final class S3Context {
    /** An unknown name costs a read from other nodes, which goes on when the client has left. So strangers get only so many at once. */
    static final int MOST_ANONYMOUS_LOOKUPS = 128;

    public final WebServer server;
    public final S3Options options;
    final KeplerCluster cluster;
    public final WebhookOptions.Replacement webhooks;
    final RandomGenerator random;
    public final Authentication authentication;

    public final EncryptionKeys encryptionKeys;
    public final RequestLog log;
    private final Semaphore anonymousLookups = new Semaphore(MOST_ANONYMOUS_LOOKUPS);
    public final KeyCache keys;
    private final Supplier<KnownBuckets> buckets;
    private final LongSupplier clusterMillis;

    /** Starts anywhere, so that the ids of nodes and of their runs differ. */
    private final AtomicLong requestIds;

    public S3Context(
            WebServer server,
            S3Options options,
            KeplerCluster cluster,
            WebhookOptions.Replacement webhooks,
            Authenticator authenticator,
            LongSupplier clusterMillis,
            RandomGenerator random,
            WrappingKeys wrappingKeys,
            boolean auditsWrites) {
        this.server = server;
        this.options = options;
        this.cluster = cluster;
        this.webhooks = webhooks;
        this.clusterMillis = clusterMillis;
        this.random = random;
        this.authentication = new Authentication(authenticator, server.options().wallClock(), options.signatureV2());
        this.keys = authenticator.keys();
        this.buckets = authenticator::buckets;
        this.encryptionKeys = new EncryptionKeys(wrappingKeys);
        this.log = new RequestLog(server.audit(), auditsWrites);
        this.requestIds = new AtomicLong(random.nextLong());
    }

    /** The users as the node knows them now. */
    public Users users() {
        return keys.users();
    }

    /** For a write whose answer names its id. The time in it lets the store find the version, and recognise a retry. */
    public VersionId newVersionId() {
        return VersionId.notBefore(clusterMillis.getAsLong(), random.nextLong());
    }

    long clusterMillis() {
        return clusterMillis.getAsLong();
    }

    String newRequestId() {
        return HexFormat.of().toHexDigits(requestIds.incrementAndGet());
    }

    /** See {@link KnownBuckets#guess}. */
    public Optional<BucketInfo> guessBucket(String name) {
        return buckets.get().guess(name);
    }

    /** Fails with NoSuchBucket, also for a name that no bucket can have. */
    public CompletableFuture<BucketInfo> findBucket(String name) {
        return recentBucket(name).thenCompose(this::asJudged).exceptionallyCompose(failure -> {
            Throwable outcome = CompletionFailures.unwrap(failure);
            boolean missing = outcome instanceof NotFoundException || outcome instanceof InvalidRequestException;
            return failedFuture(
                    missing
                            ? S3Error.NO_SUCH_BUCKET
                                    .because("the bucket does not exist")
                                    .withDetail("BucketName", name)
                            : outcome);
        });
    }

    private CompletableFuture<BucketInfo> recentBucket(String name) {
        return buckets.get().requireRecentPolicy(name).thenCompose(recent -> cluster.bucketInfoAsync(name));
    }

    private CompletableFuture<BucketInfo> asJudged(BucketInfo stored) {
        return TrashPolicy.addTo(
                        stored.name(),
                        stored.settings(),
                        swept -> recentBucket(swept).thenApply(BucketInfo::settings))
                .thenApply(settings -> new BucketInfo(stored.name(), stored.createdAt(), settings));
    }

    /** As {@link #findBucket}, but fails with SlowDown beyond {@link #MOST_ANONYMOUS_LOOKUPS}. */
    public CompletableFuture<BucketInfo> findBucketForStranger(String name) {
        return anonymousLookups.tryAcquire()
                ? findBucket(name).whenComplete((bucket, failure) -> anonymousLookups.release())
                : failedFuture(S3Error.SLOW_DOWN.because("too many anonymous requests wait for their buckets"));
    }
}
