package io.keplerfs.node;

import io.keplerfs.PreconditionFailedException;
import io.keplerfs.admin.ClusterViews;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.identity.IdentityGuard;
import io.keplerfs.cluster.repair.control.ForcedViewRelay;
import io.keplerfs.cluster.repair.ownership.Drain;
import io.keplerfs.cluster.repair.redundancy.RedundancyCheck;
import io.keplerfs.cluster.replication.DiskUsageRpc;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.MergeOrders;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewAdmin;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.cluster.view.Views;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Shows and changes the view of the cluster for operators of this node. Thread-safe. */
final class NodeViews implements ClusterViews {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final Rpc rpc;
    private final Store store;
    private final Views views;
    private final ViewAdmin viewAdmin;
    private final MergeOrders mergeOrders;
    private final RedundancyCheck redundancy;
    private final IdentityGuard guard;
    private final CapacityCheck capacity;

    NodeViews(
            Rpc rpc,
            Store store,
            Views views,
            ViewAdmin viewAdmin,
            MergeOrders mergeOrders,
            RedundancyCheck redundancy,
            IdentityGuard guard,
            CapacityCheck capacity) {
        this.capacity = capacity;
        this.rpc = rpc;
        this.store = store;
        this.views = views;
        this.viewAdmin = viewAdmin;
        this.mergeOrders = mergeOrders;
        this.redundancy = redundancy;
        this.guard = guard;
    }

    @Override
    public CompletableFuture<ViewStatus> statusAsync() {
        return views.ownership()
                .map(this::describe)
                .orElseGet(() -> CompletableFuture.completedFuture(new ViewStatus(
                        0, false, 0, 0, List.of(), List.of(), "this node is not a member of a cluster yet")));
    }

    /** The store keeps every peer that this node has met. A member without data stores none, and knows only those of its own run. */
    @Override
    public CompletableFuture<Map<NodeId, String>> formerMembersAsync() {
        View view = views.ownership().map(Ownership::newest).orElse(null);
        if (view == null) {
            return CompletableFuture.completedFuture(Map.of());
        }
        return store.read(Store.Snapshot::peers).thenApply(peers -> {
            Map<NodeId, String> labels = new TreeMap<>();
            view.departed().stream()
                    .filter(id -> !rpc.nameOf(id).equals(id.toString()))
                    .forEach(id -> labels.put(id, rpc.nameOf(id)));
            // A peer that runs and was not drained is about to join.
            peers.stream()
                    .filter(peer -> !view.has(peer.id()))
                    .filter(peer -> view.departed().contains(peer.id()) || !rpc.reachable(peer.id()))
                    .forEach(peer -> labels.put(peer.id(), peer.label()));
            return Collections.unmodifiableMap(labels);
        });
    }

    private CompletableFuture<ViewStatus> describe(Ownership ownership) {
        View newest = ownership.newest();
        List<CompletableFuture<ViewStatus.Member>> members = ownership.allMembers().stream()
                .map(id -> ownership.member(id).orElseThrow())
                .map(member -> describe(ownership, member))
                .toList();
        // A rolling update must wait for a restarted node, but nobody waits for a drained one.
        List<NodeId> departed = newest.departed().stream()
                .filter(id -> !id.equals(rpc.self()) || !views.candidacy().isReturning())
                .toList();
        return CompletableFuture.allOf(members.toArray(CompletableFuture[]::new))
                .thenCombine(
                        redundancy.obstacle(),
                        (all, obstacle) -> new ViewStatus(
                                newest.epoch(),
                                ownership.next().isEmpty(),
                                newest.replication(),
                                newest.lineage(),
                                members.stream()
                                        .map(CompletableFuture::join)
                                        .sorted(Comparator.comparing(ViewStatus.Member::label)
                                                .thenComparing(ViewStatus.Member::id))
                                        .toList(),
                                departed,
                                views.suspension().or(() -> obstacle).orElse("")));
    }

    private CompletableFuture<ViewStatus.Member> describe(Ownership ownership, ViewMember member) {
        ViewStatus.State state = !ownership.newest().has(member.id())
                ? ViewStatus.State.LEAVING
                : member.draining()
                        ? ViewStatus.State.DRAINING
                        : ownership.current().has(member.id()) ? ViewStatus.State.ACTIVE : ViewStatus.State.JOINING;
        return leftToHandOver(member)
                .thenApply(left -> new ViewStatus.Member(
                        member.id(), member.label(), member.zone(), member.weight(), state, left));
    }

    private CompletableFuture<Long> leftToHandOver(ViewMember member) {
        if (!member.draining() || !rpc.reachable(member.id())) {
            return CompletableFuture.completedFuture(Drain.NOT_DRAINING);
        }
        Message request = Message.of(
                new WireWriter().u8(MessageKind.DRAIN_PROGRESS.code()).toBuffer());
        return rpc.call(member.id(), Lane.CONTROL, request, TIMEOUT)
                .thenApply(answer -> new WireReader(answer.head()).int64())
                .exceptionally(silent -> Drain.NOT_DRAINING);
    }

    @Override
    public CompletableFuture<Void> drainAsync(NodeId node) {
        Objects.requireNonNull(node, "node");
        return ifItFits(
                now -> capacity.requireRoomForDrain(
                        now, member -> !member.draining() && !member.id().equals(node)),
                () -> viewAdmin.drain(node));
    }

    @Override
    public CompletableFuture<Void> drainAllButAsync(List<NodeId> nodes) {
        List<NodeId> kept = List.copyOf(nodes);
        Supplier<CompletableFuture<View>> shrink = checked(
                now -> capacity.requireRoomForDrain(now, member -> kept.contains(member.id())),
                () -> viewAdmin.drainAllBut(kept));
        // A shrink that keeps all members is the cancel of a shrink.
        return viewAdmin
                .inAgreedView(shrink, view -> kept.containsAll(view.ids()))
                .thenAccept(agreed -> {});
    }

    private CompletableFuture<Void> ifItFits(
            Function<Ownership, CompletableFuture<Void>> check, Supplier<CompletableFuture<View>> order) {
        return viewAdmin.inNewestView(checked(check, order)).thenAccept(agreed -> {});
    }

    private Supplier<CompletableFuture<View>> checked(
            Function<Ownership, CompletableFuture<Void>> check, Supplier<CompletableFuture<View>> order) {
        return () -> views.ownership()
                .map(check)
                .orElseGet(() -> CompletableFuture.completedFuture(null))
                .thenCompose(fits -> order.get());
    }

    @Override
    public CompletableFuture<Void> cancelDrainAsync(NodeId node) {
        return viewAdmin
                .inAgreedView(() -> viewAdmin.cancelDrain(node), view -> true)
                .thenAccept(agreed -> {});
    }

    @Override
    public CompletableFuture<Void> evictAsync(NodeId node) {
        Objects.requireNonNull(node, "node");
        return ifItFits(now -> capacity.requireRoomForEviction(now, node), () -> viewAdmin.evict(node));
    }

    @Override
    public CompletableFuture<Void> mergeAsync(UUID cluster) {
        return mergeOrders.order(Objects.requireNonNull(cluster, "cluster"));
    }

    @Override
    public CompletableFuture<Void> forceAsync(List<NodeId> survivors) {
        List<NodeId> named = List.copyOf(survivors);
        if (named.isEmpty() || named.contains(rpc.self()) || guard.twin().isPresent()) {
            return forceHere(named);
        }
        // The caller reads the view of this node next.
        return new ForcedViewRelay(rpc).passOn(named).thenCompose(forced -> viewAdmin.tryToLearnFrom(named.get(0)));
    }

    CompletableFuture<Void> forceHere(List<NodeId> named) {
        if (guard.twin().isPresent()) {
            return CompletableFuture.failedFuture(
                    new PreconditionFailedException(guard.twin().get()));
        }
        return new DiskUsageRpc(rpc)
                .full(named)
                .thenCompose(full -> viewAdmin.force(named, full))
                .thenAccept(forced -> {});
    }
}
