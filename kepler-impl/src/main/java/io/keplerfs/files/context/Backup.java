package io.keplerfs.files.context;

import io.keplerfs.UnavailableException;
import java.util.concurrent.CompletableFuture;

/**
 * The only lasting copy of a cluster with temporary disks, which a write must reach before it is acknowledged. Each future fails with an
 * {@link UnavailableException} that says why, at the latest when the call has no time left. Thread-safe, and never blocks.
 */
public interface Backup {
    /** False if a write that begins now certainly need not wait. */
    default boolean mayBeNeeded() {
        return true;
    }

    /** Whether the backup is meant to have the files of this bucket. */
    boolean covers(String bucket);

    /**
     * Completes with true when the backup takes changes of this bucket. Calls that have to wait keep their order. It completes with false
     * if the call writes a {@linkplain io.keplerfs.files.admission.Demand.Saves#RESTORED_FILE restored file} that need not be saved.
     */
    CompletableFuture<Boolean> admit(String bucket, CallContext call);

    /** Completes when the backup has the present state of this key, or a later one. The call gets more time while bytes move. */
    CompletableFuture<?> saveFile(String bucket, String key, CallContext call);

    /** Completes when the backup has the present buckets, their settings and the access keys. */
    CompletableFuture<?> saveCatalog(CallContext call);
}
