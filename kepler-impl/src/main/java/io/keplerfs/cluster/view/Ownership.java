package io.keplerfs.cluster.view;

import com.google.common.collect.Sets;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.cluster.register.RegisterHolders;
import io.keplerfs.cluster.ring.Ring;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.NodeId;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The current view, the view that ownership moves to (if any), and the members that are ready for it. Immutable. Nodes
 * combine what they know with {@link #merge}. See docs/internals/protocol.md#stages.
 *
 * <pre>
 * view current | bool moving | [ view next ] | list of uuid synced, ascending
 * </pre>
 *
 * <p>The mark of a member that has withdrawn is its id with all bits inverted.
 * While a view is settled, {@code synced} has the members that have entered it. If the next view is one of
 * another cluster, this cluster has ended.
 *
 * @param synced while ownership moves, the members that have merged the registers they will own, and a mark for each that has
 *     {@linkplain #withWithdrawn withdrawn}
 */
public record Ownership(View current, Optional<View> next, Set<NodeId> synced) {
    public Ownership {
        synced = Set.copyOf(synced);
    }

    static Ownership settled(View view) {
        return new Ownership(view, Optional.empty(), Set.of());
    }

    /**
     * How far the epoch jumps when a view is forced. This is more than the lost majority can have decided in the
     * meantime.
     */
    static final long FORCED_JUMP = 1_000;

    /**
     * Starts a new history, because the majority that would have to agree is lost for good. Ownership moves from a
     * bridge of the survivors to a view of the same survivors. In the bridge all survivors must agree, and each new
     * owner merges from all of them. See docs/internals/protocol.md#forced-views.
     */
    Ownership forced(List<ViewMember> survivors) {
        View bridge = newest().bridge(newest().epoch() + FORCED_JUMP, survivors);
        return settled(bridge).movingTo(bridge.successor(survivors));
    }

    Ownership movingTo(View decided) {
        return new Ownership(current, Optional.of(decided), Set.of());
    }

    Ownership withSynced(Collection<NodeId> nodes) {
        Set<NodeId> more = new HashSet<>(synced);
        more.addAll(nodes);
        return new Ownership(current, next, more).settleIfComplete();
    }

    /** Adds the report of a new owner that it is ready, unless it has withdrawn. */
    Ownership withReady(NodeId node) {
        return next.isEmpty() || hasWithdrawn(node) ? this : withSynced(Set.of(node));
    }

    /**
     * Adds the promise of a new owner that it will never be ready in this stage, unless it is. The move is cancelled when it cannot be
     * settled without such nodes. See docs/internals/protocol.md#moves-that-cannot-end.
     */
    Ownership withWithdrawn(NodeId node) {
        boolean mayWithdraw = canBeCancelled() && newest().owners().contains(node) && !synced.contains(node);
        return mayWithdraw ? withSynced(Set.of(markOfWithdrawal(node))) : this;
    }

    boolean hasWithdrawn(NodeId node) {
        return synced.contains(markOfWithdrawal(node)) && !synced.contains(node);
    }

    /** An id that no node has. So it makes nobody ready. */
    private static NodeId markOfWithdrawal(NodeId node) {
        UUID id = node.uuid();
        return new NodeId(new UUID(~id.getMostSignificantBits(), ~id.getLeastSignificantBits()));
    }

    /** Neither a forced view nor the end of a cluster has a view to go back to. */
    boolean canBeCancelled() {
        return next.isPresent() && !allOwnersMerge();
    }

    /** Whether the move can be settled if these nodes get ready, as far as they have not withdrawn. */
    boolean canSettleWith(Collection<NodeId> nodes) {
        Set<NodeId> ready = new HashSet<>(synced);
        nodes.stream().filter(node -> !hasWithdrawn(node)).forEach(ready::add);
        return new Ownership(current, next, ready).isSynced();
    }

    /**
     * Whether the move can neither be settled nor be cancelled without an owner that does not answer, because others have withdrawn or
     * have no room. Nobody can withdraw for a silent owner, so only its return or a forced view ends the move.
     */
    public boolean waitsForSilent(Set<NodeId> answering, Set<NodeId> full) {
        return canBeCancelled()
                && !answering.containsAll(newest().owners())
                && !canSettleWith(Sets.difference(answering, full));
    }

    /**
     * Whether the move can be settled only with owners that were put back, because another one has withdrawn. They heal only after the
     * move, and cannot withdraw, because they may have reported that they are ready.
     */
    public boolean waitsForRestored(Predicate<NodeId> hasForgotten) {
        List<NodeId> owners = newest().owners();
        return canBeCancelled()
                && owners.stream().anyMatch(this::hasWithdrawn)
                && owners.stream().anyMatch(hasForgotten)
                && !canSettleWith(owners.stream().filter(hasForgotten.negate()).toList());
    }

    /**
     * The view that follows if the move is cancelled. It has the owners of the current one, and every node computes the same. Nodes
     * that were joining drain, because they may have the only replicas of the newest chunks.
     */
    View viewAfterCancel() {
        View abandoned = newest();
        Stream<ViewMember> kept =
                current.members().stream().filter(member -> !member.draining() || !abandoned.has(member.id()));
        Stream<ViewMember> draining = abandoned.members().stream()
                .filter(member -> !current.has(member.id()) || current.isDraining(member.id()))
                .map(member -> member.withDraining(true));
        return abandoned.successor(Stream.concat(kept, draining).toList());
    }

    /**
     * Whether this cluster has agreed to join another one. The next view is then a view of that cluster, with a higher
     * epoch. See docs/internals/protocol.md#merging-clusters.
     */
    boolean hasEnded() {
        return next.filter(view -> !view.clusterId().equals(current.clusterId()))
                .isPresent();
    }

    /** Whether ownership moves, or a draining member has yet to hand over its data. */
    boolean movesData() {
        return next.isPresent() || current.members().stream().anyMatch(ViewMember::draining);
    }

    /** Rises when a view is decided, and again when it is settled. */
    public long stage() {
        return 2 * current.epoch() + (next.isPresent() ? 1 : 0);
    }

    /** See {@link View#lineage}. */
    long lineage() {
        return current.lineage();
    }

    /** The newest view, which decides where new data goes. */
    public View newest() {
        return next.orElse(current);
    }

    /**
     * The view whose owners read the registers of a majority of the present ones. When a cluster ends, these are the same
     * nodes. So they hand over the newest versions to the other cluster, and no others.
     */
    View readers() {
        return hasEnded() ? current : newest();
    }

    /** The owner sets of a partition. A majority is needed in each. */
    public List<List<NodeId>> ownerSets(int partition) {
        List<List<NodeId>> old = current.ownerSets(partition);
        return next.isEmpty()
                ? old
                : Stream.concat(old.stream(), next.get().ownerSets(partition).stream())
                        .toList();
    }

    /** @param isEntered whether this node has stored this ownership */
    RegisterHolders holdersOf(RegisterKey key, boolean isEntered) {
        Set<NodeId> members = hasEnded() ? new LinkedHashSet<>(current.ids()) : allMembers();
        Set<NodeId> evicted = new LinkedHashSet<>(members);
        readers().ids().forEach(evicted::remove);
        return new RegisterHolders(
                current.clusterId(),
                stage(),
                current.ownerSets(current.ring().partitionOf(key.bucket(), key.shard())),
                members,
                evicted,
                hasEnded(),
                isEntered && !hasEnded());
    }

    /** Whether these nodes are too few to write some partition, or to agree on the next view. */
    public boolean lacksMajority(Set<NodeId> nodes) {
        return !isMajority(current.ring().voters(Ring.MAX_VOTERS), nodes::contains) || writableShare(nodes) < 1;
    }

    /** Whether each partition of the current view has an owner among these nodes. */
    public boolean isCoveredBy(Set<NodeId> nodes) {
        return IntStream.iterate(0, at -> at < current.ring().partitions(), current.ring()::rangeEnd)
                .allMatch(first -> current.ring().owners(first).stream().anyMatch(nodes::contains));
    }

    /** Share of the partitions that can be written while only these nodes answer, 0 to 1. */
    public double writableShare(Set<NodeId> answering) {
        if (answering.containsAll(allMembers())) {
            return 1;
        }
        Ring after = next.orElse(current).ring();
        int writable = 0;
        for (int first = 0, end; first < current.ring().partitions(); first = end) {
            end = Math.min(current.ring().rangeEnd(first), after.rangeEnd(first));
            if (current.hasMajorities(first, answering)
                    && (next.isEmpty() || next.get().hasMajorities(first, answering))) {
                writable += end - first;
            }
        }
        return (double) writable / current.ring().partitions();
    }

    static boolean isMajority(List<NodeId> nodes, Predicate<NodeId> which) {
        return nodes.stream().filter(which).count() >= Ring.majority(nodes.size());
    }

    IntStream partitions() {
        return IntStream.range(0, current.ring().partitions());
    }

    /** The first partition of each range that has registers to move. The others of the range have the same old and new owners. */
    IntStream changedRanges() {
        Ring before = current.ring();
        Ring after = readers().ring();
        return IntStream.iterate(
                        0, at -> at < before.partitions(), at -> Math.min(before.rangeEnd(at), after.rangeEnd(at)))
                .filter(this::changes);
    }

    /** Finds a member in the newest view, or else in the current one. */
    public Optional<ViewMember> member(NodeId node) {
        return newest().member(node).or(() -> current.member(node));
    }

    public boolean owns(NodeId node, int partition) {
        return current.ring().owners(partition).contains(node)
                || (next.isPresent() && next.get().ring().owners(partition).contains(node));
    }

    /** All members of the current view and of the next one. */
    public Set<NodeId> allMembers() {
        Set<NodeId> all = new LinkedHashSet<>(current.ids());
        next.ifPresent(view -> all.addAll(view.ids()));
        return all;
    }

    /**
     * Combines the knowledge of two nodes. The later history wins, then the later stage. In the same stage the ready
     * members are united.
     */
    Ownership merge(Ownership other) {
        if (lineage() != other.lineage()) {
            return lineage() > other.lineage() ? this : other;
        }
        if (stage() != other.stage()) {
            return stage() > other.stage() ? this : other;
        }
        return withSynced(other.synced);
    }

    /**
     * Settles the next view once the new owners of every partition have its registers. This stays true from then
     * on, so any node that sees it can declare the view settled.
     */
    private Ownership settleIfComplete() {
        if (next.isEmpty() || hasEnded()) {
            return this;
        }
        return isSynced() ? settled(next.get()) : isHopeless() ? settled(viewAfterCancel()) : this;
    }

    /** Whether no node can ever settle the next view. That also stays true, and it excludes {@link #isSynced()}. */
    private boolean isHopeless() {
        List<NodeId> owners = newest().owners();
        return canBeCancelled() && owners.stream().anyMatch(this::hasWithdrawn) && !canSettleWith(owners);
    }

    /** Whether the new owners of every partition have its registers. */
    boolean isSynced() {
        return changedRanges().allMatch(this::isSynced);
    }

    /** Whether a majority of the new owners of this partition has all that a majority of the old ones had. */
    boolean isSynced(int partition) {
        return isMajority(readers().ring().owners(partition), synced::contains)
                || newcomersSuffice(partition, synced::contains);
    }

    /**
     * Whether all nodes that gain the partition are ready, and the owners that stay need not merge. A write may have missed a
     * minority of the old owners. Even if all of these stay, the other new owners must be a majority.
     */
    boolean newcomersSuffice(int partition, Predicate<NodeId> ready) {
        List<NodeId> before = current.ring().owners(partition);
        List<NodeId> after = readers().ring().owners(partition);
        int mayLack = before.size() - Ring.majority(before.size());
        return !allOwnersMerge()
                && after.size() - mayLack >= Ring.majority(after.size())
                && after.stream().allMatch(owner -> before.contains(owner) || ready.test(owner));
    }

    /** Whether the partition has registers to move. It runs for every partition on all news, so it compares lists. */
    boolean changes(int partition) {
        List<NodeId> before = current.ring().owners(partition);
        List<NodeId> after = readers().ring().owners(partition);
        return allOwnersMerge() || before.size() != after.size() || !before.containsAll(after);
    }

    boolean allOwnersMerge() {
        return next.isPresent() && (hasEnded() || current.isBridge());
    }

    List<NodeId> syncedInOrder() {
        return synced.stream().sorted().toList();
    }

    void write(WireWriter out) {
        current.write(out);
        out.optional(next, (writer, view) -> view.write(writer)).list(syncedInOrder(), WireWriter::node);
    }

    /** Returns the level that was written with the newest view, see {@link View#writtenLevel}. */
    static int writtenLevel(byte[] ownership) {
        WireReader in = new WireReader(ownership);
        View.read(in);
        return View.writtenLevel(in.bool() ? in : new WireReader(ownership));
    }

    static Ownership read(WireReader in) {
        return new Ownership(View.read(in), in.optional(View::read), Set.copyOf(in.list(WireReader::node)));
    }
}
