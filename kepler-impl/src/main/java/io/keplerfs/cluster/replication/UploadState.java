package io.keplerfs.cluster.replication;

import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;
import java.util.List;

/** What one node knows about an upload, from its references. */
public enum UploadState {
    /** The node has only intents, has no reference at all, or did not answer. */
    UNKNOWN,
    /** The upload was committed. */
    CONFIRMED,
    /** The node has released every reference of the upload. */
    RELEASED;

    /** The index is the code in an answer. */
    static final List<UploadState> BY_CODE = List.of(UNKNOWN, CONFIRMED, RELEASED);

    static UploadState of(Store.Snapshot tables, VersionId upload) {
        if (tables.hasReference(upload, Reference.State.REF)) {
            return CONFIRMED;
        }
        return tables.hasReference(upload, Reference.State.DROPPED)
                        && !tables.hasReference(upload, Reference.State.INTENT)
                ? RELEASED
                : UNKNOWN;
    }
}
