package io.keplerfs.access;

import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import java.util.concurrent.CompletableFuture;

/** Turns the snapshots of a node into bytes and back, so that a remote client can keep them. Any node can restore them. */
public interface SavedSnapshots {
    /** @param file a snapshot of this node */
    byte[] save(FileSnapshot file);

    /** The result reads the saved version for as long as its chunks exist. The caller has checked where the bytes come from. */
    CompletableFuture<FileSnapshot> restore(String bucket, String key, byte[] saved, GetOptions options);
}
