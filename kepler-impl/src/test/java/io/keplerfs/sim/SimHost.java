package io.keplerfs.sim;

import io.keplerfs.cluster.register.Registers;
import io.keplerfs.values.NodeId;
import org.jspecify.annotations.Nullable;

/** A simulated node as its clients see it, across restarts. */
interface SimHost {
    NodeId id();

    /** The number of starts. An operation ends with the run in which it began. */
    int lives();

    boolean isUp();

    /** The time of its wall clock. */
    long wallMillis();

    /** Null while the node is down, starts or accepts no clients. */
    @Nullable
    Registers registers();
}
