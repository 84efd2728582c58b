package io.keplerfs.nio;

/**
 * What an open file has yet to store, and over which version. A dash in the table means that the state stays.
 *
 * <pre>
 * state      WRITE      LOCK       SYNC   UNLINK    FAIL       DISCARD    CLOSE
 * CLEAN      EDITED     -          -      UNLINKED  DISCARDED  CLOSED     CLOSED
 * CREATED    REPLACING  CLEAN      CLEAN  UNLINKED  DISCARDED  CLOSED     CLOSED
 * EDITED     -          -          CLEAN  UNLINKED  DISCARDED  DISCARDED  CLOSED
 * REWRITTEN  -          -          CLEAN  UNLINKED  DISCARDED  DISCARDED  CLOSED
 * REPLACING  -          REWRITTEN  CLEAN  UNLINKED  DISCARDED  DISCARDED  CLOSED
 * UNLINKED   -          -          -      -         CLOSED     CLOSED     CLOSED
 * DISCARDED  -          -          -      -         -          -          CLOSED
 * CLOSED     -          -          -      -         -          -          -
 * </pre>
 */
enum OpenFileState {
    /** The channel has nothing to store. */
    CLEAN,
    /** As {@link #CLEAN}, but a truncating open has just created the file, so the first store may replace any version. */
    CREATED,
    /** The draft changes a part of the version that was seen, or holds the bytes of an appender. */
    EDITED,
    /** The draft began empty, and may replace only the version that was seen. */
    REWRITTEN,
    /** The draft began empty, and may replace any version. */
    REPLACING,
    /** The file was deleted through this file system. The channel goes on with a file that nobody else sees, as on Unix. */
    UNLINKED,
    /** The channel has ended and lost changes, which its {@code close()} has yet to report. */
    DISCARDED,
    CLOSED;

    enum Event {
        /** The caller has changed the draft. */
        WRITE,
        /**
         * The channel has got a lock, or another call is about to store its draft. The condition on the version keeps a holder that loses
         * its lock from overwriting the next one, and half of a draft from replacing a complete file.
         */
        LOCK,
        /** The draft was stored, or was made anew from the current version. */
        SYNC,
        /** The file was deleted through this file system. */
        UNLINK,
        /** A write or a store has failed. */
        FAIL,
        /** The channel ends without a store, for example with its file system. */
        DISCARD,
        CLOSE
    }

    OpenFileState after(Event event) {
        if (!isOpen()) {
            return event == Event.CLOSE ? CLOSED : this;
        }
        return switch (event) {
            case WRITE -> this == CLEAN ? EDITED : this == CREATED ? REPLACING : this;
            case LOCK -> this == CREATED ? CLEAN : this == REPLACING ? REWRITTEN : this;
            case SYNC -> isLinked() ? CLEAN : this;
            case UNLINK -> UNLINKED;
            case FAIL -> isLinked() ? DISCARDED : CLOSED;
            case DISCARD -> hasChanges() ? DISCARDED : CLOSED;
            case CLOSE -> CLOSED;
        };
    }

    boolean isOpen() {
        return this != DISCARDED && this != CLOSED;
    }

    /** Whether the channel is open, and its file still has a name. */
    boolean isLinked() {
        return isOpen() && this != UNLINKED;
    }

    /** Whether the next store has something to do. */
    boolean hasChanges() {
        return this == EDITED || this == REWRITTEN || this == REPLACING;
    }

    /** Whether the draft began empty, whatever the file has. */
    boolean isTruncated() {
        return this == CREATED || this == REWRITTEN || this == REPLACING;
    }
}
