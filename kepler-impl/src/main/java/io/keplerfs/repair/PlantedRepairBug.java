package io.keplerfs.repair;

/**
 * Plants a mistake that leaves out one step of protecting live chunks, to show that the tests catch it. Production code always
 * uses {@link #NONE}.
 */
enum PlantedRepairBug {
    NONE,
    /** Collects a chunk without references here before asking the other owners. */
    COLLECT_WITHOUT_COMPARING,
    /** Relies on a comparison that began before the chunk was due. */
    COLLECT_AFTER_OLD_COMPARISON,
    /** Lets a new owner collect before it has read the references of the earlier owners. */
    COLLECT_BEFORE_READING_REFERENCES,
    /** Frees a surplus copy before the owners have verified theirs. */
    FREE_WITHOUT_VERIFYING
}
