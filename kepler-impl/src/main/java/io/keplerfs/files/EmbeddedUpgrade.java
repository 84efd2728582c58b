package io.keplerfs.files;

import io.keplerfs.Waiting;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.files.context.AsyncCalls;
import java.util.concurrent.CompletableFuture;

/** Serves the format level of the cluster to the application of this node. Running calls end when the node closes. Thread-safe. */
record EmbeddedUpgrade(ClusterUpgrade upgrade, AsyncCalls calls)
        implements ClusterUpgrade, Waiting.Direct<ClusterUpgrade> {
    @Override
    public ClusterUpgrade direct() {
        return new EmbeddedUpgrade(upgrade, calls.direct());
    }

    @Override
    public CompletableFuture<UpgradeStatus> statusAsync() {
        return calls.readAsOperator(upgrade::statusAsync);
    }

    @Override
    public CompletableFuture<UpgradeStatus> holdAsync() {
        return calls.write((version, patience) -> upgrade.holdAsync());
    }

    @Override
    public CompletableFuture<UpgradeStatus> resumeAsync() {
        return calls.write((version, patience) -> upgrade.resumeAsync());
    }

    @Override
    public CompletableFuture<UpgradeStatus> finishAsync() {
        return calls.writeAsOperator((version, patience) -> upgrade.finishAsync());
    }

    @Override
    public String toString() {
        return "ClusterUpgrade[embedded]";
    }
}
