package io.keplerfs.micrometer.observed;

import io.keplerfs.KeplerException;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/** Observes the calls of {@link ClusterViews}. */
final class ObservedClusterViews extends ObservedHandle<ClusterViews> implements ClusterViews {
    ObservedClusterViews(ClusterViews delegate, Observer observer) {
        super(delegate, observer, ObservedClusterViews::new);
    }

    @Override
    public ViewStatus status() throws KeplerException {
        return observer.call("clusterViews.status", delegate::status);
    }

    @Override
    public CompletableFuture<ViewStatus> statusAsync() {
        return observer.async("clusterViews.status", delegate::statusAsync);
    }

    @Override
    public Map<NodeId, String> formerMembers() throws KeplerException {
        return observer.call("clusterViews.formerMembers", delegate::formerMembers);
    }

    @Override
    public CompletableFuture<Map<NodeId, String>> formerMembersAsync() {
        return observer.async("clusterViews.formerMembers", delegate::formerMembersAsync);
    }

    @Override
    public void drain(NodeId node) throws KeplerException {
        observer.run("clusterViews.drain", () -> delegate.drain(node));
    }

    @Override
    public CompletableFuture<Void> drainAsync(NodeId node) {
        return observer.async("clusterViews.drain", () -> delegate.drainAsync(node));
    }

    @Override
    public void shrinkTo(List<NodeId> nodes) throws KeplerException, InterruptedException {
        observer.run("clusterViews.shrinkTo", () -> delegate.shrinkTo(nodes));
    }

    @Override
    public void awaitShrinkTo(List<NodeId> nodes, LongConsumer progress) throws KeplerException, InterruptedException {
        observer.run("clusterViews.awaitShrinkTo", () -> delegate.awaitShrinkTo(nodes, progress));
    }

    @Override
    public void awaitShrinkTo(List<NodeId> nodes, ViewStatus before, LongConsumer progress)
            throws KeplerException, InterruptedException {
        observer.run("clusterViews.awaitShrinkTo", () -> delegate.awaitShrinkTo(nodes, before, progress));
    }

    @Override
    public void drainAllBut(List<NodeId> nodes) throws KeplerException {
        observer.run("clusterViews.drainAllBut", () -> delegate.drainAllBut(nodes));
    }

    @Override
    public CompletableFuture<Void> drainAllButAsync(List<NodeId> nodes) {
        return observer.async("clusterViews.drainAllBut", () -> delegate.drainAllButAsync(nodes));
    }

    @Override
    public void cancelDrain(NodeId node) throws KeplerException {
        observer.run("clusterViews.cancelDrain", () -> delegate.cancelDrain(node));
    }

    @Override
    public CompletableFuture<Void> cancelDrainAsync(NodeId node) {
        return observer.async("clusterViews.cancelDrain", () -> delegate.cancelDrainAsync(node));
    }

    @Override
    public void evict(NodeId node) throws KeplerException {
        observer.run("clusterViews.evict", () -> delegate.evict(node));
    }

    @Override
    public CompletableFuture<Void> evictAsync(NodeId node) {
        return observer.async("clusterViews.evict", () -> delegate.evictAsync(node));
    }

    @Override
    public void merge(UUID cluster) throws KeplerException {
        observer.run("clusterViews.merge", () -> delegate.merge(cluster));
    }

    @Override
    public CompletableFuture<Void> mergeAsync(UUID cluster) {
        return observer.async("clusterViews.merge", () -> delegate.mergeAsync(cluster));
    }

    @Override
    public void force(List<NodeId> survivors) throws KeplerException {
        observer.run("clusterViews.force", () -> delegate.force(survivors));
    }

    @Override
    public CompletableFuture<Void> forceAsync(List<NodeId> survivors) {
        return observer.async("clusterViews.force", () -> delegate.forceAsync(survivors));
    }
}
