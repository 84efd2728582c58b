package io.keplerfs.micrometer.observed;

import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.admin.BucketUsage;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.admin.UsagePage;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link Quotas}. */
final class ObservedQuotas extends ObservedHandle<Quotas> implements Quotas {
    ObservedQuotas(Quotas delegate, Observer observer) {
        super(delegate, observer, ObservedQuotas::new);
    }

    @Override
    public BucketUsage usage(String bucket) throws KeplerException {
        return observer.in(bucket).call("quotas.usage", () -> delegate.usage(bucket));
    }

    @Override
    public CompletableFuture<BucketUsage> usageAsync(String bucket) {
        return observer.in(bucket).async("quotas.usage", () -> delegate.usageAsync(bucket));
    }

    @Override
    public UsagePage usagePage(ListOptions options) throws KeplerException {
        return observer.call("quotas.usagePage", () -> delegate.usagePage(options));
    }

    @Override
    public CompletableFuture<UsagePage> usagePageAsync(ListOptions options) {
        return observer.async("quotas.usagePage", () -> delegate.usagePageAsync(options));
    }

    @Override
    public BucketUsage count(String bucket) throws KeplerException {
        return observer.in(bucket).call("quotas.count", () -> delegate.count(bucket));
    }

    @Override
    public CompletableFuture<BucketUsage> countAsync(String bucket) {
        return observer.in(bucket).async("quotas.count", () -> delegate.countAsync(bucket));
    }

    @Override
    public BucketUsage set(String bucket, Quota quota) throws KeplerException {
        return observer.in(bucket).call("quotas.set", () -> delegate.set(bucket, quota));
    }

    @Override
    public CompletableFuture<BucketUsage> setAsync(String bucket, Quota quota) {
        return observer.in(bucket).async("quotas.set", () -> delegate.setAsync(bucket, quota));
    }
}
