package io.keplerfs.work;

/** Marks a snapshot whose reads fail as soon as the bucket no longer has its version, as that of a remote client. */
public interface FleetingSnapshot {
    /** Whether the content is stored encrypted, even if the access key may not see the note that says so. */
    default boolean isEncrypted() {
        return true;
    }
}
