package io.keplerfs.cluster.replication;

import io.keplerfs.base.async.Futures;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.Reference;
import io.keplerfs.spi.Store;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.VersionId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Changes the references of one upload in this node's store, in transactions of {@value #STEP}. A file of a terabyte has 262,144
 * of them, and every other write of this node would wait while one transaction changes them all.
 *
 * <p>A crash between two steps does no harm. References that were not confirmed are compared with their register after a day.
 * Those that were not released are released when the caller tries again.
 */
public final class UploadReferences {
    /** Measured at 10 to 15 ms of the disk's one writer. */
    public static final int STEP = 200;

    private UploadReferences() {}

    /** Records that the uploads were committed. */
    public static CompletableFuture<Void> confirm(Store store, List<VersionId> uploads) {
        return Futures.all(uploads, upload -> confirm(store, upload, null));
    }

    private static CompletableFuture<Void> confirm(Store store, VersionId upload, @Nullable ChunkId after) {
        return store.write(tables -> tables.confirm(upload, after, STEP))
                .thenCompose(Futures.ifPresent(last -> confirm(store, upload, last)));
    }

    /**
     * Releases some references of an upload that no version needs. If this node has not heard of the upload, its pins may be on the
     * way. A dropped reference to a made-up chunk refuses them.
     *
     * @return the number of references, below the limit if none is left
     */
    static int release(Store.Transaction tables, VersionId upload, int limit) {
        int released = tables.release(upload, limit).size();
        if (released == 0 && !tables.hasReference(upload, Reference.State.DROPPED)) {
            ChunkId madeUp = ChunkId.of(new WireWriter().version(upload).toBuffer());
            tables.copyReference(new Reference(madeUp, new Pin(upload, "", ""), Reference.State.DROPPED, 0));
        }
        return released;
    }
}
