package io.keplerfs.cluster.replication;

import io.keplerfs.spi.Store;
import io.keplerfs.values.VersionId;

/** Tells which references this node must keep even if other nodes want them released. Implemented where files are known. */
@FunctionalInterface
public interface UploadRetention {

    /**
     * Whether the references of the upload must stay on this node, although another node has found that the upload can never be
     * committed. Called on a thread of the store, in the transaction that would release them.
     */
    boolean keeps(Store.Snapshot tables, VersionId upload);
}
