package io.keplerfs.cluster.replication;

import io.keplerfs.values.NodeId;

/** A node has answered from a later stage than the one in which it was chosen as an owner. So its receipt does not count. */
final class LaterStageException extends Exception {
    private static final long serialVersionUID = 1;

    LaterStageException(NodeId node, long entered, long expected) {
        super(node + " has entered stage " + entered + ", and this node still went by stage " + expected);
    }
}
