package io.keplerfs.inner;

import io.keplerfs.FileSnapshot;
import java.util.Optional;

/** Marks the snapshot of a remote client. Its streams hold connections, and its reads may end with its version. */
public interface FleetingSnapshot {
    /** Empty unless the snapshot is remote. An application's proxy of one is not asked, and gets the cautious default answers. */
    static Optional<FleetingSnapshot> of(FileSnapshot snapshot) {
        return snapshot instanceof FleetingSnapshot remote
                ? Optional.of(OwnHandle.isImitation(snapshot) ? new FleetingSnapshot() {} : remote)
                : Optional.empty();
    }

    /** Whether the content is stored encrypted, even if the access key may not see the note that says so. */
    default boolean isEncrypted() {
        return true;
    }

    /** Whether its reads fail as soon as the bucket no longer has its version. That is so if a node that lacks format level 5 has made it. */
    default boolean endsWithVersion() {
        return true;
    }
}
