package io.keplerfs.cluster.view;

import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.MemberInfo;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;

/**
 * A member of a view.
 *
 * <pre>
 * member      uuid id, text label, address, text zone, uint weight, bool draining, long since
 * </pre>
 *
 * @param id id of the node
 * @param label configured name of the node
 * @param address address when the view was agreed. The membership may know a newer one
 * @param zone failure zone, may be empty
 * @param weight share of the data relative to other members
 * @param draining whether it owns nothing and only keeps its copies until the owners have theirs
 * @param joinedEpoch epoch of the view in which its membership began. If it changes, the node was away in between, and the
 *     registers it kept are outdated
 */
public record ViewMember(
        NodeId id, String label, NodeAddress address, String zone, int weight, boolean draining, long joinedEpoch) {
    public ViewMember {
        if (weight < 1) {
            throw new IllegalArgumentException("member " + label + " has weight " + weight + ", it must be 1 or above");
        }
    }

    /** Makes a member of the first view. */
    public static ViewMember of(MemberInfo info) {
        return joining(info, View.FIRST_EPOCH);
    }

    static ViewMember joining(MemberInfo info, long epoch) {
        return new ViewMember(info.id(), info.label(), info.address(), info.zone(), info.weight(), false, epoch);
    }

    /** Returns this member with the label, address, zone and weight that the node has now. */
    ViewMember refreshed(MemberInfo info) {
        return new ViewMember(id, info.label(), info.address(), info.zone(), info.weight(), draining, joinedEpoch);
    }

    ViewMember joinedAt(long epoch) {
        return new ViewMember(id, label, address, zone, weight, draining, epoch);
    }

    public ViewMember withDraining(boolean nowDraining) {
        return new ViewMember(id, label, address, zone, weight, nowDraining, joinedEpoch);
    }

    /** {@code uuid id, text label, address, text zone, uint weight, bool draining, long joinedEpoch}. */
    void write(WireWriter out) {
        out.node(id).text(label).address(address).text(zone).uint(weight);
        out.bool(draining).int64(joinedEpoch);
    }

    static ViewMember read(WireReader in) {
        return in.value(
                () -> new ViewMember(in.node(), in.text(), in.address(), in.text(), in.uint(), in.bool(), in.int64()));
    }
}
