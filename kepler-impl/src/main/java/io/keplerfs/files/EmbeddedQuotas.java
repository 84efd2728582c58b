package io.keplerfs.files;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.keplerfs.IndeterminateException;
import io.keplerfs.ListOptions;
import io.keplerfs.Waiting;
import io.keplerfs.admin.BucketUsage;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.admin.UsagePage;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.files.format.NameRules;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Serves the usage and the quotas of buckets from this node. Thread-safe. */
record EmbeddedQuotas(FileServices services, AsyncCalls calls) implements Quotas, Waiting.Direct<Quotas> {
    @Override
    public Quotas direct() {
        return new EmbeddedQuotas(services, calls.direct());
    }

    @Override
    public CompletableFuture<BucketUsage> usageAsync(String bucket) {
        return calls.read(() -> {
            NameRules.checkBucket(bucket);
            return services.usage.usage(bucket);
        });
    }

    @Override
    public CompletableFuture<UsagePage> usagePageAsync(ListOptions options) {
        return calls.read(Demand.LISTING, () -> {
            NameRules.checkListing(options);
            return services.usage.page(options);
        });
    }

    @Override
    public CompletableFuture<BucketUsage> countAsync(String bucket) {
        return calls.read(() -> {
            NameRules.checkBucket(bucket);
            return services.usage.count(bucket);
        });
    }

    @Override
    public CompletableFuture<BucketUsage> setAsync(String bucket, Quota quota) {
        Objects.requireNonNull(quota, "quota");
        return calls.write(Demand.CATALOG_CHANGE, (write, patience) -> {
            NameRules.checkBucket(bucket);
            return services.answers
                    .orFirstAnswer(
                            BucketRecord.registerOf(bucket),
                            write,
                            patience,
                            () -> services.bucketChanges.setQuota(bucket, quota, write, patience),
                            done -> BucketRecord.of(done.value())
                                    .map(CompletableFuture::completedFuture)
                                    .orElseGet(() -> failedFuture(new IndeterminateException(
                                            "an earlier attempt has set the quota of bucket '" + bucket
                                                    + "', which was deleted since",
                                            write))))
                    .thenCompose(record -> services.usage.afterNewQuota(bucket, record));
        });
    }

    @Override
    public String toString() {
        return "Quotas[embedded]";
    }
}
