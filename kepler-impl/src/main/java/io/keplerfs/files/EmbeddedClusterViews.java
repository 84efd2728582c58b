package io.keplerfs.files;

import io.keplerfs.Waiting;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.files.context.AsyncCalls;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Serves the views of the cluster to the application of this node. Running calls end when the node closes. Thread-safe. */
record EmbeddedClusterViews(ClusterViews views, AsyncCalls calls)
        implements ClusterViews, Waiting.Direct<ClusterViews> {
    @Override
    public ClusterViews direct() {
        return new EmbeddedClusterViews(views, calls.direct());
    }

    @Override
    public CompletableFuture<ViewStatus> statusAsync() {
        return calls.readAsOperator(views::statusAsync);
    }

    @Override
    public CompletableFuture<Map<NodeId, String>> formerMembersAsync() {
        return calls.readAsOperator(views::formerMembersAsync);
    }

    @Override
    public CompletableFuture<Void> drainAsync(NodeId node) {
        return calls.write((version, patience) -> views.drainAsync(node));
    }

    @Override
    public CompletableFuture<Void> drainAllButAsync(List<NodeId> nodes) {
        return calls.write((version, patience) -> views.drainAllButAsync(nodes));
    }

    @Override
    public CompletableFuture<Void> cancelDrainAsync(NodeId node) {
        return calls.write((version, patience) -> views.cancelDrainAsync(node));
    }

    @Override
    public CompletableFuture<Void> evictAsync(NodeId node) {
        return calls.write((version, patience) -> views.evictAsync(node));
    }

    @Override
    public CompletableFuture<Void> mergeAsync(UUID cluster) {
        return calls.writeAsOperator((version, patience) -> views.mergeAsync(cluster));
    }

    @Override
    public CompletableFuture<Void> forceAsync(List<NodeId> survivors) {
        return calls.writeAsOperator((version, patience) -> views.forceAsync(survivors));
    }

    @Override
    public String toString() {
        return "ClusterViews[embedded]";
    }
}
