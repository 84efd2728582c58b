package io.keplerfs.node;

import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.ClusterEntry;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.node.discovery.Discovery;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Tells which members answer this node, and what keeps this node out of their cluster. Thread-safe. */
record ClusterContact(Rpc rpc, Membership membership, Members members, Discovery discovery, CapacityCheck capacity) {
    /** A health check must answer within a second, also while a member is silent. */
    private static final Duration HEALTH_TIMEOUT = Duration.ofMillis(500);

    /** Ends a reason that names members without which there is no majority. */
    static final String IF_LOST =
            ". Only if the silent members have lost their disks for good, see 'kepler force-view --help'"
                    + Views.FORCE_WITHOUT_GATEWAY;

    static String labels(View view, Predicate<ViewMember> which) {
        return view.members().stream().filter(which).map(ViewMember::label).collect(Collectors.joining(", "));
    }

    /** A member that was never called counts as reachable, so it must also have been seen since this node started. */
    boolean answers(NodeId member) {
        return rpc.reachable(member)
                && (member.equals(rpc.self()) || members.met(member).isPresent());
    }

    /** One sentence for the operator of a node that is no member. */
    CompletableFuture<String> reasonToBeOutside(Optional<Ownership> known) {
        return clusterOutside(known)
                .thenCompose(
                        cluster -> lackOfRoom(cluster).thenApply(figures -> figures.orElseGet(() -> explain(cluster))));
    }

    /** Repeats the check with which the members keep this node out. */
    private CompletableFuture<Optional<String>> lackOfRoom(Optional<View> cluster) {
        View view = cluster.orElse(null);
        if (view == null || view.has(rpc.self()) || view.departed().contains(rpc.self())) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        List<ViewMember> next = new ArrayList<>(view.members());
        membership.members().stream()
                .filter(node -> node.ownsData() && node.state() == MemberState.ALIVE)
                .filter(node -> !view.has(node.id()) && !view.departed().contains(node.id()))
                .filter(node -> view.members().stream()
                        .noneMatch(member -> member.label().equals(node.label())))
                .forEach(node -> next.add(ViewMember.of(node)));
        return capacity.reasonsToStayOut(view, view.successor(next))
                .thenApply(reasons -> Optional.ofNullable(reasons.get(rpc.self())));
    }

    /** The view of the cluster that this node is not a member of, but was or wants to be. */
    private CompletableFuture<Optional<View>> clusterOutside(Optional<Ownership> known) {
        return known.isPresent()
                ? CompletableFuture.completedFuture(known.map(Ownership::newest))
                : discovery
                        .entry()
                        .map(joining -> joining.viewToJoin(HEALTH_TIMEOUT))
                        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    private String explain(Optional<View> cluster) {
        if (cluster.isPresent() && cluster.get().departed().contains(rpc.self())) {
            return "drained and removed from the cluster. Stop it, or keep it with 'kepler drain " + rpc.self()
                    + " --cancel'" + Views.withoutGateway("cancel-drain", "cancelDrain");
        }
        Predicate<MemberInfo> isSelf = member -> member.id().equals(rpc.self());
        List<MemberInfo> all = membership.members();
        String label =
                all.stream().filter(isSelf).map(MemberInfo::label).findFirst().orElse("");
        return all.stream()
                .filter(isSelf.negate())
                .filter(other -> other.ownsData() && other.label().equals(label) && rpc.reachable(other.id()))
                .findFirst()
                .map(other -> "node " + other.id() + " at " + other.address().host() + ":"
                        + other.address().gossipPort() + " has the same name " + label
                        + " and still answers. This node takes its place when it is dead. If both are to run, give one of "
                        + "them another NODE_ID and data directory")
                .or(() -> cluster.map(view -> reasonToWait(view, label)))
                .or(() -> discovery.entry().map(ClusterEntry::progress).filter(progress -> !progress.isEmpty()))
                .orElse("not a member of a cluster yet");
    }

    /** @param label name of this node. It takes the place of a member with the same name, which need not come back */
    private String reasonToWait(View cluster, String label) {
        String silent = labels(
                cluster, member -> !answers(member.id()) && !member.label().equals(label));
        return "waiting until the cluster of " + cluster.members().size() + " nodes lets this one in"
                + (silent.isEmpty()
                        ? ""
                        : ". That takes a majority of them, but there is no answer from " + silent
                                + ". Start these with their old data directories" + IF_LOST);
    }
}
