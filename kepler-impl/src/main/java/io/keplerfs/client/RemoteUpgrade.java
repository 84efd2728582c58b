package io.keplerfs.client;

import static io.keplerfs.client.ResponseJson.as;

import io.keplerfs.Waiting;
import io.keplerfs.admin.ClusterUpgrade;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.json.ClusterJson;
import java.util.concurrent.CompletableFuture;

/** Shows and changes the format level of the cluster over HTTP. Thread-safe. */
record RemoteUpgrade(RequestFactory requests, GatewayClient client)
        implements ClusterUpgrade, Waiting.Direct<ClusterUpgrade> {
    @Override
    public ClusterUpgrade direct() {
        return new RemoteUpgrade(requests, client.direct());
    }

    @Override
    public CompletableFuture<UpgradeStatus> statusAsync() {
        return client.fetch(
                () -> requests.read("read the format level", ApiUrls.path("v1/cluster/upgrade")),
                as(ClusterJson.UPGRADE));
    }

    @Override
    public CompletableFuture<UpgradeStatus> holdAsync() {
        return client.write(
                () -> requests.changeView("hold the format level", requests.call("POST", ApiUrls.upgrade("hold"))),
                as(ClusterJson.UPGRADE));
    }

    @Override
    public CompletableFuture<UpgradeStatus> resumeAsync() {
        return client.write(
                () -> requests.changeView(
                        "lift the hold of the format level", requests.call("DELETE", ApiUrls.upgrade("hold"))),
                as(ClusterJson.UPGRADE));
    }

    @Override
    public CompletableFuture<UpgradeStatus> finishAsync() {
        return client.write(
                () -> requests.changeView("raise the format level", requests.call("POST", ApiUrls.upgrade("finish"))),
                as(ClusterJson.UPGRADE));
    }

    @Override
    public String toString() {
        return "ClusterUpgrade[" + client + "]";
    }
}
