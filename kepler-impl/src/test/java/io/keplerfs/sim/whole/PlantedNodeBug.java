package io.keplerfs.sim.whole;

/**
 * Plants a mistake in one part of every node, to show that the simulation finds it.
 *
 * <p>Collecting chunks without asking the other owners is missing here. Reads and pins bring a chunk back from the trash, so all
 * owners would have to make that mistake at the same moment. {@code ChunkLifeCycleTest} tests it.
 */
public enum PlantedNodeBug {
    NONE,
    /** Acknowledges a chunk before its file and its row are durable. */
    CHUNK_ACKED_BEFORE_FSYNC,
    /** Acknowledges some chunks without storing them. */
    CHUNK_LOST_AFTER_ACK,
    /** Answers a pin with "I have that chunk" although only the reference is there. */
    PIN_ANSWERS_HAVE,
    /** Counts an unreachable owner as one that has the chunk, so that the manifest is committed too early. */
    FAILED_CHUNK_COUNTED,
    /** Serves damaged copies, which then spread. */
    READS_NOT_VERIFIED,
    /** Removes a pending write as soon as it is acknowledged. */
    PENDING_WRITE_REMOVED_EARLY,
    /** Releases the references of unconfirmed uploads after a restart without asking the register. */
    UPLOADS_DROPPED_WITHOUT_ASKING,
    /** Acknowledges transactions before their fsync. */
    COMMIT_ACKED_BEFORE_FSYNC,
    /** Queues no hint for an owner that lacks a chunk. */
    HINTS_NOT_QUEUED,
    /** Acknowledges a pin without recording the reference. */
    REFERENCE_NOT_RECORDED,
    /** Keeps the references of dead uploads. */
    REFERENCES_NOT_RELEASED
}
