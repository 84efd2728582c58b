package io.keplerfs.client;

import static io.keplerfs.client.ResponseJson.as;

import io.keplerfs.Waiting;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.json.ClusterJson;
import io.keplerfs.values.NodeId;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Shows and changes the view of the cluster over HTTP. Thread-safe. */
record RemoteViews(RequestFactory requests, GatewayClient client)
        implements ClusterViews, Waiting.Direct<ClusterViews> {
    @Override
    public ClusterViews direct() {
        return new RemoteViews(requests, client.direct());
    }

    @Override
    public CompletableFuture<ViewStatus> statusAsync() {
        return client.fetch(
                () -> requests.read("read the view of the cluster", ApiUrls.path("v1/cluster/view")),
                as(ClusterJson.VIEW));
    }

    @Override
    public CompletableFuture<Map<NodeId, String>> formerMembersAsync() {
        return client.fetch(
                () -> requests.read("read the former members", ApiUrls.path("v1/cluster/former-members")),
                as(ClusterJson.FORMER_MEMBERS));
    }

    @Override
    public CompletableFuture<Void> drainAsync(NodeId node) {
        return change(requests.changeView("drain " + node, requests.call("POST", ApiUrls.member(node, "drain"))));
    }

    @Override
    public CompletableFuture<Void> drainAllButAsync(List<NodeId> nodes) {
        return change(requests.shrink(nodes));
    }

    @Override
    public CompletableFuture<Void> cancelDrainAsync(NodeId node) {
        return change(requests.changeView(
                "cancel the drain of " + node, requests.call("DELETE", ApiUrls.member(node, "drain"))));
    }

    @Override
    public CompletableFuture<Void> evictAsync(NodeId node) {
        return change(requests.changeView("evict " + node, requests.call("POST", ApiUrls.member(node, "evict"))));
    }

    @Override
    public CompletableFuture<Void> mergeAsync(UUID cluster) {
        return change(requests.merge(cluster));
    }

    @Override
    public CompletableFuture<Void> forceAsync(List<NodeId> survivors) {
        return change(requests.forceView(survivors));
    }

    @SuppressWarnings("NullAway") // a Void is always null
    private CompletableFuture<Void> change(GatewayRequest request) {
        return client.write(() -> request, response -> {
            ResponseJson.parsed(response, ClusterJson.VIEW::read);
            return null;
        });
    }

    @Override
    public String toString() {
        return "ClusterViews[" + client + "]";
    }
}
