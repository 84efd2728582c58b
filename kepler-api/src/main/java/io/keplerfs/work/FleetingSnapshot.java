package io.keplerfs.work;

/** Marks the snapshot of a remote client. Its streams hold connections, and its reads may end with its version. */
public interface FleetingSnapshot {
    /** Whether the content is stored encrypted, even if the access key may not see the note that says so. */
    default boolean isEncrypted() {
        return true;
    }

    /** Whether its reads fail as soon as the bucket no longer has its version. That is so if a node of c786ab62 or earlier has made it. */
    default boolean endsWithVersion() {
        return true;
    }
}
