package io.keplerfs.cluster.register.value;

/**
 * What became of a write in doubt. Its fate is final, unless a live coordinator tries it again. Every earlier ballot is powerless.
 *
 * @param current the value that a majority of the owners has
 */
public record WriteFateResult(Fate fate, RegisterValue current) {
    /** What is known about the write. */
    public enum Fate {
        /** The write is the current value. */
        CURRENT,
        /** The write happened, and later writes were built on it. */
        SUPERSEDED,
        /**
         * The write may have been current for a while and is not now. An owner remembers it, or has forgotten too many
         * writes to tell.
         */
        PERHAPS,
        /** The write never happened. Or it happened more than a day ago, and the file and its tombstone are gone since. */
        NEVER
    }
}
