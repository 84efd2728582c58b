package io.keplerfs.values;

/** Whether the data directory of a node outlives its instance. */
public enum Disks {
    /** The disk returns with the next instance. An owner that stops keeps its place if the files would otherwise have too few replicas. */
    LASTING,

    /** The disk ends with its instance. An owner that stops hands its data to whoever stays. A stop of all nodes loses all files. */
    TEMPORARY
}
