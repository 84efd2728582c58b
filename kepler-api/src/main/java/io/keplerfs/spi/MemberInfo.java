package io.keplerfs.spi;

import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;

/**
 * One node as the membership knows it.
 *
 * @param id identity of its data directory
 * @param label configured name
 * @param zone failure zone, may be empty
 * @param weight 1 to 100, or 0 for a node that {@linkplain io.keplerfs.KeplerOptions.Builder#ownsData owns no data}
 * @param address advertised address
 * @param incarnation highest incarnation that this node has heard of
 * @param state state that this node believes
 */
public record MemberInfo(
        NodeId id, String label, String zone, int weight, NodeAddress address, long incarnation, MemberState state) {
    /** Whether the node offers to store replicas. */
    public boolean ownsData() {
        return weight > 0;
    }

    /** Replaces the state. */
    public MemberInfo withState(MemberState newState) {
        return new MemberInfo(id, label, zone, weight, address, incarnation, newState);
    }
}
