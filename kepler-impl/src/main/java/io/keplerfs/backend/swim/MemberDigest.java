package io.keplerfs.backend.swim;

import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Sums up all known members in 64 checksums, so that two nodes can compare them before they exchange full states. A full state
 * of 10,000 members takes 600 KB. Two nodes nearly always agree, so the traffic of a quiet cluster does not grow with its size.
 *
 * <p>Members that have left are not counted. Gossip no longer mentions them, so two nodes could differ by them for ever.
 */
final class MemberDigest {
    static final int BUCKETS = Long.SIZE;

    /** All buckets, as a bit set. */
    static final long ALL = -1;

    private final long[] sums = new long[BUCKETS];

    void add(MemberInfo member) {
        if (member.state() != MemberState.LEFT) {
            long hash = mix(member.id().uuid().getMostSignificantBits());
            hash = mix(hash ^ member.id().uuid().getLeastSignificantBits());
            hash = mix(hash + member.incarnation());
            sums[bucket(member.id())] += mix(hash + GossipCodec.number(member.state()));
        }
    }

    List<Long> sums() {
        List<Long> copy = new ArrayList<>(BUCKETS);
        for (long sum : sums) {
            copy.add(sum);
        }
        return Collections.unmodifiableList(copy);
    }

    /** Returns the buckets that differ, as a bit set. */
    long differences(List<Long> theirs) {
        long differing = 0;
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            differing |= theirs.get(bucket) == sums[bucket] ? 0 : 1L << bucket;
        }
        return differing;
    }

    static boolean contains(long buckets, NodeId id) {
        return (buckets & (1L << bucket(id))) != 0;
    }

    private static int bucket(NodeId id) {
        return (int) (mix(id.uuid().getMostSignificantBits() ^ id.uuid().getLeastSignificantBits()) >>> 58);
    }

    /** The finisher of SplitMix64. Each input bit changes half of the output bits. */
    private static long mix(long value) {
        long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }
}
