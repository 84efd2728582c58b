package io.keplerfs.micrometer.observed;

import io.keplerfs.KeplerException;
import io.keplerfs.Member;
import io.keplerfs.admin.AccessKeys;
import io.keplerfs.admin.ChunkReport;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.DataKeys;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.NodeMaintenance;
import io.keplerfs.admin.Quotas;
import io.keplerfs.values.ChunkId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link ClusterAdmin}. */
class ObservedClusterAdmin extends ObservedHandle<ClusterAdmin> implements ClusterAdmin {
    ObservedClusterAdmin(ClusterAdmin delegate, Observer observer) {
        super(delegate, observer, ObservedClusterAdmin::of);
    }

    static ClusterAdmin of(ClusterAdmin admin, Observer observer) {
        return admin instanceof NodeMaintenance maintenance
                ? new ObservedNodeMaintenance(admin, maintenance, observer)
                : new ObservedClusterAdmin(admin, observer);
    }

    @Override
    public ClusterViews views() {
        return new ObservedClusterViews(delegate.views(), observer);
    }

    @Override
    public ClusterRepair repair() {
        return new ObservedClusterRepair(delegate.repair(), observer);
    }

    @Override
    public ClusterUpgrade upgrade() {
        return new ObservedClusterUpgrade(delegate.upgrade(), observer);
    }

    @Override
    public Mirrors mirrors() {
        return new ObservedMirrors(delegate.mirrors(), observer);
    }

    @Override
    public Quotas quotas() {
        return new ObservedQuotas(delegate.quotas(), observer);
    }

    @Override
    public DataKeys dataKeys() {
        return new ObservedDataKeys(delegate.dataKeys(), observer);
    }

    @Override
    public AccessKeys accessKeys() {
        return new ObservedAccessKeys(delegate.accessKeys(), observer);
    }

    @Override
    public List<Member> manifestOwners(String bucket, String key) throws KeplerException {
        return observer.in(bucket)
                .at(key)
                .call("clusterAdmin.manifestOwners", () -> delegate.manifestOwners(bucket, key));
    }

    @Override
    public CompletableFuture<List<Member>> manifestOwnersAsync(String bucket, String key) {
        return observer.in(bucket)
                .at(key)
                .async("clusterAdmin.manifestOwners", () -> delegate.manifestOwnersAsync(bucket, key));
    }

    @Override
    public List<ChunkId> chunks(String bucket, String key, long from, int limit) throws KeplerException {
        return observer.in(bucket).at(key).call("clusterAdmin.chunks", () -> delegate.chunks(bucket, key, from, limit));
    }

    @Override
    public CompletableFuture<List<ChunkId>> chunksAsync(String bucket, String key, long from, int limit) {
        return observer.in(bucket)
                .at(key)
                .async("clusterAdmin.chunks", () -> delegate.chunksAsync(bucket, key, from, limit));
    }

    @Override
    public ChunkReport chunk(ChunkId id) throws KeplerException {
        return observer.call("clusterAdmin.chunk", () -> delegate.chunk(id));
    }

    @Override
    public CompletableFuture<ChunkReport> chunkAsync(ChunkId id) {
        return observer.async("clusterAdmin.chunk", () -> delegate.chunkAsync(id));
    }
}
