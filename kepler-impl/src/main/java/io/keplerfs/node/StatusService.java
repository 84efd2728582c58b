package io.keplerfs.node;

import io.keplerfs.ClusterStatus;
import io.keplerfs.KeplerEvent;
import io.keplerfs.KeplerListener;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.Subscription;
import io.keplerfs.files.ClusterStatusSource;
import io.keplerfs.http.HealthCheck;
import io.keplerfs.listen.Listeners;
import io.keplerfs.register.HybridClock;
import io.keplerfs.repair.RedundancyCheck;
import io.keplerfs.replication.DiskUsageRpc;
import io.keplerfs.replication.ReplicationQueue;
import io.keplerfs.rpc.Rpc;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.Contact;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import io.keplerfs.view.ClusterFounding;
import io.keplerfs.view.Ownership;
import io.keplerfs.view.View;
import io.keplerfs.view.ViewMember;
import io.keplerfs.view.Views;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Reports the health of this node and the status of all members. Thread-safe. */
final class StatusService implements ClusterStatusSource, HealthCheck {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    /** A health check must answer within a second, also while a member is silent. */
    private static final Duration HEALTH_TIMEOUT = Duration.ofMillis(500);

    private final Rpc rpc;
    private final DiskUsageRpc usages;
    private final Store store;
    private final DiskWatch disk;
    private final HybridClock clock;
    private final Views views;
    private final Membership membership;
    private final Members members;
    private final ReplicationQueue queue;
    private final RedundancyCheck redundancy;
    private final Listeners listeners;
    /** Not bound yet when the first health check of a starting node comes. */
    private final LateBound<ClusterFounding> founding;

    StatusService(
            Rpc rpc,
            Store store,
            DiskWatch disk,
            HybridClock clock,
            Views views,
            Membership membership,
            Members members,
            ReplicationQueue queue,
            RedundancyCheck redundancy,
            Listeners listeners,
            LateBound<ClusterFounding> founding) {
        this.rpc = rpc;
        this.usages = new DiskUsageRpc(rpc);
        this.store = store;
        this.disk = disk;
        this.clock = clock;
        this.views = views;
        this.membership = membership;
        this.members = members;
        this.queue = queue;
        this.redundancy = redundancy;
        this.listeners = listeners;
        this.founding = founding;
        usages.serve(store);
    }

    @Override
    public CompletableFuture<ClusterStatus> status() {
        Optional<Ownership> ownership = views.ownership();
        Set<NodeId> all = new LinkedHashSet<>();
        all.add(rpc.self());
        membership.members().forEach(info -> all.add(info.id()));
        ownership.ifPresent(known -> all.addAll(known.allMembers()));
        Membership.Report report = membership.report();
        return describe(all, report.contacts())
                .thenCombine(
                        health(false),
                        (described, health) -> new ClusterStatus(
                                rpc.self(),
                                health,
                                views.clusterId(),
                                ownership.map(known -> known.newest().epoch()).orElse(0L),
                                ownership.map(known -> known.next().isEmpty()).orElse(false),
                                ownership
                                        .map(known -> known.current().replication())
                                        .orElse(0),
                                queue.waiting(),
                                Backlog.copies(queue.backlog()),
                                report.localHealth(),
                                described.stream()
                                        .sorted(Comparator.comparing(Member::label)
                                                .thenComparing(Member::id))
                                        .toList()));
    }

    @Override
    public CompletableFuture<List<Member>> members(List<List<NodeId>> ownerSets) {
        Set<NodeId> all = new LinkedHashSet<>();
        ownerSets.forEach(all::addAll);
        return describe(all, membership.report().contacts());
    }

    private CompletableFuture<List<Member>> describe(Set<NodeId> ids, Map<NodeId, Contact> contacts) {
        Map<NodeId, MemberInfo> listed =
                membership.members().stream().collect(Collectors.toMap(MemberInfo::id, info -> info));
        List<CompletableFuture<Optional<Member>>> answers =
                ids.stream().map(id -> describe(id, listed, contacts)).toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(all -> answers.stream()
                        .map(CompletableFuture::join)
                        .flatMap(Optional::stream)
                        .collect(Collectors.toList()));
    }

    private CompletableFuture<Optional<Member>> describe(
            NodeId id, Map<NodeId, MemberInfo> listed, Map<NodeId, Contact> contacts) {
        Optional<MemberInfo> info = Optional.ofNullable(listed.get(id)).or(() -> members.find(id));
        return usages.usage(id, TIMEOUT)
                .thenApply(known -> info.map(member -> member(member, known, Optional.ofNullable(contacts.get(id)))));
    }

    private Member member(MemberInfo info, DiskUsageRpc.Usage usage, Optional<Contact> contact) {
        Optional<View> view = views.ownership().map(Ownership::newest);
        boolean owner = view.flatMap(v -> v.member(info.id()))
                .filter(member -> !member.draining())
                .isPresent();
        return new Member(
                info.id(),
                info.label(),
                info.zone(),
                info.weight(),
                info.address(),
                info.state(),
                info.incarnation(),
                owner,
                owner ? view.get().ring().share(info.id()) : 0,
                usage.chunks(),
                usage.bytes(),
                contact);
    }

    @Override
    public Set<NodeId> peers() {
        return membership.members().stream()
                .filter(member -> member.state() == MemberState.ALIVE || member.state() == MemberState.SUSPECT)
                .map(MemberInfo::id)
                .collect(Collectors.toSet());
    }

    @Override
    public Subscription onEvent(KeplerListener listener) {
        return listeners.add(listener);
    }

    @Override
    public void emit(KeplerEvent event) {
        listeners.tell(event);
    }

    /** Number of nodes that own data in the newest view. */
    int owners() {
        return views.ownership().map(known -> known.newest().owners().size()).orElse(0);
    }

    /** What this node or the other members still have to do, see {@link RolloutGate}. Empty if nothing. Waits for them. */
    Optional<String> unfinishedWork() {
        NodeHealth own = health(false).join();
        return own.ready() ? redundancy.unfinishedWork().join() : Optional.of(own.reason());
    }

    /** Makes this node not ready, although it goes on serving. */
    void announceStop() {
        redundancy.announceStop();
    }

    @Override
    public CompletableFuture<NodeHealth> liveness() {
        return store.failed()
                .map(cause -> notReady(false, "the disk failed: " + cause + ". Repair it and restart the node"))
                .orElseGet(() -> notReady(true, "the node runs, and its disk has not failed"));
    }

    /**
     * Health of this node.
     *
     * <p>It asks the members that answer whether their disks are full. While one falls silent, this takes up to half a second.
     *
     * @param withRedundant whether to find out if another node may be stopped. Otherwise {@code redundant} is false
     */
    @Override
    public CompletableFuture<NodeHealth> health(boolean withRedundant) {
        if (store.failed().isPresent()) {
            return liveness();
        }
        if (disk.isDown()) {
            return notReady(
                    true,
                    "the disk has not answered for " + DiskWatch.LIMIT.toSeconds()
                            + " s or more. The node goes on when it does");
        }
        Optional<Ownership> known = views.ownership();
        if (known.isEmpty() || !known.get().newest().has(rpc.self())) {
            return clusterOutside(known).thenCompose(view -> notReady(true, reasonToBeOutside(view)));
        }
        Ownership ownership = known.get();
        Set<NodeId> answering =
                ownership.allMembers().stream().filter(this::answers).collect(Collectors.toSet());
        CompletableFuture<NodeHealth> health = usages.full(answering).thenApply(full -> {
            Set<NodeId> writable = new HashSet<>(answering);
            writable.removeAll(full);
            double writableShare = ownership.writableShare(writable);
            if (redundancy.isStopping()) {
                return new NodeHealth(true, false, writableShare, false, "this node is stopping");
            }
            boolean serves = ownership.writableShare(answering) > 0;
            String reason = reason(ownership.newest(), answering, full);
            // Without ballots this node writes nothing. So the others should get the requests while they can write.
            return clock.isFailing()
                    ? new NodeHealth(
                            true,
                            serves && writableShare == 0,
                            0,
                            false,
                            "this node cannot write to its disk. Make room on it; " + reason)
                    : new NodeHealth(true, serves, writableShare, false, reason);
        });
        return !withRedundant
                ? health
                : health.thenCombine(
                        redundancy.obstacle(),
                        (now, obstacle) -> new NodeHealth(
                                true,
                                now.ready(),
                                now.writableShare(),
                                obstacle.isEmpty(),
                                now.ready()
                                        ? obstacle.orElse("all members answer and have all their copies")
                                        : now.reason()));
    }

    private static String reason(View view, Set<NodeId> answering, Set<NodeId> full) {
        List<String> reasons = new ArrayList<>();
        String silent = labels(view, member -> !answering.contains(member.id()));
        if (!silent.isEmpty()) {
            reasons.add("no answer from " + silent);
        }
        if (!full.isEmpty()) {
            reasons.add("no room for new files on " + labels(view, member -> full.contains(member.id())));
        }
        return reasons.isEmpty() ? "all members answer" : String.join("; ", reasons);
    }

    private static String labels(View view, Predicate<ViewMember> which) {
        return view.members().stream().filter(which).map(ViewMember::label).collect(Collectors.joining(", "));
    }

    /** A member that was never called counts as reachable, so it must also have been seen since this node started. */
    private boolean answers(NodeId member) {
        return rpc.reachable(member)
                && (member.equals(rpc.self()) || members.met(member).isPresent());
    }

    private static CompletableFuture<NodeHealth> notReady(boolean live, String reason) {
        return CompletableFuture.completedFuture(new NodeHealth(live, false, 0, false, reason));
    }

    /** The view of the cluster that this node is not a member of, but was or wants to be. */
    private CompletableFuture<Optional<View>> clusterOutside(Optional<Ownership> known) {
        return known.isPresent()
                ? CompletableFuture.completedFuture(known.map(Ownership::newest))
                : founding.find()
                        .map(joining -> joining.viewToJoin(HEALTH_TIMEOUT))
                        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    private String reasonToBeOutside(Optional<View> cluster) {
        if (cluster.isPresent() && cluster.get().departed().contains(rpc.self())) {
            return "drained and removed from the cluster. Stop it, or keep it with 'kepler drain " + rpc.self()
                    + " --cancel'";
        }
        Predicate<MemberInfo> isSelf = member -> member.id().equals(rpc.self());
        List<MemberInfo> all = membership.members();
        String label =
                all.stream().filter(isSelf).map(MemberInfo::label).findFirst().orElse("");
        return all.stream()
                .filter(isSelf.negate())
                .filter(other -> other.label().equals(label) && rpc.reachable(other.id()))
                .findFirst()
                .map(other -> "node " + other.id() + " at " + other.address().host() + ":"
                        + other.address().gossipPort() + " has the same name " + label
                        + " and still answers. This node takes its place when it is dead. If both are to run, give one of "
                        + "them another NODE_ID and data directory")
                .or(() -> cluster.map(view -> reasonToWait(view, label)))
                .or(() -> founding.find().map(ClusterFounding::progress).filter(progress -> !progress.isEmpty()))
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
                                + ". Start these with their old data directories");
    }
}
