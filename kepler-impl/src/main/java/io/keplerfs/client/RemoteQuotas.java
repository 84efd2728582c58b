package io.keplerfs.client;

import static io.keplerfs.client.ResponseJson.as;

import io.keplerfs.ListOptions;
import io.keplerfs.Waiting;
import io.keplerfs.admin.BucketUsage;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.admin.UsagePage;
import io.keplerfs.json.UsageJson;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Shows and limits the usage of buckets over HTTP. Thread-safe. */
record RemoteQuotas(RequestFactory requests, GatewayClient client) implements Quotas, Waiting.Direct<Quotas> {
    @Override
    public Quotas direct() {
        return new RemoteQuotas(requests, client.direct());
    }

    @Override
    public CompletableFuture<BucketUsage> usageAsync(String bucket) {
        return client.fetch(
                () -> requests.harmless("usage of bucket " + bucket, () -> ApiUrls.usage(bucket)), as(UsageJson.USAGE));
    }

    @Override
    public CompletableFuture<UsagePage> usagePageAsync(ListOptions options) {
        return client.fetch(
                () -> requests.flatPage("usage of buckets", ApiUrls.path("v1/usage"), options), as(UsageJson.PAGE));
    }

    @Override
    public CompletableFuture<BucketUsage> countAsync(String bucket) {
        return client.fetch(() -> requests.count(bucket), as(UsageJson.USAGE));
    }

    @Override
    public CompletableFuture<BucketUsage> setAsync(String bucket, Quota quota) {
        Objects.requireNonNull(quota, "quota");
        return client.write(() -> requests.setQuota(bucket, quota), as(UsageJson.USAGE));
    }

    @Override
    public String toString() {
        return "Quotas[" + client + "]";
    }
}
