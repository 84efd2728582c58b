package io.keplerfs.micrometer.observed;

import io.keplerfs.KeplerException;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.UpgradeStatus;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link ClusterUpgrade}. */
final class ObservedClusterUpgrade extends ObservedHandle<ClusterUpgrade> implements ClusterUpgrade {
    ObservedClusterUpgrade(ClusterUpgrade delegate, Observer observer) {
        super(delegate, observer, ObservedClusterUpgrade::new);
    }

    @Override
    public UpgradeStatus status() throws KeplerException {
        return observer.call("clusterUpgrade.status", delegate::status);
    }

    @Override
    public CompletableFuture<UpgradeStatus> statusAsync() {
        return observer.async("clusterUpgrade.status", delegate::statusAsync);
    }

    @Override
    public UpgradeStatus hold() throws KeplerException {
        return observer.call("clusterUpgrade.hold", delegate::hold);
    }

    @Override
    public CompletableFuture<UpgradeStatus> holdAsync() {
        return observer.async("clusterUpgrade.hold", delegate::holdAsync);
    }

    @Override
    public UpgradeStatus resume() throws KeplerException {
        return observer.call("clusterUpgrade.resume", delegate::resume);
    }

    @Override
    public CompletableFuture<UpgradeStatus> resumeAsync() {
        return observer.async("clusterUpgrade.resume", delegate::resumeAsync);
    }

    @Override
    public UpgradeStatus finish() throws KeplerException {
        return observer.call("clusterUpgrade.finish", delegate::finish);
    }

    @Override
    public CompletableFuture<UpgradeStatus> finishAsync() {
        return observer.async("clusterUpgrade.finish", delegate::finishAsync);
    }
}
