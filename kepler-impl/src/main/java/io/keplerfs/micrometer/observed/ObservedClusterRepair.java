package io.keplerfs.micrometer.observed;

import io.keplerfs.KeplerException;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link ClusterRepair}. */
final class ObservedClusterRepair extends ObservedHandle<ClusterRepair> implements ClusterRepair {
    ObservedClusterRepair(ClusterRepair delegate, Observer observer) {
        super(delegate, observer, ObservedClusterRepair::new);
    }

    @Override
    public RepairReport status() throws KeplerException {
        return observer.call("clusterRepair.status", delegate::status);
    }

    @Override
    public CompletableFuture<RepairReport> statusAsync() {
        return observer.async("clusterRepair.status", delegate::statusAsync);
    }

    @Override
    public MissingFiles missingFiles(String after, int limit) throws KeplerException {
        return observer.call("clusterRepair.missingFiles", () -> delegate.missingFiles(after, limit));
    }

    @Override
    public CompletableFuture<MissingFiles> missingFilesAsync(String after, int limit) {
        return observer.async("clusterRepair.missingFiles", () -> delegate.missingFilesAsync(after, limit));
    }

    @Override
    public RepairReport start(RepairJob job, NodeId... nodes) throws KeplerException {
        return observer.call("clusterRepair.start", () -> delegate.start(job, nodes));
    }

    @Override
    public CompletableFuture<RepairReport> startAsync(RepairJob job, List<NodeId> nodes) {
        return observer.async("clusterRepair.start", () -> delegate.startAsync(job, nodes));
    }

    @Override
    public RepairReport pause(RepairJob job, NodeId... nodes) throws KeplerException {
        return observer.call("clusterRepair.pause", () -> delegate.pause(job, nodes));
    }

    @Override
    public CompletableFuture<RepairReport> pauseAsync(RepairJob job, List<NodeId> nodes) {
        return observer.async("clusterRepair.pause", () -> delegate.pauseAsync(job, nodes));
    }

    @Override
    public RepairReport resume(RepairJob job, NodeId... nodes) throws KeplerException {
        return observer.call("clusterRepair.resume", () -> delegate.resume(job, nodes));
    }

    @Override
    public CompletableFuture<RepairReport> resumeAsync(RepairJob job, List<NodeId> nodes) {
        return observer.async("clusterRepair.resume", () -> delegate.resumeAsync(job, nodes));
    }

    @Override
    public RepairReport throttle(long bytesPerSecond, NodeId... nodes) throws KeplerException {
        return observer.call("clusterRepair.throttle", () -> delegate.throttle(bytesPerSecond, nodes));
    }

    @Override
    public CompletableFuture<RepairReport> throttleAsync(long bytesPerSecond, List<NodeId> nodes) {
        return observer.async("clusterRepair.throttle", () -> delegate.throttleAsync(bytesPerSecond, nodes));
    }
}
