package io.keplerfs.cluster.repair.context;

import io.keplerfs.values.JobProgress;

/** Lets operators monitor and pause a background job. Confined to the loop, where every method returns at once. */
public interface PausableJob {
    JobProgress progress();

    /** Begins a round now, before it is due, and ends a pause. Does nothing while such a round is running. */
    void startNow();

    /** Begins nothing more until it is resumed. Work that is already running may end. A restart ends the pause. */
    void pause();

    /** Continues where it was paused. */
    void resume();
}
