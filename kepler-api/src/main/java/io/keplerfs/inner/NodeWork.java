package io.keplerfs.inner;

/** Why a node does not yet have all its copies, or still owes some. Nodes send the position of a constant, so add new ones at the end. */
public enum NodeWork {
    NONE,
    /** Work that ends by itself. It also stands for each kind that the reader does not know. */
    BUSY,
    /** It waits until the files that another node alone had are copied. */
    AWAITS_HOLDER,
    DAMAGED_METADATA,
    FULL_DISK,
    STORAGE_OUTAGE,
    VIEW_NOT_STORED,
    FILES_SET_ASIDE;

    public boolean needsOperator() {
        return this == FULL_DISK || this == STORAGE_OUTAGE || this == VIEW_NOT_STORED || this == FILES_SET_ASIDE;
    }

    /** Whether no wait ends it, but a deploy with another disk or storage can. */
    public boolean needsOtherStorage() {
        return this == FULL_DISK || this == STORAGE_OUTAGE;
    }

    /** Whether a change of ownership cannot end meanwhile. */
    public boolean holdsUpMove() {
        return this == DAMAGED_METADATA || this == FULL_DISK || this == VIEW_NOT_STORED;
    }
}
