package io.keplerfs.cluster.register.value;

/**
 * Tells an owner whose disk is full whether it must take a value. Accepts carry the ordinal. Any use but {@link #COPY} needs format
 * level 7. See docs/internals/protocol.md#full-disks.
 */
public enum SpaceUse {
    /** The value may have been chosen already, or its proposer does not tell. It may take the space that is kept for repair. */
    COPY,
    /** A new write without new content. It may take the same space, but its proposer withdraws it after a refusal. */
    CHANGE,
    /** A new write with content, which must leave the space for repair free. */
    NEW_CONTENT,
    /** A delete, or a step towards one. It is never refused. */
    DELETE
}
