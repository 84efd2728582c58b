package io.keplerfs.micrometer.observed;

import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketPage;
import io.keplerfs.BucketSettings;
import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.KeplerListener;
import io.keplerfs.ListOptions;
import io.keplerfs.Member;
import io.keplerfs.Subscription;
import io.keplerfs.admin.ClusterAdmin;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Observes the calls of {@link KeplerCluster}. */
public final class ObservedKeplerCluster extends ObservedHandle<KeplerCluster> implements KeplerCluster {
    ObservedKeplerCluster(KeplerCluster delegate, Observer observer) {
        super(delegate, observer, ObservedKeplerCluster::new);
    }

    /** A cluster that is observed already gets these settings in place of its former ones. */
    public static KeplerCluster of(KeplerCluster cluster, Supplier<ObservationRegistry> registry, boolean showsKeys) {
        KeplerCluster plain = cluster instanceof ObservedKeplerCluster observed ? observed.delegate : cluster;
        return new ObservedKeplerCluster(plain, new Observer(new Spans(registry, showsKeys), Subject.NONE));
    }

    @Override
    public Bucket createBucket(String name) throws KeplerException {
        return observer.in(name).call("createBucket", () -> delegate.createBucket(name), ObservedBucket::of);
    }

    @Override
    public CompletableFuture<Bucket> createBucketAsync(String name) {
        return observer.in(name).async("createBucket", () -> delegate.createBucketAsync(name), ObservedBucket::of);
    }

    @Override
    public BucketInfo createBucket(String name, BucketSettings settings) throws KeplerException {
        return observer.in(name).call("createBucket", () -> delegate.createBucket(name, settings));
    }

    @Override
    public CompletableFuture<BucketInfo> createBucketAsync(String name, BucketSettings settings) {
        return observer.in(name).async("createBucket", () -> delegate.createBucketAsync(name, settings));
    }

    @Override
    public BucketInfo bucketInfo(String name) throws KeplerException {
        return observer.in(name).call("bucketInfo", () -> delegate.bucketInfo(name));
    }

    @Override
    public CompletableFuture<BucketInfo> bucketInfoAsync(String name) {
        return observer.in(name).async("bucketInfo", () -> delegate.bucketInfoAsync(name));
    }

    @Override
    public BucketInfo changeBucket(String name, UnaryOperator<BucketSettings> change) throws KeplerException {
        return observer.in(name).call("changeBucket", () -> delegate.changeBucket(name, change));
    }

    @Override
    public CompletableFuture<BucketInfo> changeBucketAsync(String name, UnaryOperator<BucketSettings> change) {
        return observer.in(name).async("changeBucket", () -> delegate.changeBucketAsync(name, change));
    }

    @Override
    public BucketInfo replaceSettings(BucketInfo seen, BucketSettings settings) throws KeplerException {
        return observer.in(seen.name()).call("replaceSettings", () -> delegate.replaceSettings(seen, settings));
    }

    @Override
    public CompletableFuture<BucketInfo> replaceSettingsAsync(BucketInfo seen, BucketSettings settings) {
        return observer.in(seen.name()).async("replaceSettings", () -> delegate.replaceSettingsAsync(seen, settings));
    }

    @Override
    public Bucket bucket(String name) {
        return ObservedBucket.of(delegate.bucket(name), observer.in(name));
    }

    @Override
    public List<BucketInfo> buckets() throws KeplerException {
        return observer.call("buckets", delegate::buckets);
    }

    @Override
    public CompletableFuture<List<BucketInfo>> bucketsAsync() {
        return observer.async("buckets", delegate::bucketsAsync);
    }

    @Override
    public BucketPage bucketPage(ListOptions options) throws KeplerException {
        return observer.call("bucketPage", () -> delegate.bucketPage(options));
    }

    @Override
    public CompletableFuture<BucketPage> bucketPageAsync(ListOptions options) {
        return observer.async("bucketPage", () -> delegate.bucketPageAsync(options));
    }

    @Override
    public void deleteBucket(String name) throws KeplerException {
        observer.in(name).run("deleteBucket", () -> delegate.deleteBucket(name));
    }

    @Override
    public CompletableFuture<Void> deleteBucketAsync(String name) {
        return observer.in(name).async("deleteBucket", () -> delegate.deleteBucketAsync(name));
    }

    @Override
    public ClusterStatus status() throws KeplerException {
        return observer.call("status", delegate::status);
    }

    @Override
    public CompletableFuture<ClusterStatus> statusAsync() {
        return observer.async("status", delegate::statusAsync);
    }

    @Override
    public List<Member> members() throws KeplerException {
        return observer.call("members", delegate::members);
    }

    @Override
    public Subscription onEvent(KeplerListener listener) {
        return delegate.onEvent(listener);
    }

    @Override
    public ClusterAdmin admin() {
        return ObservedClusterAdmin.of(delegate.admin(), observer);
    }

    @Override
    public void close() {
        delegate.close();
    }
}
