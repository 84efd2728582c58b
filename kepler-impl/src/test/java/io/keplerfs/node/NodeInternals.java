package io.keplerfs.node;

import io.keplerfs.NodeHealth;
import io.keplerfs.cluster.monitor.ClusterMonitor;
import io.keplerfs.cluster.register.TombstoneRemovalRpc;
import io.keplerfs.cluster.repair.audit.ManifestAudit;
import io.keplerfs.cluster.repair.compare.AntiEntropy;
import io.keplerfs.cluster.replication.Bandwidth;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.MergeOrders;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.files.context.NodeContext;
import io.keplerfs.spi.Membership;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Opens the parts of a node to the tests of other packages. */
public record NodeInternals(NodeParts parts) {
    public NodeContext context() {
        return parts.nodeContext();
    }

    public MergeOrders mergeOrders() {
        return parts.mergeOrders();
    }

    public ViewAdmin viewAdmin() {
        return parts.viewAdmin();
    }

    public TombstoneRemovalRpc tombstones() {
        return parts.tombstoneSweep().tombstones();
    }

    public Bandwidth bandwidth() {
        return parts.repair().context().bandwidth();
    }

    public AntiEntropy antiEntropy() {
        return parts.repair().ownershipChange().antiEntropy();
    }

    public ManifestAudit audit() {
        return parts.repair().audit();
    }

    /** Builds a monitor that takes snapshots, and records no events. Call it before any message can arrive. */
    public ClusterMonitor buildMonitor(String label) {
        return parts.buildMonitor(label);
    }

    public void wrapServers(BiFunction<Integer, Rpc.Server, Rpc.Server> wrapper) {
        parts.rpc().wrapServers(wrapper);
    }

    public CompletableFuture<NodeHealth> health(boolean withRedundant) {
        return parts.health().health(withRedundant);
    }

    public CompletableFuture<Optional<String>> unfinishedWork() {
        return parts.health().unfinishedWork();
    }

    public void startWithProvider(int replication, Membership.Local local) {

        parts.start(local.self(), replication, List.of("the seed provider"), local, Optional.empty());
    }

    /** Starts a node that has a view, without the jobs that gossip, compare and check by the clock. Call it on the loop. */
    public void startQuietly(int replication, Membership.Local local) {
        parts.startMembership(local.self(), replication, local.seeds(), local, Optional.empty());
        parts.queue().start();
        parts.cluster().start();
    }
}
