package io.keplerfs.cluster.register.value;

import java.util.Arrays;
import java.util.Optional;

/**
 * Tells an owner whose disk is full whether it must take a value. Accepts carry the code. Any use but {@link #COPY} needs format
 * level 7. See docs/internals/protocol.md#full-disks.
 */
public enum SpaceUse {
    /** The value may have been chosen already, or its proposer does not tell. It may take the space that is kept for repair. */
    COPY(0),
    /** A new write without new content. It may take the same space, but its proposer withdraws it after a refusal. */
    CHANGE(1),
    /** A new write with content, which must leave the space for repair free. */
    NEW_CONTENT(2),
    /** A delete, or a step towards one. It is never refused. */
    DELETE(3);

    private final int code;

    SpaceUse(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    public static Optional<SpaceUse> ofCode(int code) {
        return Arrays.stream(values()).filter(use -> use.code == code).findFirst();
    }
}
