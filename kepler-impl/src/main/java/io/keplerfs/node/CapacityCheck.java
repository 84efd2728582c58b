package io.keplerfs.node;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterRepair;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.base.async.Futures;
import io.keplerfs.cluster.monitor.NodeReport;
import io.keplerfs.cluster.replication.DiskUsageRpc;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.cluster.rpc.Rpc;
import io.keplerfs.cluster.view.Ownership;
import io.keplerfs.cluster.view.View;
import io.keplerfs.cluster.view.ViewMember;
import io.keplerfs.spi.Store;
import io.keplerfs.values.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;

/**
 * Estimates whether the owners of a planned view have room for their shares. Thread-safe.
 *
 * <p>It refuses only what the figures rule out, so the estimate is a low one, and a silent node counts as large enough. A move that
 * does not fit after all can be cancelled. See docs/internals/protocol.md#moves-that-cannot-end.
 */
record CapacityCheck(Rpc rpc, Store store, ClusterRepair repair) {
    /** A health check must answer within a second, also while a member is silent. */
    private static final Duration TIMEOUT = Duration.ofMillis(400);

    /** A node that holds less than this lets others join unasked, so that a new cluster forms without delay. */
    private static final long LITTLE_BYTES = 4 << 20;

    /** @param roomBytes what it can take before it refuses new files. Negative if it is beyond that */
    private record Disk(double usedBytes, double roomBytes, boolean isFull) {
        /** A disk that fills up frees its garbage early. */
        Disk withoutGarbage(RepairStatus status) {
            return new Disk(
                    Math.max(0, usedBytes - status.unreferencedBytes()),
                    roomBytes + status.unreferencedBytes() + status.trashBytes(),
                    isFull);
        }
    }

    /** @param isDrain whether a full node also counts if it lacks a part of the share that it has already */
    private record Move(View before, View after, boolean isDrain) {
        static Move ofDrain(View before, View after) {
            return new Move(before, after, true);
        }

        static Move of(View before, View after) {
            return new Move(before, after, false);
        }

        /** The figures of each node whose share does not fit on its disk. */
        Map<NodeId, String> shortages(Map<NodeId, Disk> disks) {
            double allBytes = sizeOfOneReplica(before, disks);
            Map<NodeId, String> lacking = new TreeMap<>();
            disks.forEach((node, disk) -> {
                double needed = allBytes * share(after, node) - disk.usedBytes();
                double room = Math.max(0, disk.roomBytes());
                boolean grows = share(after, node) > share(before, node);
                if ((grows || (isDrain && disk.isFull())) && needed > room) {
                    lacking.put(
                            node,
                            "node " + after.member(node).orElseThrow().label() + " would need about "
                                    + megabytes(needed) + " more, and has room for " + megabytes(room));
                }
            });
            return lacking;
        }
    }

    /** Fails unless every node that stays has room for its share, because a drain ends only when all of them have it. */
    CompletableFuture<Void> requireRoomForDrain(Ownership now, Predicate<ViewMember> stays) {
        return withFewerOwners(now.newest(), stays)
                .map(after -> shortages(Move.ofDrain(now.current(), after)).thenCompose(CapacityCheck::requireNone))
                .orElseGet(() -> completedFuture(null));
    }

    /** Fails if the full disks would be a majority of some owners. Beside fewer of them, puts go on. */
    CompletableFuture<Void> requireRoomForEviction(Ownership now, NodeId evicted) {
        return withFewerOwners(
                        now.newest(),
                        member -> !member.draining() && !member.id().equals(evicted))
                .map(after -> shortages(Move.of(now.current(), after))
                        .thenCompose(lacking -> requireNone(stopsPuts(after, lacking.keySet()) ? lacking : Map.of())))
                .orElseGet(() -> completedFuture(null));
    }

    /** As {@link #requireRoomForEviction}, for a view that the members propose. Nobody watches them, so it fails if too many disks are unknown. */
    CompletableFuture<Optional<String>> shortageOfEviction(View current, View proposal) {
        Map<NodeId, Disk> disks = new ConcurrentSkipListMap<>();
        boolean isReplacement = proposal.owners().size() >= current.owners().size();
        return shortages(Move.of(current, proposal), disks).thenCompose(all -> {
            // A replacement takes no room from a disk that has none, and may be the larger disk that ends the shortage.
            Map<NodeId, String> lacking = Maps.filterKeys(
                    all,
                    node -> !(isReplacement
                            && current.has(node)
                            && Objects.requireNonNull(disks.get(node)).isFull()));
            Set<NodeId> doubtful = Sets.filter(
                    Set.copyOf(proposal.owners()),
                    owner -> lacking.containsKey(owner) || (rpc.reachable(owner) && !disks.containsKey(owner)));
            if (stopsPuts(proposal, lacking.keySet())) {
                return completedFuture(Optional.of(doesNotFit(lacking)));
            }
            return stopsPuts(proposal, doubtful)
                    ? CompletableFuture.failedFuture(
                            new UnavailableException("too few owners have told their free space"))
                    : completedFuture(Optional.empty());
        });
    }

    /** Empty if no owner stays, or if none goes, as in a repetition or a cancel. */
    private static Optional<View> withFewerOwners(View newest, Predicate<ViewMember> stays) {
        List<ViewMember> owners = newest.members().stream()
                .filter(stays)
                .map(member -> member.withDraining(false))
                .toList();
        return owners.isEmpty() || newest.members().stream().allMatch(member -> member.draining() || stays.test(member))
                ? Optional.empty()
                : Optional.of(newest.successor(owners));
    }

    private static CompletableFuture<Void> requireNone(Map<NodeId, String> shortages) {
        return shortages.isEmpty()
                ? completedFuture(null)
                : CompletableFuture.failedFuture(new PreconditionFailedException(doesNotFit(shortages)));
    }

    private static String doesNotFit(Map<NodeId, String> shortages) {
        return "the data does not fit: " + String.join("; ", shortages.values())
                + ". Delete files, enlarge the disks, or add a node first";
    }

    /** As {@link #reasonsToStayOut}, on a member. It asks nobody in the usual cases. */
    CompletableFuture<Map<NodeId, String>> refusals(View current, View proposal) {
        return store.usage().usedBytes() < LITTLE_BYTES && current.owners().contains(rpc.self())
                ? completedFuture(Map.of())
                : reasonsToStayOut(current, proposal);
    }

    /** The new nodes that lack room, if puts would need them. That is so when the number of replicas rises, or many join at once. */
    CompletableFuture<Map<NodeId, String>> reasonsToStayOut(View current, View proposal) {
        Set<NodeId> joining = Sets.difference(Set.copyOf(proposal.ids()), Set.copyOf(current.ids()));
        if (joining.isEmpty() || !stopsPuts(proposal, joining)) {
            return completedFuture(Map.of());
        }
        return shortages(Move.of(current, proposal)).thenApply(lacking -> {
            Map<NodeId, String> small = Maps.filterKeys(lacking, joining::contains);
            return stopsPuts(proposal, small.keySet())
                    ? Maps.transformValues(
                            small,
                            figures ->
                                    figures + ". It stays out of the cluster, because puts would fail once it is full. "
                                            + "Enlarge its disk, or add a larger node first")
                    : Map.of();
        });
    }

    private static boolean stopsPuts(View view, Set<NodeId> full) {
        Set<NodeId> others = Sets.difference(Set.copyOf(view.ids()), full);
        return new Ownership(view, Optional.empty(), Set.of()).writableShare(others) < 1;
    }

    private CompletableFuture<Map<NodeId, String>> shortages(Move move) {
        return shortages(move, new ConcurrentSkipListMap<>());
    }

    /** Asks the nodes for their disks and puts the answers into the map. It asks for their garbage only if the move does not fit with it. */
    private CompletableFuture<Map<NodeId, String>> shortages(Move move, Map<NodeId, Disk> disks) {
        List<NodeId> asked = Sets.union(
                        Set.copyOf(move.before().ids()), Set.copyOf(move.after().ids()))
                .stream()
                .filter(rpc::reachable)
                .sorted()
                .toList();
        return Futures.all(asked, node -> ask(node).thenAccept(disk -> disk.ifPresent(known -> disks.put(node, known))))
                .thenCompose(all -> move.shortages(disks).isEmpty()
                        ? completedFuture(Map.of())
                        : repair.statusAsync().thenApply(report -> {
                            report.nodes()
                                    .forEach(status -> disks.computeIfPresent(
                                            status.node(), (node, disk) -> disk.withoutGarbage(status)));
                            return move.shortages(disks);
                        }));
    }

    private CompletableFuture<Optional<Disk>> ask(NodeId node) {
        return rpc.ask(node, MessageKind.REPORT.request().bool(false), TIMEOUT, NodeReport::read)
                .thenCombine(new DiskUsageRpc(rpc).usage(node, TIMEOUT), (report, usage) -> {
                    long floor = new Store.Usage(0, 0, report.freeBytes(), report.diskBytes()).newBytesFloor();
                    return Optional.of(new Disk(usage.bytes(), report.freeBytes() - floor, usage.full()))
                            .filter(disk -> usage.bytes() >= 0);
                })
                .exceptionally(silent -> Optional.empty());
    }

    /** The owner that holds the least for its share has the fewest surplus replicas. A full one holds too little to tell. */
    private static double sizeOfOneReplica(View view, Map<NodeId, Disk> disks) {
        double byShare = disks.entrySet().stream()
                .filter(disk -> !disk.getValue().isFull() && share(view, disk.getKey()) > 0)
                .mapToDouble(disk -> disk.getValue().usedBytes() / share(view, disk.getKey()))
                .min()
                .orElse(0);
        return disks.entrySet().stream()
                .filter(disk -> view.has(disk.getKey()))
                .mapToDouble(disk -> disk.getValue().usedBytes())
                .reduce(Math.max(byShare, byNewestMembers(view, disks)), Math::max);
    }

    /** Members that joined with this view have no surplus, so their sum counts. With few files, the emptiest one alone tells too little. */
    private static double byNewestMembers(View view, Map<NodeId, Disk> disks) {
        List<NodeId> newest = view.members().stream()
                .filter(member -> member.joinedEpoch() == view.epoch())
                .map(ViewMember::id)
                .filter(disks::containsKey)
                .toList();
        double shares = newest.stream().mapToDouble(node -> share(view, node)).sum();
        double bytes = Maps.filterKeys(disks, newest::contains).values().stream()
                .mapToDouble(Disk::usedBytes)
                .sum();
        return shares > 0 ? bytes / shares : 0;
    }

    /** The part of all partitions that the node owns, 0 to 1. */
    private static double share(View view, NodeId node) {
        return view.ring().share(node) * view.ring().owners(0).size();
    }

    private static String megabytes(double bytes) {
        return String.format(Locale.ROOT, "%,.1f MB", bytes / 1e6);
    }
}
