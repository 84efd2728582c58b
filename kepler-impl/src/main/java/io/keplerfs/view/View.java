package io.keplerfs.view;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.keplerfs.ring.Ring;
import io.keplerfs.ring.RingMember;
import io.keplerfs.values.NodeId;
import io.keplerfs.wire.WireReader;
import io.keplerfs.wire.WireWriter;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A numbered list of members that the cluster has agreed on. It decides which nodes own what. Every node that knows the
 * epoch has the same view. Immutable.
 *
 * <p>Members that drain own nothing, so they are not in the ring.
 *
 * <p>A <em>bridge</em> is a view that an operator has forced because a majority was lost ({@link Ownership#forced}).
 * Each of its members counts as an owner of everything, and all of them must agree, because only one of them may have
 * an acknowledged write.
 *
 * <pre>
 * uuid cluster id | uint replication factor | long epoch | long lineage | bool bridge | list of members, by id
 *   | list of uuid departed
 * </pre>
 */
public final class View {
    static final long FIRST_EPOCH = 1;
    /** Leaves room for views that the other cluster agrees on meanwhile. */
    private static final int RAISE = 10;
    /** How many drained nodes a view remembers. An older one that still runs would join again. */
    static final int MOST_DEPARTED = 256;

    private final UUID clusterId;
    private final int replication;
    private final long epoch;
    private final long lineage;
    private final boolean bridge;
    private final List<ViewMember> members;
    private final List<NodeId> ids;
    private final List<NodeId> departed;
    /**
     * The rings of known views. Most views that arrive in a message or are read from disk are known, and computing a
     * ring takes milliseconds. Thread-safe.
     */
    private static final Cache<Shape, Ring> RINGS =
            CacheBuilder.newBuilder().weakValues().build();

    /** Computed on first use. Two threads may both compute it. */
    private volatile @Nullable Ring ring;

    /** Everything that a ring depends on. */
    private record Shape(List<RingMember> points, int copies) {
        Ring ring() {
            return Ring.of(points, copies, Ring.DEFAULT_PARTITION_BITS);
        }
    }

    /** Makes a view without departed members that was not forced. */
    public View(UUID clusterId, int replication, long epoch, List<ViewMember> members) {
        this(clusterId, replication, epoch, 0, false, members, List.of());
    }

    private View(
            UUID clusterId,
            int replication,
            long epoch,
            long lineage,
            boolean bridge,
            List<ViewMember> members,
            List<NodeId> departed) {
        long distinct = members.stream().map(ViewMember::id).distinct().count();
        boolean nobodyOwns = members.stream().allMatch(ViewMember::draining);
        if (nobodyOwns || distinct != members.size() || epoch < FIRST_EPOCH || replication < 1) {
            throw new IllegalArgumentException("view " + epoch + " of " + members.size() + " members, " + distinct
                    + " of them different, with " + replication + " copies" + (nobodyOwns ? ", and no owner" : ""));
        }
        this.clusterId = clusterId;
        this.replication = replication;
        this.epoch = epoch;
        this.lineage = lineage;
        this.bridge = bridge;
        this.members =
                members.stream().sorted(Comparator.comparing(ViewMember::id)).toList();
        this.ids = this.members.stream().map(ViewMember::id).toList();
        this.departed = List.copyOf(departed);
    }

    public UUID clusterId() {
        return clusterId;
    }

    public int replication() {
        return replication;
    }

    public long epoch() {
        return epoch;
    }

    /**
     * The epoch of the last forced view, 0 if none was ever forced. It names the history of this view. A history with a
     * lower number has ended.
     */
    public long lineage() {
        return lineage;
    }

    boolean isBridge() {
        return bridge;
    }

    /** Nodes that were drained and removed, the earliest first. They join again only on request. */
    public List<NodeId> departed() {
        return departed;
    }

    /** The members by id. */
    public List<ViewMember> members() {
        return members;
    }

    public List<NodeId> ids() {
        return ids;
    }

    /** The members that own data: all that are not draining. */
    public List<NodeId> owners() {
        return members.stream()
                .filter(member -> !member.draining())
                .map(ViewMember::id)
                .toList();
    }

    public Ring ring() {
        Ring computed = ring;
        if (computed == null) {
            List<RingMember> points = members.stream()
                    .filter(member -> !member.draining())
                    .map(member -> new RingMember(member.id(), member.zone(), member.weight()))
                    .toList();
            Shape shape = new Shape(points, bridge ? points.size() : replication);
            computed = RINGS.asMap().computeIfAbsent(shape, Shape::ring);
            ring = computed;
        }
        return computed;
    }

    /** The owner sets of a partition. A majority is needed in each. */
    List<List<NodeId>> ownerSets(int partition) {
        List<NodeId> owners = ring().owners(partition);
        return bridge ? owners.stream().map(List::of).toList() : List.of(owners);
    }

    public boolean has(NodeId node) {
        return member(node).isPresent();
    }

    public Optional<ViewMember> member(NodeId node) {
        int at = Collections.binarySearch(ids, node);
        return at < 0 ? Optional.empty() : Optional.of(members.get(at));
    }

    /** The next view of the same history. */
    public View successor(List<ViewMember> nextMembers) {
        return successor(nextMembers, departed);
    }

    View successor(List<ViewMember> nextMembers, List<NodeId> nowDeparted) {
        int tooMany = Math.max(0, nowDeparted.size() - MOST_DEPARTED);
        List<NodeId> remembered = nowDeparted.subList(tooMany, nowDeparted.size());
        return new View(clusterId, replication, epoch + 1, lineage, false, nextMembers, remembered);
    }

    /** The next view, with the same members and an epoch above that of a view of another cluster. */
    View raisedAbove(View other) {
        return new View(clusterId, replication, other.epoch + RAISE, lineage, false, members, departed);
    }

    /** The first view of a new history, see {@link Ownership#forced}. */
    View bridge(long newEpoch, List<ViewMember> survivors) {
        return new View(clusterId, replication, newEpoch, newEpoch, true, survivors, departed);
    }

    /** Whether both views differ in nothing but the epoch. */
    boolean sameAs(View other) {
        return clusterId.equals(other.clusterId) && members.equals(other.members) && departed.equals(other.departed);
    }

    /** Whether this view can be the next one after the other: of the same history, or of the cluster that it joins. */
    boolean canFollow(View before) {
        return clusterId.equals(before.clusterId)
                ? lineage == before.lineage && epoch > before.epoch
                : epoch > before.epoch + 1;
    }

    byte[] toBytes() {
        WireWriter out = new WireWriter();
        write(out);
        return out.toBytes();
    }

    public void write(WireWriter out) {
        out.uuid(clusterId).uint(replication).int64(epoch).int64(lineage).bool(bridge);
        out.list(members, (w, member) -> member.write(w)).list(departed, WireWriter::node);
    }

    static View fromBytes(byte[] bytes) {
        return read(new WireReader(bytes));
    }

    public static View read(WireReader in) {
        UUID clusterId = in.uuid();
        int replication = in.uint();
        long epoch = in.int64();
        long lineage = in.int64();
        boolean bridge = in.bool();
        List<ViewMember> members = in.list(ViewMember::read);
        List<NodeId> departed = in.list(WireReader::node);
        return in.value(() -> new View(clusterId, replication, epoch, lineage, bridge, members, departed));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof View that
                && epoch == that.epoch
                && lineage == that.lineage
                && bridge == that.bridge
                && replication == that.replication
                && sameAs(that);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(epoch);
    }

    @Override
    public String toString() {
        return "view " + epoch
                + members.stream()
                        .map(member -> member.label() + (member.draining() ? " (draining)" : ""))
                        .toList();
    }
}
