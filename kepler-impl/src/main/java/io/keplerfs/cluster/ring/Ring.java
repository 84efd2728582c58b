package io.keplerfs.cluster.ring;

import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Maps each partition of the hash space to the nodes that own it, by consistent hashing. Immutable and thread-safe.
 *
 * <p>A member has 256 virtual nodes per unit of weight. A walk clockwise from the start of a partition finds its owners: the
 * first distinct members, from unused zones first, and after every zone is used, from the least used ones. The result depends
 * only on the members, the replication and the partition bits. It is part of the wire format.
 */
public final class Ring {
    /** 2^14 partitions, fixed for the life of a cluster. Enough for about 300 nodes. */
    public static final int DEFAULT_PARTITION_BITS = 14;
    /** 2^16 partitions, for clusters that will outgrow 300 nodes. */
    public static final int LARGE_PARTITION_BITS = 16;
    /** Voters on the next view. Seven allow the loss of three, and can all be asked. */
    public static final int MAX_VOTERS = 7;

    private final List<RingMember> members;
    private final int replication;
    private final int partitionBits;
    private final List<List<NodeId>> owners;
    private final byte[] rangeLengths;
    private final Map<NodeId, Double> shares;
    private final List<NodeId> voters;

    private Ring(List<RingMember> members, int replication, int partitionBits) {
        this.members = members;
        this.replication = replication;
        this.partitionBits = partitionBits;
        RingWalk walk = new RingWalk(members);
        this.owners = owners(walk);
        this.rangeLengths = rangeLengths();
        this.shares = shares();
        this.voters = walk.pick(0, Math.min(MAX_VOTERS, members.size()));
    }

    /**
     * Computes the ring.
     *
     * @param members at least one, in any order
     * @param replication wanted copies, at least 1; with fewer members each of them owns everything
     * @param partitionBits logarithm of the number of partitions, 1 to {@link #LARGE_PARTITION_BITS}
     * @throws IllegalArgumentException if a number is out of range or a member occurs twice
     */
    public static Ring of(List<RingMember> members, int replication, int partitionBits) {
        if (members.isEmpty()) {
            throw new IllegalArgumentException("a ring needs at least one member");
        }
        if (replication < 1) {
            throw new IllegalArgumentException("replication is " + replication + ", at least 1 is needed");
        }
        if (partitionBits < 1 || partitionBits > LARGE_PARTITION_BITS) {
            throw new IllegalArgumentException(
                    "partitionBits is " + partitionBits + ", allowed are 1 to " + LARGE_PARTITION_BITS);
        }
        List<RingMember> sorted =
                members.stream().sorted(Comparator.comparing(RingMember::id)).toList();
        for (int i = 1; i < sorted.size(); i++) {
            if (sorted.get(i).id().equals(sorted.get(i - 1).id())) {
                throw new IllegalArgumentException("node " + sorted.get(i).id() + " is twice among the members");
            }
        }
        return new Ring(sorted, replication, partitionBits);
    }

    /** Equal lists are shared, because small clusters have far fewer owner lists than partitions. */
    private List<List<NodeId>> owners(RingWalk walk) {
        int copies = Math.min(replication, members.size());
        Map<List<NodeId>, List<NodeId>> seen = new HashMap<>();
        List<List<NodeId>> table = new ArrayList<>(partitions());
        while (table.size() < partitions()) {
            long start = (long) table.size() << (Long.SIZE - partitionBits);
            List<NodeId> picked = seen.computeIfAbsent(walk.pick(start, copies), same -> same);
            int last = partitionAt(walk.lastWithSameWalk(start));
            while (table.size() <= last) {
                table.add(picked);
            }
        }
        return table;
    }

    private byte[] rangeLengths() {
        byte[] lengths = new byte[partitions()];
        for (int at = lengths.length - 1; at >= 0; at--) {
            boolean goesOn = at + 1 < lengths.length && owners.get(at + 1).equals(owners.get(at));
            lengths[at] = (byte) (goesOn ? Math.min(64, lengths[at + 1] + 1) : 1);
        }
        return lengths;
    }

    private Map<NodeId, Double> shares() {
        Map<NodeId, Integer> copies = new HashMap<>();
        for (int first = 0; first < partitions(); first = rangeEnd(first)) {
            for (NodeId owner : owners.get(first)) {
                copies.merge(owner, rangeEnd(first) - first, Integer::sum);
            }
        }
        double all = (double) partitions() * owners.get(0).size();
        return members.stream()
                .collect(Collectors.toMap(RingMember::id, member -> copies.getOrDefault(member.id(), 0) / all));
    }

    /**
     * Returns the distinct nodes that must hold a copy, in the order of the walk: {@code replication} nodes, or all members if
     * there are fewer. Unmodifiable.
     *
     * @throws IndexOutOfBoundsException if there is no such partition
     */
    public List<NodeId> owners(int partition) {
        return owners.get(partition);
    }

    /** Returns the number of partitions. They are numbered from 0 in the order of the hash space. */
    public int partitions() {
        return 1 << partitionBits;
    }

    /** Returns the first partition after this one that has other owners. It looks no further than 64 partitions. */
    public int rangeEnd(int partition) {
        return partition + rangeLengths[partition];
    }

    /** Returns the partition of a chunk. */
    public int partitionOf(ChunkId chunk) {
        return partitionAt(chunk.prefix());
    }

    /** Returns the partition of the manifests in one shard of a bucket. */
    public int partitionOf(String bucket, int shard) {
        return partitionAt(HashSpace.shard(bucket, shard));
    }

    private int partitionAt(long position) {
        return (int) (position >>> (Long.SIZE - partitionBits));
    }

    /**
     * Returns the share of all copies that a node owns. The shares of all members add up to 1. A node that is not a member has
     * 0.
     */
    public double share(NodeId node) {
        return shares.getOrDefault(node, 0.0);
    }

    /** Returns the members, sorted by id. Unmodifiable. */
    public List<RingMember> members() {
        return members;
    }

    /**
     * Returns the members that decide the next view, by the same walk from position 0. Zones take turns, so that the loss of a
     * zone costs as few voters as possible. A join or leave replaces at most one voter.
     *
     * @param most upper limit, at least 1; there are never more than {@link #MAX_VOTERS} voters
     */
    public List<NodeId> voters(int most) {
        if (most < 1) {
            throw new IllegalArgumentException("at most " + most + " voters were asked for, at least 1 is needed");
        }
        return voters.subList(0, Math.min(most, voters.size()));
    }

    /**
     * Returns the smallest size at which any two groups of {@code n} nodes share a node.
     *
     * @throws IllegalArgumentException if n is below 1
     */
    public static int majority(int n) {
        if (n < 1) {
            throw new IllegalArgumentException("there is no majority of " + n + " nodes");
        }
        return n / 2 + 1;
    }

    @Override
    public String toString() {
        return "Ring{" + members.size() + " members, " + replication + " copies, " + partitions() + " partitions}";
    }
}
