package io.keplerfs.values;

/** What a node does before it is closed. */
public enum OnShutdown {
    /** It keeps its data and its place, and the others wait for it. No node is then evicted early. */
    LEAVE,

    /** It hands its data over. While too few nodes would remain, it waits for a new one, until its drain timeout ends. */
    DRAIN
}
