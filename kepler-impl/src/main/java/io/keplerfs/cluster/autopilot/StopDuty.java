package io.keplerfs.cluster.autopilot;

import io.keplerfs.cluster.view.Ownership;

/** Work that an owner finishes before it stops without having handed its data over. {@link Departure} calls it on the loop. */
public interface StopDuty {
    boolean isDone();

    /** Takes the next step, unless one is running. */
    void advance(Ownership now);

    /** Is told that the node stops although the work is not done. */
    void abandon();
}
