package io.keplerfs.client;

import static io.keplerfs.client.ResponseJson.as;

import io.keplerfs.Waiting;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.MissingFiles;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.json.ClusterJson;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Watches and controls the repair jobs of the members over HTTP. Thread-safe. */
record RemoteRepair(RequestFactory requests, GatewayClient client)
        implements ClusterRepair, Waiting.Direct<ClusterRepair> {
    @Override
    public ClusterRepair direct() {
        return new RemoteRepair(requests, client.direct());
    }

    @Override
    public CompletableFuture<RepairReport> statusAsync() {
        return client.fetch(() -> requests.read("repair", ApiUrls.path("v1/repair")), as(ClusterJson.REPAIR));
    }

    @Override
    public CompletableFuture<MissingFiles> missingFilesAsync(String after, int limit) {
        return client.fetch(() -> requests.missingFiles(after, limit), as(ClusterJson.MISSING_FILES));
    }

    @Override
    public CompletableFuture<RepairReport> startAsync(RepairJob job, List<NodeId> nodes) {
        return command(job, "start", nodes);
    }

    @Override
    public CompletableFuture<RepairReport> pauseAsync(RepairJob job, List<NodeId> nodes) {
        return command(job, "pause", nodes);
    }

    @Override
    public CompletableFuture<RepairReport> resumeAsync(RepairJob job, List<NodeId> nodes) {
        return command(job, "resume", nodes);
    }

    private CompletableFuture<RepairReport> command(RepairJob job, String command, List<NodeId> nodes) {
        return client.write(() -> requests.repairCommand(job, command, nodes), as(ClusterJson.REPAIR));
    }

    @Override
    public CompletableFuture<RepairReport> throttleAsync(long bytesPerSecond, List<NodeId> nodes) {
        return client.write(() -> requests.throttle(bytesPerSecond, nodes), as(ClusterJson.REPAIR));
    }

    @Override
    public String toString() {
        return "ClusterRepair[" + client + "]";
    }
}
