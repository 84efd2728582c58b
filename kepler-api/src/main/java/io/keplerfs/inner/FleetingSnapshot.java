package io.keplerfs.inner;

import io.keplerfs.FileSnapshot;

/** Marks the snapshot of a remote client. Its streams hold connections, and its reads may end with its version. */
public interface FleetingSnapshot {
    /** Whether the content is stored encrypted, even if the access key may not see the note that says so. */
    boolean isEncrypted();

    /** As {@link #isEncrypted()}, for any snapshot. */
    static boolean isEncrypted(FileSnapshot file) {
        return file instanceof FleetingSnapshot remote
                ? remote.isEncrypted()
                : file.info().isEncrypted();
    }

    /** Whether its reads fail as soon as the bucket no longer has its version. That is so if the node has given no handle. */
    boolean endsWithVersion();
}
